//! Changes that name the state which they expect.

use braid_client::{
    Client, CommitBranch, CommitPaths, CompareRefs, ExpectedState, GetChangesDigest, Grant, HeadChange,
    Merge, MergeStrategy, Preview, Publish, PublishSet, RestoreBranch, SetMember,
};
use braid_types::{Code, CommitId, Error, Reason, ResetScope};

use super::rights::{bo, merge};
use super::support::*;

fn merging(source: &str, strategy: MergeStrategy) -> HeadChange {
    HeadChange::Merge(Merge { strategy, ..merge(source, "main") })
}

fn committing() -> CommitBranch {
    let (message, metadata) = ("seen".to_owned(), [].into());
    CommitBranch {
        repository: lake(),
        branch: main_branch(),
        message,
        metadata,
        allow_empty: false,
        date: None,
    }
}

async fn change(node: &Node, client: &Client, on: &str, at: &str) -> CommitId {
    node.write(client, &branch(on), at, on).await;
    commit(client, &branch(on), at).await.unwrap().id
}

async fn digest(client: &Client, paths: &[&str]) -> ExpectedState {
    let mut asked = GetChangesDigest::new(lake(), main_branch());
    asked.paths = paths.iter().copied().map(prefix).collect();
    ExpectedState::new(None, None, client.get_changes_digest(asked).await.unwrap().digest)
}

#[track_caller]
fn assert_unexpected<T: std::fmt::Debug>(result: Result<T, Error>) {
    let error = result.unwrap_err();
    assert_eq!(
        (error.code(), error.reason()),
        (Code::PreconditionFailed, Some(Reason::UnexpectedState)),
        "{error}"
    );
}

#[tokio::test]
async fn a_merge_lands_only_the_expected_source_on_the_expected_head() {
    let (node, client) = Node::with_lake().await;
    branch_from(&client, "side", "main").await;
    let sources = [change(&node, &client, "side", "a").await, change(&node, &client, "side", "b").await];
    let heads = [change(&node, &client, "main", "c").await, change(&node, &client, "main", "d").await];
    let publish = |head, source| {
        client.publish(Publish::new(
            merging("side", MergeStrategy::Refuse),
            ExpectedState::new(head, source, None),
        ))
    };
    assert_unexpected(publish(heads[0], sources[1]).await);
    assert_unexpected(publish(heads[1], sources[0]).await);
    assert_eq!(paths(&client, "main").await, ["c", "d"]);
    assert_eq!(publish(heads[1], sources[1]).await.unwrap().commit.parents, [heads[1], sources[1]]);
}

#[tokio::test]
async fn a_commit_takes_only_the_expected_changes() {
    let (node, client) = Node::with_lake().await;
    change(&node, &client, "main", "old").await;
    node.write(&client, &main_branch(), "a", "1").await;
    let publish = |expected| client.publish(Publish::new(HeadChange::Commit(committing()), expected));
    let seen = digest(&client, &[]).await;
    node.write(&client, &main_branch(), "a", "2").await;
    assert_unexpected(publish(seen).await);
    let (seen, of_a) = (digest(&client, &[]).await, digest(&client, &["a"]).await);
    client.delete_object(&lake(), &main_branch(), &path("old")).await.unwrap();
    assert_unexpected(publish(seen).await);
    assert_eq!(paths(&client, "main@").await, ["old"]);

    let some = HeadChange::CommitPaths(CommitPaths::new(committing(), vec![prefix("a")]));
    client.publish(Publish::new(some, of_a)).await.unwrap();
    publish(digest(&client, &[]).await).await.unwrap();
    assert_eq!(paths(&client, "main@").await, ["a"]);
}

#[tokio::test]
async fn a_reset_discards_only_the_expected_changes() {
    let (node, client) = Node::with_lake().await;
    let (repository, main) = (lake(), main_branch());
    for (scope, named) in [
        (ResetScope::Path(path("d/a")), &["d/a"][..]),
        (ResetScope::Prefix(prefix("d/")), &["d/"][..]),
        (ResetScope::All, &[][..]),
    ] {
        node.write(&client, &main, "d/a", "seen").await;
        let seen = digest(&client, named).await.changes_digest.unwrap();
        node.write(&client, &main, "d/a", "theirs").await;
        assert_unexpected(client.reset_branch_if_changes(&repository, &main, scope.clone(), &seen).await);
        assert!(paths(&client, "main").await.contains(&"d/a".to_owned()));

        let seen = digest(&client, named).await.changes_digest.unwrap();
        if !named.is_empty() {
            node.write(&client, &main, "elsewhere", &format!("{scope:?}")).await;
        }
        client.reset_branch_if_changes(&repository, &main, scope, &seen).await.unwrap();
        assert_eq!(paths(&client, "main").await.len(), named.len());
    }
    let part =
        client.reset_branch_if_changes(&repository, &main, ResetScope::Prefix(prefix("d")), "any").await;
    assert_eq!(code(part), Code::InvalidArgument);
}

