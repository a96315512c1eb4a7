//! The file of an unfinished download. Its name follows from that of its destination, so a later run finds it.

use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;

use braid_types::{Random, Time};
use md5::{Digest, Md5};
use rustix::fs::{AtFlags, Dir, Mode, OFlags, fchmod, fstat, openat, renameat, statat, unlinkat};
use rustix::io::Errno;
use rustix::process::geteuid;

/// The time after its last write at which an unfinished download counts as given up.
const ABANDONED_AFTER_SECONDS: i64 = 7 * 24 * 60 * 60;

/// The name is predictable, so another user of the folder may have put a symlink or a pipe there.
const CAREFULLY: OFlags = OFlags::NOFOLLOW.union(OFlags::NONBLOCK).union(OFlags::CLOEXEC);

/// A locked file beside the destination of a download, for [`Client::resume`](crate::Client::resume). It stays on the disk when it is
/// dropped. Braid's clients never upload a file with such a name.
#[derive(Debug)]
pub struct ResumableFile {
    folder: OwnedFd,
    name: String,
    file: File,
}

impl ResumableFile {
    /// The size in bytes from which a download is resumed. A smaller one starts again.
    pub const MIN_BYTES: u64 = 8 << 20;

    /// Returns the name of the unfinished download of a file with the name `destination`.
    pub fn derive_name(destination: &OsStr) -> String {
        format_name(&Md5::digest(destination.as_bytes())[..8])
    }

    /// Opens or creates the unfinished download of the file `destination` in `folder`. Blocks the thread.
    ///
    /// # Errors
    /// If another download is using it, if it is not a plain file of this user, or if the file system has no locks.
    pub fn open(folder: impl AsFd, destination: &OsStr) -> io::Result<Self> {
        let name = Self::derive_name(destination);
        let (opened, is_new) = match Self::create(folder.as_fd(), name.clone(), destination) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                (Self::reopen(folder.as_fd(), name)?, false)
            }
            created => (created?, true),
        };
        if let Err(error) = opened.file.try_lock().map_err(io::Error::from) {
            if is_new && error.kind() != io::ErrorKind::WouldBlock {
                opened.discard();
            }
            return Err(error);
        }
        // The download that had the lock may have given this very file its final name.
        let named = statat(&opened.folder, opened.name.as_str(), AtFlags::SYMLINK_NOFOLLOW)?;
        match named.st_ino == fstat(&opened.file)?.st_ino {
            true => Ok(opened),
            false => Err(io::ErrorKind::WouldBlock.into()),
        }
    }

    /// Creates a file that no later run finds.
    pub(super) fn create_unique(
        folder: impl AsFd,
        destination: &OsStr,
        random: &dyn Random,
    ) -> io::Result<Self> {
        Self::create(folder.as_fd(), format_name(&random.bytes::<8>()), destination)
    }

    fn create(folder: BorrowedFd<'_>, name: String, destination: &OsStr) -> io::Result<Self> {
        let mode =
            read_mode(folder, destination).unwrap_or(Mode::from_raw_mode(0o666)) | Mode::RUSR | Mode::WUSR;
        let file =
            openat(folder, name.as_str(), CAREFULLY | OFlags::RDWR | OFlags::CREATE | OFlags::EXCL, mode)?;
        Ok(Self { folder: folder.try_clone_to_owned()?, name, file: file.into() })
    }

    fn reopen(folder: BorrowedFd<'_>, name: String) -> io::Result<Self> {
        let file = File::from(openat(folder, name.as_str(), CAREFULLY | OFlags::RDWR, Mode::empty())?);
        let found = file.metadata()?;
        if !found.is_file() || found.nlink() != 1 || found.uid() != geteuid().as_raw() {
            return Err(Errno::PERM.into());
        }
        Ok(Self { folder: folder.try_clone_to_owned()?, name, file })
    }

    /// Deletes the unfinished downloads in `folder` that nobody is using, and that were last written 7 days before `now`. Blocks
    /// the thread.
    ///
    /// # Errors
    /// If the folder cannot be listed.
    pub fn remove_abandoned(folder: impl AsFd, now: Time) -> io::Result<()> {
        let listed =
            openat(&folder, ".", OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?;
        for entry in Dir::new(listed)? {
            let entry = entry?;
            let Some(name) = entry.file_name().to_str().ok().filter(|name| is_unfinished(name)) else {
                continue;
            };
            let Ok(file) = openat(&folder, name, CAREFULLY | OFlags::RDWR, Mode::empty()) else { continue };
            let file = File::from(file);
            let is_old =
                file.metadata().is_ok_and(|found| now.seconds - found.ctime() > ABANDONED_AFTER_SECONDS);
            if is_old && file.try_lock().is_ok() {
                let _ = unlinkat(&folder, name, AtFlags::empty());
            }
        }
        Ok(())
    }

    /// Returns its name in the folder, and the file, which is locked until it is closed.
    pub fn into_parts(self) -> (String, File) {
        (self.name, self.file)
    }

    pub(super) fn as_file(&self) -> &File {
        &self.file
    }

    /// Gives the finished file the name `destination`, and the permissions of the file that it replaces.
    pub(super) fn keep(&self, destination: &OsStr) -> io::Result<()> {
        if let Some(mode) = read_mode(self.folder.as_fd(), destination) {
            // A file system with one mode for all files may refuse to set it.
            let _ = fchmod(&self.file, mode);
        }
        Ok(renameat(&self.folder, self.name.as_str(), &self.folder, destination)?)
    }

    /// Deletes the file. One that stays is abandoned in time.
    pub(super) fn discard(&self) {
        let _ = unlinkat(&self.folder, self.name.as_str(), AtFlags::empty());
    }
}

