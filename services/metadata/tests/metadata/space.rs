//! What takes the space of a repository, compared with the bytes in the store.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use braid_client::{
    AddLegalHold, Body, BranchRetention, Client, CopyObject, CreateRepository, CreateTag, GetGcStatus, Grant,
    LinkObject, MeasureSpace, PlanGc, RepositorySpace, Retention, SpaceAmount, StartGc, UpdateOptions,
    UploadOptions,
};
use braid_metadata::Settings;
use braid_objects::{ObjectStore, PutOptions};
use braid_types::{
    BranchName, Clock, Code, Error, GcOptions, GcState, Random, RepositoryName, RepositoryOptions,
    SeededRandom,
};
use futures::TryStreamExt;

use super::rights::{bo, bo_denied};
use super::support::*;

const HOUR: Duration = Duration::from_secs(3600);
/// The number of paths in a random history.
const PATHS: u8 = 5;

async fn try_measure(client: &Client, repository: RepositoryName) -> Result<RepositorySpace, Error> {
    let reports: Vec<_> = client.measure_space(MeasureSpace { repository }).try_collect().await?;
    Ok(reports.into_iter().next_back().unwrap())
}

/// Returns the size of each of the repository's objects by its address, without the marker of its holder.
async fn list_stored(node: &Node, client: &Client) -> BTreeMap<String, u64> {
    let namespace = client.get_repository(&lake()).await.unwrap().storage_namespace;
    let objects =
        node.installation.objects.list_all(&format!("{}/", &namespace["s3://".len()..])).await.unwrap();
    let own = objects.into_iter().filter(|object| !object.key.ends_with("/_lakefs/dummy"));
    own.map(|object| (format!("s3://{}", object.key), object.size)).collect()
}

fn add_up(sizes: impl IntoIterator<Item = u64>) -> SpaceAmount {
    let add = |sum: SpaceAmount, bytes| SpaceAmount { objects: sum.objects + 1, bytes: sum.bytes + bytes };
    sizes.into_iter().fold(SpaceAmount::default(), add)
}

/// Measures the lake, and checks that this changes nothing, and that the parts add up to what the store has.
async fn measure(node: &Node, client: &Client) -> RepositorySpace {
    let stored = list_stored(node, client).await;
    let space = try_measure(client, lake()).await.unwrap();
    assert_eq!(list_stored(node, client).await, stored);
    assert_eq!(space.total, add_up(stored.into_values()));
    let recent = space.recent.unwrap_or_default();
    let RepositorySpace { current, tagged, uncommitted, history, garbage, lent, own_files, other, .. } =
        space;
    let parts = [current, tagged, uncommitted, history, garbage, lent, own_files, other];
    let sum = SpaceAmount {
        objects: recent.objects + parts.iter().map(|part| part.objects).sum::<u64>(),
        bytes: recent.bytes + parts.iter().map(|part| part.bytes).sum::<u64>(),
    };
    assert_eq!(sum, space.total);
    space
}

/// Runs a collection without a quarantine. Returns the data and the trees that it has removed from the store.
async fn collect_now(node: &Node, client: &Client) -> SpaceAmount {
    let before = list_stored(node, client).await;
    let options = GcOptions { quarantine_seconds: Some(0), ..GcOptions::default() };
    let mut status = client.start_gc(StartGc { repository: lake(), options }).await.unwrap();
    while matches!(status.state, GcState::Marking | GcState::Deleting) {
        status = client.get_gc_status(GetGcStatus { repository: lake() }).await.unwrap();
    }
    assert_eq!(status.state, GcState::Finished, "{status:?}");
    let after = list_stored(node, client).await;
    // A run also replaces its ledger and the packs.
    let is_upkeep = |address: &str| address.contains("/_braid/gc/") || address.contains("/_braid/packs/");
    add_up(
        before
            .into_iter()
            .filter(|(address, _)| !after.contains_key(address) && !is_upkeep(address))
            .map(|(_, size)| size),
    )
}

