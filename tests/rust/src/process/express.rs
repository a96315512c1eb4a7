//! S3 Express, alone and in front of a durable bucket, on a local S3 that simulates all of their faults.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

use braid::{Server, ServerConfig, StorageConfig};
use braid_client::{Client, DeleteRepositoryData, RepositoryDataProgress};
use braid_dev_s3::{BucketKind, DevS3, Fault, Operation, Options, Settings};
use braid_objects::{Buckets, Durability, FastCopies, MAX_PAGE, S3Buckets};
use braid_types::{SystemClock, SystemRandom};
use futures::TryStreamExt;
use tempfile::TempDir;

use super::binary::{Ended, run};
use crate::lake::{commit, create_lake, impatient, lake, listing, read, reference, write};

const DURABLE: &str = "lake";
const EXPRESS: &str = "ranges--use1-az4--x-s3";

/// A server's storage layout for committed trees.
#[derive(Debug, Clone, Copy)]
enum Storage {
    Durable,
    DurableAndExpress(Durability),
    ExpressAlone,
    /// Trees in the durable bucket, data in Express.
    DataInExpress,
}

const STORAGES: [Storage; 5] = [
    Storage::Durable,
    Storage::DurableAndExpress(Durability::Durable),
    Storage::DurableAndExpress(Durability::Express),
    Storage::ExpressAlone,
    Storage::DataInExpress,
];

/// A server and its simulated cloud storage.
struct Cloud {
    s3: DevS3,
    server: Server,
    folder: TempDir,
}

impl Cloud {
    async fn start(storage: Storage, settings: Settings, seed: u64) -> Self {
        let buckets = [DURABLE, EXPRESS].map(|name| name.parse().unwrap()).to_vec();
        let options = Options { buckets, settings, seed, ..Options::default() };
        let s3 = DevS3::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await.unwrap();
        let folder = tempfile::tempdir().unwrap();
        let server = Server::start(config(&s3, storage, &folder)).await.unwrap();
        Self { s3, server, folder }
    }

    /// Restarts the server with empty caches.
    async fn restart(self, storage: Storage) -> Self {
        let Self { s3, server, folder } = self;
        server.stop().await.unwrap();
        let server = Server::start(config(&s3, storage, &folder)).await.unwrap();
        Self { s3, server, folder }
    }

    async fn client(&self) -> Client {
        let key = self.server.create_key("admin").await.unwrap();
        impatient(&self.server.grpc_url(), &key.id, key.secret.expose())
    }

    async fn empty_express(&self) {
        self.s3.empty(&EXPRESS.parse().unwrap()).await.unwrap();
    }

    /// Runs the demonstration on a small folder.
    async fn demo(&self) -> Ended {
        let folder = tempfile::tempdir().unwrap();
        for number in 0..12 {
            let text = format!("file {number}\n").repeat(number);
            fs::write(folder.path().join(format!("{number}.txt")), text).unwrap();
        }
        let (key, url) = (self.server.create_key("admin").await.unwrap(), self.server.grpc_url());
        let running = tokio::task::spawn_blocking(move || {
            let environment =
                [("BRAID_ACCESS_KEY_ID", &*key.id), ("BRAID_SECRET_ACCESS_KEY", key.secret.expose())];
            run(&["demo", "--endpoint", &url, folder.path().to_str().unwrap()], &environment)
        });
        running.await.unwrap()
    }

    async fn stop(self) {
        self.server.stop().await.unwrap();
    }
}

