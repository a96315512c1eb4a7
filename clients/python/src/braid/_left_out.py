"""What the upload of a folder leaves out: Braid's own files, ignored files, and those that are held back."""

from pathlib import Path

from braid._held_back import HeldBack
from braid._ignores import Ignores
from braid._own_files import Own, OwnFiles
from braid._warnings import Names, warn


class LeftOut:
    """Judges paths below one folder, and remembers those that the user may not expect to be missing."""

    def __init__(self, root: Path) -> None:
        self._root = root
        self._own, self._ignores, self._held_back = OwnFiles(root), Ignores(root), HeldBack(root)
        self._folders: set[Own] = set()
        self._listed: dict[Path, Names] = {}

    def covers(self, path: str, is_folder: bool) -> bool:
        """Takes a relative path with slashes."""
        if own := self._own.find(path, is_folder):
            if own.is_folder and not self._ignores.match(own.entry, is_folder or own.entry != path):
                self._folders.add(own)
            return True
        if self._ignores.match(path, is_folder):
            return True
        if found := self._held_back.find_list(path):
            self._listed.setdefault(found, Names()).add(path)
        return bool(found)

    def warn(self) -> None:
        for own in sorted(self._folders):
            warn(f"the upload leaves out '{self._root / own.entry}', which belongs to {own.what}")
        for file, names in self._listed.items():
            warn(
                f"the upload leaves out files that are held back, because they were ignored: {names}. "
                f"To take one in, delete its line in '{file}'"
            )