async fn write_bytes(node: &Node, client: &Client, on: &BranchName, at: &str, size: usize) {
    node.write(client, on, at, &"x".repeat(size)).await;
}

async fn keep_days(client: &Client, default_days: u32) {
    client.set_retention(&lake(), Retention { default_days, branches: Vec::new() }).await.unwrap();
}

async fn tag(client: &Client, name: &str, at: &str) {
    let request = CreateTag { repository: lake(), name: name.parse().unwrap(), reference: reference(at) };
    client.create_tag(request).await.unwrap();
}

async fn copy(client: &Client, from: &str, source: &str, on: &BranchName, at: &str) -> Result<(), Error> {
    let request = CopyObject {
        repository: lake(),
        reference: reference(from),
        source: path(source),
        branch: on.clone(),
        path: path(at),
        metadata: None,
        if_absent: false,
        if_etag: None,
        if_generation: None,
    };
    client.copy_object(request).await.map(drop)
}

async fn link_address(client: &Client, repository: RepositoryName, at: &str, address: String, size: u64) {
    let request = LinkObject {
        repository,
        branch: main_branch(),
        path: path(at),
        physical_address: address,
        checksum: "c".into(),
        size,
        content_type: String::new(),
        metadata: BTreeMap::new(),
        mtime: None,
        if_absent: false,
        if_etag: None,
    };
    client.link_object(request).await.unwrap();
}

/// Each object has a power of two as its size, so a sum tells which objects it has.
#[tokio::test]
async fn each_object_counts_once_and_a_run_frees_what_waits_for_it() {
    let (node, client) = Node::with_lake().await;
    let (main, clock) = (main_branch(), &node.installation.clock);
    write_bytes(&node, &client, &main, "kept", 1).await;
    write_bytes(&node, &client, &main, "changing", 2).await;
    commit(&client, &main, "tagged").await.unwrap();
    tag(&client, "v1", "main").await;
    for size in [4, 8] {
        write_bytes(&node, &client, &main, "changing", size).await;
        copy(&client, "main", "kept", &main, &format!("copy-{size}")).await.unwrap();
        commit(&client, &main, "change").await.unwrap();
    }
    let side = branch_from(&client, "side", "main").await;
    write_bytes(&node, &client, &side, "new", 16).await;
    commit(&client, &side, "new").await.unwrap();
    for size in [32, 64] {
        write_bytes(&node, &client, &side, "staged", size).await;
    }
    clock.advance(26 * HOUR);
    node.uploaded(&client, &main, "never linked", &"x".repeat(128)).await;

    let space = measure(&node, &client).await;
    assert_eq!(
        [space.current, space.tagged, space.history, space.uncommitted, space.garbage],
        [add_up([1, 8, 16]), add_up([2]), add_up([4]), add_up([64]), add_up([32])]
    );
    let recent = space.recent.unwrap();
    assert_eq!((recent.bytes, recent.until.seconds), (128, clock.now().plus(25 * HOUR).seconds));
    assert!(space.keeps_all_commits && space.own_files.objects > 0);

    keep_days(&client, 1).await;
    let space = measure(&node, &client).await;
    assert_eq!((space.history, space.keeps_all_commits), (SpaceAmount::default(), false));
    assert_eq!(collect_now(&node, &client).await, space.garbage);
    let space = measure(&node, &client).await;
    assert_eq!((space.garbage, space.recent), (SpaceAmount::default(), Some(recent)));

    clock.advance(25 * HOUR);
    assert_eq!(measure(&node, &client).await.garbage, add_up([128]));
    assert_eq!(collect_now(&node, &client).await, add_up([128]));
}

