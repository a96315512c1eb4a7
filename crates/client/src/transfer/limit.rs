//! The limit on the files and bytes that a set of transfers has in flight.

use std::num::NonZeroUsize;
use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::EXTRA_CONNECTIONS;
use super::window::{Slot, Window};
use crate::client::Client;

/// Number of small files in flight, unless the caller chooses it.
const SMALL_FILES: usize = 256;

/// Number of large files in flight, unless the caller chooses it.
const LARGE_FILES: usize = 16;

/// Number of requests that are sent before the store has answered any, unless the caller chooses the number of files.
const FIRST_REQUESTS: usize = 64;

/// The most that one file counts for, in KiB. A larger one is streamed, so it takes no more memory.
const LARGE_KIB: u32 = 2 << 10;

/// What a multipart upload counts for, in KiB: two of them use up the default limit.
const MULTIPART_KIB: u32 = 16 << 10;

/// No machine has ports for more connections to one store.
const MAX_FILES: usize = 1 << 16;

/// Descriptors that a transfer can have open: its folder, its file twice, its connection, and a connection that was opened for it
/// while another one became idle.
const DESCRIPTORS_PER_FILE: u64 = 5;

/// Descriptors that are left for the runtime, the servers, walks through folders, and the ranges of large downloads.
const OTHER_DESCRIPTORS: u64 = 48;

/// A limit for concurrent transfers that lets many small files through at once, and few large ones. Clones share it.
///
/// Hold a [permit](Self::admit) for each file, and transfer it with a [limited client](Client::limited_by).
#[derive(Debug, Clone)]
pub struct TransferLimit {
    most_files: usize,
    files: Arc<Semaphore>,
    kibibytes: Arc<Semaphore>,
    window: Arc<Window>,
}

/// The right to transfer one file. It is given back when it is dropped.
#[derive(Debug)]
#[must_use = "a permit that is dropped limits nothing"]
pub struct TransferPermit {
    _file: OwnedSemaphorePermit,
    _kibibytes: OwnedSemaphorePermit,
}

impl TransferLimit {
    /// Creates a limit of `most_files` files of any size, or else of 256 files and 32 MiB, to which no file adds more than 2 MiB.
    /// It is lowered to fit a process that may have only `open_files` descriptors.
    pub fn new(most_files: Option<NonZeroUsize>, open_files: Option<u64>) -> Self {
        let chosen = most_files.map(|most| most.get().min(MAX_FILES));
        let fitting = open_files.map_or(u64::MAX, |all| all.saturating_sub(OTHER_DESCRIPTORS));
        let fitting = usize::try_from(fitting / DESCRIPTORS_PER_FILE).unwrap_or(usize::MAX).max(1);
        let most_files = chosen.unwrap_or(SMALL_FILES).min(fitting);
        let large_files = chosen.unwrap_or(0).max(LARGE_FILES);
        let most_requests = most_files + EXTRA_CONNECTIONS;
        let first_requests = if chosen.is_some() { most_requests } else { FIRST_REQUESTS.min(most_requests) };
        Self {
            most_files,
            files: Arc::new(Semaphore::new(most_files)),
            kibibytes: Arc::new(Semaphore::new(large_files * LARGE_KIB as usize)),
            window: Arc::new(Window::new(first_requests, most_requests)),
        }
    }

    /// Returns the largest number of files that it admits at once.
    pub fn most_files(&self) -> usize {
        self.most_files
    }

    /// Waits until a file of `size` bytes may be transferred. Files are admitted in the order in which they ask, so a future that
    /// waits here and is no longer polled holds up the others.
    pub async fn admit(&self, size: u64) -> TransferPermit {
        self.acquire(size.div_ceil(1 << 10).min(LARGE_KIB.into()) as u32).await
    }

    /// Like [`Self::admit`], for a file that is sent by [`Client::put_parts`].
    pub async fn admit_multipart(&self) -> TransferPermit {
        self.acquire(MULTIPART_KIB).await
    }

    async fn acquire(&self, kibibytes: u32) -> TransferPermit {
        let file = Arc::clone(&self.files).acquire_owned().await.expect("it is never closed");
        let kibibytes = Arc::clone(&self.kibibytes).acquire_many_owned(kibibytes).await;
        TransferPermit { _file: file, _kibibytes: kibibytes.expect("it is never closed") }
    }
}

impl Client {
    /// Returns a client whose requests to the object store count against `limit`. Their number halves when the store throttles
    /// or stalls, and grows while it answers promptly. A throttled request uses up no attempt as long as the store serves others.
    #[must_use]
    pub fn limited_by(&self, limit: &TransferLimit) -> Self {
        let mut client = self.clone();
        client.window = Some(Arc::clone(&limit.window));
        client
    }

    /// Waits until a request to `url` may be sent. A worker that is busy says nothing about the store, so it has no limit.
    pub(super) async fn request_slot(&self, url: &str) -> Slot {
        match &self.window {
            Some(window) if !url.contains(braid_wire::CACHED_DOWNLOAD) => window.enter(url).await,
            _ => Slot::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn admitted(limit: &TransferLimit, size: u64) -> usize {
        std::iter::from_fn(|| limit.admit(size).now_or_never()).collect::<Vec<_>>().len()
    }

    #[test]
    fn many_small_files_are_admitted_and_few_large_ones() {
        let limit = TransferLimit::new(None, None);
        let sizes = [0, 128 << 10, 1 << 20, 2 << 20, u64::MAX];
        assert_eq!(sizes.map(|size| admitted(&limit, size)), [256, 256, 32, 16, 16]);
        let first = limit.admit_multipart().now_or_never().unwrap();
        assert_eq!(admitted(&limit, 1 << 30), 8);
        let second = limit.admit_multipart().now_or_never().unwrap();
        assert_eq!(admitted(&limit, 1), 0);
        drop((first, second));
        assert_eq!(admitted(&limit, 1), 256);
    }

    #[test]
    fn a_chosen_number_holds_for_files_of_any_size() {
        for most in [1, 3, 64, 1_000] {
            let limit = TransferLimit::new(NonZeroUsize::new(most), None);
            assert_eq!([1, 1 << 30].map(|size| admitted(&limit, size)), [most; 2]);
            assert!(limit.admit_multipart().now_or_never().is_some());
        }
        assert_eq!(TransferLimit::new(Some(NonZeroUsize::MAX), None).most_files(), MAX_FILES);
    }

    #[test]
    fn few_descriptors_lower_any_limit_but_never_to_nothing() {
        let most = |chosen, open_files| admitted(&TransferLimit::new(chosen, Some(open_files)), 1);
        assert_eq!([0, 128, 1_024, u64::MAX].map(|open_files| most(None, open_files)), [1, 16, 195, 256]);
        assert_eq!(most(NonZeroUsize::new(1_000), 128), 16);
    }
}
