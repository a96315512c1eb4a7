//! A value that is built from files, and again when they change.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// Minimum time between two reads of the files, and between two checks of one client certificate.
pub(crate) const INTERVAL: Duration = Duration::from_secs(1);

/// Converts the content of a text file to UTF-8.
pub type Decode = fn(Vec<u8>) -> Vec<u8>;

/// Files that cannot be used for TLS.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidTls(String);

/// A file with its content.
#[derive(PartialEq, Eq)]
pub(crate) struct File {
    pub(crate) path: PathBuf,
    pub(crate) content: Vec<u8>,
}

impl File {
    pub(crate) fn invalid(&self, reason: impl std::fmt::Display) -> InvalidTls {
        InvalidTls(format!("invalid TLS file '{}': {reason}", self.path.display()))
    }
}

type Build<T> = Box<dyn Fn(&[File]) -> Result<T, InvalidTls> + Send + Sync>;

pub(crate) struct Reloading<T> {
    decode: Decode,
    build: Build<T>,
    state: Mutex<State<T>>,
}

struct State<T> {
    value: Arc<T>,
    /// What the value was built from.
    files: Vec<File>,
    read: Instant,
    /// Why newer files are not used.
    problem: Option<InvalidTls>,
}

impl<T> Reloading<T> {
    pub(crate) fn new(paths: &[&Path], decode: Decode, build: Build<T>) -> Result<Self, InvalidTls> {
        let files = read(paths.iter().copied(), decode)?;
        let state = State { value: Arc::new(build(&files)?), files, read: Instant::now(), problem: None };
        Ok(Self { decode, build, state: Mutex::new(state) })
    }

    /// Returns the value of the last files that were valid. A certificate and its key are not replaced at the same moment.
    pub(crate) fn current(&self) -> Arc<T> {
        let mut state = self.state.lock();
        if state.read.elapsed() >= INTERVAL {
            state.read = Instant::now();
            let problem = self.reload(&mut state).err();
            if let Some(error) = problem.as_ref().filter(|_| problem != state.problem) {
                tracing::error!(%error, "TLS files have changed and cannot be used; the earlier ones stay in use");
            }
            state.problem = problem;
        }
        Arc::clone(&state.value)
    }

    fn reload(&self, state: &mut State<T>) -> Result<(), InvalidTls> {
        let files = read(state.files.iter().map(|file| &*file.path), self.decode)?;
        if files != state.files {
            state.value = Arc::new((self.build)(&files)?);
            tracing::info!(file = %files[0].path.display(), "TLS files were read again");
            state.files = files;
        }
        Ok(())
    }
}

fn read<'a>(paths: impl Iterator<Item = &'a Path>, decode: Decode) -> Result<Vec<File>, InvalidTls> {
    let read = |path: &Path| match std::fs::read(path) {
        Ok(content) => Ok(File { path: path.to_owned(), content: decode(content) }),
        Err(error) => Err(InvalidTls(format!("cannot read the TLS file '{}': {error}", path.display()))),
    };
    paths.map(read).collect()
}