#[tokio::test]
async fn a_merged_file_that_no_commit_takes_is_kept_as_long_as_an_upload() {
    let (node, client) = Node::with_lake().await;
    collect_now(&node, &client).await;
    let service = Box::pin(metadata(&node.installation, Settings::default())).await.service();
    let record = braid_catalog::get_repository(&service.catalog, &lake()).await.unwrap();
    let rows = bytes::Bytes::from_static(b"id\n1\n").into();
    braid_service::extend::write_derived_object(&service, &record, "a.csv", "text/csv", &[], rows)
        .await
        .unwrap();

    node.installation.clock.advance(24 * HOUR);
    assert_eq!(collect_now(&node, &client).await, SpaceAmount::default());
    node.installation.clock.advance(2 * HOUR);
    assert_eq!(collect_now(&node, &client).await, add_up([5]));
}

#[tokio::test]
async fn data_that_is_elsewhere_or_kept_for_others_is_told_apart() {
    let (node, client) = Node::with_lake().await;
    let (main, pond, objects) = (main_branch(), repository("pond"), &node.installation.objects);
    client
        .create_repository(CreateRepository {
            name: pond.clone(),
            storage_namespace: None,
            default_branch: None,
        })
        .await
        .unwrap();
    write_bytes(&node, &client, &main, "lent", 1).await;
    let lent =
        list_stored(&node, &client).await.into_keys().find(|address| address.contains("/data/")).unwrap();
    link_address(&client, pond.clone(), "borrowed", lent, 1).await;
    client.delete_object(&lake(), &main, &path("lent")).await.unwrap();
    objects.put("outside/a", "xx".into(), PutOptions::default()).await.unwrap();
    for at in ["imported", "imported again"] {
        link_address(&client, lake(), at, "s3://outside/a".to_owned(), 2).await;
    }
    let options = RepositoryOptions { inline_limit: Some(100), event_retention_days: None };
    client.update_options(UpdateOptions { repository: lake(), options }).await.unwrap();
    client
        .upload(&lake(), &main, &path("inline"), &Body::Bytes("xxxx".into()), &UploadOptions::default())
        .await
        .unwrap();
    node.installation.clock.advance(48 * HOUR);

    for _ in ["staged", "committed"] {
        let space = measure(&node, &client).await;
        assert_eq!([space.lent, space.imported, space.inlined], [add_up([1]), add_up([2]), add_up([4])]);
        assert_eq!([space.current, space.uncommitted, space.garbage], [SpaceAmount::default(); 3]);
        commit(&client, &main, "all").await.ok();
    }
    let of_pond = try_measure(&client, pond).await.unwrap();
    assert_eq!((of_pond.borrowed, of_pond.uncommitted), (add_up([1]), SpaceAmount::default()));
    assert_eq!(collect_now(&node, &client).await, SpaceAmount::default());
}

#[tokio::test]
async fn a_repository_that_gc_may_not_touch_is_measured_too() {
    let (node, client) = Node::with_lake().await;
    write_bytes(&node, &client, &main_branch(), "a", 3).await;
    client.add_legal_hold(AddLegalHold::new(lake(), "a", "case")).await.unwrap();
    client.set_read_only(&lake(), true).await.unwrap();
    let space = measure(&node, &client).await;
    assert_eq!((space.uncommitted, space.is_held), (add_up([3]), true));
}

/// Returns the full addresses of the data at a ref; none if its commit has expired.
async fn list_addresses(client: &Client, at: &str) -> BTreeSet<String> {
    let mut addresses = BTreeSet::new();
    for number in 0..PATHS {
        match client.stat_object(&lake(), &reference(at), &path(&format!("d/{number}"))).await {
            Ok(object) => addresses.extend([object.entry.address]),
            Err(error) => {
                assert!(matches!(error.code(), Code::ObjectNotFound | Code::DataNotFound), "{error}");
            }
        }
    }
    addresses
}

