//! The commit of each volume, in a file on the machine. A record has no credentials.

use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tempfile::NamedTempFile;

/// The format of the records that this release writes, and the newest that it reads.
pub(crate) const FORMAT: u32 = 1;
const EXTENSION: &str = "json";

/// A volume that has been published, and not unpublished.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct VolumeRecord {
    pub(crate) format: u32,
    pub(crate) volume_id: String,
    pub(crate) target: PathBuf,
    pub(crate) pod: String,
    pub(crate) uri: String,
    pub(crate) commit: String,
}

/// The folder of records, which one driver has at a time.
pub(crate) struct Records {
    folder: PathBuf,
    /// The folder itself, which is locked while this is open.
    locked: File,
}

impl Records {
    pub(crate) fn open(folder: &Path) -> io::Result<Self> {
        DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
        let locked = File::open(folder)?;
        match locked.try_lock() {
            Ok(()) => Ok(Self { folder: folder.to_owned(), locked }),
            Err(TryLockError::WouldBlock) => {
                Err(io::Error::other("another driver of this name runs on this machine"))
            }
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Returns the file for the volume at `target`.
    pub(crate) fn locate(&self, target: &Path) -> PathBuf {
        self.folder.join(hex::encode(Sha256::digest(target.as_os_str().as_bytes()))).with_extension(EXTENSION)
    }

    /// Returns the files of all records.
    pub(crate) fn list(&self) -> io::Result<Vec<PathBuf>> {
        let mut files =
            self.folder.read_dir()?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
        files.retain(|file| file.extension().is_some_and(|extension| extension == EXTENSION));
        Ok(files)
    }

    /// A record that cannot be read is an error, because resolving the ref again could change the data of a running job.
    pub(crate) fn read(file: &Path) -> io::Result<Option<VolumeRecord>> {
        let refuse = |reason| io::Error::other(format!("the record '{}' {reason}", file.display()));
        let record: VolumeRecord = match fs::read(file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            content => serde_json::from_slice(&content?)
                .map_err(|error| refuse(format!("is damaged ({error}): delete the pod")))?,
        };
        if record.format > FORMAT {
            return Err(refuse(format!(
                "has format {}: run a newer driver, or delete the pod",
                record.format
            )));
        }
        Ok(Some(record))
    }

    /// Returns once the record would survive the loss of power.
    pub(crate) fn write(&self, record: &VolumeRecord) -> io::Result<()> {
        let mut file = NamedTempFile::new_in(&self.folder)?;
        file.write_all(&serde_json::to_vec_pretty(record)?)?;
        file.as_file().sync_all()?;
        file.persist(self.locate(&record.target))?;
        self.locked.sync_all()
    }

    pub(crate) fn remove(&self, file: &Path) -> io::Result<()> {
        match fs::remove_file(file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed.and_then(|()| self.locked.sync_all()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STORED: &str = r#"{"format": 1, "volume_id": "v", "target": "/pods/a/mount", "pod": "ml/a", "uri": "braid://b/c", "commit": "d"}"#;

    #[test]
    fn a_record_of_format_1_is_found_by_the_next_driver_but_not_by_a_second_one() {
        let (folder, record) =
            (tempfile::tempdir().unwrap(), serde_json::from_str::<VolumeRecord>(STORED).unwrap());
        let first = Records::open(folder.path()).unwrap();
        first.write(&record).unwrap();
        assert!(
            Records::open(folder.path()).is_err_and(|error| error.to_string().contains("another driver"))
        );
        drop(first);
        let next = Records::open(folder.path()).unwrap();
        let file =
            folder.path().join("2afffcced649461a78184e155758d0f310aba0c98fd3e2efbde7417f6c4b043d.json");
        assert_eq!((next.locate(&record.target), next.list().unwrap()), (file.clone(), vec![file.clone()]));
        assert_eq!(Records::read(&file).unwrap(), Some(record));
        (0..2).for_each(|_| next.remove(&file).unwrap());
        assert_eq!(Records::read(&file).unwrap(), None);
    }

    #[test]
    fn a_damaged_or_newer_record_is_not_taken_for_a_missing_one() {
        let file = NamedTempFile::new().unwrap();
        for (content, cause) in
            [(&STORED[..30], "is damaged"), (&*STORED.replacen('1', "2", 1), "has format 2")]
        {
            fs::write(&file, content).unwrap();
            assert!(Records::read(file.path()).unwrap_err().to_string().contains(cause));
        }
    }
}
