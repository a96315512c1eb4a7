//! Credentials in files, which others renew while a client runs.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use braid_types::text_file::{text_of, to_utf8};
use braid_types::{Clock, Error, Time};
use parking_lot::Mutex;

use super::proof::Proof;

/// Time for which the content of the files is used, unless a server refuses it.
const READ_INTERVAL: Duration = Duration::from_secs(1);

/// Why credentials cannot be taken from a file.
#[derive(Debug, thiserror::Error)]
pub enum CredentialsFileError {
    /// The file cannot be read.
    #[error("cannot read '{}': {source}", path.display())]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// The file is empty, or is not text.
    #[error("secret file '{}' {reason}", path.display())]
    NoText {
        /// The file.
        path: PathBuf,
        /// The end of a sentence about the file.
        reason: String,
    },
    /// The token or the key's id is invalid.
    #[error(transparent)]
    Invalid(#[from] Error),
}

/// The files of one kind of credentials.
pub(super) enum CredentialFiles {
    Token(PathBuf),
    Secret { access_key_id: String, file: PathBuf },
    Certificate { certificates: PathBuf, private_key: PathBuf },
}

impl CredentialFiles {
    pub(super) fn read(&self) -> Result<Proof, CredentialsFileError> {
        Ok(match self {
            Self::Token(file) => Proof::from_token(&read_secret(file)?)?,
            Self::Secret { access_key_id, file } => Proof::from_key(access_key_id, &read_secret(file)?)?,
            Self::Certificate { certificates, private_key } => {
                Proof::from_certificate(read_file(certificates)?, read_file(private_key)?)
            }
        })
    }

    fn list_paths(&mut self) -> Vec<&mut PathBuf> {
        match self {
            Self::Token(file) | Self::Secret { file, .. } => vec![file],
            Self::Certificate { certificates, private_key } => vec![certificates, private_key],
        }
    }
}

/// Reads files again, and keeps the last credentials that they held.
pub(super) struct FileFollower {
    files: CredentialFiles,
    /// It is held during a read, so that older content never replaces newer content.
    last_read: Mutex<LastRead>,
    proof: Mutex<Proof>,
}

#[derive(Default)]
struct LastRead {
    time: Option<Time>,
    has_failed: bool,
}

impl FileFollower {
    /// Returns `None` if a file is a pipe or a device: a second read would wait, or take another reader's data.
    pub(super) fn new(mut files: CredentialFiles, first: Proof) -> Option<Self> {
        for path in files.list_paths() {
            // Symlinks stay in the path, because Kubernetes renews a file by replacing one.
            *path = std::path::absolute(&*path).ok().filter(|path| path.is_file())?;
        }
        Some(Self { files, last_read: Mutex::default(), proof: Mutex::new(first) })
    }

    pub(super) fn peek(&self) -> Proof {
        self.proof.lock().clone()
    }

    /// Reads the files if that is due. It does not wait for another thread's read, which may be on a slow file system.
    pub(super) fn read_if_due(&self, clock: &dyn Clock) {
        let Some(mut last) = self.last_read.try_lock() else { return };
        let now = clock.now();
        if last.time.is_none_or(|time| now < time || now >= time.plus(READ_INTERVAL)) {
            last.time = Some(now);
            self.read_with(&mut last);
        }
    }

    pub(super) fn read_now(&self) {
        self.read_with(&mut self.last_read.lock());
    }

    fn read_with(&self, last: &mut LastRead) {
        let read = self.files.read();
        let had_failed = std::mem::replace(&mut last.has_failed, read.is_err());
        match read {
            Ok(proof) => *self.proof.lock() = proof,
            Err(_) if had_failed => {}
            Err(error) => tracing::warn!("the earlier credentials stay in use: {error}"),
        }
    }
}

/// Returns the file's text without surrounding whitespace.
fn read_secret(path: &Path) -> Result<String, CredentialsFileError> {
    let refuse = |reason| CredentialsFileError::NoText { path: path.to_owned(), reason };
    match text_of(&read_file(path)?).map_err(refuse)?.trim() {
        "" => Err(refuse("is empty".to_owned())),
        secret => Ok(secret.to_owned()),
    }
}

fn read_file(path: &Path) -> Result<Vec<u8>, CredentialsFileError> {
    let unreadable = |source| CredentialsFileError::Unreadable { path: path.to_owned(), source };
    std::fs::read(path).map(to_utf8).map_err(unreadable)
}
