//! Concurrent moves and deletions of directories share transactions, and nothing else.

use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::structure_groups::{Change, LARGE, SMALL, apply, directories, moves_by_layer};
use braid_types::{EventKind, Random, SeededRandom};
use futures::future::join;

use crate::testing::feed::LakeWithFeed;

#[tokio::test]
async fn random_groups_of_two_nodes_equal_their_requests_in_the_order_of_the_feed() {
    for seed in 0..Backend::cases(20) {
        let (lake, random): (_, &dyn Random) =
            (directories(&[SMALL, LARGE], seed % 2 == 0).await, &SeededRandom::new(seed.into()));
        let pick =
            |names: &[&'static str]| names[usize::from(u8::from_be_bytes(random.bytes())) % names.len()];
        let (other, names) = (lake.restarted(), ["", "a0/", "a1/", "a0/x/", "b/", "b/x/", "c/"]);
        for round in 0..3 {
            for at in 0..3 {
                lake.put("main", &format!("{}{round}-{at}", pick(&names)), "2").await;
            }
            let (mut model, seen) = (lake.content("main").await, lake.events().await.len());
            let changes: Vec<_> =
                (0..16).map(|_| lake.directory_change(pick(&names[1..]), pick(&names))).collect();
            let results = join(lake.change_at_once(&changes[..8]), other.change_at_once(&changes[8..])).await;
            let done =
                changes.iter().zip([results.0, results.1].concat()).filter(|(_, result)| *result == Ok(true));
            let mut done: Vec<_> = done.map(|(change, _)| change).collect();
            for events in lake.events().await[seen..].chunk_by(|one, next| one.request_id == next.request_id)
            {
                let at = done.iter().position(|change| change.by.request.as_str() == events[0].request_id);
                let Change { from, to, .. } = done.remove(at.expect("only acknowledged changes have events"));
                for event in events.iter().filter(|event| event.kind == EventKind::ObjectDeleted) {
                    assert_eq!(event.old.as_ref().map(|old| &old.checksum), model.get(&event.path));
                }
                apply(&mut model, from, to);
            }
            assert!(done.is_empty(), "seed {seed}: a change has no event");
            assert_eq!(lake.content("main").await, model, "seed {seed}");
        }
    }
}

#[tokio::test]
async fn a_shared_layer_keeps_the_event_and_the_writer_of_each_move() {
    let lake = directories(&[LARGE; 3], true).await;
    let seen = lake.events().await.len();
    let mut moves = lake.moves("a", "b", 3);
    moves[1].by.principal = "second mover".to_owned();
    lake.change_all(&moves).await;
    assert_eq!(moves_by_layer(&lake).await, [3]);
    let events = lake.events().await.split_off(seen);
    let events: Vec<_> = events.iter().map(|event| (event.kind, &*event.source, &*event.path)).collect();
    let moved = EventKind::DirectoryMoved;
    assert_eq!(events, [(moved, "a0/", "b0/"), (moved, "a1/", "b1/"), (moved, "a2/", "b2/")]);
    let stagers = lake.record_of("main").await.sealed.remove(0).stagers;
    assert_eq!(stagers.iter().filter(|stager| stager.user == "second mover").count(), 1);
    assert_eq!(stagers.len(), 2);
}
