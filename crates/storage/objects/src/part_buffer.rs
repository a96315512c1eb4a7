//! The buffer in which an upload collects its next part, within the memory budget.
//!
//! An upload reserves space for a whole part once, and keeps it to its end: in memory if there is some, else in a temporary file.
//! So an upload that is under way never waits for one whose client is idle.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_resources::memory_budget::{Budget, Exhausted, Reservation, budget};
use bytes::Bytes;

use crate::ObjectError;

/// Bytes that are collected before space is reserved, and between two writes to a file.
const CHUNK_BYTES: usize = 128 << 10;
/// A buffer up to this capacity is covered by the reservation of its request's body.
const SMALL_BYTES: usize = 1 << 20;

/// Collects bytes up to a capacity, any number of times.
#[derive(Debug)]
pub struct PartBuffer {
    budget: &'static Budget,
    key: String,
    capacity: usize,
    /// The bytes that follow those in the file.
    memory: Vec<u8>,
    file: Option<SpillFile>,
    reservation: Option<Reservation>,
}

/// A file without a name, which disappears when it is closed.
#[derive(Debug)]
struct SpillFile {
    file: Arc<File>,
    length: usize,
    checksum: u32,
}

/// A part that was read back from its file.
struct LoadedPart {
    bytes: Vec<u8>,
    _reservation: Reservation,
}

impl AsRef<[u8]> for LoadedPart {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl PartBuffer {
    /// Creates a buffer of `capacity` bytes for the object at `key`.
    pub fn new(key: &str, capacity: usize) -> Self {
        Self {
            budget: budget(),
            key: key.to_owned(),
            capacity,
            memory: Vec::new(),
            file: None,
            reservation: None,
        }
    }

    /// Returns the number of bytes that it holds.
    pub fn len(&self) -> usize {
        self.memory.len() + self.file.as_ref().map_or(0, |file| file.length)
    }

    /// Returns whether it holds nothing.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the number of bytes that still fit.
    pub fn room(&self) -> usize {
        self.capacity.saturating_sub(self.len())
    }

    /// Appends at most [`room`](Self::room) bytes.
    ///
    /// # Errors
    /// [`ObjectError::Unavailable`] if no space becomes free in time, or the temporary file fails.
    #[boxed]
    pub async fn push(&mut self, bytes: &[u8]) -> Result<(), ObjectError> {
        let is_large = self.memory.len() + bytes.len() > CHUNK_BYTES;
        if is_large && self.capacity > SMALL_BYTES && self.reservation.is_none() {
            self.reserve().await?;
        }
        if is_large && self.file.is_none() {
            self.memory.reserve_exact(self.room());
        }
        self.memory.extend_from_slice(bytes);
        if is_large { self.spill().await } else { Ok(()) }
    }

    /// Removes and returns the content. Drop it before more is pushed, and before the buffer is dropped.
    #[boxed]
    pub async fn take(&mut self) -> Result<Bytes, ObjectError> {
        self.spill().await?;
        let Some(spilled) = &mut self.file else { return Ok(std::mem::take(&mut self.memory).into()) };
        let (length, checksum) = (std::mem::take(&mut spilled.length), std::mem::take(&mut spilled.checksum));
        let file = Arc::clone(&spilled.file);
        let reservation = self.budget.sending.wait_for(length as u64).await;
        // Allocated here, because the allocator keeps freed memory with each of the many threads that may block.
        let mut bytes = vec![0; length];
        let read = move || {
            file.read_exact_at(&mut bytes, 0)?;
            if crc32c::crc32c(&bytes) != checksum {
                return Err(io::Error::other("its content has changed"));
            }
            file.set_len(0)?;
            Ok(Bytes::from_owner(LoadedPart { bytes, _reservation: reservation }))
        };
        on_file(&self.key, read).await
    }

    async fn reserve(&mut self) -> Result<(), ObjectError> {
        let (budget, bytes) = (self.budget, self.capacity as u64);
        let refused =
            |error: Exhausted| ObjectError::Unavailable { key: self.key.clone(), reason: error.to_string() };
        let reservation = match (budget.parts.try_reserve(bytes), budget.spill_folder()) {
            (Some(reservation), _) => reservation,
            (None, None) => budget.parts.reserve(bytes).await.map_err(refused)?,
            (None, Some(folder)) => {
                let reservation = budget.spill.reserve(bytes).await.map_err(refused)?;
                let file = on_file(&self.key, move || tempfile::tempfile_in(folder)).await?;
                self.file = Some(SpillFile { file: Arc::new(file), length: 0, checksum: 0 });
                reservation
            }
        };
        self.reservation = Some(reservation);
        Ok(())
    }

    /// Moves the bytes in memory to the file, if there is one.
    async fn spill(&mut self) -> Result<(), ObjectError> {
        let Some(spilled) = &mut self.file else { return Ok(()) };
        let (file, offset, bytes) =
            (Arc::clone(&spilled.file), spilled.length, std::mem::take(&mut self.memory));
        spilled.length += bytes.len();
        spilled.checksum = crc32c::crc32c_append(spilled.checksum, &bytes);
        on_file(&self.key, move || file.write_all_at(&bytes, offset as u64)).await
    }
}

/// Runs `work` on a thread that may block.
async fn on_file<T: Send + 'static>(
    key: &str,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, ObjectError> {
    let done = tokio::task::spawn_blocking(work).await.map_err(io::Error::other).flatten();
    done.map_err(|error| ObjectError::Unavailable {
        key: key.to_owned(),
        reason: format!("the upload's temporary file in the server's TMPDIR failed: {error}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const CAPACITY: usize = 2 << 20;

    /// Returns two buffers, and memory for one.
    fn buffers(spills: bool) -> [PartBuffer; 2] {
        let budget: &Budget = Box::leak(Box::new(Budget::new(30 << 20, spills.then(std::env::temp_dir))));
        [(); 2].map(|()| PartBuffer { budget, ..PartBuffer::new("key", CAPACITY) })
    }

    #[tokio::test]
    async fn parts_are_the_same_from_memory_and_from_a_file() {
        let mut buffers = buffers(true);
        for length in [CAPACITY, 300_001, 5, 0] {
            let content: Vec<u8> = (0..length).map(|at| ((at + length) % 251) as u8).collect();
            for buffer in &mut buffers {
                for chunk in content.chunks(50_000) {
                    buffer.push(chunk).await.unwrap();
                }
                assert_eq!(buffer.room(), CAPACITY - length);
                assert!(buffer.take().await.unwrap() == content);
            }
        }
        let budget = buffers[0].budget;
        assert_eq!(buffers.map(|buffer| buffer.file.is_some()), [false, true]);
        assert!(budget.pools().iter().all(|pool| pool.usage().used == 0));
    }

    #[tokio::test]
    async fn a_damaged_file_is_not_uploaded() {
        let [mut first, mut second] = buffers(true);
        first.push(&vec![1; CAPACITY]).await.unwrap();
        second.push(&vec![1; CAPACITY]).await.unwrap();
        second.file.as_ref().unwrap().file.write_all_at(&[2], 7).unwrap();
        assert!(second.take().await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn without_space_only_small_content_is_taken() {
        let [mut first, mut second] = buffers(false);
        first.push(&vec![1; CAPACITY]).await.unwrap();
        second.push(&vec![1; CHUNK_BYTES]).await.unwrap();
        assert!(second.push(&[1]).await.unwrap_err().is_retryable());
    }
}
