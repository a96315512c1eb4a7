//! Files that are held back: they were ignored until Braid itself changed an ignore file, and stay out of uploads until the user
//! deletes them from a list.
//!
//! A list is beside that ignore file, so it is lost only with the files that it names, and every client finds it.

use std::collections::{BTreeSet, HashMap};
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use braid_ignores::{Fault, HELD_FILE, format_held, parse_held};

use crate::text::{Count, Few};
use crate::transfer::IGNORE_FILE;
use crate::transfer::ignores::{has_ignore_file, read_text};

/// Number of files that a warning names.
const NAMED: usize = 5;

/// The lists of some folders. All folders and files are given by their real paths.
#[derive(Debug, Default)]
pub(super) struct FolderLists(HashMap<PathBuf, BTreeSet<String>>);

impl FolderLists {
    /// Adds the list of `folder`, if it has one.
    pub(super) fn read(&mut self, folder: &Path) -> Result<(), Fault> {
        let paths = read_list(folder)?;
        if !paths.is_empty() {
            self.0.insert(folder.to_owned(), paths);
        }
        Ok(())
    }

    /// Returns the list that holds back the file at `path`.
    pub(super) fn find_list(&self, path: &Path) -> Option<PathBuf> {
        if self.0.is_empty() {
            return None;
        }
        let lists_it =
            |folder: &Path| Some(self.0.get(folder)?.contains(path.strip_prefix(folder).ok()?.to_str()?));
        let folder = path.ancestors().skip(1).find(|folder| lists_it(folder) == Some(true))?;
        Some(folder.join(HELD_FILE))
    }
}

fn read_list(folder: &Path) -> Result<BTreeSet<String>, Fault> {
    match has_ignore_file(folder, HELD_FILE) {
        true => parse_held(&read_text(&folder.join(HELD_FILE)).map_err(Fault::Unusable)?),
        false => Ok(BTreeSet::new()),
    }
}

/// Changes the list of `folder`, and returns its paths. The change survives a power cut.
pub(crate) fn edit_list(
    folder: &Path,
    edit: impl FnOnce(&mut BTreeSet<String>),
) -> io::Result<BTreeSet<String>> {
    let list = folder.join(HELD_FILE);
    let before = read_list(folder).map_err(|(Fault::Pattern(reason) | Fault::Unusable(reason))| {
        io::Error::other(format!("'{}' {reason}", list.display()))
    })?;
    let mut paths = before.clone();
    edit(&mut paths);
    if paths == before {
        return Ok(paths);
    }
    if paths.is_empty() {
        return fs::remove_file(list).map(|()| paths);
    }
    // It has the form of an unfinished download, so that one which a kill leaves is no data either.
    let temporary = folder.join(format!(".braid-{:016x}.part", std::process::id()));
    let _ = fs::remove_file(&temporary);
    let mut file = File::create_new(&temporary)?;
    file.write_all(format_held(&paths).as_bytes())?;
    file.sync_data()?;
    fs::rename(temporary, list)?;
    File::open(folder)?.sync_all()?;
    Ok(paths)
}

/// Returns the warning about the files that a list holds back.
pub(crate) fn describe_held(list: &Path, paths: &BTreeSet<String>) -> String {
    let (named, count): (Vec<&String>, _) = (paths.iter().take(NAMED).collect(), paths.len() as u64);
    format!(
        "{} held back from uploads, because Braid has changed the {IGNORE_FILE} that left them out: {}. To take one in, \
         delete its line in '{}'",
        Count(count, "file"),
        Few(&named, count),
        list.display()
    )
}
