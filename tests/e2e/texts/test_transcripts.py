"""Tests the printed output: each file of tests/transcripts has commands and their output. UPDATE=1 rewrites the output.

    $ COMMAND     typed into a shell; followed by its output, indented, and its exit code if that is not 0
    > MORE        the next line of a command
    % COMMAND     a preparation whose output is ignored; it must exit with 0, or with 77 if the file cannot be tested here

Each file has its own folder. After `pseudo-cluster up` it contains an ensemble, whose first leader is the last server. PORT1 to PORT9
are free ports, and ZOOKEEPER_CONNECT is the ensemble's connect string."""
import glob
import os

from transcript_player import Player, TOP


def read_steps(text):
    """Returns steps: [sign, lines of the command or comment, lines of the output]. The sign is "$" or "%", or "" for text between
    commands."""
    steps = []
    for line in text.splitlines():
        if line[:2] in ("$ ", "% "):
            steps.append([line[0], [line[2:]], []])
        elif line[:2] == "> " and steps and steps[-1][0]:
            steps[-1][1].append(line[2:])
        elif steps and steps[-1][0] == "$" and (line.startswith("    ") or not line):
            steps[-1][2].append(line[4:])
        else:
            steps.append(["", [line], []])
    return steps


def write_steps(steps):
    lines = []
    for sign, command, output in steps:
        lines += ["%s %s" % (mark, line) for mark, line in zip([sign] + [">"] * len(command), command, strict=False)] if sign else command
        lines += ["    " + line if line else "" for line in output]
    return "\n".join(lines).rstrip("\n") + "\n"


class Transcripts(Player):
    pass


def play_file(path):
    return lambda self: self.play_file(path, read_steps, write_steps)


for file in sorted(glob.glob(os.path.join(TOP, "tests/transcripts/*.txt"))):
    setattr(Transcripts, "test_" + os.path.basename(file)[:-4], play_file(file))
