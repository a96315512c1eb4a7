//! The commits, checks and comments of a pull request.

use braid_client::{
    AddComment, ApprovePullRequest, Client, Comment, CreatePullRequest, DeleteComment, ListComments,
    ListPullRequestChecks, ListPullRequestCommits, MergePullRequest, MergeStrategy, PullRequest,
    PullRequestStatus, ReportStatus, SetChecks, UpdatePullRequest, UpdateRepositoryMetadata,
};
use braid_types::{Code, CommitId, Error, PullId, ROW_KEYS_KEY, Reason};
use futures::TryStreamExt;

use super::contract::statement;
use super::support::*;

/// A pull request of `side` into `main` by ada, with the commit `a`.
struct Proposed {
    node: Node,
    ada: Client,
    id: PullId,
}

impl Proposed {
    async fn new() -> Self {
        let (node, ada) = Node::with_lake().await;
        let create = CreatePullRequest {
            repository: lake(),
            title: "a".into(),
            description: String::new(),
            source: branch_from(&ada, "side", "main").await,
            destination: main_branch(),
        };
        let pull = Self { id: ada.create_pull_request(create).await.unwrap().id, node, ada };
        pull.add("side", "a").await;
        pull
    }

    /// Commits a path, which is also the message.
    async fn add(&self, on: &str, at: &str) -> CommitId {
        Box::pin(self.node.write(&self.ada, &branch(on), at, "1")).await;
        commit(&self.ada, &branch(on), at).await.unwrap().id
    }

    async fn user(&self, name: &str) -> Client {
        let key = self.node.keys.create(name).await.unwrap();
        self.node.client_as(&key.id, key.secret.expose())
    }

    /// Returns a client that may do all but one action on some resources of the repository.
    async fn denied(&self, action: &str, below: &str) -> Client {
        let resource = format!("arn:lakefs:fs:::repository/lake{below}");
        let statements = [statement("allow", &["*"], "*"), statement("deny", &[action], &resource)];
        self.node.client_with_policy(&statements).await
    }

    async fn approve(&self, name: &str) {
        self.user(name).await.approve_pull_request(ApprovePullRequest::new(lake(), self.id)).await.unwrap();
    }

    async fn require(&self, rule: &str) {
        let mut request = SetChecks::new(lake());
        request.replace_document = true;
        request.document = format!(
            "checks: [{{name: gate, branches: [main], {rule}}}, {{name: other, branches: [other], type: frozen}}]"
        );
        self.ada.set_checks(request).await.unwrap();
    }

    async fn state_for(&self, client: &Client) -> String {
        let found =
            client.list_pull_request_checks(ListPullRequestChecks::new(lake(), self.id)).await.unwrap();
        let [check] = &found.checks[..] else { panic!("{found:?}") };
        format!("{}: {}", check.state, check.detail)
    }

    /// Asserts the state of the one check, and that the merge agrees with it.
    async fn assert_state(&self, expected: &str) {
        assert_eq!(self.state_for(&self.ada).await, expected);
        let refusal = self.merge_as(&self.ada).await.err();
        assert_eq!(
            refusal.as_ref().map(Error::reason),
            (!expected.starts_with("passed")).then_some(Some(Reason::CheckFailed))
        );
        // No hook has failed.
        assert!(refusal.is_none_or(|error| error.message().starts_with("merge refused: check '")));
    }

    async fn merge_as(&self, client: &Client) -> Result<PullRequest, Error> {
        let (strategy, metadata) = (MergeStrategy::Refuse, [].into());
        let merge = MergePullRequest {
            repository: lake(),
            id: self.id,
            strategy,
            message: None,
            metadata,
            squash: true,
            choices: Vec::new(),
        };
        client.merge_pull_request(merge).await
    }

    async fn set(&self, status: PullRequestStatus) {
        let update = UpdatePullRequest {
            repository: lake(),
            id: self.id,
            title: None,
            description: None,
            status: Some(status),
        };
        self.ada.update_pull_request(update).await.unwrap();
    }

    async fn commits(&self, head: Option<CommitId>) -> Result<Vec<String>, Error> {
        let mut request = ListPullRequestCommits::new(lake(), self.id);
        request.commit_id = head;
        let found = self.ada.list_pull_request_commits(request).await?;
        assert!(!found.has_more && !found.is_unrecorded);
        Ok(found.commits.into_iter().map(|found| found.commit.message).collect())
    }
}

