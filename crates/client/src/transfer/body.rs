//! Upload data that can be read repeatedly.

use std::fs::{File, Metadata};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt};
use md5::{Digest, Md5};

use super::Progress;

/// Number of bytes read at a time; no more of a file is held in memory.
const CHUNK_BYTES: u64 = 256 << 10;

/// The data of an upload. It is read again on a retry.
#[derive(Debug, Clone)]
pub enum Body {
    /// Bytes in memory.
    Bytes(Bytes),
    /// A file. Its cursor is not used. Whatever reads it fails if it has changed since the body was made.
    File(FileBody),
}

/// An open file, as it was at one moment.
#[derive(Debug, Clone)]
pub struct FileBody {
    file: Arc<File>,
    found: Metadata,
}

impl FileBody {
    /// Takes a file in the state that was `found`.
    pub fn new(file: File, found: Metadata) -> Self {
        Self { file: Arc::new(file), found }
    }

    /// Fills `buffer` with the bytes at `from`. Blocks the thread.
    ///
    /// # Errors
    /// If the file has changed, because these bytes and those read earlier may then be of two versions.
    pub fn read_at(&self, buffer: &mut [u8], from: u64) -> io::Result<()> {
        let read = self.file.read_exact_at(buffer, from);
        let (now, found) = (self.file.metadata()?, &self.found);
        // A writer can set the time of modification back, but not that of the status. That also moves when the file gains or loses a
        // name, as when a new version replaces it, which leaves its data as it is.
        let status_time = |state: &Metadata| (state.ctime(), state.ctime_nsec());
        let is_touched = now.nlink() == found.nlink() && status_time(&now) != status_time(found);
        if is_touched || now.len() != found.len() || now.modified()? != found.modified()? {
            return Err(io::Error::other("it changed while it was read"));
        }
        read
    }
}

impl Body {
    /// Creates a body from a whole open file.
    ///
    /// # Errors
    /// Those of the file system.
    pub fn from_file(file: File) -> io::Result<Self> {
        let metadata = file.metadata()?;
        Ok(Self::File(FileBody::new(file, metadata)))
    }

    /// Creates a body from the whole file at `path`.
    ///
    /// # Errors
    /// Those of the file system.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::from_file(tokio::fs::File::open(path).await?.into_std().await)
    }

    /// Returns the size in bytes.
    pub fn size(&self) -> u64 {
        match self {
            Self::Bytes(bytes) => bytes.len() as u64,
            Self::File(file) => file.found.len(),
        }
    }

    /// Passes all data to `take`, a chunk at a time. Blocks the thread.
    pub(super) fn read_chunks(&self, mut take: impl FnMut(&[u8])) -> io::Result<()> {
        let (file, size) = match self {
            Self::Bytes(bytes) => {
                take(bytes);
                return Ok(());
            }
            Self::File(file) => (file, self.size()),
        };
        let mut buffer = vec![0; CHUNK_BYTES.min(size) as usize];
        let mut from = 0;
        while from < size {
            let chunk = &mut buffer[..CHUNK_BYTES.min(size - from) as usize];
            file.read_at(chunk, from)?;
            take(chunk);
            from += chunk.len() as u64;
        }
        Ok(())
    }

    async fn chunk(self, from: u64, most: u64) -> io::Result<Bytes> {
        let length = CHUNK_BYTES.min(most);
        match self {
            Self::Bytes(bytes) => Ok(bytes.slice(from as usize..(from + length) as usize)),
            Self::File(file) => tokio::task::spawn_blocking(move || {
                let mut chunk = vec![0; length as usize];
                file.read_at(&mut chunk, from)?;
                Ok(chunk.into())
            })
            .await
            .map_err(io::Error::other)?,
        }
    }
}

impl From<Bytes> for Body {
    fn from(bytes: Bytes) -> Self {
        Self::Bytes(bytes)
    }
}

/// A byte range of a body.
#[derive(Debug, Clone)]
pub(super) struct Piece {
    body: Body,
    from: u64,
    size: u64,
}

impl Piece {
    /// Returns the `size` bytes that start at `from`. They must be within the body.
    pub(super) fn of(body: &Body, from: u64, size: u64) -> Self {
        assert!(from + size <= body.size(), "a piece is within its body");
        Self { body: body.clone(), from, size }
    }

    /// Returns the whole body as one piece.
    pub(super) fn whole(body: &Body) -> Self {
        Self::of(body, 0, body.size())
    }

    /// Returns the size in bytes.
    pub(super) fn size(&self) -> u64 {
        self.size
    }
}

impl Piece {
    /// Computes the MD5 of the piece in a separate pass.
    pub(super) async fn md5(&self) -> io::Result<[u8; 16]> {
        let reading = Reading::default();
        let mut chunks = reading.stream(self.clone(), None);
        while chunks.next().await.transpose()?.is_some() {}
        Ok(reading.hasher().finalize().into())
    }
}

/// One pass over a piece, which counts and hashes the bytes read.
#[derive(Clone, Default)]
pub(super) struct Reading(Arc<Observed>);

#[derive(Default)]
struct Observed {
    moved: AtomicU64,
    hasher: Mutex<Md5>,
    failure: Mutex<Option<io::Error>>,
}

impl Reading {
    /// Streams the piece's bytes. A read error ends the stream and is available from [`Reading::failure`].
    pub(super) fn stream(
        &self,
        piece: Piece,
        progress: Option<Progress>,
    ) -> BoxStream<'static, io::Result<Bytes>> {
        let reading = self.clone();
        stream::try_unfold((piece, reading, progress), async |(piece, reading, progress)| {
            let read = reading.moved();
            if read == piece.size {
                return Ok(None);
            }
            let chunk = piece.body.clone().chunk(piece.from + read, piece.size - read).await;
            let chunk = chunk.map_err(|error| reading.fail(error))?;
            let moved = reading.take(&chunk);
            if let Some(progress) = &progress {
                progress(moved);
            }
            Ok(Some((chunk, (piece, reading, progress))))
        })
        .boxed()
    }

    fn take(&self, chunk: &Bytes) -> u64 {
        self.0.hasher.lock().expect("no holder of the hasher panics").update(chunk);
        let length = chunk.len() as u64;
        self.0.moved.fetch_add(length, Ordering::Relaxed) + length
    }

    fn fail(&self, error: io::Error) -> io::Error {
        let told = io::Error::new(error.kind(), error.to_string());
        *self.0.failure.lock().expect("no holder of the failure panics") = Some(error);
        told
    }

    /// Returns the number of bytes read so far.
    pub(super) fn moved(&self) -> u64 {
        self.0.moved.load(Ordering::Relaxed)
    }

    /// Returns the hexadecimal MD5 of the bytes read.
    pub(super) fn md5(&self) -> String {
        hex::encode(self.hasher().finalize())
    }

    fn hasher(&self) -> Md5 {
        self.0.hasher.lock().expect("no holder of the hasher panics").clone()
    }

    /// Returns the error that ended the pass early, if any.
    pub(super) fn failure(&self) -> Option<io::Error> {
        self.0.failure.lock().expect("no holder of the failure panics").take()
    }
}
