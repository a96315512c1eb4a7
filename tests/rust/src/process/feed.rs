//! The change feed of a cluster whose nodes are killed.

use std::collections::BTreeMap;

use braid_client::{Client, Event, Watch};
use braid_types::{Code, EventKind, WatchFrom};
use futures::TryStreamExt;
use futures::future::{join_all, try_join_all};
use tokio::sync::mpsc;

use super::ground::ClusterFixture;
use crate::lake::{branch, commit, create_lake, lake, listing, path, patient, write};

const NODES: usize = 4;
const CONSUMERS: usize = 10;
const WRITES: usize = 24;
const LAST: &str = "last";

/// Replays events up to the last write. Each event must follow exactly from the consumer's state.
async fn consume(client: Client, from: WatchFrom) -> (BTreeMap<String, String>, Vec<String>) {
    let mut events = client.watch_resuming(Watch {
        repository: lake(),
        filter: None,
        from,
        consumer: None,
        until_now: false,
    });
    let (mut state, mut requests) = (BTreeMap::new(), Vec::new());
    while !state.contains_key(LAST) {
        let Event { kind, path, old, new, position, request_id, .. } =
            events.try_next().await.unwrap().unwrap();
        if kind == EventKind::SnapshotStarted {
            state.clear();
        }
        assert_eq!(state.remove(&path), old.map(|old| old.entry.checksum), "{path} at {position:?}");
        requests.extend(position.filter(|_| new.is_some()).map(|_| request_id));
        state.extend(new.map(|new| (path, new.entry.checksum)));
    }
    (state, requests)
}

async fn produce(client: Client, writer: usize, written: mpsc::UnboundedSender<()>) {
    for number in 0..WRITES {
        write(&client, "main", &format!("d/{}", number % 5), &format!("{writer} {number}")).await;
        match number % 12 {
            3 | 7 => drop(client.delete_object(&lake(), &branch("main"), &path("d/1")).await.unwrap()),
            11 => assert!(matches!(
                commit(&client, "main").await.map_err(|error| error.code()),
                Ok(_) | Err(Code::NothingToCommit)
            )),
            _ => {}
        }
        written.send(()).unwrap();
    }
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn every_consumer_replays_the_state_in_one_order() {
        let ground = ClusterFixture::new().await;
        let mut nodes = join_all((0..NODES).map(|_| ground.node())).await;
        let (key, endpoints) = (
            ground.key(),
            nodes.iter().map(|node| format!("http://{}", node.grpc)).collect::<Vec<_>>().join(","),
        );
        let client = || patient(&endpoints, &key.id, &key.secret);
        create_lake(&client()).await;
        let (written, mut progress) = mpsc::unbounded_channel();
        let writers: Vec<_> =
            (0..NODES).map(|writer| tokio::spawn(produce(client(), writer, written.clone()))).collect();
        drop(written);
        let mut consumers = Vec::new();
        for number in 0..CONSUMERS {
            consumers.push(tokio::spawn(consume(
                client(),
                if number % 2 == 0 { WatchFrom::Earliest } else { WatchFrom::Snapshot },
            )));
            for _ in 0..8 {
                progress.recv().await.unwrap();
            }
            if number % 5 == 4 {
                nodes.pop().unwrap().kill().await;
            }
        }
        try_join_all(writers).await.unwrap();
        write(&client(), "main", LAST, "").await;

        let expected: BTreeMap<_, _> = listing(&client(), "main")
            .await
            .into_iter()
            .map(|(path, entry)| (path, entry.checksum))
            .collect();
        let replays = try_join_all(consumers).await.unwrap();
        assert_eq!(replays[0].1.len(), NODES * WRITES + 1);
        for (state, requests) in &replays {
            assert_eq!(*state, expected);
            assert!(replays[0].1.ends_with(requests));
        }
    }
}