#[tokio::test]
async fn approvals_are_counted_before_the_merge_as_the_merge_counts_them() {
    let pull = Proposed::new().await;
    pull.require("type: approvals, count: 2").await;
    pull.assert_state("waiting: 0 of 2 approvals by others").await;
    pull.approve("bo").await;
    pull.assert_state("waiting: 1 of 2 approvals by others").await;
    pull.add("side", "b").await;
    pull.approve("cy").await;
    pull.assert_state("waiting: 1 of 2 approvals by others; a new commit has voided 1").await;
    pull.approve("bo").await;
    pull.assert_state("passed: 2 of 2 approvals").await;
    let merged = pull.ada.list_pull_request_checks(ListPullRequestChecks::new(lake(), pull.id)).await;
    assert_eq!(code(merged), Code::PullRequestNotOpen);
}

#[tokio::test]
async fn a_status_and_an_outdated_source_are_told_before_the_merge() {
    let pull = Proposed::new().await;
    pull.add("main", "b").await;
    pull.require("type: status, status: ci, users: [ada], up_to_date: true").await;
    let report = async |state: &str| {
        let status = ReportStatus::new(lake(), reference("side"), "ci".into(), state.into());
        pull.ada.report_status(status).await.unwrap();
    };
    pull.assert_state("waiting: no status 'ci' from ada").await;
    for (state, expected) in [
        ("pending", "waiting: 'ada' reports pending of 'ci'"),
        ("failure", "failed: 'ada' reports failure of 'ci'"),
        ("success", "waiting: the source lacks changes of 'main': merge that into it first"),
    ] {
        report(state).await;
        pull.assert_state(expected).await;
    }
    pull.add("side", "b").await;
    report("success").await;
    pull.assert_state("passed: 'ada' reports success of 'ci'").await;
}

#[tokio::test]
async fn a_failed_attempt_is_shown_until_the_source_moves() {
    let pull = Proposed::new().await;
    pull.require("type: commit_metadata, require: [ticket]").await;
    let untried = "at_merge: needs the metadata 'ticket'";
    pull.assert_state(untried).await;
    pull.assert_state("failed: the commit needs metadata: 'ticket' is missing").await;
    assert_eq!(pull.state_for(&pull.denied("ci:ReadAction", "").await).await, untried);
    pull.add("side", "b").await;
    pull.assert_state(untried).await;
}

#[tokio::test]
async fn checks_and_commits_tell_nothing_of_hidden_paths_and_branches() {
    let pull = Proposed::new().await;
    pull.add("side", "hr/secret").await;
    let limited = pull.denied("fs:ListObjects", "/object/hr/*").await;
    for paths in ["hr/secret", "hr/unchanged"] {
        pull.require(&format!("type: approvals, paths: [{paths}]")).await;
        assert_eq!(pull.state_for(&limited).await, "at_merge: it depends on paths that you may not list");
    }
    pull.require("type: frozen, paths: [hr/]").await;
    pull.merge_as(&pull.user("bo").await).await.unwrap_err();
    assert!(pull.state_for(&pull.ada).await.contains("hr/secret"));
    assert!(pull.state_for(&limited).await.starts_with("failed: only those who may read all"));

    let outsider = pull.denied("fs:ReadBranch", "/branch/side").await;
    let commits = outsider.list_pull_request_commits(ListPullRequestCommits::new(lake(), pull.id)).await;
    let outsider = pull.denied("fs:ReadCommit", "*").await;
    let checks = outsider.list_pull_request_checks(ListPullRequestChecks::new(lake(), pull.id)).await;
    assert_eq!([code(commits), code(checks)], [Code::PermissionDenied; 2]);
}

