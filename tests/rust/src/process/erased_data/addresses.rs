//! No response has the address of erased data, which for an inline object is its content.

use braid_client::{
    Apply, ApplyOperation, GetFileStatus, ListDiff, ListDirectory, ListMergeConflicts, Operation,
};
use braid_types::{DiffMode, FilePath, PathPrefix, inline};
use futures::TryStreamExt;

use super::{BOTH, Lake, SMALL, assert_erased, body, pause};
use crate::lake::{branch, commit, create_branch, lake as repository, listing, path, reference, write};
use crate::process::webhooks::endpoint;

#[track_caller]
fn assert_hidden(response: &impl std::fmt::Debug, receipt: &str) {
    let text = format!("{response:?}");
    assert!(text.contains(&format!("erased://{receipt}/")) && !text.contains(inline::PREFIX), "{text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lookups_listings_and_diffs_show_the_tombstone_and_the_same_generation() {
    let lake = Lake::start().await;
    let grpc = &lake.grpc;
    create_branch(grpc, "side", "main~1").await;
    write(grpc, "side", "small.csv", "other").await;
    commit(grpc, "side").await.unwrap();
    let stat =
        async || grpc.stat_object(&repository(), &reference("main"), &path("small.csv")).await.unwrap();
    let mut before = stat().await;
    let receipt = &lake.erase(&BOTH).await;

    let after = stat().await;
    assert_hidden(&after, receipt);
    before.entry.address.clone_from(&after.entry.address);
    assert_eq!(after, before);
    assert_hidden(&listing(grpc, "main").await, receipt);
    let mut status = GetFileStatus::new(repository(), reference("main"), FilePath::new("small.csv").unwrap());
    status.with_objects = true;
    assert_hidden(&grpc.get_file_status(status).await, receipt);
    let mut directory =
        ListDirectory::new(repository(), reference("main"), FilePath::new("").unwrap(), String::new());
    directory.with_objects = true;
    assert_hidden(&grpc.list_directory(directory).try_collect::<Vec<_>>().await, receipt);
    let diff = ListDiff {
        repository: repository(),
        left: reference("side"),
        right: reference("main"),
        mode: DiffMode::TwoDot,
        prefix: PathPrefix::default(),
        delimiter: None,
        after: None,
        page_size: None,
        page_token: None,
    };
    assert_hidden(&grpc.list_diff(diff).await, receipt);
    let conflicts = ListMergeConflicts {
        repository: repository(),
        source: reference("side"),
        destination: branch("main"),
    };
    assert_hidden(&grpc.list_merge_conflicts(conflicts).try_collect::<Vec<_>>().await, receipt);
    for route in ["ls", "search", "stat?path=small.csv"] {
        assert_hidden(
            &body(lake.request(&format!("GET REST/refs/main/objects/{route}")), 200).await,
            receipt,
        );
    }
    for line in [
        "diff @side main --two-dot",
        "watch lake --from earliest --until-now",
        "watch @main --from snapshot --until-now",
    ] {
        assert_hidden(&lake.run(&format!("{line} -o json")).ok(), receipt);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_erased_object_can_be_edited_moved_and_removed() {
    let lake = Lake::start().await;
    let receipt = &lake.erase(&BOTH).await;
    lake.run("attr set @main/small.csv state=gone").ok();
    let metadata = lake.request("PUT REST/branches/main/objects/stat/user_metadata?path=small.csv");
    body(metadata.body(r#"{"set": {"a": "b"}}"#), 204).await;
    lake.run("mv @main/small.csv @main/moved").ok();

    let copy = braid_client::Copy {
        reference: None,
        source: path("moved"),
        path: path("again"),
        metadata: None,
        if_absent: false,
        if_etag: None,
        if_generation: None,
    };
    let removal = braid_client::Removal { path: path("moved"), if_etag: None, if_generation: None };
    let steps = [Operation::Copy(copy), Operation::Delete(removal)].map(|operation| ApplyOperation {
        repository: repository(),
        branch: branch("main"),
        operation,
    });
    let apply = |count: usize| {
        lake.grpc.apply(Apply { preconditions: Vec::new(), operations: steps[..count].to_vec() })
    };
    assert_erased(&apply(1).await.unwrap_err(), receipt);
    assert_hidden(&apply(2).await, receipt);
    lake.run("rm @main/again").ok();
    commit(&lake.grpc, "main").await.unwrap();
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn retries_and_dead_letters_of_webhooks_lose_the_address() {
        let (dead_host, mut given_up) = endpoint(&[500]).await;
        let (slow_host, mut retried) = endpoint(&[500; 100]).await;
        let lake = Lake::start_with(&["--webhook-hosts", &format!("{dead_host},{slow_host}")], &[]).await;
        lake.run(&format!("webhook create lake dead http://{dead_host}/ --attempts 1")).ok();
        lake.run(&format!("webhook create lake slow http://{slow_host}/")).ok();
        write(&lake.grpc, "main", "again", SMALL).await;
        for requests in [&mut given_up, &mut retried] {
            assert!(requests.recv().await.unwrap().1.contains(inline::PREFIX));
        }
        while !lake.run("webhook dead-letters lake dead").ok().contains("main/again") {
            pause().await;
        }
        let receipt = &lake.erase(&BOTH).await;
        assert_hidden(&lake.run("webhook dead-letters lake dead --redeliver -o json").ok(), receipt);
        assert_hidden(&given_up.recv().await, receipt);
        // Beside those that have arrived, one attempt may have been under way.
        let mut earlier = retried.len() + 1;
        while retried.recv().await.unwrap().1.contains(inline::PREFIX) {
            earlier = earlier.checked_sub(1).expect("an attempt after the erasure has the data");
        }
    }
}
