"""Runs the commands that a message of the launcher suggests, as a user who pastes them into a shell."""
from __future__ import annotations

import re
import shlex
import subprocess
from collections.abc import Mapping
from typing import Any

from ensemble import DEADLINE

# A suggested command ends its line, and follows a colon.
SUGGESTED = re.compile(r": ((?:'[^']*pseudo-cluster'|\S*pseudo-cluster) (?:(?!: (?:'[^']*|\S*)pseudo-cluster'? ).)*)$", re.M)


def lines_of(message: str | Mapping[str, Any]) -> list[str]:
    """Returns the suggested command lines of a text, of the result of a command, or of the answer of `why`.

    For JSON, it checks that a shell splits these lines into the lists of the field `commands`."""
    if isinstance(message, str):
        return SUGGESTED.findall(message)

    lines: list[str] = message["remedies"] if "remedies" in message else SUGGESTED.findall(message.get("error", ""))
    printed = [word for line in lines for word in shlex.split(line) if word != "&&"]
    listed = [word for command in message.get("commands", []) for word in command]
    if printed != listed:
        raise AssertionError(f"the message suggests {lines}, but `commands` is {message.get('commands')}")
    return lines


def choices_of(message: str) -> dict[str, str]:
    """Returns the command lines with which the user chooses between two histories, by "keep" and "return"."""
    return dict(re.findall(r"\bto (keep|return) [^:\n]* history[^:\n]*: (.*)$", message, re.M))


def paste(line: str, env: Mapping[str, str] | None = None, cwd: str | None = None) -> subprocess.CompletedProcess[str]:
    """Runs one line in a shell."""
    return subprocess.run(["sh", "-c", line], env=env, cwd=cwd, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=5 * DEADLINE, check=False)


def follow(message: str | Mapping[str, Any], env: Mapping[str, str] | None = None, cwd: str | None = None) -> str:
    """Runs all advice of the message, and returns its output. Fails if there is none, or if a command fails."""
    lines, output = lines_of(message), ""
    if not lines:
        raise AssertionError(f"there is no advice in {message!r}")
    for line in lines:
        done = paste(line, env, cwd)
        if done.returncode != 0:
            raise AssertionError(f"the advice `{line}` exits with {done.returncode}: {done.stdout}{done.stderr}")
        output += done.stdout
    return output
