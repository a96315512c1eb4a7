//! Looking up paths in a folder by their exact names. The system's own lookup follows symlinks, and may
//! ignore letter case.

use std::collections::{BTreeMap, HashMap};
use std::fs::{self, FileType};
use std::io;
use std::path::Path;

use walkdir::WalkDir;

use crate::failure::Failure;
use crate::transfer::{LINK_FILE, is_disposable, judge_entry};
use crate::working_copy::plan::Obstacle;
use crate::working_copy::stamp::Stamp;

/// What a folder has at a path.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Entry {
    /// Nothing, and a file can be created there.
    Nothing,
    /// A regular file.
    File(Stamp),
    /// Something else, at the path or above it, or with a name that differs in letter case only.
    Other { path: String, is_folder: bool },
}

/// Looks up paths in a folder. Each subfolder is listed once.
pub(crate) struct Disk<'a> {
    folder: &'a Path,
    ignores_case: bool,
    /// Names and types of the entries of subfolders, by the names as the disk compares them.
    listings: HashMap<String, HashMap<String, (String, FileType)>>,
}

/// Returns whether the disk of the working copy in `folder` takes names that differ in letter case for one.
pub(crate) fn ignores_case(folder: &Path) -> bool {
    fs::symlink_metadata(folder.join(LINK_FILE.to_uppercase())).is_ok()
}

impl<'a> Disk<'a> {
    pub(crate) fn new(folder: &'a Path, ignores_case: bool) -> Self {
        Self { folder, ignores_case, listings: HashMap::new() }
    }

    /// Returns what is at `path`.
    ///
    /// # Errors
    /// [`Failure::Local`] if a folder above it cannot be read.
    pub(crate) fn find(&mut self, path: &str) -> Result<Entry, Failure> {
        match self.follow(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Entry::Nothing),
            found => found.map_err(|error| Failure::local(format!("look for '{path}'"))(error)),
        }
    }

    fn follow(&mut self, path: &str) -> io::Result<Entry> {
        let mut above = "";
        for name in path.split('/') {
            let key = key(name, self.ignores_case);
            let Some((found, kind)) = self.listing(above)?.get(&key).cloned() else { break };
            let is_last = above.len() + name.len() == path.len();
            if found != name || !(if is_last { kind.is_file() } else { kind.is_dir() }) {
                return Ok(Entry::Other { path: format!("{above}{found}"), is_folder: kind.is_dir() });
            }
            if is_last {
                return Ok(Entry::File(Stamp::of(&fs::symlink_metadata(self.folder.join(path))?)));
            }
            above = &path[..=above.len() + name.len()];
        }
        Ok(Entry::Nothing)
    }

    fn listing(&mut self, folder: &str) -> io::Result<&HashMap<String, (String, FileType)>> {
        if !self.listings.contains_key(folder) {
            let mut listing = HashMap::new();
            for entry in fs::read_dir(self.folder.join(folder))? {
                let entry = entry?;
                if let Ok(name) = entry.file_name().into_string() {
                    listing.insert(key(&name, self.ignores_case), (name, entry.file_type()?));
                }
            }
            self.listings.insert(folder.to_owned(), listing);
        }
        Ok(&self.listings[folder])
    }

    /// Returns what is in the way of files at `paths`, other than regular files at those very paths.
    pub(crate) fn obstacles<'p>(
        &mut self,
        paths: impl IntoIterator<Item = &'p String>,
    ) -> Result<Vec<Obstacle>, Failure> {
        let mut blocked = BTreeMap::<_, Vec<String>>::new();
        for wanted in paths {
            if let Entry::Other { path, is_folder } = self.find(wanted)? {
                blocked.entry((path, is_folder)).or_default().push(wanted.clone());
            }
        }
        let obstacles = blocked.into_iter().map(|((path, is_folder), blocks)| match is_folder {
            true => {
                self.files_in(&path).map(|(files, own)| Obstacle { folder: Some(path), files, own, blocks })
            }
            false => Ok(Obstacle { folder: None, files: vec![path], own: Vec::new(), blocks }),
        });
        obstacles.collect()
    }

    /// Returns everything in `folder` that is neither a folder nor disposable: the user's files, and what is Braid's own.
    fn files_in(&self, folder: &str) -> Result<(Vec<String>, Vec<String>), Failure> {
        let (mut files, mut own) = (Vec::new(), Vec::new());
        let mut entries = WalkDir::new(self.folder.join(folder)).into_iter();
        while let Some(entry) = entries.next() {
            let entry = entry.map_err(io::Error::from).map_err(Failure::local(format!("list '{folder}'")))?;
            let path = entry.path().strip_prefix(self.folder).unwrap_or(entry.path()).to_string_lossy();
            let is_folder = entry.file_type().is_dir();
            match judge_entry(entry.path(), is_folder) {
                _ if !is_folder && is_disposable(&path) => {}
                Some(_) => {
                    own.push(path.into_owned());
                    if is_folder {
                        entries.skip_current_dir();
                    }
                }
                None if is_folder => {}
                None => files.push(path.into_owned()),
            }
        }
        Ok((files, own))
    }
}

fn key(name: &str, ignores_case: bool) -> String {
    if ignores_case { name.to_lowercase() } else { name.to_owned() }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    fn other(path: &str, is_folder: bool) -> Entry {
        Entry::Other { path: path.to_owned(), is_folder }
    }

    #[test]
    fn only_exact_names_without_symlinks_are_files() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("Cats")).unwrap();
        fs::write(folder.path().join("Cats/readme"), "").unwrap();
        symlink("Cats", folder.path().join("link")).unwrap();
        for ignores_case in [false, true] {
            let mut disk = Disk::new(folder.path(), ignores_case);
            let mut find = |path| disk.find(path).unwrap();
            assert!(matches!(find("Cats/readme"), Entry::File(_)));
            assert_eq!(find("Cats/new/a"), Entry::Nothing);
            assert_eq!(find("Cats"), other("Cats", true));
            assert_eq!(find("Cats/readme/a"), other("Cats/readme", false));
            assert_eq!(find("link/readme"), other("link", false));
            let twins = match ignores_case {
                true => [other("Cats/readme", false), other("Cats", true)],
                false => [Entry::Nothing, Entry::Nothing],
            };
            assert_eq!([find("Cats/README"), find("cats/b")], twins);
        }
    }
}
