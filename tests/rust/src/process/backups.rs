//! Backups of a running cluster, restored into another cluster and into a data folder.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use braid_kv::{KeyRange, Kv, Mode, Outcome, ScanOptions, Snapshot};
use braid_kv_tikv::{TestPlace, Tikv, TikvSettings};
use braid_types::{SystemClock, SystemRandom};
use bytes::Bytes;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;

use super::binary::{Ended, run};
use super::ground::ClusterFixture;
use super::server::{Key, Server};
use crate::lake::{commit, create_lake, read, write};

fn ask(key: &Key, server: &Server, line: &str) -> Ended {
    key.run(server, &line.split(' ').collect::<Vec<_>>())
}

/// Returns all rows, except those that a restore changes: of backups, its own mark, feeds, leases, and the installation's home.
async fn rows(snapshot: &dyn Snapshot) -> BTreeMap<Bytes, Bytes> {
    let all = snapshot.scan(&KeyRange::all(), ScanOptions::first(10_000)).await.unwrap();
    all.into_iter().filter(|(key, _)| !b"BOPelv".contains(&key[0])).collect()
}

/// Finds the timestamp in a manifest below a folder.
fn timestamp(path: &Path) -> Option<u64> {
    if path.is_dir() {
        return std::fs::read_dir(path).ok()?.find_map(|entry| timestamp(&entry.ok()?.path()));
    }
    String::from_utf8_lossy(&std::fs::read(path).ok()?)
        .split_once("\"timestamp\": ")?
        .1
        .split_once(',')?
        .0
        .parse()
        .ok()
}

/// Writes rows of 4 KB that the servers ignore.
async fn put_padding(kv: &Tikv, numbers: impl Iterator<Item = u32>, value: u8) {
    let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
    numbers.for_each(|number| txn.put(format!("~{number:04}").into(), vec![value; 4000].into()));
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
}

async fn padding(kv: &Tikv) -> Vec<(Bytes, Bytes)> {
    kv.snapshot().await.unwrap().scan(&KeyRange::prefix(b"~"), ScanOptions::first(10_000)).await.unwrap()
}

