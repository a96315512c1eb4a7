//! Reading local files that must still be as they were. All of it blocks the thread.

use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::path::Path;

use crc_fast::{CrcAlgorithm, Digest};
use rustix::fs::{Mode, OFlags};
use rustix::process::geteuid;

use crate::transfer::{LocalName, Partial, Target, TransferError};
use crate::working_copy::stamp::Stamp;

/// Number of bytes that are read at a time.
const CHUNK_BYTES: u64 = 256 << 10;

/// What shows that a file is unchanged.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Seal {
    Stamp(Stamp),
    /// Unlike a stamp, this also finds what a disk or a power cut has done.
    Crc {
        size: u64,
        crc: u64,
    },
}

/// An open file that had its seal.
pub(crate) struct SealedFile<'a> {
    path: &'a Path,
    file: File,
    found: Metadata,
}

impl<'a> SealedFile<'a> {
    /// Fails unless a regular file with this seal is at `path`.
    pub(crate) fn open(path: &'a Path, seal: Seal) -> io::Result<Self> {
        // Opening a named pipe would wait for a writer.
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let file = File::from(rustix::fs::open(path, flags, Mode::empty())?);
        let opened = Self { path, found: file.metadata()?, file };
        let is_intact = match seal {
            _ if !opened.found.is_file() => false,
            Seal::Stamp(stamp) => Stamp::of(&opened.found) == stamp,
            Seal::Crc { size, crc } => opened.found.len() == size && opened.compute_crc()? == crc,
        };
        if is_intact { Ok(opened) } else { Err(io::ErrorKind::InvalidData.into()) }
    }

    /// Returns the CRC-64/NVME of the data.
    pub(crate) fn compute_crc(&self) -> io::Result<u64> {
        let (size, mut offset) = (self.found.len(), 0);
        let (mut crc, mut buffer) =
            (Digest::new(CrcAlgorithm::Crc64Nvme), vec![0; size.min(CHUNK_BYTES) as usize]);
        while offset < size {
            let chunk = &mut buffer[..(size - offset).min(CHUNK_BYTES) as usize];
            self.file.read_exact_at(chunk, offset)?;
            crc.update(chunk);
            offset += chunk.len() as u64;
        }
        Ok(crc.finalize())
    }

    /// Returns whether it may be renamed in place of a copy. Another name or another owner could change it afterwards.
    pub(crate) fn is_movable(&self) -> bool {
        self.found.nlink() == 1 && self.found.uid() == geteuid().as_raw()
    }

    /// Copies it to a new file at `path`, which is no less private.
    pub(crate) fn copy_as(&self, path: &Path) -> io::Result<()> {
        let copy = File::options().write(true).create_new(true).mode(self.found.mode() & 0o777).open(path)?;
        self.copy_into(&copy).inspect_err(|_| drop(fs::remove_file(path)))
    }

    /// Makes its data the new data of the file `name`. If it `is_spare`, it is moved there where the file system allows.
    pub(crate) fn give_to(
        &self,
        (target, name): (&Target, LocalName),
        temporary: String,
        is_spare: bool,
    ) -> Result<Partial, TransferError> {
        if is_spare && self.is_movable() {
            self.require_unchanged()?;
            let moved = (self.path, self.file.try_clone()?);
            if let Ok(partial) = target.begin_by_moving(name.clone(), temporary.clone(), moved) {
                return Ok(partial);
            }
        }
        let partial = target.begin_now(name, temporary)?;
        self.copy_into(partial.file())?;
        Ok(partial)
    }

    fn copy_into(&self, mut copy: &File) -> io::Result<()> {
        io::copy(&mut &self.file, &mut copy)?;
        self.require_unchanged()
    }

    /// Fails if the file was changed or replaced since it was opened.
    fn require_unchanged(&self) -> io::Result<()> {
        match Stamp::of(&fs::symlink_metadata(self.path)?) == Stamp::of(&self.found) {
            true => Ok(()),
            false => Err(io::ErrorKind::InvalidData.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OF_DIGITS: Seal = Seal::Crc { size: 9, crc: 0xae8b_1486_0a79_9888 };

    #[test]
    fn a_file_with_other_bytes_or_another_stamp_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let (file, link) = (folder.path().join("file"), folder.path().join("link"));
        fs::write(&file, "123456789").unwrap();
        let stamp = Seal::Stamp(Stamp::of(&file.metadata().unwrap()));
        assert!(SealedFile::open(&file, OF_DIGITS).is_ok() && SealedFile::open(&file, stamp).is_ok());
        std::os::unix::fs::symlink(&file, &link).unwrap();
        assert!(SealedFile::open(&link, OF_DIGITS).is_err());
        for text in ["123456780", "1234567890"] {
            fs::write(&file, text).unwrap();
            assert!(SealedFile::open(&file, OF_DIGITS).is_err());
        }
        assert!(SealedFile::open(&file, stamp).is_err());
    }

    #[test]
    fn a_file_that_is_edited_after_its_check_is_neither_moved_nor_copied() {
        let folder = tempfile::tempdir().unwrap();
        let (file, target) = (folder.path().join("file"), Target::existing(folder.path()).unwrap());
        fs::write(&file, "123456789").unwrap();
        let sealed = SealedFile::open(&file, OF_DIGITS).unwrap();
        fs::write(&file, "edited").unwrap();
        for is_spare in [false, true] {
            let to = (&target, LocalName::new("new").unwrap());
            assert!(sealed.give_to(to, "temporary".to_owned(), is_spare).is_err());
        }
        assert!(sealed.copy_as(&folder.path().join("copy")).is_err());
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    fn a_spare_file_is_moved_unless_it_has_another_name() {
        for has_other_name in [false, true] {
            let folder = tempfile::tempdir().unwrap();
            let (file, target) = (folder.path().join("file"), Target::existing(folder.path()).unwrap());
            fs::write(&file, "123456789").unwrap();
            if has_other_name {
                fs::hard_link(&file, folder.path().join("other")).unwrap();
            }
            let (sealed, to) =
                (SealedFile::open(&file, OF_DIGITS).unwrap(), (&target, LocalName::new("new").unwrap()));
            sealed.give_to(to, "temporary".to_owned(), true).unwrap().keep_now().unwrap();
            let new = folder.path().join("new");
            assert_eq!(fs::read_to_string(&new).unwrap(), "123456789");
            assert_eq!(new.metadata().unwrap().ino() == sealed.found.ino(), !has_other_name);
        }
    }
}
