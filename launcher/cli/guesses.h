/* Advice for users who guess a command line from other tools, such as docker compose, systemctl and zkCli.sh. */
#ifndef LAUNCHER_GUESSES_H
#define LAUNCHER_GUESSES_H

/* Returns the error message for a word that is no command, with the command that the user probably needs. The caller
 * frees it. */
char *guess_unknown_command(const char *word);

/* Returns the advice that follows a usage error of this command line, or NULL. argv[0] is the name of the command. */
const char *guess_advice_for_arguments(int argc, char *const *argv);

#endif
