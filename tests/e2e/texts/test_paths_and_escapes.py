"""Tests that the commands agree on the paths that they accept, and escape the text that they read from a disk."""
import data_case


class PathsAndEscapes(data_case.Case):
    def test_the_forms_of_a_path(self):
        folder = self.up(1)
        for path in ("/orders", "/orders/a", "/orders2"):
            self.ok(folder, "cli", "create", path)
        for typed, paths in (("/orders/*", ["/orders/a"]), ("/orders/", ["/orders", "/orders/a"])):
            self.assertEqual([t["path"] for t in self.lines(folder, "log", "--path", typed)], paths)
        for command in ("log --path", "follow --path", "drop-reply --path", "expire --owner", "assert znode"):
            self.assertIn("/orders//a", self.refused(folder, *command.split(), "/orders//a", code=2))
        for command in (["tree"], ["export", "-"]):
            self.assertIn("/orders/a", self.ok(folder, *command, "/orders/a/"))
            self.assertIn("orders2", self.ok(folder, *command, "//"))
            for path, code in (("/orders//a", 4), ("/orders/.", 4), ("/none/", 4), ("orders", 2)):
                self.refused(folder, *command, path, code=code)
        self.ok(folder, "follow", "create", "/orders//a")

        self.ok(folder, "drop-reply", "--path", "/orders/", "--no-wait")
        self.assertNotEqual(self.pc(folder, "cli", "set", "/orders/a", "1")[0], 0)

    def test_names_values_and_acls_are_escaped_in_a_pipe(self):
        folder = self.up(1)
        self.ok(folder, "cli", "create", "/a\u202e", "\x9b\t\\")
        self.ok(folder, "cli", "setAcl", "/a\u202e", "digest:\x1b\n:x:r,world:anyone:r")
        for command in ("tree", "log"):
            out = self.ok(folder, command)
            for escaped in (r"a\u202e", r"'\u009b\t\\'", r"digest:\x1b\n:x:r"):
                self.assertIn(escaped, out)
