//! Content streamed in chunks, so that memory use does not grow with its size.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use braid_boxed::boxed;
use braid_types::integrity::Crc;
use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{Stream, StreamExt, TryStreamExt};
use parking_lot::Mutex;

use crate::{ObjectError, ObjectMeta};

/// Chunks of content; the stream ends with the first error.
///
/// It can be shared between threads, as protocol libraries require of bodies, but only one thread can read
/// it.
pub struct ByteStream<E>(Mutex<BoxStream<'static, Result<Bytes, E>>>);

impl<E> ByteStream<E> {
    /// Wraps `stream`.
    pub fn new(stream: impl Stream<Item = Result<Bytes, E>> + Send + 'static) -> Self {
        Self(Mutex::new(stream.boxed()))
    }
}

impl<E: Send + 'static> From<Bytes> for ByteStream<E> {
    fn from(bytes: Bytes) -> Self {
        Self::new(futures::stream::iter([Ok(bytes)]))
    }
}

impl<E> std::fmt::Debug for ByteStream<E> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ByteStream").finish_non_exhaustive()
    }
}

impl<E> Stream for ByteStream<E> {
    type Item = Result<Bytes, E>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.get_mut().as_mut().poll_next(context)
    }
}

/// Content to be written.
#[derive(Debug)]
pub struct Source {
    body: ByteStream<io::Error>,
    length: Option<u64>,
}

impl Source {
    /// Creates a source of `length` bytes, or of unknown length. An error in `body` fails the write.
    pub fn new(body: impl Stream<Item = io::Result<Bytes>> + Send + 'static, length: Option<u64>) -> Self {
        Self { body: ByteStream::new(body), length }
    }

    /// Returns the length in bytes, if known.
    #[must_use]
    pub fn length(&self) -> Option<u64> {
        self.length
    }

    /// Returns the chunks as a stream that fails if their total differs from the declared length.
    pub fn into_checked(self) -> ByteStream<io::Error> {
        let Some(length) = self.length else { return self.body };
        let state = (self.body, 0, length);
        ByteStream::new(futures::stream::try_unfold(state, async |(mut body, before, length)| {
            let Some(chunk) = body.next().await.transpose()? else {
                return if before == length { Ok(None) } else { Err(differs(before, length)) };
            };
            let so_far = before + chunk.len() as u64;
            if so_far > length {
                return Err(differs(so_far, length));
            }
            Ok(Some((chunk, (body, so_far, length))))
        }))
    }

    /// Returns the checked chunks for a write to `key`. They fail with [`ObjectError::BrokenOff`].
    pub fn into_chunks_for(self, key: &str) -> ByteStream<ObjectError> {
        let key = key.to_owned();
        let broken =
            move |error: io::Error| ObjectError::BrokenOff { key: key.clone(), reason: error.to_string() };
        ByteStream::new(self.into_checked().map_err(broken))
    }

    /// Finds the length of a source that has none, if it ends within `most` bytes.
    #[boxed]
    pub async fn measured(mut self, most: usize) -> Self {
        let (mut head, mut bytes) = (Vec::new(), 0);
        while self.length.is_none() && bytes <= most && head.last().is_none_or(io::Result::is_ok) {
            let Some(chunk) = self.body.next().await else {
                return Self::new(futures::stream::iter(head), Some(bytes as u64));
            };
            bytes += chunk.as_ref().map_or(0, Bytes::len);
            head.push(chunk);
        }
        Self::new(futures::stream::iter(head).chain(self.body), self.length)
    }

    /// Calls `look` on each chunk as it passes.
    pub(crate) fn inspected(self, look: impl Fn(&Bytes) + Send + 'static) -> Self {
        let body = self.body.inspect(move |chunk| {
            if let Ok(chunk) = chunk {
                look(chunk);
            }
        });
        Self { body: ByteStream::new(body), length: self.length }
    }
}

fn differs(came: u64, said: u64) -> io::Error {
    io::Error::other(format!("received {came} bytes, but {said} were declared"))
}

impl From<Bytes> for Source {
    fn from(bytes: Bytes) -> Self {
        let length = Some(bytes.len() as u64);
        Self { body: bytes.into(), length }
    }
}

/// An object being read.
#[derive(Debug)]
pub struct Reading {
    /// The object's metadata. All chunks belong to this version of the object.
    pub meta: ObjectMeta,
    /// The requested content.
    pub body: ByteStream<ObjectError>,
    /// Whether the ETag may look like an MD5 without being one.
    pub has_opaque_etag: bool,
    /// The store's CRC of the object, if it has one and no range was requested. The caller compares it.
    pub crc: Option<Crc>,
}

#[cfg(test)]
mod tests {
    use futures::TryStreamExt;

    use super::*;

    async fn read(said: u64, chunks: &'static [&'static str]) -> Result<String, String> {
        let chunks = chunks.iter().map(|chunk| Ok(Bytes::from_static(chunk.as_bytes())));
        let source = Source::new(futures::stream::iter(chunks), Some(said));
        let read: Result<Vec<Bytes>, io::Error> = source.into_checked().try_collect().await;
        read.map(|chunks| String::from_utf8(chunks.concat()).unwrap()).map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn content_comes_to_its_length_or_fails() {
        assert_eq!(read(4, &["ab", "cd"]).await, Ok("abcd".to_owned()));
        assert_eq!(read(5, &["ab", "cd"]).await, Err("received 4 bytes, but 5 were declared".to_owned()));
        assert_eq!(read(3, &["ab", "cd"]).await, Err("received 4 bytes, but 3 were declared".to_owned()));
        assert_eq!(read(0, &[]).await, Ok(String::new()));
    }
}