/// Passes requests on to `store`, but holds back those that write an index of a backup.
async fn hold_indexes(listener: TcpListener, store: SocketAddr, holding: Arc<Notify>) {
    while let Ok((client, _)) = listener.accept().await {
        let (mut requests, mut to_client) = client.into_split();
        let (mut responses, mut to_store) = TcpStream::connect(store).await.unwrap().into_split();
        let holding = Arc::clone(&holding);
        tokio::spawn(async move { tokio::io::copy(&mut responses, &mut to_client).await });
        tokio::spawn(async move {
            let mut buffer = vec![0; 1 << 16];
            while let Ok(length @ 1..) = requests.read(&mut buffer).await {
                let sent = &buffer[..length];
                if sent.starts_with(b"PUT ") && String::from_utf8_lossy(sent).contains("/parts/index-") {
                    holding.notify_one();
                    std::future::pending::<()>().await;
                }
                drop(to_store.write_all(sent).await);
            }
        });
    }
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_restore_has_every_record_and_only_one_installation_deletes() {
        let ground = ClusterFixture::new().await;
        let (original, key) = (ground.node().await, ground.key());
        let client = key.client(&original);
        create_lake(&client).await;
        write(&client, "main", "a", "committed").await;
        commit(&client, "main").await.unwrap();
        write(&client, "main", "b", "staged").await;
        for line in [
            "user create bo --role reader --repo lake",
            "repo protect lake release-*",
            "gc rules lake --days 1",
        ] {
            ask(&key, &original, line).ok();
        }
        let backup = ask(&key, &original, "backup -o json").json().remove(0);
        let (name, location) = (backup["name"].as_str().unwrap(), backup["location"].as_str().unwrap());
        write(&client, "main", "b", "later").await;

        let (endpoint, key_file) = (format!("http://{}", ground.store.address()), ground.key_file());
        let shared = ["--s3-endpoint", &endpoint, "--master-key-file", key_file.to_str().unwrap()];
        let restore = |into: [&str; 2]| {
            run(&[&["backup", "restore", location], &into[..], &shared].concat(), &ground.environment())
        };
        restore(["--kv", ground.kv_options()[1]]).refused(1, &["is not empty"]);

        let place = crate::process::ground::place_for_processes().await;
        restore(["--kv", &place.uri().to_string()]).ok();
        let copy = Tikv::connect(place.uri(), TikvSettings::default(), &SystemRandom).await.unwrap();
        let kv = ground.kv().await;
        let mut backed_up =
            rows(&*kv.snapshot_at(timestamp(ground.folder.path()).unwrap().into()).await.unwrap()).await;
        let results = backed_up.extract_if(.., |key, _| key[0] == b'q' && key[1] != 0xfe).count();
        assert!(results > 0, "the results of requests are left out, but not the row of their generation");
        assert!(backed_up.len() > 10);
        assert_eq!(rows(&*copy.snapshot().await.unwrap()).await, backed_up);

        let place = crate::process::ground::place_for_processes().await;
        let spread = ["backup", "restore", location, "--spread", "--kv", &place.uri().to_string()];
        run(&[&spread[..], &shared].concat(), &ground.environment()).ok();
        let copy = Arc::new(place.open(TikvSettings::default(), Arc::new(SystemClock)).await);
        assert!(rows(&*copy.snapshot().await.unwrap()).await.len() >= backed_up.len() + 14);
        assert_eq!(
            rows(&*braid_kv::open_spread(copy).await.unwrap().snapshot().await.unwrap()).await,
            backed_up
        );

        let place = TestPlace::started(crate::process::ground::on_machine_time(
            braid_tikv::testing::Options::default(),
        ))
        .await;
        let both =
            ["backup", "restore", location, "--spread", "--kv", &format!("{}?spread=off", place.uri())];
        run(&[&both[..], &shared].concat(), &ground.environment()).refused(1, &["contradicts spread=off"]);
        restore(["--kv", &format!("{}?spread=on", place.uri())]).ok();
        let copy = place.open(TikvSettings::default(), Arc::new(SystemClock)).await;
        assert_eq!(braid_kv::is_spread(&*copy.snapshot().await.unwrap()).await, Ok(true));

        let data = tempfile::tempdir().unwrap();
        restore(["--data", data.path().to_str().unwrap()]).ok();
        let options = [&shared[..], &["--storage", "s3://braid.local/lake"]].concat();
        let restored = Server::start_with(data.path(), &options, &ground.environment()).await;
        assert_eq!(read(&key.client(&restored), "main", "b").await, "staged");
        assert!(ask(&key, &restored, "grants").ok().contains("bo"));
        ask(&key, &restored, "fsck braid://lake --history").ok();

        let delete = format!("backup delete {name} --yes");
        for line in ["commit braid://lake/main -m early", "gc run lake", &delete] {
            ask(&key, &restored, line).refused(1, &["braid backup take-over"]);
        }
        ask(&key, &original, "gc run lake").ok();
        ask(&key, &original, "repo delete lake --data --yes").refused(1, &[name]);
        ask(&key, &original, "backup take-over --yes").refused(1, &["was not restored"]);
        ask(&key, &restored, "backup take-over --yes").ok();
        commit(&key.client(&restored), "main").await.unwrap();
        for line in ["gc run lake", &delete] {
            ask(&key, &original, line).refused(1, &["has taken over"]);
            ask(&key, &restored, line).ok();
        }
        assert_eq!(read(&key.client(&restored), "main", "a").await, "committed");
        restore(["--data", data.path().join("other").to_str().unwrap()])
            .refused(1, &["there is no whole backup"]);
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_backup_of_a_killed_node_is_finished_by_another_and_outlives_its_base() {
        let ground = ClusterFixture::new().await;
        let survivor = ground.node().await;
        let key = ground.key();
        let kv = ground.kv().await;
        put_padding(&kv, 0..2500, 1).await;
        let base = ask(&key, &survivor, "backup -o json").json().remove(0);
        put_padding(&kv, (0..2500).step_by(100), 2).await;
        let backed_up = padding(&kv).await;

        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let proxy = format!("http://{}", listener.local_addr().unwrap());
        let holding = Arc::new(Notify::new());
        tokio::spawn(hold_indexes(listener, ground.store.address(), Arc::clone(&holding)));
        let killed = ground.node_through(&proxy).await;
        let backup = key.client(&killed).start_backup().await.unwrap();
        holding.notified().await;
        killed.kill().await;
        put_padding(&kv, (0..2600).step_by(50), 3).await;
        if let Some(mock) = ground.place.server() {
            mock.advance(Duration::from_secs(30));
        }
        let client = key.client(&survivor);
        while client.list_backups().await.unwrap().backups.iter().any(|backup| backup.state == "running") {
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
        ask(&key, &survivor, &format!("backup delete {} --yes", base["name"].as_str().unwrap())).ok();

        let place = crate::process::ground::place_for_processes().await;
        let endpoint = format!("http://{}", ground.store.address());
        let key_file = ground.key_file();
        let restore = ["backup", "restore", &backup.location, "--kv", &place.uri().to_string()];
        let options = ["--s3-endpoint", &endpoint, "--master-key-file", key_file.to_str().unwrap()];
        run(&[&restore[..], &options].concat(), &ground.environment()).ok();
        let copy = Tikv::connect(place.uri(), TikvSettings::default(), &SystemRandom).await.unwrap();
        assert!(padding(&copy).await == backed_up);
    }
}
