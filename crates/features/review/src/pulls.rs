//! Pull requests: proposals to merge one branch into another.
//!
//! A pull request is open, closed or merged. A closed one can be reopened. Merging is final, and happens in
//! the transaction that publishes the merge (`merge`). A pull request outlives its branches, and is removed
//! with its repository.
//!
//! Every [`PullId`] that comes in may be a number. `load_pull` resolves it, and keys are built from the record's id.

pub(crate) mod branches;
pub(crate) mod comments;
pub(crate) mod handlers;
pub(crate) mod merge;
pub(crate) mod numbers;
pub mod record;
pub(crate) mod reviews;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Attempt, AttemptStart, Context, PageStart, Reads, RequestTransaction, StoredRequestResult, WriteRequest,
    branch, build_lost_race_error, load_branch, load_repository, note_use_of_branches, refuse_same_branch,
    retry,
};
use braid_catalog::{NameFilter, Page, PageRequest, RepositoryRecord, RequestContext};
use braid_kv::{Mode, Prefetch, ScanOptions};
use braid_types::{
    BranchName, Code, CommitId, Error, IdentityHasher, PullId, RefExpression, RepositoryName, Result, limits,
};
use braid_wire::{CreatePullRequest, PullRequestFilter, PullRequestStatus, UpdatePullRequest};

use self::record::{PullRecord, PullState};
use crate::pulls::numbers::number_by_age;
pub(crate) use merge::MergePull;

/// Number of pull requests read in one scan; each may have a long description.
const BATCH: usize = 100;

/// Creates a pull request, whose author is the user in `by`.
///
/// # Errors
/// [`Code::BranchNotFound`], [`Code::SameBranch`], [`Code::LimitExceeded`].
#[boxed]
pub async fn create_pull(
    context: &Context,
    create: &CreatePullRequest,
    by: &RequestContext,
) -> Result<PullRecord> {
    check_texts(Some(&create.title), &create.description)?;
    refuse_same_branch(&RefExpression::parse(create.source.as_str())?, &create.destination)?;
    let (repository, request) = (&create.repository, by.with(identify_creation(create, &by.principal)));
    let made = build_record(context, create, by);
    let rows = |known: &RepositoryRecord| {
        Prefetch::keys([&create.source, &create.destination].map(|name| branch::key(&known.id, name)))
            .scans([(record::range(&known.id, ""), 1)])
    };
    retry(context, || async {
        let mut txn = context.begin_request(Mode::Optimistic, &request, repository, rows).await?;
        let repository = match request.open(context, &txn, repository).await? {
            AttemptStart::Completed(answer) => {
                let repository = load_repository(&txn, repository).await?;
                return load_pull(&txn, &repository, answer.pull()?).await.map(Attempt::Done);
            }
            AttemptStart::Writable(repository) => repository,
        };
        load_branch(&txn, &repository, &create.source).await?;
        load_branch(&txn, &repository, &create.destination).await?;
        let number = numbers::assign_pull_number(&mut txn, &repository.id, made.id).await?;
        if number.is_none() {
            drop(txn);
            number_by_age(context, &repository).await?;
            return Ok(Attempt::LostRace(build_lost_race_error(repository.name.as_str())));
        }
        txn.insert(record::key(&repository.id, made.id), made.encode());
        Ok(finish_pull(context, txn, &repository, &request, StoredRequestResult::Pull(made.id))
            .await?
            .map(|()| PullRecord { number, ..made.clone() }))
    })
    .await
}

/// Returns a pull request.
///
/// # Errors
/// [`Code::PullRequestNotFound`].
#[boxed]
pub async fn get_pull(context: &Context, repository: &RepositoryName, id: PullId) -> Result<PullRecord> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    load_pull(&snapshot, &repository, id).await
}