fn read_mode(folder: BorrowedFd<'_>, name: &OsStr) -> Option<Mode> {
    Some(Mode::from_raw_mode(statat(folder, name, AtFlags::empty()).ok()?.st_mode & 0o777))
}

fn format_name(id: &[u8]) -> String {
    format!(".braid-{}.part", hex::encode(id))
}

fn is_unfinished(name: &str) -> bool {
    let digits = name.strip_prefix(".braid-").and_then(|rest| rest.strip_suffix(".part"));
    digits.is_some_and(|digits| hex::decode_to_slice(digits, &mut [0; 8]).is_ok())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{PermissionsExt, symlink};
    use std::path::Path;

    use super::*;

    const OF_ABC: &str = ".braid-900150983cd24fb0.part";

    fn open(folder: &Path, destination: &str) -> io::Result<ResumableFile> {
        ResumableFile::open(File::open(folder).unwrap(), destination.as_ref())
    }

    #[test]
    fn one_download_at_a_time_has_the_file_and_it_is_as_private_as_its_destination() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("abc"), "").unwrap();
        fs::set_permissions(folder.path().join("abc"), fs::Permissions::from_mode(0o400)).unwrap();
        let first = open(folder.path(), "abc").unwrap();
        assert_eq!(fs::metadata(folder.path().join(OF_ABC)).unwrap().mode() & 0o777, 0o600);
        assert_eq!(open(folder.path(), "abc").unwrap_err().kind(), io::ErrorKind::WouldBlock);
        drop(first);
        open(folder.path(), "abc").unwrap().keep("abc".as_ref()).unwrap();
        assert_eq!(fs::metadata(folder.path().join("abc")).unwrap().mode() & 0o777, 0o400);
        assert!(!folder.path().join(OF_ABC).exists());
    }

    #[test]
    fn a_link_to_another_file_is_not_written_through() {
        let folder = tempfile::tempdir().unwrap();
        let (other, link) = (folder.path().join("other"), folder.path().join(OF_ABC));
        fs::write(&other, "kept").unwrap();
        symlink(&other, &link).unwrap();
        assert!(open(folder.path(), "abc").is_err());
        fs::remove_file(&link).unwrap();
        fs::hard_link(&other, &link).unwrap();
        assert!(open(folder.path(), "abc").is_err());
    }

    #[test]
    fn only_old_unfinished_downloads_that_nobody_uses_are_removed() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(".braid-mine.part"), "").unwrap();
        let _in_use = open(folder.path(), "other").unwrap();
        let written = open(folder.path(), "abc").unwrap().file.metadata().unwrap().ctime();
        for (age, left) in [(ABANDONED_AFTER_SECONDS, 3), (ABANDONED_AFTER_SECONDS + 1, 2)] {
            let now = Time::from_seconds(written + age);
            ResumableFile::remove_abandoned(File::open(folder.path()).unwrap(), now).unwrap();
            assert_eq!(fs::read_dir(folder.path()).unwrap().count(), left);
        }
        assert!(!folder.path().join(OF_ABC).exists());
    }
}
