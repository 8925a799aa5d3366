"""The base class of tests that paste a suggested command into a shell."""
import os
import re
import tempfile

import advice
import zkserver_case


class Case(zkserver_case.Case):
    def paste(self, command):
        """Runs the command in a temporary folder, where it must leave no files. Returns its output."""
        with tempfile.TemporaryDirectory() as elsewhere:
            done = advice.paste(command, cwd=elsewhere)
            self.assertEqual(done.returncode, 0, "%s: %s" % (command, done.stdout + done.stderr))
            self.assertEqual(os.listdir(elsewhere), [])
        return done.stdout

    def command(self, pattern, text):
        found = re.search(pattern, text, re.M)
        self.assertIsNotNone(found, text)
        return found.group(1)

    def in_folder(self, m, folder):
        """Sets another dataDir in m's configuration."""
        with open(m.cfg) as f:
            text = re.sub(r"(?m)^dataDir=.*$", "dataDir=" + folder, f.read())
        with open(m.cfg, "w") as f:
            f.write(text)
        m.folder = folder
