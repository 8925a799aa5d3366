"""Reads and writes the commands of a page of the manual. tests/e2e/texts/test_docs.py describes their format."""
import re

COMMENT = re.compile(r"<!-- (%|file:|not run:) (.*) -->$")


def read_page(text):
    """Returns the steps of a page in the format of read_steps(). A text between commands is a step with an empty sign."""
    steps, fence, special = [], False, None
    for line in text.splitlines():
        comment = COMMENT.match(line)
        if line.startswith("```"):
            fence = not fence
            steps.append(["", [line], []])
            if fence and special and special[1] == "file:":
                steps.append(["file", [], [special[2]]])
            special = special if fence else None
        elif comment and comment[1] == "%":
            steps.append(["%", [comment[2]], []])
        elif not fence:
            special = comment or special
            steps.append(["", [line], []])
        elif special:
            steps[-1][1].append(line)
        elif line.startswith("$ "):
            steps.append(["$", [line[2:]], []])
        elif steps[-1][0] == "$" and line.startswith("> ") and not steps[-1][2]:
            steps[-1][1].append(line[2:])
        elif steps[-1][0] == "$":
            steps[-1][2].append(line)
        else:
            steps.append(["", [line], []])
    return steps


def write_page(steps):
    lines = []
    for sign, command, output in steps:
        if sign == "%":
            lines.append("<!-- % " + command[0] + " -->")
        elif sign == "$":
            lines += ["$ " + command[0]] + ["> " + line for line in command[1:]] + output
        else:
            lines += command
    return "\n".join(lines) + "\n"
