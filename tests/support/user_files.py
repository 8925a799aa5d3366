"""Puts files of a user into the folders of a cluster, and finds those that a command has changed."""
import os
import random
from pathlib import Path

# Most names resemble those of a server or of the launcher.
NAMES = ("notes.txt", "snapshot.notes", "log.txt", "myid.orig", "zoo1.log.mine", ".gitignore")
MODE = 0o640


class UserFiles:
    """One file in each folder below the top. Its content is its own path."""

    def __init__(self, top: str, seed: int) -> None:
        self.top = top
        self.random = random.Random(seed)
        self.files: dict[str, Path] = {}  # by folder

    def spread(self) -> None:
        """Puts a file into each folder that has none yet."""
        for folder in sorted(folder for folder, _, _ in os.walk(self.top)):
            if folder not in self.files:
                path = self.files[folder] = Path(folder, self.random.choice(NAMES))
                path.write_text(str(path))
                path.chmod(MODE)

    def release(self, folder: str) -> None:
        """Stops checking the files in and below a folder that the user deletes or moves."""
        self.files = {key: path for key, path in self.files.items() if Path(folder) not in path.parents}

    def changed(self) -> list[str]:
        """Returns the files that are missing, or have another content or mode."""
        def is_intact(path: Path) -> bool:
            return path.is_file() and path.read_text() == str(path) and path.stat().st_mode & 0o777 == MODE

        return [str(path) for path in self.files.values() if not is_intact(path)]
