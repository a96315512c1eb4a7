//! Several workers: where blocks are, and the loss of one.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{
    Block, Blocks, DataMember, DataObject, DataWorker, DataWorkers, EXTENT_BYTES, Grant, WarmedBlocks,
};
use braid_types::{Clock, Code, Error};
use braid_wire::CACHED_OPEN;
use braid_worker::cache_host;
use bytes::Bytes;
use futures::{StreamExt, stream};
use tempfile::TempDir;

use crate::support::*;

/// Returns the URL that a node gives out.
fn named(lake: &Lake, node: &DataWorkers, object: &DataObject, zone: Option<&str>) -> String {
    let (host, grant) = node.admit(&lake.grant(object), zone, lake.clock.now()).unwrap();
    format!("{}{CACHED_OPEN}{grant}", host.url)
}

/// Returns a URL of `worker` for which a node did not choose it.
fn passing(lake: &Lake, worker: &Worker, object: &DataObject) -> String {
    format!("{}{CACHED_OPEN}{}", worker.url, keys().sign(&Grant { extent: 9, ..lake.grant(object) }))
}

async fn in_zone(lake: &Lake, zone: &str) -> Worker {
    lake.worker_with(Arc::new(TempDir::new().unwrap()), Some(64 * MIB), Some(zone)).await
}

/// Returns a node and two workers, the object's first owner first.
pub(crate) async fn owners(lake: &Lake, object: &DataObject) -> (Arc<DataWorkers>, Worker, Worker) {
    let (one, two) = (lake.worker().await, lake.worker().await);
    let node = node(&[&one, &two]).await;
    let is_first = node.hosts(object, 0, None, lake.clock.now())[0].url == one.url;
    if is_first { (node, one, two) } else { (node, two, one) }
}

#[tokio::test]
async fn any_worker_serves_a_block_and_only_its_owner_keeps_it() {
    let (lake, data) = (Lake::new(), content(3 * MIB));
    let object = lake.put("a", &data).await;
    let (node, first, second) = owners(&lake, &object).await;
    get(&passing(&lake, &second, &object)).await.assert_is(200, &data);
    get(&named(&lake, &node, &object, None)).await.assert_is(200, &data);
    assert_eq!((first.files().len(), second.files().len()), (3, 0));
    assert_eq!(
        lake.requests.counts().read,
        2 * data.len() as u64 + 2 * 3,
        "each block again with two more bytes"
    );
}

#[tokio::test]
async fn a_read_across_extents_leaves_each_with_its_owner() {
    const EDGE: usize = EXTENT_BYTES as usize;
    let (lake, data) = (Lake::new(), content(EDGE + MIB));
    let stored = lake.put("a", &data).await;
    let (node, one, two) = owners(&lake, &stored).await;
    let host = |object: &DataObject, extent| node.hosts(object, extent, None, lake.clock.now()).remove(0);
    let mut versions = (0..).map(|number: u32| DataObject { checksum: number.to_string(), ..stored.clone() });
    let object = versions.find(|object| host(object, 0) != host(object, 1)).unwrap();
    let url = format!("{}&offset={}", named(&lake, &node, &object, None), EDGE - 5);
    get(&url).await.assert_is(200, &data[EDGE - 5..]);
    assert_eq!((one.files().len(), two.files().len()), (1, 1));
}

#[tokio::test]
async fn a_hot_extent_gets_a_second_copy_from_the_first() {
    let (lake, data) = (Lake::new(), content(1000));
    let object = lake.put("a", &data).await;
    let (node, first, second) = owners(&lake, &object).await;
    for copies in [1, 2] {
        for _ in 0..32 {
            get(&named(&lake, &node, &object, None)).await.assert_is(200, &data);
        }
        assert_eq!((first.files().len() + second.files().len(), lake.gets()), (copies, 1));
        assert_eq!(node.hosts(&object, 0, None, lake.clock.now()).len(), copies);
    }
    lake.clock.advance(Duration::from_secs(10));
    assert_eq!(node.hosts(&object, 0, None, lake.clock.now()).len(), 1);
}

