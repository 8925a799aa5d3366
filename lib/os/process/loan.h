/* The loan of a server. A test suite that runs under `pseudo-cluster explore` and starts its own server would get no
 * faults. Therefore `zkserver` and `pseudo-cluster run` first ask `explore` for the server of the run.
 *
 * The borrower connects to a port of the lender and sends one line: a word of LOAN_WORDS, a blank and a key. The lender
 * answers with the address of the server and a newline, or closes the connection. The loan lasts until the borrower
 * closes the connection. launcher/tools/explore/run/lender.c has the rules. */
#ifndef PROCESS_LOAN_H
#define PROCESS_LOAN_H

#include <stdint.h>

/* The environment variable that names the lender: "PORT:FOLDER". FOLDER is that of the run's ensemble. */
#define LOAN_VARIABLE "PSEUDO_CLUSTER_LENDER"

/* A file in FOLDER, with a line for each connection that a borrower relays: the relay's port towards the server, the
 * client's port, and the relay's port towards the client. `explore` finds the process of a client with it. */
#define LOAN_RELAYED_PATH "run/relayed"

/* A file in FOLDER that marks the ensemble as that of a run. `spawn` starts no service there, because nothing would
 * judge it. It writes the name of the service into the file, so that `explore` can report the cause. */
#define LOAN_SERVICES_PATH "run/refused-services"

/* The message of both commands for that case. */
#define LOAN_NO_SERVICES                                                                                               \
    "`explore` cannot check a service of `spawn`. To inject faults at the requests of a service, start it with "       \
    "`explore --service COMMAND`"

enum loan_request {
    LOAN_EMPTY,    /* the borrower would start without data */
    LOAN_RESUMED,  /* the borrower has had a loan of this run, and would start with those data */
    LOAN_DECLINED, /* the borrower needs other settings, and only reports that it starts its own server */
    LOAN_REQUEST_COUNT
};
#define LOAN_WORDS                                                                                                     \
    {                                                                                                                  \
        "empty", "resumed", "declined"                                                                                 \
    }

enum { LOAN_LINE_MAX = 300 };

struct loan {
    int fd;                      /* closing it returns the server */
    char address[LOAN_LINE_MAX]; /* "127.0.0.1:2181" */
    const char *folder;          /* points into the name of the lender */
};

/* Asks for the server. lender: the value of LOAN_VARIABLE, or NULL. key: equal for the members of one ensemble, which
 * share a loan; 0 for a borrower that shares it with no other. Returns 0, or -1 if the caller must start its own
 * server. */
int loan_open(struct loan *l, const char *lender, enum loan_request request, uint64_t key);

/* Removes LOAN_VARIABLE from the environment, so that the servers that this process starts are real ones. Returns the
 * former value, or NULL; later calls return the same. */
const char *loan_take_variable(void);

#endif
