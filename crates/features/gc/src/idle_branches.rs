//! The expiry of idle branches, with which a collection begins.
//!
//! A branch is *idle* since its head last moved. The default branch, protected ones, those with uncommitted changes and those of open pull
//! requests never expire. A snapshot gives the candidates, and the deleting transaction decides again.

use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    BranchRecord, Context, ExpiryCondition, GcKey, GcRun, JobBytes, Reads, RequestTransaction, Setting,
    StoredRequestResult, build_setting_changed_error, expire_branch, has_legal_hold, is_clean,
    load_all_branches, load_reflog_start, load_repository, load_writable, log_setting, record, scan_rows,
    setting,
};
use braid_catalog::{BranchExpiry, RepositoryRecord, RequestContext};
use braid_feature_exchange::{ImportRecord, import};
use braid_feature_review::{PullRecord, PullState, record as pulls};
use braid_gc::Progress;
use braid_types::system_users::COLLECTOR;
use braid_types::{BranchName, Code, CommitId, Error, RepositoryName, RequestId, Result, Time, limits};
use bytes::Bytes;
use futures::TryStreamExt;
use parking_lot::Mutex;

use crate::job::LeasedCollection;

/// Number of expired branches that the status of a collection names.
const NAMED: usize = 5;

/// A branch that the rules let expire.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct IdleBranch {
    /// Its name.
    pub name: BranchName,
    /// Its head.
    pub head: CommitId,
    /// When its head last moved, or else when the recording of moves began.
    pub idle_since: Time,
}

/// Is told of each branch that has expired, and of the request that deleted it.
pub(super) type OnExpiry<'a> = &'a (dyn for<'e> Fn(&'e IdleBranch, &'e RequestContext) + Sync);

/// All that decides whether a branch expires, apart from the branch itself.
struct BranchExpiryJudge {
    repository: RepositoryRecord,
    expiry: BranchExpiry,
    /// The time from which all moves of branches are known.
    recorded_since: Time,
    used: Arc<UsedBranches>,
    now: Time,
}

/// The sources and destinations of open pull requests, and the branches of running imports.
struct UsedBranches {
    revision: Option<Bytes>,
    branches: HashSet<BranchName>,
}

/// The decision in a deleting transaction.
struct StillIdle<'a> {
    context: &'a Context,
    /// As they were in the previous transaction.
    used: Mutex<Option<Arc<UsedBranches>>>,
}

impl BranchExpiryJudge {
    /// Returns `None` if no branch can expire. `known` spares reading pull requests and imports, unless they have changed.
    async fn load(
        context: &Context,
        reads: &dyn Reads,
        repository: &RepositoryRecord,
        known: Option<Arc<UsedBranches>>,
    ) -> Result<Option<Self>> {
        let expiry = load_expiry(reads, repository).await?;
        if expiry.rules.is_empty() || has_legal_hold(reads, repository).await? {
            return Ok(None);
        }
        let repository = load_writable(context, reads, &repository.name).await?;
        let recorded_since = load_reflog_start(reads, &repository).await?;
        let revision = reads.get(&GcKey::PullsRevision.key(&repository.id, &[])).await?;
        let used = match known.filter(|known| known.revision == revision) {
            Some(known) => known,
            None => Arc::new(UsedBranches { revision, branches: used_branches(reads, &repository).await? }),
        };
        Ok(Some(Self { repository, expiry, recorded_since, used, now: context.now() }))
    }

    /// Returns the branch if it expires, provided that it has no uncommitted changes.
    fn idle(&self, name: &BranchName, branch: &BranchRecord) -> Option<IdleBranch> {
        let idle_since = branch.moved_at().unwrap_or(self.recorded_since);
        let is_exempt = *name == self.repository.default_branch
            || self.repository.protection.covers(name)
            || self.used.branches.contains(name);
        let is_due = !is_exempt && self.expiry.is_due(name, idle_since, self.now);
        is_due.then(|| IdleBranch { name: name.clone(), head: branch.head, idle_since })
    }
}