#[tokio::test]
async fn the_callers_zone_comes_first_and_a_worker_without_a_cache_never() {
    let lake = Lake::new();
    let (north, south) = (in_zone(&lake, "north").await, in_zone(&lake, "south").await);
    let without = lake.worker_with(Arc::new(TempDir::new().unwrap()), None, Some("west")).await;
    let node = node(&[&without, &north, &south]).await;
    for number in 0..20 {
        let object = lake.put(&number.to_string(), &content(1)).await;
        for (zone, worker) in [("north", &north), ("south", &south)] {
            assert!(named(&lake, &node, &object, Some(zone)).starts_with(&format!("{}/", worker.url)));
            assert_eq!(node.hosts(&object, 0, Some(zone), lake.clock.now())[0].zone.as_deref(), Some(zone));
        }
        assert!(!named(&lake, &node, &object, Some("west")).starts_with(&format!("{}/", without.url)));
    }
}

#[tokio::test]
async fn a_lost_worker_costs_only_time() {
    let (lake, data) = (Lake::new(), content(3 * MIB));
    let object = lake.put("a", &data).await;
    let (node, first, second) = owners(&lake, &object).await;
    get(&named(&lake, &node, &object, None)).await.assert_is(200, &data);
    drop(first);
    until(|| node.names() == [second.address.clone()]).await;
    get(&named(&lake, &node, &object, None)).await.assert_is(200, &data);
    assert_eq!(second.files().len(), 3);
    second.stop().await;
    until(|| node.admit(&lake.grant(&object), None, lake.clock.now()).is_none()).await;
}

/// An owner that sends one block and fails.
#[derive(Debug)]
struct Failing(Bytes);

#[boxed]
impl DataWorker for Failing {
    async fn read(&self, _: &DataObject, _: Range<u64>) -> Result<Blocks, Error> {
        let first = Block { content: self.0.clone(), may_keep: true };
        Ok(stream::iter([Ok(first), Err(Error::new(Code::Unavailable, "owner", "lost"))]).boxed())
    }

    async fn warm(&self, _: &DataObject, _: Range<u64>) -> Result<WarmedBlocks, Error> {
        Err(Error::new(Code::Unavailable, "owner", "lost"))
    }
}

#[tokio::test]
async fn the_rest_comes_from_the_store_when_the_owner_fails() {
    let (lake, data) = (Lake::new(), content(3 * MIB));
    let (worker, object) = (lake.worker().await, lake.put("a", &data).await);
    let owner: Arc<dyn DataWorker> = Arc::new(Failing(data.slice(..MIB)));
    worker.cache.as_ref().unwrap().set_peers("this", &["owner".to_owned()], |_| Some(Arc::clone(&owner)));
    get(&lake.download_url(&worker, &object)).await.assert_is(200, &data);
    assert_eq!(lake.requests.counts().read, 2 * 2 * MIB as u64 + 2);
}

#[tokio::test]
async fn warming_goes_to_the_second_owner_when_the_first_fails() {
    let lake = Lake::new();
    let worker = lake.worker().await;
    let node = node(&[&worker]).await;
    let host = cache_host("http://lost:1", None).unwrap();
    node.add(DataMember {
        name: "lost".to_owned(),
        host,
        limit_bytes: 0,
        worker: Arc::new(Failing(Bytes::new())),
    });
    for number in 0..20 {
        let object = lake.put(&number.to_string(), &content(1)).await;
        assert!(node.warm(&object, 0..1).await.unwrap().are_kept);
    }
}

#[tokio::test]
async fn what_was_warmed_is_read_without_the_store() {
    let (lake, data) = (Lake::new(), content(9 * MIB + 1));
    let object = lake.put("a", &data).await;
    let (node, _first, _second) = owners(&lake, &object).await;
    for expected in [data.len() as u64, 0] {
        let mut fetched = 0;
        for piece in object.pieces() {
            let warmed = node.warm(&object, piece).await.unwrap();
            assert!(warmed.are_kept);
            fetched += warmed.fetched_bytes;
        }
        assert_eq!(fetched, expected);
    }
    get(&named(&lake, &node, &object, None)).await.assert_is(200, &data);
    assert_eq!(lake.gets(), 2 * 2);
    for piece in [0..9, 9..11, 3..3] {
        assert_eq!(node.warm(&object, piece).await.unwrap_err().code(), Code::InvalidArgument);
    }
    let gone = DataObject { address: "s3://lake/gone".to_owned(), ..object };
    assert_eq!(node.warm(&gone, 0..1).await.unwrap_err().code(), Code::DataNotFound);
}
