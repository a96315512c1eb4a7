//! Tests of the fast copy: reads are correct whatever state it is in.

use std::sync::Arc;
use std::time::Duration;

use braid_objects::{Failure, Faulty, MemoryStore, ObjectStore, Operation, PutOptions};
use braid_tree::{FileId, RangeStore};
use braid_types::{ManualClock, RangeId, Time};
use bytes::Bytes;
use tokio::time::{Instant, timeout};

use super::support::{Room, key, memory, records, scan, small_format, write};
use crate::{CopyState, FastCopy, RangeCache};

/// A tree whose files may also be in a fast copy.
struct Copied {
    room: Room,
    copy: Arc<Faulty>,
    state: Arc<CopyState>,
}

impl Copied {
    async fn new(is_filled: bool) -> Self {
        let store = MemoryStore::new(Arc::new(ManualClock::at(Time::from_seconds(0))));
        let copied = Self {
            room: Room::new().await,
            copy: Arc::new(Faulty::new(Arc::new(store))),
            state: Arc::default(),
        };
        if is_filled {
            write(&copied.cache(), &small_format(), records()).await;
            copied.wait_for_all().await;
        }
        copied
    }

    /// Returns a cold cache.
    fn cache(&self) -> RangeCache {
        let copy = FastCopy::new("s3://bucket/lake", self.copy.clone(), Arc::clone(&self.state));
        self.room.cache_over(&memory()).with_fast_copy(copy)
    }

    fn fail_all(&self, failure: Failure) {
        for operation in [Operation::Put, Operation::Get, Operation::Head, Operation::Delete] {
            self.copy.fail(operation, usize::MAX, failure);
        }
    }

    async fn files(&self) -> Vec<FileId> {
        let ranges = self.room.ranges().await.into_iter().map(FileId::from);
        ranges.chain([self.room.metarange_id().into()]).collect()
    }

    /// Waits until the copy is complete.
    async fn wait_for_all(&self) {
        for file in self.files().await {
            let whole = self.room.file(file).await;
            while self.copy.get(&key(file), None).await.ok().as_ref() != Some(&whole) {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        }
    }
}

#[tokio::test]
async fn what_is_in_the_copy_is_read_from_there() {
    let copied = Copied::new(true).await;
    let before = copied.room.gets();
    assert_eq!(scan(&copied.cache(), copied.room.tree).await.unwrap(), records());
    assert_eq!(copied.room.gets(), before);
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
async fn an_empty_copy_is_filled_by_reading() {
    let copied = Copied::new(false).await;
    assert_eq!(scan(&copied.cache(), copied.room.tree).await.unwrap(), records());
    copied.wait_for_all().await;
    // Reading a part copies the whole file.
    let range = copied.room.ranges().await[0];
    copied.copy.delete(&key(range)).await.unwrap();
    copied.cache().index(&range).await.unwrap();
    copied.wait_for_all().await;
}

#[tokio::test]
async fn a_damaged_copy_is_replaced_and_never_served() {
    let copied = Copied::new(true).await;
    for file in copied.files().await {
        let whole = copied.room.file(file).await;
        copied.copy.put(&key(file), whole.slice(..whole.len() / 2), PutOptions::default()).await.unwrap();
    }
    assert_eq!(scan(&copied.cache(), copied.room.tree).await.unwrap(), records());
    copied.wait_for_all().await;
}

#[tokio::test]
async fn a_copy_that_fails_is_left_alone() {
    let copied = Copied::new(true).await;
    copied.copy.fail(Operation::Get, usize::MAX, Failure::Unavailable);
    assert_eq!(scan(&copied.cache(), copied.room.tree).await.unwrap(), records());
    copied.copy.heal();
    let before = copied.room.gets();
    scan(&copied.cache(), copied.room.tree).await.unwrap();
    assert!(copied.room.gets() > before, "it rests for a while");
}

#[tokio::test(start_paused = true)]
async fn a_copy_that_is_silent_costs_three_short_waits() {
    let copied = Copied::new(true).await;
    copied.copy.fail(Operation::Get, usize::MAX, Failure::Silence);
    let started = Instant::now();
    assert_eq!(scan(&copied.cache(), copied.room.tree).await.unwrap(), records());
    assert!(started.elapsed() < Duration::from_secs(1), "{:?}", started.elapsed());
}

#[tokio::test]
async fn writes_are_durable_whatever_becomes_of_the_copy() {
    for failure in [Failure::Unavailable, Failure::Silence, Failure::LostReply] {
        let copied = Copied::new(false).await;
        copied.copy.fail(Operation::Put, usize::MAX, failure);
        let tree = write(&copied.cache(), &small_format(), records()).await;
        assert_eq!(scan(&copied.room.cache(), tree).await.unwrap(), records());
    }
}

const DEADLINE: Duration = Duration::from_secs(5);
const NEW: RangeId = RangeId::from_bytes([9; 32]);

#[tokio::test(start_paused = true)]
async fn the_first_write_to_a_silent_copy_falls_back_in_time() {
    let copied = Copied::new(false).await;
    copied.fail_all(Failure::Silence);
    let cache = copied.cache().answered_by_copy();
    timeout(DEADLINE, cache.put_range(&NEW, Bytes::from("new"))).await.unwrap().unwrap();
    assert_eq!(copied.room.file(NEW).await, "new");
}

#[tokio::test(start_paused = true)]
async fn cancelled_writes_count_against_a_silent_copy() {
    let copied = Copied::new(false).await;
    copied.fail_all(Failure::Silence);
    let cache = copied.cache().answered_by_copy();
    for is_written in [false, false, false, true] {
        let written = timeout(Duration::from_millis(500), cache.put_range(&NEW, Bytes::from("new"))).await;
        assert_eq!(written.is_ok(), is_written);
    }
}

#[tokio::test(start_paused = true)]
async fn a_file_that_fell_back_is_durable_without_the_copy() {
    for failure in [Failure::Unavailable, Failure::Silence] {
        let copied = Copied::new(false).await;
        copied.fail_all(failure);
        let cache = copied.cache();
        for file in copied.files().await {
            timeout(DEADLINE, cache.make_durable(file)).await.unwrap().unwrap();
        }
        let unknown = timeout(6 * DEADLINE, cache.make_durable(NEW.into())).await.unwrap().unwrap_err();
        assert!(unknown.is_retryable(), "a file that may be in the copy is not lost: {unknown}");
    }
}

#[tokio::test(start_paused = true)]
#[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
async fn checks_and_deletions_give_up_on_a_silent_copy() {
    let copied = Copied::new(false).await;
    copied.fail_all(Failure::Silence);
    let cache = copied.cache();
    assert!(timeout(DEADLINE, cache.check_stored(NEW.into())).await.unwrap().unwrap_err().is_retryable());
    timeout(DEADLINE, cache.delete_copies(&vec![key(NEW); 1000])).await.unwrap().unwrap_err();
}
