//! Erased data leaves a worker's disk, and is served by no route.

use std::fs;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{Block, Blocks, DataCache, DataObject, DataWorker, Reading, TombstonePages, WarmedBlocks};
use braid_tls::peers::InstallationKey;
use braid_types::erasure::{DataId, ErasedData, Tombstone};
use braid_types::{ErasureId, Error, Reason, Time};
use braid_wire::proto::SetDataPeersRequest;
use braid_wire::proto::data_cache_service_client::DataCacheServiceClient;
use braid_worker::purge_data_caches;
use futures::{StreamExt, TryStreamExt, stream};
use tempfile::TempDir;
use tokio::sync::Notify;

use crate::support::*;

const TOMBSTONE: Tombstone =
    Tombstone { time: Time::from_seconds(60), erasure: ErasureId::from_bytes([1; 16]) };

/// Returns a set of two pages.
fn erased(object: &DataObject) -> Arc<ErasedData> {
    let others = (0..9000_u128).map(|number| DataId(number.to_be_bytes()));
    Arc::new(ErasedData::new(vec![(TOMBSTONE, others.chain([object.data_id()]).collect())]))
}

async fn confirms(address: &str, erased: &ErasedData) -> bool {
    purge_data_caches(&[address.to_owned()], &TombstonePages::of(erased), &CLUSTER_KEY.into(), Duration::ZERO)
        .await
        .is_empty()
}

async fn imported(lake: &Lake, key: &str, bytes: usize) -> DataObject {
    DataObject { is_own: false, ..lake.put(key, &content(bytes)).await }
}

async fn assert_erased(url: &str) {
    let answer = get(url).await;
    assert_eq!(answer.status, 410);
    let expected = format!("was erased on {} (receipt {})", TOMBSTONE.time, TOMBSTONE.erasure);
    assert!(String::from_utf8_lossy(&answer.body).contains(&expected));
}

#[tokio::test]
async fn no_route_serves_an_erased_import_whatever_an_older_set_says() {
    let lake = Lake::new();
    let worker = lake.worker().await;
    let node = node(&[&worker]).await;
    let object = imported(&lake, "a", MIB + 1).await;
    let other = imported(&lake, "b", 9).await;
    node.warm(&object, 0..2).await.unwrap();
    node.warm(&other, 0..1).await.unwrap();
    let reading = Reading { span: 0..object.size, may_hang_up: false, extent: 0 };
    let mut begun = worker.cache.as_ref().unwrap().read(object.clone(), reading);
    assert_eq!(begun.try_next().await.unwrap().unwrap().len(), MIB);
    let gets = lake.gets();

    node.set_erased(erased(&object));
    until(|| worker.files().len() == 1).await;
    assert!(confirms(&worker.address, &ErasedData::default()).await);
    assert_eq!(begun.try_next().await.unwrap_err().reason(), Some(Reason::Erased));
    assert_erased(&lake.download_url(&worker, &object)).await;
    assert_erased(&format!("{}&length=0", lake.open_url(&worker, &object))).await;
    assert_eq!(ask("HEAD", &lake.download_url(&worker, &object), "").await.status, 410);
    assert_eq!(node.warm(&object, 0..2).await.unwrap_err().reason(), Some(Reason::Erased));
    get(&lake.download_url(&worker, &other)).await.assert_is(200, &content(9));
    assert_eq!((worker.files().len(), lake.gets()), (1, gets));
}

#[tokio::test]
async fn a_peer_that_is_refused_does_not_turn_to_the_store() {
    let lake = Lake::new();
    let object = imported(&lake, "a", 9).await;
    let (_node, first, second) = crate::cluster::owners(&lake, &object).await;
    assert!(confirms(&first.address, &erased(&object)).await);
    assert_erased(&lake.download_url(&second, &object)).await;
    assert_eq!(lake.gets(), 0);
}

/// An owner whose block arrives when the test says so.
#[derive(Debug, Default)]
struct Slow {
    asked: Notify,
    released: Notify,
}

#[boxed]
impl DataWorker for Slow {
    async fn read(&self, _: &DataObject, _: Range<u64>) -> Result<Blocks, Error> {
        self.asked.notify_one();
        self.released.notified().await;
        Ok(stream::iter([Ok(Block { content: content(9), may_keep: true })]).boxed())
    }

    async fn warm(&self, _: &DataObject, _: Range<u64>) -> Result<WarmedBlocks, Error> {
        Ok(WarmedBlocks { fetched_bytes: 0, are_kept: false })
    }
}