/// Lists the pull requests whose ids begin with a prefix, newest first, without their descriptions.
pub async fn list_pulls(
    context: &Context,
    repository: &RepositoryName,
    filter: PullRequestFilter,
    names: impl Into<NameFilter<'_>> + Send,
    page: &PageRequest,
) -> Result<Page<PullRecord>> {
    let (names, limit) = (names.into(), page.limit());
    let scope = ["pull requests", repository.as_str(), names.prefix, name_filter(filter)];
    let start = PageStart::open(context, page, &scope).await?;
    let repository = load_repository(&start.snapshot, repository).await?;
    let all = record::range(&repository.id, names.prefix);
    let mut range = start.range(all, names.after, |id| record::key_of(&repository.id, id));
    let mut items = Vec::new();
    // One extra item shows that there is another page.
    while items.len() <= limit {
        let rows = start.snapshot.scan(&range, ScanOptions::first(BATCH)).await?;
        let Some((last, _)) = rows.last() else { break };
        range = range.after(last);
        for (key, row) in &rows {
            let record = PullRecord::decode(record::parse_key(&repository.id, key)?, row)?;
            if passes_filter(record.state, filter) {
                items.push(PullRecord { description: String::new(), ..record });
            }
        }
    }
    let more = items.len() > limit;
    items.truncate(limit);
    numbers::load_numbers(&start.snapshot, &repository.id, &mut items).await?;
    let next_token = match items.last() {
        Some(last) if more => start.token_after(&record::key(&repository.id, last.id)),
        _ => String::new(),
    };
    Ok(Page { items, next_token })
}

/// Edits, closes or reopens a pull request, and returns its new state.
///
/// # Errors
/// [`Code::PullRequestNotOpen`] if it was merged, [`Code::PullRequestNotFound`], [`Code::LimitExceeded`], and
/// [`Code::InvalidArgument`] for the status merged.
#[boxed]
pub async fn update_pull(
    context: &Context,
    update: &UpdatePullRequest,
    by: &RequestContext,
) -> Result<PullRecord> {
    let (repository, id) = (&update.repository, update.id);
    let open = update.status.map(is_open).transpose()?;
    check_texts(update.title.as_deref(), update.description.as_deref().unwrap_or_default())?;
    let request = by.with(identify_update(update, open));
    let rows = |known: &RepositoryRecord| numbers::rows_of(&known.id, id);
    retry(context, || async {
        let mut txn = context.begin_request(Mode::Optimistic, &request, repository, rows).await?;
        let AttemptStart::Writable(repository) = request.open(context, &txn, repository).await? else {
            let repository = load_repository(&txn, repository).await?;
            return load_pull(&txn, &repository, id).await.map(Attempt::Done);
        };
        let found = load_pull(&txn, &repository, id).await?;
        let was_open = found.state == PullState::Open;
        let mut changed = apply_update(context, found, update)?;
        if changed.state == PullState::Open {
            (changed.source_head, changed.destination_head) = (None, None);
        } else if was_open {
            changed.source_head = head_of(&txn, &repository, &changed.source).await?;
            changed.destination_head = head_of(&txn, &repository, &changed.destination).await?;
        }
        txn.put(record::key(&repository.id, changed.id), changed.encode());
        Ok(finish_pull(context, txn, &repository, &request, StoredRequestResult::Done)
            .await?
            .map(|()| changed))
    })
    .await
}

/// Commits a transaction that wrote a pull request. Locks the repository, so that the row cannot outlive
/// it, and so that none of its branches expires meanwhile.
async fn finish_pull(
    context: &Context,
    mut txn: RequestTransaction,
    repository: &RepositoryRecord,
    request: &WriteRequest<'_>,
    answer: StoredRequestResult,
) -> Result<Attempt<()>> {
    note_use_of_branches(&mut *txn, repository);
    request.finish(context, txn, answer, repository.name.as_str()).await
}

/// Returns the fingerprint by which a retry of a creation is recognized.
fn identify_creation(create: &CreatePullRequest, author: &str) -> IdentityHasher {
    let CreatePullRequest { repository, title, description, source, destination } = create;
    let names = ["create pull request", repository.as_str(), source.as_str(), destination.as_str()];
    IdentityHasher::new().strings(&names).strings(&[title.as_str(), description.as_str(), author])
}

fn build_record(context: &Context, create: &CreatePullRequest, by: &RequestContext) -> PullRecord {
    PullRecord {
        id: PullId::new(context.now(), context.random()),
        number: None,
        title: create.title.clone(),
        description: create.description.clone(),
        author: by.principal.clone(),
        author_id: by.user_number(),
        source: create.source.clone(),
        destination: create.destination.clone(),
        created: context.now(),
        state: PullState::Open,
        source_head: None,
        destination_head: None,
    }
}

