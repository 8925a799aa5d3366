"""Rewrites a test of tests/explore/pairs so that its setup starts the application: shapes.py SOURCE TARGET

The lines of the test function above the comment `# started` move into setUp()."""
import pathlib
import re
import sys


def in_fixture(text):
    """Returns the source of the other shape. The names that the moved lines assign become global."""
    test = re.search(r"(    def test\w*\(self\):\n)(.*?) +# started\n", text, re.DOTALL)
    if not test:
        return text
    names = ", ".join(re.findall(r"^ +([\w, ]+) = ", test[2], re.MULTILINE))
    return text.replace(test[0], f"    def setUp(self):\n        global {names}\n{test[2]}\n{test[1]}")


if __name__ == "__main__":
    source, target = map(pathlib.Path, sys.argv[1:])
    target.write_text(in_fixture(source.read_text()))