fn config(s3: &DevS3, storage: Storage, folder: &TempDir) -> ServerConfig {
    let copies =
        |durability| FastCopies { storage: format!("s3://{EXPRESS}/copies").parse().unwrap(), durability };
    let (bucket, express) = match storage {
        Storage::Durable => (DURABLE, None),
        Storage::DurableAndExpress(durability) => (DURABLE, Some(copies(durability))),
        Storage::ExpressAlone => (EXPRESS, None),
        Storage::DataInExpress => (DURABLE, None),
    };
    let in_express = matches!(storage, Storage::DataInExpress);
    let express_data = in_express.then(|| format!("s3://{EXPRESS}/data").parse().unwrap());
    let default_prefix = format!("s3://{bucket}/lake").parse().unwrap();
    let storage = StorageConfig::S3 { default_prefix, config: Box::new(s3.config()), express, express_data };
    ServerConfig { storage, ..ServerConfig::in_folder(folder.path()) }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_that_is_emptied_again_and_again_costs_nothing_but_time() {
    let cloud = Cloud::start(Storage::DurableAndExpress(Durability::Durable), Settings::instant(), 1).await;
    let emptying = async {
        loop {
            cloud.empty_express().await;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    let ended = tokio::select! {
        ended = cloud.demo() => ended,
        () = emptying => unreachable!(),
    };
    assert!(ended.ok().contains("\nAll of it worked in "));
    cloud.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_commit_that_is_answered_by_express_becomes_durable_soon() {
    let storage = Storage::DurableAndExpress(Durability::Express);
    let cloud = Cloud::start(storage, Settings::instant(), 1).await;
    let client = cloud.client().await;
    create_lake(&client).await;
    write(&client, "main", "a", "one").await;
    let before = cloud.s3.counts().requests(BucketKind::Ordinary, Operation::PutObject);
    let made = commit(&client, "main").await.unwrap();
    let id = reference(&made.id.to_hex());
    assert_eq!(cloud.s3.counts().requests(BucketKind::Ordinary, Operation::PutObject), before);
    while !client.is_durable(&lake(), &id).await.unwrap() {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    assert!(cloud.s3.counts().requests(BucketKind::Ordinary, Operation::PutObject) > before);
    cloud.empty_express().await;
    let cloud = cloud.restart(storage).await;
    assert_eq!(read(&cloud.client().await, &made.id.to_hex(), "a").await, "one");
    cloud.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_in_express_is_found_without_the_option_and_deleted_with_its_repository() {
    let cloud = Cloud::start(Storage::DataInExpress, Settings::instant(), 1).await;
    let client = cloud.client().await;
    create_lake(&client).await;
    write(&client, "main", "a", "one").await;
    let made = commit(&client, "main").await.unwrap();
    let address = listing(&client, "main").await["a"].address.clone();
    assert!(address.starts_with("s3://ranges--use1-az4--x-s3/data/lake/lake/"), "{address}");

    let cloud = cloud.restart(Storage::Durable).await;
    let client = cloud.client().await;
    assert_eq!(read(&client, &made.id.to_hex(), "a").await, "one");
    write(&client, "main", "b", "two").await;
    let address = listing(&client, "main").await["b"].address.clone();
    assert!(address.starts_with("s3://lake/lake/"), "{address}");

    let cloud = cloud.restart(Storage::DataInExpress).await;
    let deletion = cloud.client().await.delete_repository_data(DeleteRepositoryData::new(lake()));
    let deleted =
        deletion.try_fold(RepositoryDataProgress::default(), async |_, progress| Ok(progress)).await;
    // The data of two objects, a range and a metarange.
    assert_eq!(deleted.unwrap().objects, 4);
    let buckets = S3Buckets::new(&cloud.s3.config(), Arc::new(SystemClock), Arc::new(SystemRandom));
    for bucket in [DURABLE, EXPRESS] {
        let mut left = buckets.bucket(bucket).list("", None, MAX_PAGE).await.unwrap().items;
        left.retain(|file| !file.key.starts_with("lake/_braid/copies/"));
        assert_eq!(left, []);
    }
    cloud.stop().await;
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_demonstration_works_on_every_storage_whatever_fails() {
        let seeds = braid_test_inputs::number("SEEDS", 1);
        let all = [
            Fault::SlowDown,
            Fault::LostReply,
            Fault::CutBody,
            Fault::ErrorInAnswer,
            Fault::Conflict,
            Fault::EndedSession,
            Fault::FlippedBit,
        ];
        for (seed, storage) in (0..seeds).flat_map(|seed| STORAGES.map(|storage| (seed, storage))) {
            let faults: BTreeMap<Fault, f64> = all.map(|fault| (fault, 0.01)).into();
            let cloud = Cloud::start(storage, Settings { faults, ..Settings::instant() }, seed).await;
            let ended = cloud.demo().await;
            assert!(ended.stdout.contains("\nAll of it worked in "), "{storage:?}, seed {seed}: {ended:?}");
            cloud.stop().await;
        }
    }
}
