"""The base class of tests whose cluster shares its folder with files of the user."""
import pathlib
import subprocess

import launcher_case
import own_ids


class Case(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.c = pathlib.Path(self.cluster()).resolve()

    def do(self, *commands):
        return [self.ok(str(self.c), *command.split()) for command in commands][-1]

    def write(self, name, text="mine"):
        (self.c / name).parent.mkdir(parents=True, exist_ok=True)
        (self.c / name).write_text(text)

    def paths(self):
        return {str(path.relative_to(self.c)) for path in self.c.rglob("*")}

    def clean(self):
        return self.done(str(self.c), "down", "--clean")

    def configure(self, ids=(1,), data_dir="d{}", settings="forceSync=no\n"):
        """Writes the user's files. Returns the command that starts them."""
        conf = own_ids.write(self.c, ids, settings)
        for i in ids:
            path = pathlib.Path(conf, f"zoo{i}.cfg")
            path.write_text(path.read_text().replace(f"dataDir=d{i}", "dataDir=" + data_dir.format(i)))
        return "up " + conf

    def has_data(self, folder):
        return (self.c / folder / "version-2/log.sqlite").exists()

    def need_birth_times(self):
        birth = subprocess.run(["stat", "-c", "%W", self.c], capture_output=True, text=True, check=False).stdout.strip()
        if birth in ("0", "-", "?"):
            self.skipTest("the file system has no birth times")