/// Makes random changes on two branches. Returns the ids of the new commits.
async fn change_randomly(node: &Node, client: &Client, random: &dyn Random) -> Vec<String> {
    let mut commits = Vec::new();
    for _ in 0..25 {
        let [kind, side, first, second]: [u8; 4] = random.bytes();
        let (on, other) = if side < 128 { ("main", "side") } else { ("side", "main") };
        let [at, to] = [first, second].map(|number| format!("d/{}", number % PATHS));
        match kind % 8 {
            0..4 => write_bytes(node, client, &branch(on), &at, usize::from(second) + 1).await,
            4 => drop(client.delete_object(&lake(), &branch(on), &path(&at)).await),
            5 => drop(copy(client, other, &at, &branch(on), &to).await),
            _ => commits.extend(commit(client, &branch(on), "step").await.ok().map(|made| made.id.to_hex())),
        }
        node.installation.clock.advance(HOUR);
    }
    commits
}

#[tokio::test]
async fn after_random_histories_the_parts_are_what_readers_reach_and_what_a_run_frees() {
    for seed in 0..braid_test_inputs::number("SEEDS", 2) {
        let mut settings = Settings::default();
        // With few rows in memory, the census spills.
        settings.catalog.gc_buffer_rows = if seed % 2 == 0 { 8 } else { 1000 };
        let node = Installation::new().start(settings).await;
        let (client, random) = (node.client(), SeededRandom::new(seed));
        create_lake(&client).await;
        branch_from(&client, "side", "main").await;
        keep_days(&client, 1).await;
        let (mut commits, mut freed) = (Vec::new(), 0);
        for round in 0..3 {
            commits.extend(Box::pin(change_randomly(&node, &client, &random)).await);
            if round == 0 {
                tag(&client, "v1", "main").await;
            }
            let space = measure(&node, &client).await;
            assert_eq!(collect_now(&node, &client).await, space.garbage, "seed {seed}, round {round}");
            freed += space.garbage.objects;

            let mut left = list_stored(&node, &client).await;
            let retained = commits.iter().map(String::as_str).collect();
            for (refs, part) in [
                (vec!["main@", "side@"], space.current),
                (vec!["v1"], space.tagged),
                (vec!["main", "side"], space.uncommitted),
                (retained, space.history),
            ] {
                let mut sizes = Vec::new();
                for at in &refs {
                    sizes.extend(
                        list_addresses(&client, at).await.iter().filter_map(|address| left.remove(address)),
                    );
                }
                assert_eq!(add_up(sizes), part, "seed {seed}, round {round}: {refs:?}");
            }
        }
        assert!(freed > 0, "seed {seed}");
    }
}

async fn try_rules(client: &Client, branches: Vec<BranchRetention>) -> Result<(), Error> {
    let tried_retention = Some(Retention { default_days: 0, branches });
    let request = PlanGc { repository: lake(), full: false, by_ref: false, tried_retention };
    client.plan_gc(request).try_collect::<Vec<_>>().await.map(drop)
}

#[tokio::test]
async fn only_a_maintainer_who_may_list_everything_measures_or_tries_rules() {
    for (role, expected) in [("writer", Some(Code::PermissionDenied)), ("maintainer", None)] {
        let (node, _) = Node::with_lake().await;
        let user = bo(&node, Grant::new(role, "lake", "", "")).await;
        assert_eq!(try_measure(&user, lake()).await.err().map(|error| error.code()), expected);
        assert_eq!(try_rules(&user, Vec::new()).await.err().map(|error| error.code()), expected);
    }
    let (node, _) = Node::with_lake().await;
    let limited = bo_denied(&node, "fs:ListObjects", "arn:lakefs:fs:::repository/lake/object/hr/*").await;
    assert_eq!(code(try_measure(&limited, lake()).await), Code::PermissionDenied);
    assert_eq!(code(try_rules(&limited, Vec::new()).await), Code::PermissionDenied);
}

#[tokio::test]
async fn tried_rules_are_checked_like_those_that_are_set() {
    let (_node, client) = Node::with_lake().await;
    let rule = |name: &str, days| BranchRetention { branch: branch(name), days };
    assert_eq!(code(try_rules(&client, vec![rule("main", 1), rule("main", 2)]).await), Code::InvalidArgument);
    let many = (0..1001).map(|number| rule(&format!("b{number}"), 1)).collect();
    assert_eq!(code(try_rules(&client, many).await), Code::LimitExceeded);
}
