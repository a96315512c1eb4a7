//! Local files that are opened for an upload.

use std::fs::OpenOptions;
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};

use braid_client::{Body, FileBody};
use rustix::fs::OFlags;

use crate::transfer::TransferError;
use crate::transfer::blocking::on_disk;

/// Size in bytes up to which [`open_or_read`] reads a file at once.
const READ_AT_ONCE: u64 = 128 << 10;

/// A regular local file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LocalFile {
    /// Its path.
    pub(crate) path: PathBuf,
    /// Its size in bytes.
    pub(crate) size: u64,
    /// Whether the path may be a symlink.
    pub(crate) follow: bool,
}

/// An open file, or the data of a small one.
#[derive(Debug)]
pub(crate) struct Opened {
    body: Body,
    modified: Option<SystemTime>,
}

impl Opened {
    /// Returns the modification time, in Unix seconds.
    pub(crate) fn modified(&self) -> Option<i64> {
        let since = self.modified?.duration_since(UNIX_EPOCH);
        match since {
            Ok(since) => i64::try_from(since.as_secs()).ok(),
            Err(before) => {
                let before = before.duration();
                let seconds = i64::try_from(before.as_secs()).ok()?;
                Some(-seconds - i64::from(before.subsec_nanos() > 0))
            }
        }
    }

    /// Returns the file's data.
    pub(crate) fn body(&self) -> Body {
        self.body.clone()
    }

    /// Reads a small file into memory, and closes it. Later changes of the file no longer matter.
    fn read_if_small(self) -> Result<Self, TransferError> {
        let (Body::File(file), size @ ..=READ_AT_ONCE) = (&self.body, self.body.size()) else {
            return Ok(self);
        };
        let mut data = vec![0; size as usize];
        let read = file.read_at(&mut data, 0);
        read.map_err(|cause| TransferError::file(format_args!("it cannot be read: {cause}")))?;
        Ok(Self { body: Body::Bytes(data.into()), modified: self.modified })
    }
}

/// Like [`open`], but a small file is opened, read and checked in one step on another thread, and not in three.
pub(crate) async fn open_or_read(file: LocalFile) -> Result<Opened, TransferError> {
    on_disk(move || open_now(&file)?.read_if_small()).await?
}

/// Opens `file`. Fails if it is no longer a regular file of the size that was found.
pub(crate) async fn open(file: LocalFile) -> Result<Opened, TransferError> {
    on_disk(move || open_now(&file)).await?
}

/// Opens the file. The path may be replaced at any time, so opening must neither block on a pipe nor follow a
/// new symlink.
fn open_now(found: &LocalFile) -> Result<Opened, TransferError> {
    let follow = if found.follow { OFlags::empty() } else { OFlags::NOFOLLOW };
    let flags = (OFlags::NONBLOCK | follow).bits();
    let file = OpenOptions::new().read(true).custom_flags(flags.cast_signed()).open(&found.path)?;
    let metadata = file.metadata()?;
    if !metadata.is_file() || metadata.len() != found.size {
        return Err(TransferError::file("it changed while it was read"));
    }
    Ok(Opened { modified: metadata.modified().ok(), body: Body::File(FileBody::new(file, metadata)) })
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use rustix::fs::{CWD, Mode, mkfifoat};

    use super::*;

    fn refusal<T: std::fmt::Debug>(ended: Result<T, TransferError>) -> String {
        match ended {
            Err(TransferError::File(failure)) => failure.to_string(),
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test]
    async fn files_must_stay_as_they_are() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        fs::write(&path, "123").unwrap();
        let file = LocalFile { path: path.clone(), size: 3, follow: false };
        assert_eq!(open(file.clone()).await.unwrap().body().size(), 3);
        fs::write(&path, "1234").unwrap();
        assert_eq!(refusal(open(file.clone()).await), "it changed while it was read", "it has another size");
    }

    #[tokio::test]
    async fn only_a_small_file_is_read_at_once_and_it_must_not_change_meanwhile() {
        let folder = tempfile::tempdir().unwrap();
        let written = |size: u64| {
            let path = folder.path().join("a");
            fs::write(&path, vec![7; size as usize]).unwrap();
            LocalFile { path, size, follow: false }
        };
        assert!(
            matches!(open_or_read(written(2)).await.unwrap().body(), Body::Bytes(data) if data[..] == [7, 7])
        );
        assert!(matches!(open_or_read(written(READ_AT_ONCE + 1)).await.unwrap().body(), Body::File(_)));
        for size in [1, 3] {
            let opened = open_now(&written(2)).unwrap();
            written(size);
            assert_eq!(refusal(opened.read_if_small()), "it cannot be read: it changed while it was read");
        }
    }

    #[tokio::test]
    async fn a_name_that_became_something_else_is_not_opened() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, follow| LocalFile { path: folder.path().join(name), size: 0, follow };
        fs::write(folder.path().join("empty"), "").unwrap();
        symlink("empty", folder.path().join("link")).unwrap();
        mkfifoat(CWD, folder.path().join("fifo"), Mode::RUSR).unwrap();
        assert!(open(file("link", true)).await.is_ok());
        refusal(open(file("link", false)).await);
        refusal(open(file("gone", false)).await);
        assert_eq!(
            refusal(open(file("fifo", false)).await),
            "it changed while it was read",
            "and does not wait"
        );
    }
}
