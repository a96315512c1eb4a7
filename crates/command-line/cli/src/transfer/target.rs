//! The destination folder of a download.
//!
//! The folder is opened once. Every later access starts from that handle, goes component by component and
//! follows no symlink, so it cannot escape the folder even under concurrent changes. A file is written under
//! a temporary name and renamed when complete; the temporary file is removed if the download is aborted, unless it can be resumed.
//!
//! An ignore file is replaced or deleted only through [`change_rules`].

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use braid_client::ResumableFile;
use braid_ignores::HELD_FILE;
use braid_types::{Random, Time};
use cap_fs_ext::DirExt;
use cap_std::ambient_authority;
use cap_std::fs::{Dir, FileType, Metadata, OpenOptions};
use rustix::fs::{CWD, renameat};

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::blocking::on_disk;
use crate::transfer::uncover::change_rules;
use crate::transfer::{
    IGNORE_FILE, LocalName, TransferError, describe_held, edit_list, folders_above, is_missing, real_path,
    temporary_name,
};

/// The destination folder of a download. Clones share the same handle.
#[derive(Debug, Clone)]
pub(crate) struct Target(Arc<Root>);

#[derive(Debug)]
struct Root {
    folder: Dir,
    /// The folder's real path.
    path: PathBuf,
    /// The real paths of the folders whose ignore files were written or deleted.
    with_new_rules: Mutex<BTreeSet<PathBuf>>,
    /// The subfolders from which abandoned downloads were removed.
    swept: Mutex<BTreeSet<Vec<OsString>>>,
}

impl Root {
    /// Returns the real path of the folder whose rules change with the file `name` in `folders`, if any do.
    fn find_rules(&self, folders: impl IntoIterator<Item: AsRef<Path>>, name: &OsStr) -> Option<PathBuf> {
        // The disk may ignore letter case.
        if !name.eq_ignore_ascii_case(IGNORE_FILE) {
            return None;
        }
        let mut folder = self.path.clone();
        folder.extend(folders);
        self.with_new_rules.lock().unwrap_or_else(PoisonError::into_inner).insert(folder.clone());
        Some(folder)
    }
}

impl Target {
    /// Opens the folder at `path`, which must exist.
    pub(crate) fn existing(path: &Path) -> Result<Self, Failure> {
        let opened = Dir::open_ambient_dir(path, ambient_authority());
        let folder = opened.map_err(Failure::local(format!("open folder '{}'", path.display())))?;
        Ok(Self(Arc::new(Root {
            folder,
            path: real_path(path),
            with_new_rules: Mutex::default(),
            swept: Mutex::default(),
        })))
    }

    /// Warns of the files that are held back where ignore files have changed. A file that `is_tracked`, by its path in the folder, is
    /// in a commit already, and is taken off its list.
    pub(crate) fn report_held(&self, is_tracked: impl Fn(&str) -> bool, console: &mut Console) {
        for folder in self.0.with_new_rules.lock().unwrap_or_else(PoisonError::into_inner).iter() {
            let is_held = |path: &String| {
                let file = folder.join(path);
                let relative = file.strip_prefix(&self.0.path).ok().and_then(Path::to_str);
                !relative.is_some_and(&is_tracked) && !is_missing(&file)
            };
            match edit_list(folder, |held| held.retain(is_held)) {
                Ok(held) if held.is_empty() => {}
                Ok(held) => console.warn(&describe_held(&folder.join(HELD_FILE), &held)),
                Err(error) => console.warn(&error.to_string()),
            }
        }
    }

    /// Opens the folder at `path`, creating it if needed.
    pub(crate) fn created(path: &Path) -> Result<Self, Failure> {
        let created = Dir::create_ambient_dir_all(path, ambient_authority());
        created.map_err(Failure::local(format!("create folder '{}'", path.display())))?;
        Self::existing(path)
    }

    /// Creates a subfolder unless it exists.
    ///
    /// # Errors
    /// [`TransferError::File`] if something is in the way.
    pub(crate) async fn make_folder(&self, names: Vec<OsString>) -> Result<(), TransferError> {
        let root = Arc::clone(&self.0);
        on_disk(move || enter_all(&root.folder, &names).map(drop)).await?
    }

