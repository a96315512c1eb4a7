//! What others say of a change: approvals of pull requests, and statuses of commits. Each user writes rows of its own.

use braid_boxed::boxed;
use braid_catalog::extend::{
    Annotation, Approval, CheckKey, CommitStatus, Context, Reads, Reviews, Row, StoredRequestResult,
    format_distinct_commits, load_branch, load_repository, resolve_annotated, scan_all,
};
use braid_catalog::{RequestContext, Scope};
use braid_kv::KeyRange;
use braid_types::{Code, CommitId, Error, PullId, RefExpression, RepositoryId, RepositoryName, Result};
use bytes::Bytes;

use super::record::{self, PullState};
use crate::pulls::{load_pull, not_open};

/// Maximum number of approvals or comments of a pull request, and of statuses of a commit.
const MOST: usize = 1_000;

/// What a user says of a pull request.
#[derive(Debug, Clone)]
pub(crate) enum Review {
    /// Approves the commit that the record names, which must be the head of the source.
    Approve(Approval),
    /// Withdraws the user's approval.
    Withdraw,
}

/// Stores the caller's review of a pull request. `named` is the commit that the request names.
#[boxed]
pub(crate) async fn approve_pull(
    context: &Context,
    name: &RepositoryName,
    id: PullId,
    named: Option<CommitId>,
    review: &Review,
    by: &RequestContext,
) -> Result<()> {
    let withdraws = matches!(review, Review::Withdraw);
    let request = by.of("approve", &[name.as_str(), &id.to_string(), &format!("{named:?} {withdraws}")]);
    context
        .write(&request, name, name.as_str(), &|txn, _, repository| {
            Box::pin(async move {
                let pull = load_pull(txn, &repository, id).await?;
                let id = pull.id;
                if pull.state != PullState::Open {
                    return Err(not_open(&pull));
                }
                let key = CheckKey::Approval.key(&repository.id, &[id.as_bytes(), by.principal.as_bytes()]);
                // Of this and a merge of the pull request, the later one sees the earlier.
                txn.lock(record::key(&repository.id, id));
                if let Review::Approve(approval) = review {
                    let refused =
                        |message: String| Err(Error::new(Code::InvalidArgument, id.to_string(), message));
                    let head = load_branch(txn, &repository, &pull.source).await?.head;
                    // The name is enough to refuse: a user who was created again may be the same person.
                    if pull.author == by.principal {
                        return refused(format!(
                            "'{}' opened pull request {}, so someone else must approve it",
                            pull.author,
                            pull.label()
                        ));
                    }
                    if approval.commit != head.to_hex() {
                        let [expected, head] = format_distinct_commits(approval.commit.parse()?, head);
                        return refused(format!(
                            "branch '{}' has moved from {expected} to {head}: review it again",
                            pull.source
                        ));
                    }
                    check_room(txn, CheckKey::Approval.range(&repository.id, &[id.as_bytes()]), &key).await?;
                    txn.put(key, approval.to_row());
                } else {
                    txn.delete(key);
                }
                Ok(StoredRequestResult::Done)
            })
        })
        .await
        .map(drop)
}

/// Returns the approvals of a pull request by user, also those of earlier commits.
#[boxed]
pub(crate) async fn load_approvals(
    context: &Context,
    name: &RepositoryName,
    id: PullId,
) -> Result<Vec<Approval>> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    let id = load_pull(&snapshot, &repository, id).await?.id;
    let range = CheckKey::Approval.range(&repository.id, &[id.as_bytes()]);
    scan_all(&snapshot, range, |_, row| Approval::from_row(row)).await
}

/// Returns the approvals of a pull request and the statuses of a commit, as far as they are asked for. `pull` is not a number.
#[boxed]
pub(crate) async fn load_reviews(
    context: &Context,
    repository: &RepositoryId,
    pull: Option<PullId>,
    commit: Option<CommitId>,
) -> Result<Reviews> {
    let asked = Reviews {
        approval_rows: pull.map(|id| CheckKey::Approval.range(repository, &[id.as_bytes()])),
        status_lock: commit.map(|id| CheckKey::Status.key(repository, &[id.as_bytes()])),
        ..Reviews::default()
    };
    asked.read_from(&context.snapshot().await?).await
}

/// Sets the caller's status of this name on a commit, and returns that commit.
#[boxed]
pub(crate) async fn store_commit_status(
    context: &Context,
    scope: &dyn Scope,
    name: &RepositoryName,
    reference: &RefExpression,
    [status, state, description]: [&str; 3],
    by: &RequestContext,
) -> Result<CommitId> {
    let request = by.of("report status", &[name.as_str(), reference.text(), status, state, description]);
    context
        .write(&request, name, status, &|txn, _, repository| {
            Box::pin(async move {
                let commit =
                    resolve_annotated(context, scope, txn, &repository, reference, Annotation::Status)
                        .await?
                        .published(reference)?
                        .commit;
                let fields = [commit.as_bytes(), status.as_bytes(), &[0], by.principal.as_bytes()];
                let key = CheckKey::Status.key(&repository.id, &fields);
                check_room(txn, CheckKey::Status.range(&repository.id, &fields[..1]), &key).await?;
                txn.lock(CheckKey::Status.key(&repository.id, &fields[..1]));
                let [name, state, description, user] =
                    [status, state, description, &by.principal].map(str::to_owned);
                let (user_id, time) = (by.user_number(), context.now().seconds);
                txn.put(key, CommitStatus { name, state, description, user, time, user_id }.to_row());
                Ok(StoredRequestResult::Commit(commit))
            })
        })
        .await?
        .commit()
}

/// Returns the statuses of a commit, by name and user.
#[boxed]
pub(crate) async fn load_statuses(
    context: &Context,
    name: &RepositoryName,
    commit: CommitId,
) -> Result<Vec<CommitStatus>> {
    let snapshot = context.snapshot().await?;
    let range = CheckKey::Status.range(&load_repository(&snapshot, name).await?.id, &[commit.as_bytes()]);
    scan_all(&snapshot, range, |_, row| CommitStatus::from_row(row)).await
}

pub(super) async fn check_room(reads: &dyn Reads, range: KeyRange, key: &Bytes) -> Result<()> {
    let keys = scan_all(reads, range, |key, _| Ok(key.clone())).await?;
    if keys.len() < MOST || keys.contains(key) {
        return Ok(());
    }
    Err(Error::new(
        Code::LimitExceeded,
        "",
        format!("there are {MOST} approvals, comments or statuses already, which is the limit"),
    ))
}