#[tokio::test]
async fn a_pull_request_keeps_its_commits_when_it_is_closed_or_squashed() {
    let pull = Proposed::new().await;
    let (second, foreign) = (pull.add("side", "b").await, pull.add("main", "m").await);
    pull.set(PullRequestStatus::Closed).await;
    pull.add("side", "c").await;
    pull.set(PullRequestStatus::Closed).await;
    assert_eq!(pull.commits(None).await.unwrap(), ["b", "a"]);
    pull.set(PullRequestStatus::Open).await;
    assert_eq!(pull.commits(None).await.unwrap(), ["c", "b", "a"]);
    assert_eq!(pull.commits(Some(second)).await.unwrap(), ["b", "a"]);
    assert_eq!(code(pull.commits(Some(foreign)).await), Code::CommitNotFound);
    pull.merge_as(&pull.ada).await.unwrap();
    pull.add("side", "d").await;
    assert_eq!(pull.commits(None).await.unwrap(), ["c", "b", "a"]);
}

#[tokio::test]
async fn comments_come_in_pages_and_are_deleted_only_by_their_author() {
    let pull = Proposed::new().await;
    let comment = |id, text: &str| pull.ada.add_comment(AddComment::new(lake(), id, text.to_owned()));
    let listed = async |client: &Client, id| {
        let mut request = ListComments::new(lake(), id);
        request.page_size = Some(2);
        client.comments(request).try_collect::<Vec<Comment>>().await
    };
    let mut added = Vec::new();
    for text in ["one", "two", "three"] {
        added.push(comment(pull.id, text).await.unwrap());
    }
    // The clock stands still, so their order is that of the ids' random parts.
    added.sort_by_key(|comment| comment.id.clone());
    assert_eq!(listed(&pull.ada, pull.id).await.unwrap(), added);
    let (bo, deletion) = (pull.user("bo").await, DeleteComment::new(lake(), pull.id, added[0].id.clone()));
    assert!(added[0].is_own && !listed(&bo, pull.id).await.unwrap()[0].is_own);
    assert_eq!(code(bo.delete_comment(deletion.clone()).await), Code::InvalidArgument);
    pull.ada.delete_comment(deletion).await.unwrap();
    assert_eq!(listed(&pull.ada, pull.id).await.unwrap(), added[1..]);
    assert_eq!(code(comment(pull.id, " ").await), Code::InvalidArgument);
    assert_eq!(code(listed(&bo, PullId::from_bytes([0; 12])).await), Code::PullRequestNotFound);
}

#[tokio::test]
async fn an_approval_covers_only_rows_that_are_merged_by_the_repositorys_key_without_decisions() {
    let keys = |column: &str| {
        let value = serde_json::json!([{"paths": "*.csv", "columns": [column]}]).to_string();
        std::collections::BTreeMap::from([(ROW_KEYS_KEY.to_owned(), value)])
    };
    for (column, source_color, paths, is_covered) in [
        ("id", "red", "", true),
        ("label", "red", "", false),
        ("id", "green", "", false),
        ("label", "green", ", paths: [a]", true),
    ] {
        // Only the source changes the data, so no decoder is needed. Its color decides whether the attributes conflict.
        let pull = Box::pin(Proposed::new()).await;
        let (ada, file) = (&pull.ada, path("t.csv"));
        pull.add("main", "t.csv").await;
        ada.merge(super::rights::merge("main", "side")).await.unwrap();
        Box::pin(pull.node.write(ada, &branch("side"), "t.csv", "2")).await;
        for (on, color) in [("main", "blue"), ("side", source_color)] {
            let attributes = [("color".to_owned(), color.to_owned())].into();
            ada.set_object_metadata(&lake(), &branch(on), &file, attributes).await.unwrap();
            commit(ada, &branch(on), color).await.unwrap();
        }
        let update = UpdateRepositoryMetadata { repository: lake(), set: keys("id"), remove: Vec::new() };
        ada.update_repository_metadata(update).await.unwrap();
        pull.require(&format!("type: approvals, count: 1{paths}")).await;
        pull.approve("bo").await;
        let merge = MergePullRequest {
            repository: lake(),
            id: pull.id,
            strategy: MergeStrategy::SourceWins,
            message: None,
            metadata: keys(column),
            squash: false,
            choices: Vec::new(),
        };
        match ada.merge_pull_request(merge).await {
            Ok(_) => assert!(is_covered, "{column} {source_color}"),
            Err(error) => {
                assert!(!is_covered && error.message().contains("approvals do not cover"), "{error}");
            }
        }
    }
}