    /// Opens the file `name` for reading. Returns `None` if it is missing or not a file.
    pub(crate) async fn open(&self, name: &LocalName) -> Option<File> {
        let (root, name) = (Arc::clone(&self.0), name.clone());
        on_disk(move || {
            let mut folder = root.folder.try_clone().ok()?;
            for part in &name.folders {
                folder = folder.open_dir_nofollow(part).ok()?;
            }
            let is_file = folder.symlink_metadata(&name.file).ok()?.is_file();
            if is_file { Some(folder.open(&name.file).ok()?.into_std()) } else { None }
        })
        .await
        .ok()
        .flatten()
    }

    /// Deletes the file at `path`, and the folders that become empty.
    pub(crate) fn delete(&self, path: &str) -> io::Result<()> {
        self.remove(path, None)
    }

    /// Like [`Self::delete`], but moves the file to the absolute path `to` if the file system allows.
    pub(crate) fn remove(&self, path: &str, to: Option<&Path>) -> io::Result<()> {
        let (folders, file) = path.rsplit_once('/').unwrap_or(("", path));
        let mut parts = folders.split('/').filter(|part| !part.is_empty());
        let rules = self.0.find_rules(parts.clone(), file.as_ref());
        let folder =
            parts.try_fold(self.0.folder.try_clone()?, |folder, part| folder.open_dir_nofollow(part));
        let remove = |folder: &Dir| match to.map(|to| renameat(folder, file, CWD, to)) {
            Some(Ok(())) => Ok(()),
            _ => folder.remove_file(file),
        };
        let deleted = folder.and_then(|folder| match rules {
            Some(rules) => change_rules(&rules, None, || remove(&folder)),
            None => remove(&folder),
        });
        match deleted {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        let _ = folders_above(path).rev().try_for_each(|above| self.0.folder.remove_dir(above));
        Ok(())
    }

    /// Starts to write the file `name` with `data`. An existing file stays until the new one is complete.
    ///
    /// # Errors
    /// [`TransferError::File`] if something is in the way.
    pub(crate) async fn begin(
        &self,
        name: LocalName,
        data: Vec<u8>,
        random: &dyn Random,
    ) -> Result<Partial, TransferError> {
        let root = Arc::clone(&self.0);
        let temporary = temporary_name(random);
        on_disk(move || {
            let partial = begin(&root, name, temporary, create)?;
            partial.file().write_all(&data).map_err(TransferError::unwritable)?;
            Ok::<_, TransferError>(partial)
        })
        .await?
    }

    /// Like [`Self::begin`], without data. Blocks the thread.
    pub(crate) fn begin_now(&self, name: LocalName, temporary: String) -> Result<Partial, TransferError> {
        begin(&self.0, name, temporary, create)
    }

    /// Takes the open `file` at `path` as the new data of the file `name`. Fails if it is on another file system. Blocks the thread.
    pub(crate) fn begin_by_moving(
        &self,
        name: LocalName,
        temporary: String,
        (path, file): (&Path, File),
    ) -> Result<Partial, TransferError> {
        begin(&self.0, name, temporary, |folder, temporary| {
            renameat(CWD, path, folder, temporary)?;
            Ok(file)
        })
    }

    /// Opens the unfinished download of the file `name`, or returns `None` if it cannot have one. The first one in each folder
    /// removes those that were abandoned there by `now`.
    ///
    /// # Errors
    /// [`TransferError::File`] if something is in the way.
    pub(crate) async fn open_resumable(
        &self,
        name: LocalName,
        now: Time,
    ) -> Result<Option<ResumableFile>, TransferError> {
        let root = Arc::clone(&self.0);
        on_disk(move || {
            let folder = enter_all(&root.folder, &name.folders)?;
            check_way(&folder, name.file.as_ref())?;
            let resumable = ResumableFile::open(&folder, &name.file).ok();
            let is_first = root.swept.lock().unwrap_or_else(PoisonError::into_inner).insert(name.folders);
            if is_first {
                let _ = ResumableFile::remove_abandoned(&folder, now);
            }
            Ok::<_, TransferError>(resumable)
        })
        .await?
    }

    /// Takes a download that has been finished as the new data of the file `name`.
    pub(crate) async fn adopt(
        &self,
        name: LocalName,
        finished: ResumableFile,
    ) -> Result<Partial, TransferError> {
        let root = Arc::clone(&self.0);
        let (temporary, file) = finished.into_parts();
        on_disk(move || begin(&root, name, temporary, |_, _| Ok(file))).await?
    }
}

/// `make` returns the file that has the name `temporary` in a folder.
fn begin(
    root: &Root,
    name: LocalName,
    temporary: String,
    make: impl FnOnce(&Dir, &str) -> io::Result<File>,
) -> Result<Partial, TransferError> {
    let folder = enter_all(&root.folder, &name.folders)?;
    let replaced = check_way(&folder, name.file.as_ref())?;
    let file = make(&folder, &temporary)?;
    let rules = root.find_rules(&name.folders, &name.file);
    let partial =
        Partial { folder, temporary: temporary.into(), name: name.file, file, rules, is_kept: false };
    if let Some(replaced) = replaced {
        take_mode(&partial.file, &replaced)?;
    }
    Ok(partial)
}

fn create(folder: &Dir, name: &str) -> io::Result<File> {
    Ok(folder.open_with(name, OpenOptions::new().read(true).write(true).create_new(true))?.into_std())
}

/// Gives a new file the permissions of the one that it replaces, so that a private file stays private. New data never gets setuid.
fn take_mode(file: &File, replaced: &Metadata) -> io::Result<()> {
    let mode = cap_std::fs::MetadataExt::mode(replaced) & 0o777;
    // A file system with one mode for all files may refuse to set it.
    if file.metadata()?.permissions().mode() & 0o777 != mode {
        file.set_permissions(std::fs::Permissions::from_mode(mode))?;
    }
    Ok(())
}

fn enter_all(root: &Dir, parts: &[OsString]) -> Result<Dir, TransferError> {
    let mut folder = root.try_clone()?;
    for part in parts {
        folder = enter(&folder, part.as_ref())?;
    }
    Ok(folder)
}

/// Opens the subfolder `part`, creating it if needed.
fn enter(folder: &Dir, part: &Path) -> Result<Dir, TransferError> {
    match folder.open_dir_nofollow(part) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(blocked(folder, part).unwrap_or_else(|| error.into())),
        Ok(entered) => return Ok(entered),
    }
    match folder.create_dir(part) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error.into()),
        _ => folder
            .open_dir_nofollow(part)
            .map_err(|error| blocked(folder, part).unwrap_or_else(|| error.into())),
    }
}