/// Returns the fingerprint by which a retry of an update is recognized. `open` stands for its status.
fn identify_update(update: &UpdatePullRequest, open: Option<bool>) -> IdentityHasher {
    let UpdatePullRequest { repository, id, title, description, .. } = update;
    let hasher =
        IdentityHasher::new().strings(&["update pull request", repository.as_str(), &id.to_string()]);
    hasher.strings(title.as_slice()).strings(description.as_slice()).int64(open.map_or(-1, i64::from))
}

/// Returns the updated pull request.
fn apply_update(context: &Context, found: PullRecord, update: &UpdatePullRequest) -> Result<PullRecord> {
    let state = match (found.state, update.status) {
        (PullState::Merged { .. }, _) => return Err(not_open(&found)),
        (PullState::Open, Some(PullRequestStatus::Closed)) => PullState::Closed { at: context.now() },
        (PullState::Closed { .. }, Some(PullRequestStatus::Open)) => PullState::Open,
        (state, _) => state,
    };
    let title = update.title.clone().unwrap_or(found.title);
    let description = update.description.clone().unwrap_or(found.description);
    Ok(PullRecord { title, description, state, ..found })
}

/// Returns whether a requested status means open.
fn is_open(status: PullRequestStatus) -> Result<bool> {
    match status {
        PullRequestStatus::Open => Ok(true),
        PullRequestStatus::Closed => Ok(false),
        PullRequestStatus::Merged => {
            let message = "invalid pull request status 'merged': merge the pull request instead";
            Err(Error::new(Code::InvalidArgument, "status", message))
        }
    }
}

fn passes_filter(state: PullState, filter: PullRequestFilter) -> bool {
    match filter {
        PullRequestFilter::All => true,
        PullRequestFilter::Open => state == PullState::Open,
        PullRequestFilter::Closed => state != PullState::Open,
    }
}

/// Returns the name that binds a page token to its filter.
fn name_filter(filter: PullRequestFilter) -> &'static str {
    match filter {
        PullRequestFilter::All => "all",
        PullRequestFilter::Open => "open",
        PullRequestFilter::Closed => "closed",
    }
}

/// Loads a pull request by its id or its number.
pub(crate) async fn load_pull(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    named: PullId,
) -> Result<PullRecord> {
    let id = numbers::stored_id(reads, repository, named).await?;
    let row = reads.get(&record::key(&repository.id, id)).await?.ok_or_else(|| no_pull(repository, named))?;
    let number = numbers::load_number(reads, &repository.id, id).await?;
    Ok(PullRecord { number, ..PullRecord::decode(id, &row)? })
}

/// Returns the head of a branch; `None` if it was deleted.
async fn head_of(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    branch: &BranchName,
) -> Result<Option<CommitId>> {
    match load_branch(reads, repository, branch).await {
        Err(deleted) if deleted.code() == Code::BranchNotFound => Ok(None),
        found => Ok(Some(found?.head)),
    }
}

fn check_texts(title: Option<&str>, description: &str) -> Result<()> {
    for (what, bytes, most) in [
        ("title", title.map_or(0, str::len), limits::PULL_TITLE_BYTES),
        ("description", description.len(), limits::PULL_DESCRIPTION_BYTES),
    ] {
        if bytes > most {
            let message = format!("the {what} of a pull request has {bytes} bytes; the limit is {most}");
            return Err(Error::new(Code::LimitExceeded, what, message));
        }
    }
    if title.is_some_and(|title| title.trim().is_empty()) {
        let message = "the title of a pull request is blank: say in a few words what it changes";
        return Err(Error::new(Code::InvalidArgument, "title", message));
    }
    Ok(())
}

fn no_pull(repository: &RepositoryRecord, id: PullId) -> Error {
    let message = format!("repository '{}' has no pull request '{id}'", repository.name);
    Error::new(Code::PullRequestNotFound, id.to_string(), message)
}

/// Returns the error for a pull request that must be open, or at least not merged.
pub(crate) fn not_open(found: &PullRecord) -> Error {
    let label = found.label();
    let message = match found.state {
        PullState::Merged { commit, .. } => {
            format!(
                "pull request {label} was merged by commit '{}' and cannot be changed any more",
                commit.short()
            )
        }
        PullState::Open | PullState::Closed { .. } => {
            format!("pull request {label} is closed: open it again to merge it")
        }
    };
    Error::new(Code::PullRequestNotOpen, found.id.to_string(), message)
}