async fn load_expiry(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<BranchExpiry> {
    let row = reads.get(&setting::key(&repository.id, Setting::BranchExpiry)).await?;
    row.map_or_else(|| Ok(BranchExpiry::default()), |row| setting::decode_branch_expiry(&row))
}

async fn used_branches(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<HashSet<BranchName>> {
    let mut rows = scan_rows(reads, pulls::range(&repository.id, ""));
    let mut branches = HashSet::new();
    while let Some((key, row)) = rows.try_next().await? {
        let pull = PullRecord::decode(pulls::parse_key(&repository.id, &key)?, &row)?;
        if pull.state == PullState::Open {
            branches.extend([pull.source, pull.destination]);
        }
    }
    let mut rows = scan_rows(reads, import::record::range(Some(&repository.id)));
    while let Some((key, row)) = rows.try_next().await? {
        let import = ImportRecord::read(&key, &row)?;
        branches.extend(import.is_running().then_some(import.branch));
    }
    Ok(branches)
}

#[boxed]
impl ExpiryCondition for StillIdle<'_> {
    async fn check(
        &self,
        txn: &mut RequestTransaction,
        repository: &RepositoryRecord,
        name: &BranchName,
        branch: &BranchRecord,
    ) -> Result<()> {
        // Every start of an import, and every change of a pull request, of the protection, of the legal holds or of the rules locks or writes this row.
        let key = record::repository::key(&repository.name);
        txn.lock_for_update(&key, self.context.settings.lock_wait).await?;
        txn.lock(key);
        let known = self.used.lock().clone();
        let judge = BranchExpiryJudge::load(self.context, &*txn, repository, known).await?;
        *self.used.lock() = judge.as_ref().map(|judge| Arc::clone(&judge.used));
        match judge.and_then(|judge| judge.idle(name, branch)) {
            Some(_) => Ok(()),
            None => Err(not_idle(name)),
        }
    }
}

fn not_idle(name: &BranchName) -> Error {
    Error::new(Code::PreconditionFailed, name.as_str(), format!("branch '{name}' is no longer idle"))
}

/// Returns the rules by which a repository's idle branches expire.
#[boxed]
pub(crate) async fn load_branch_expiry(context: &Context, name: &RepositoryName) -> Result<BranchExpiry> {
    let snapshot = context.snapshot().await?;
    load_expiry(&snapshot, &load_repository(&snapshot, name).await?).await
}

/// Replaces those rules. If `expected` is given, they must be those now.
///
/// # Errors
/// [`Code::InvalidArgument`] names a wrong rule. [`Code::PreconditionFailed`] if the moves of branches are not recorded yet,
/// or if the rules are not the expected ones.
#[boxed]
pub async fn store_branch_expiry(
    context: &Context,
    name: &RepositoryName,
    expiry: &BranchExpiry,
    expected: Option<&BranchExpiry>,
    by: &RequestContext,
) -> Result<()> {
    expiry.check()?;
    let row = &setting::encode_branch_expiry(expiry);
    let digest = hex::encode(row);
    let condition = expected.map(|expected| hex::encode(setting::encode_branch_expiry(expected)));
    let arguments: Vec<&str> = [name.as_str(), &digest].into_iter().chain(condition.as_deref()).collect();
    let request = by.of("set branch expiry", &arguments);
    context
        .write(&request, name, name.as_str(), &|txn, request, repository| {
            Box::pin(async move {
                if let Some(expected) = expected
                    && load_expiry(&*txn, &repository).await? != *expected
                {
                    return Err(build_setting_changed_error(name, "rules for idle branches"));
                }
                let key = setting::key(&repository.id, Setting::BranchExpiry);
                if expiry.rules.is_empty() {
                    txn.delete(key);
                } else {
                    txn.put(key, row.clone());
                }
                log_setting(context, txn, &repository, request);
                Ok(StoredRequestResult::Done)
            })
        })
        .await
        .map(drop)
}

/// Returns the branches that would expire now, ordered by name.
#[boxed]
pub(super) async fn list_idle_branches(
    context: &Context,
    repository: &RepositoryRecord,
) -> Result<Vec<IdleBranch>> {
    let snapshot = context.snapshot().await?;
    let Some(judge) = BranchExpiryJudge::load(context, &snapshot, repository, None).await? else {
        return Ok(Vec::new());
    };
    let mut found = Vec::new();
    for (name, branch) in load_all_branches(&snapshot, &repository.id).await? {
        if let Some(idle) = judge.idle(&name, &branch)
            && is_clean(&snapshot, &branch).await?
        {
            found.push(idle);
        }
    }
    Ok(found)
}

impl LeasedCollection<'_> {
    /// Deletes the idle branches. One that cannot be deleted, for example because a hook refuses, does not stop the collection.
    #[boxed]
    pub(super) async fn expire_idle_branches(&self, on_expiry: OnExpiry<'_>) -> Result<()> {
        let LeasedCollection { context, repository, .. } = self;
        let condition = StillIdle { context, used: Mutex::default() };
        for idle in list_idle_branches(context, repository).await? {
            self.step(0).await?;
            let request = RequestId::new(format!("expire-{}", hex::encode(context.random().bytes::<16>())))?;
            let by = RequestContext { principal: COLLECTOR.to_owned(), request, user_id: None, id_use: None };
            match expire_branch(context, &repository.name, &idle.name, &condition, &by).await {
                Ok(_) => {
                    on_expiry(&idle, &by);
                    count_expired(&mut self.run.lock(), &idle.name);
                }
                Err(error) if has_become_exempt(&error, &idle.name) => {}
                Err(error) => {
                    let failure = format!("idle branch '{}' was not deleted: {error}", idle.name);
                    tracing::warn!(repository = %repository.name, "{failure}");
                    self.run.lock().expiry_failure.get_or_insert(failure);
                }
            }
        }
        Ok(())
    }
}

fn has_become_exempt(error: &Error, name: &BranchName) -> bool {
    matches!(
        error.code(),
        Code::BranchNotFound | Code::DefaultBranch | Code::DirtyBranch | Code::ProtectedBranch
    ) || *error == not_idle(name)
}

fn count_expired(run: &mut GcRun, name: &BranchName) {
    run.expired_branches += 1;
    if run.first_expired_branches.len() < NAMED {
        run.first_expired_branches.push(name.to_string());
    }
}

/// Returns its note, after what it did to idle branches.
pub(super) fn describe_run(run: &GcRun) -> Option<String> {
    let expired = (run.expired_branches > 0).then(|| {
        let more = match run.expired_branches - run.first_expired_branches.len() as u64 {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        format!(
            "deleted the idle branches '{}'{more}, which `braid branch restore` brings back for at least {} days",
            run.first_expired_branches.join("', '"),
            limits::EXPIRED_BRANCH_DAYS
        )
    });
    let notes: Vec<_> =
        expired.into_iter().chain(run.expiry_failure.clone()).chain(run.note.clone()).collect();
    (!notes.is_empty()).then(|| notes.join("; "))
}