fn blocked(folder: &Dir, part: &Path) -> Option<TransferError> {
    let kind = folder.symlink_metadata(part).ok()?.file_type();
    let what = what_is(kind)?;
    Some(TransferError::file(format_args!("'{}' in its name is {what} here, not a folder", part.display())))
}

/// Returns what has this name now. Only a regular file may be replaced.
fn check_way(folder: &Dir, name: &Path) -> Result<Option<Metadata>, TransferError> {
    match folder.symlink_metadata(name) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error.into()),
        Ok(found) if found.is_file() => Ok(Some(found)),
        Ok(found) => {
            let what = what_is(found.file_type()).unwrap_or("a folder");
            Err(TransferError::file(format_args!("{what} is in the way")))
        }
    }
}

/// Describes a file type other than a folder.
fn what_is(kind: FileType) -> Option<&'static str> {
    match kind {
        _ if kind.is_dir() => None,
        _ if kind.is_symlink() => Some("a symlink"),
        _ if kind.is_file() => Some("a file"),
        _ => Some("a special file"),
    }
}

/// A file being written. It is removed if dropped before `keep`.
#[derive(Debug)]
pub(crate) struct Partial {
    folder: Dir,
    temporary: OsString,
    name: OsString,
    file: File,
    /// The real path of its folder, if it is an ignore file.
    rules: Option<PathBuf>,
    is_kept: bool,
}

impl Partial {
    /// Returns the file for the data.
    pub(crate) fn file(&self) -> &File {
        &self.file
    }

    /// Renames the complete file to its final name, replacing any file of that name.
    pub(crate) async fn keep(self) -> io::Result<()> {
        on_disk(move || self.keep_now()).await?
    }