#[tokio::test]
async fn a_branch_is_deleted_and_restored_only_in_the_expected_state() {
    let (node, client) = Node::with_lake().await;
    let side = branch_from(&client, "side", "main").await;
    let heads = [change(&node, &client, "side", "a").await, change(&node, &client, "side", "b").await];
    let read_digest = async || {
        client.get_changes_digest(GetChangesDigest::new(lake(), side.clone())).await.unwrap().digest.unwrap()
    };
    let seen = read_digest().await;
    node.write(&client, &side, "theirs", "1").await;
    assert_unexpected(client.delete_branch_if_changes(&lake(), &side, &seen).await);
    client.delete_branch_if_changes(&lake(), &side, &read_digest().await).await.unwrap();

    let restore =
        |head| RestoreBranch { if_commit_id: Some(head), ..RestoreBranch::new(lake(), side.clone()) };
    assert_unexpected(client.restore_branch(restore(heads[0])).await);
    client.restore_branch(restore(heads[1])).await.unwrap();
}

#[tokio::test]
async fn a_digest_tells_nothing_of_hidden_paths_and_stops_at_its_limit() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, Grant::new("writer", "lake", "", "mine/")).await;
    node.write(&client, &main_branch(), "mine/a", "1").await;
    let seen = digest(&bo, &[]).await;
    node.write(&client, &main_branch(), "theirs/a", "1").await;
    assert_eq!(digest(&bo, &[]).await, seen);
    let mut limited = GetChangesDigest::new(lake(), main_branch());
    limited.limit = Some(1);
    assert_eq!(client.get_changes_digest(limited).await.unwrap().digest, None);
    bo.publish(Publish::new(HeadChange::Commit(committing()), seen)).await.unwrap();
}

#[tokio::test]
async fn an_expectation_that_a_change_cannot_have_is_refused() {
    let (node, client) = Node::with_lake().await;
    let head = change(&node, &client, "main", "a").await;
    branch_from(&client, "side", "main").await;
    for (change, expected) in [
        (HeadChange::Commit(committing()), ExpectedState::new(None, head, None)),
        (merging("side", MergeStrategy::Refuse), digest(&client, &[]).await),
    ] {
        assert_eq!(code(client.publish(Publish::new(change, expected)).await), Code::InvalidArgument);
    }
}

#[tokio::test]
async fn each_member_of_a_set_has_its_own_expected_state() {
    let (node, client) = Node::with_lake().await;
    let mut sources = Vec::new();
    for name in ["one", "two"] {
        branch_from(&client, name, "main").await;
        sources.push(ExpectedState::new(None, change(&node, &client, name, name).await, None));
    }
    let members = || ["one", "two"].map(|source| SetMember::Merge(merge(source, "main"))).to_vec();
    let publish =
        |expected: &[ExpectedState]| client.publish_set(PublishSet::new(members(), expected.to_vec()));
    assert_eq!(code(publish(&sources[..1]).await), Code::InvalidArgument);
    assert_unexpected(publish(&[sources[0].clone(), sources[0].clone()]).await);
    assert!(paths(&client, "main").await.is_empty());
    assert_eq!(publish(&sources).await.unwrap().len(), 2);
}

#[tokio::test]
async fn a_preview_has_the_tree_that_lands_and_moves_nothing() {
    let (node, client) = Node::with_lake().await;
    branch_from(&client, "side", "main").await;
    let (source, head) =
        (change(&node, &client, "side", "a").await, change(&node, &client, "main", "a").await);
    let preview = |strategy| client.preview(Preview::new(merging("side", strategy)));
    assert_eq!(code(preview(MergeStrategy::Refuse).await), Code::MergeConflict);
    let shown = preview(MergeStrategy::SourceWins).await.unwrap();
    assert_eq!(entry(&client, &shown.id.to_hex(), "a").await, entry(&client, "side", "a").await);
    let publish =
        Publish::new(merging("side", MergeStrategy::SourceWins), ExpectedState::new(head, source, None));
    assert_eq!(client.publish(publish).await.unwrap().commit.metarange, shown.commit.metarange);
}

#[tokio::test]
async fn a_comparison_says_whether_the_source_changes_hidden_paths() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, Grant::new("reader", "lake", "", "mine/")).await;
    branch_from(&client, "side", "main").await;
    change(&node, &client, "main", "theirs/a").await;
    for (at, is_hidden) in [("mine/a", false), ("theirs/b", true)] {
        let head = change(&node, &client, "side", at).await;
        let found =
            bo.compare_refs(CompareRefs::new(lake(), reference("side"), reference("main"))).await.unwrap();
        assert_eq!((found.source_commit_id, found.has_hidden_changes), (head, is_hidden));
    }
}