#[tokio::test]
async fn a_fetch_in_flight_is_neither_kept_nor_served() {
    let lake = Lake::new();
    let worker = lake.worker().await;
    let object = imported(&lake, "a", 9).await;
    let slow = Arc::new(Slow::default());
    let owner: Arc<dyn DataWorker> = slow.clone();
    worker.cache.as_ref().unwrap().set_peers("this", &["owner".to_owned()], |_| Some(Arc::clone(&owner)));
    let url = lake.download_url(&worker, &object);
    tokio::join!(assert_erased(&url), async {
        slow.asked.notified().await;
        assert!(confirms(&worker.address, &erased(&object)).await);
        slow.released.notify_one();
    });
    assert!(worker.files().is_empty());
}

#[tokio::test]
async fn a_worker_does_not_confirm_while_a_file_cannot_be_deleted() {
    let lake = Lake::new();
    // Renewals in the background would delete at other moments than the test.
    let worker = lake.worker_without_lease(Arc::new(TempDir::new().unwrap()), Some(64 * MIB), None).await;
    assert!(confirms(&worker.address, &ErasedData::default()).await);
    let object = imported(&lake, "a", 9).await;
    get(&lake.download_url(&worker, &object)).await.assert_is(200, &content(9));
    let file = worker.files().remove(0);
    fs::remove_file(&file).and_then(|()| fs::create_dir(&file)).unwrap();
    assert!(!confirms(&worker.address, &erased(&object)).await);
    fs::remove_dir(&file).and_then(|()| fs::write(&file, "a")).unwrap();
    assert!(confirms(&worker.address, &erased(&object)).await);
    assert!(worker.files().is_empty());
}

#[tokio::test]
async fn blocks_of_an_older_release_and_of_an_unused_cache_go_and_other_files_stay() {
    let lake = Lake::new();
    let worker = lake.worker().await;
    get(&lake.download_url(&worker, &imported(&lake, "a", 9).await)).await.assert_is(200, &content(9));
    let folder = Arc::clone(&worker.folder);
    drop(worker);
    let other = folder.path().join("01/2026-01-02");
    fs::write(&other, "a").unwrap();
    fs::write(folder.path().join(format!("ab/{}-0-1", "ab".repeat(16))), "a").unwrap();
    let worker = lake.worker_with(folder, Some(64 * MIB), None).await;
    assert_eq!(worker.files().len(), 2);
    DataCache::discard(worker.folder.path()).unwrap();
    assert_eq!(worker.files(), [other]);
}

mod long {
    use super::*;

    #[tokio::test]
    async fn naming_its_peers_gives_a_worker_no_lease() {
        let lake = Lake::new();
        let worker = lake.worker_without_lease(Arc::new(TempDir::new().unwrap()), Some(64 * MIB), None).await;
        let key = InstallationKey::from(CLUSTER_KEY);
        let mut node = DataCacheServiceClient::new(key.channel("worker", &worker.address).unwrap());
        node.set_data_peers(SetDataPeersRequest::default()).await.unwrap();
        assert_eq!(get(&lake.download_url(&worker, &imported(&lake, "a", 9).await)).await.status, 503);
        assert!(worker.files().is_empty());
    }

    #[tokio::test]
    async fn a_worker_that_was_away_uses_no_file_before_it_is_told() {
        let lake = Lake::new();
        let worker = lake.worker().await;
        let object = imported(&lake, "a", 9).await;
        let own = lake.put("b", &content(9)).await;
        for object in [&object, &own] {
            get(&lake.download_url(&worker, object)).await.assert_is(200, &content(9));
        }
        let folder = Arc::clone(&worker.folder);
        drop(worker);
        let worker = lake.worker_without_lease(folder, Some(64 * MIB), None).await;
        let urls = [&object, &own].map(|object| lake.download_url(&worker, object));
        let gets = lake.gets();
        let (refused, passed_on) = tokio::join!(get(&urls[0]), get(&urls[1]));
        assert_eq!((refused.status, passed_on.status, lake.gets()), (503, 200, gets + 1));

        assert!(confirms(&worker.address, &erased(&object)).await);
        assert_erased(&urls[0]).await;
        get(&urls[1]).await.assert_is(200, &content(9));
        assert_eq!((worker.files().len(), lake.gets()), (1, gets + 1));
    }
}
