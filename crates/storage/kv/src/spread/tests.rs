use std::collections::BTreeMap;

use braid_types::{Clock, ManualClock, Time};

use super::*;
use crate::conformance::Subject;
use crate::{Memory, MemorySettings};

fn memory() -> (Arc<dyn Kv>, Arc<ManualClock>) {
    let clock = Arc::new(ManualClock::at(Time::default()));
    (Arc::new(Memory::new(MemorySettings::default(), Arc::clone(&clock) as Arc<dyn Clock>)), clock)
}

fn layout() -> Layout {
    Layout { shards: 8, copied: b"r".to_vec(), striped: b"y".to_vec() }
}

async fn create_spread(inner: Arc<dyn Kv>, layout: Layout) -> Result<Arc<dyn Kv>, KvError> {
    store_layout(&*inner, &layout).await?;
    open_spread(inner).await
}

async fn put(kv: &dyn Kv, key: impl Into<Bytes>) {
    let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
    txn.put(key.into(), "1".into());
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
}

async fn keys(kv: &dyn Kv) -> Vec<Bytes> {
    let rows = kv.snapshot().await.unwrap().scan(&KeyRange::all(), ScanOptions::first(10_000)).await.unwrap();
    rows.into_iter().map(|(key, _)| key).collect()
}

async fn subject(copied: Vec<u8>, striped: Vec<u8>) -> Subject {
    let (inner, clock) = memory();
    let kv = create_spread(inner, Layout { shards: 3, copied, striped }).await.unwrap();
    Subject::new(kv).with_clock(move |by| clock.advance(by))
}

mod copied {
    async fn subject() -> super::Subject {
        super::subject((0..0x80).collect(), Vec::new()).await
    }

    crate::conformance_tests!(subject);
}

mod striped {
    async fn subject() -> super::Subject {
        super::subject(Vec::new(), (0..0x80).collect()).await
    }

    crate::conformance_tests!(subject);
}

#[tokio::test]
async fn no_shard_has_a_fifth_of_the_reads_of_a_row_or_of_the_appends_to_a_queue() {
    let inner = memory().0;
    let kv = create_spread(Arc::clone(&inner), layout()).await.unwrap();
    let (mut reads, mut appends) = (BTreeMap::<_, u32>::new(), BTreeMap::<_, u32>::new());
    for stamp in (0..800u64).map(|millis| millis << 18) {
        put(&*kv, [&b"y"[..], &stamp.to_be_bytes()].concat()).await;
        *reads.entry(layout().to_read(&"r".into(), stamp.into())).or_default() += 1;
    }
    for key in keys(&*inner).await.into_iter().filter(|key| key != layout::KEY) {
        *appends.entry(key.slice(..key.len() - 8)).or_default() += 1;
    }
    for counts in [reads, appends] {
        assert!(counts.len() == 8 && counts.values().all(|count| *count < 160), "{counts:?}");
    }
}

#[tokio::test]
async fn a_read_of_a_copied_row_needs_only_its_copy() {
    let inner = memory().0;
    let kv = create_spread(Arc::clone(&inner), layout()).await.unwrap();
    put(&*kv, "r1").await;
    inner.destroy(KeyRange::prefix(b"r")).await.unwrap();
    let mut found = 0;
    for _ in 0..64 {
        put(&*kv, "a").await;
        found += u32::from(kv.snapshot().await.unwrap().get(b"r1").await.unwrap().is_some());
    }
    assert!((48..64).contains(&found), "{found}");
    kv.destroy(KeyRange::all()).await.unwrap();
    assert_eq!(keys(&*inner).await, [layout::KEY]);
}

#[tokio::test]
async fn the_layout_is_stored_and_never_changed_under_rows() {
    let inner = memory().0;
    put(&*create_spread(Arc::clone(&inner), layout()).await.unwrap(), "r1").await;
    assert_eq!(keys(&*inner).await.len(), 9);
    assert_eq!(keys(&*open_spread(Arc::clone(&inner)).await.unwrap()).await, ["r1"]);
    assert!(create_spread(Arc::clone(&inner), layout()).await.is_ok());
    assert!(create_spread(inner, Layout { shards: 2, ..layout() }).await.is_err());

    let used = memory().0;
    put(&*used, "y1").await;
    assert!(create_spread(used, layout()).await.is_err());
    assert!(matches!(Layout::decode(&[2, 8, 0]), Err(KvError::Format { found: 2, .. })));
    for damaged in [&[][..], &[1, 0, 0], &[1, 8, 1]] {
        assert!(matches!(Layout::decode(damaged), Err(KvError::Corrupted { .. })));
    }
}