    /// Like [`Self::keep`], but no interrupt can come between the rename and what the caller does next.
    pub(crate) fn keep_now(mut self) -> io::Result<()> {
        let rename = || self.folder.rename(&self.temporary, &self.folder, &self.name);
        match &self.rules {
            Some(rules) => change_rules(rules, Some(&self.folder.read(&self.temporary)?), rename)?,
            None => rename()?,
        }
        self.is_kept = true;
        Ok(())
    }
}

impl Drop for Partial {
    fn drop(&mut self) {
        if !self.is_kept {
            let _ = self.folder.remove_file(&self.temporary);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use braid_types::SeededRandom;
    use tempfile::TempDir;

    use super::*;

    async fn write(folder: &TempDir, name: &str, data: &str) -> Result<(), TransferError> {
        let target = Target::existing(folder.path()).unwrap();
        let partial = target.begin(LocalName::new(name).unwrap(), data.into(), &SeededRandom::new(1)).await?;
        Ok(partial.keep().await?)
    }

    async fn refusal(folder: &TempDir, name: &str) -> String {
        match write(folder, name, "new").await {
            Err(TransferError::File(reason)) => reason.to_string(),
            other => panic!("{name}: {other:?}"),
        }
    }

    fn names(folder: &Path) -> Vec<String> {
        let mut names: Vec<String> = fs::read_dir(folder)
            .unwrap()
            .map(|entry| entry.unwrap().file_name().into_string().unwrap())
            .collect();
        names.sort();
        names
    }

    #[tokio::test]
    async fn files_appear_under_their_names_and_replace_files() {
        let folder = tempfile::tempdir().unwrap();
        write(&folder, "a/b/c", "old").await.unwrap();
        write(&folder, "a/b/c", "new").await.unwrap();
        assert_eq!(fs::read_to_string(folder.path().join("a/b/c")).unwrap(), "new");
        assert_eq!(names(&folder.path().join("a/b")), ["c"], "no temporary name is left");
    }

    #[tokio::test]
    async fn what_is_given_up_leaves_the_old_file() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("a"), "old").unwrap();
        let target = Target::existing(folder.path()).unwrap();
        let partial =
            target.begin(LocalName::new("a").unwrap(), Vec::new(), &SeededRandom::new(1)).await.unwrap();
        partial.file().write_all(b"half").unwrap();
        assert_eq!(names(folder.path()).len(), 2);
        drop(partial);
        assert_eq!(names(folder.path()), ["a"]);
        assert_eq!(fs::read_to_string(folder.path().join("a")).unwrap(), "old");
    }

    #[tokio::test]
    async fn symlinks_are_not_followed() {
        let outside = tempfile::tempdir().unwrap();
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("inside")).unwrap();
        fs::write(outside.path().join("file"), "kept").unwrap();
        symlink(outside.path(), folder.path().join("out")).unwrap();
        symlink("inside", folder.path().join("in")).unwrap();
        symlink(outside.path().join("file"), folder.path().join("link")).unwrap();
        symlink("nowhere", folder.path().join("dangling")).unwrap();
        assert_eq!(refusal(&folder, "out/x").await, "'out' in its name is a symlink here, not a folder");
        assert_eq!(refusal(&folder, "in/x").await, "'in' in its name is a symlink here, not a folder");
        assert_eq!(refusal(&folder, "link").await, "a symlink is in the way");
        assert_eq!(refusal(&folder, "dangling").await, "a symlink is in the way");
        assert_eq!(names(outside.path()), ["file"]);
        assert_eq!(fs::read_to_string(outside.path().join("file")).unwrap(), "kept");
        assert!(names(&folder.path().join("inside")).is_empty());
    }

    #[tokio::test]
    async fn folders_and_files_in_the_way_are_named() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("folder")).unwrap();
        fs::write(folder.path().join("file"), "kept").unwrap();
        assert_eq!(refusal(&folder, "folder").await, "a folder is in the way");
        assert_eq!(refusal(&folder, "file/x").await, "'file' in its name is a file here, not a folder");
        assert_eq!(names(folder.path()), ["file", "folder"]);
    }
}
