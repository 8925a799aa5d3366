"""Reads messages from tests/transcripts. A test can then check a whole sentence, and `make update` follows a change of its words."""

import re
from pathlib import Path

TRANSCRIPTS = Path(__file__).resolve().parent.parent / "transcripts"


def line_after(file: str, head: str) -> str:
    """Returns the line behind `head`, without its indentation and the name of the program. Fails if there is none."""
    lines = (TRANSCRIPTS / file).read_text(encoding="utf-8").splitlines()
    message = lines[lines.index(head) + 1].strip().removeprefix("pseudo-cluster: ")
    assert message, f"{file} has no output for {head}"
    return message


def message_of(file: str, command: str) -> str:
    """Returns the first line that a command prints in a transcript."""
    return line_after(file, "$ " + command)


def service_text(name: str) -> str:
    """Returns a text that check_service_text.c has recorded."""
    return line_after("unit/check_service_text.txt", "== " + name)


def crash_of(service: str) -> str:
    """Returns the sentence about a service that has exited with the code 3."""
    return service_text("exit code 3").replace("NAME", service)


def block_of(service: str) -> str:
    """Returns the beginning of the block that a failed test has for a running service."""
    return service_text("block").replace("NAME", service)


def connection_changes(*names: str) -> str:
    """Returns a pattern for the sentences that check_service_lines.c has recorded about the service a and zoo1, in this order."""
    sentences = [line_after("unit/check_service_lines.txt", "== " + name) for name in names]
    return ".*".join(re.sub(r"[\d.]+ m?s$", r"\\d", sentence) for sentence in sentences)


def pool_count(name: str) -> str:
    """Returns a pattern for the beginning of a recorded sentence about several sessions. Its group is their number."""
    return re.escape(line_after("unit/check_service_lines.txt", "== " + name).split(" 3 ")[0]) + r" (\d+)"
