//! What checks see of a change, and what their verdict adds to the transaction that makes it. A [`Checker`] runs them.

use std::fmt::{Debug, Write};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::KeyRange;
use braid_types::{
    Code, CommitId, Error, IdentityHasher, PathPattern, PullId, Reason, RepositoryId, RepositoryName, Result,
    upload_branch,
};
use bytes::Bytes;

use crate::model::commit_text::CommitText;
use crate::model::request_context::RequestContext;
use crate::record::check::{
    self, Approval, CheckKey, CheckRun, CommitStatus, DueHooks, HookUser, RequiredChecks, RunLogs,
};
use crate::record::{HookMode, RepositoryRecord, Row};
use crate::view::{Reads, scan_all};

/// Number of failed checks that a refusal names.
const NAMED_FAILURES: usize = 3;

/// What a refusal says in place of a failure that is withheld.
const WITHHELD: &str = "its reason can name data that the user may not read, so only those who may read all of the refs that it read are told";

/// Rows to write, and to delete where there is no value.
pub(crate) type Rows = Vec<(Bytes, Option<Bytes>)>;

macro_rules! kinds {
    ($($(#[$doc:meta])* $kind:ident = $name:literal,)*) => {
        /// A way to change a ref.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum ChangeKind {
            $($(#[$doc])* $kind,)*
        }

        impl ChangeKind {
            /// Returns the user-facing name.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                }
            }

            /// Returns the kind with this user-facing name.
            pub fn from_name(name: &str) -> Option<Self> {
                [$(Self::$kind,)*].into_iter().find(|kind| kind.name() == name)
            }
        }
    };
}

kinds! {
    /// A commit of what is staged, of a tree, or of a working copy.
    Commit = "commit",
    /// A merge, also of a pull request.
    Merge = "merge",
    /// A revert.
    Revert = "revert",
    /// A cherry-pick.
    CherryPick = "cherry-pick",
    /// The commit of an import.
    Import = "import",
    /// A hard reset.
    Reset = "reset",
    /// The creation of a branch.
    CreateBranch = "create-branch",
    /// The deletion of a branch.
    DeleteBranch = "delete-branch",
    /// The creation of a tag.
    CreateTag = "create-tag",
    /// The deletion of a tag.
    DeleteTag = "delete-tag",
}

impl ChangeKind {
    /// Returns whether it changes a tag.
    pub fn is_of_tag(self) -> bool {
        matches!(self, Self::CreateTag | Self::DeleteTag)
    }

    /// Returns whether it makes a commit.
    pub fn makes_commit(self) -> bool {
        matches!(self, Self::Commit | Self::Merge | Self::Revert | Self::CherryPick | Self::Import)
    }
}

/// When checks run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CheckPhase {
    /// Before a commit's layers are sealed, with its text. What hooks stage is committed too.
    Prepare(CommitText),
    /// When the change is planned, and can be refused.
    Before,
    /// When it is made.
    After(HookUser),
}

/// The checks of a repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckSettings {
    /// Whether hooks run.
    pub hooks: HookMode,
    /// The required checks.
    pub required: RequiredChecks,
}

impl CheckSettings {
    /// Returns whether a change of this ref may have checks. The branches that working copies upload to have none: what
    /// leaves them is checked.
    pub(crate) fn covers(&self, kind: ChangeKind, name: &str) -> bool {
        match kind.is_of_tag() {
            true => self.hooks == HookMode::On,
            false if upload_branch::is_one(name) => false,
            false => self.hooks == HookMode::On || self.are_required_on(name),
        }
    }

    /// Returns whether a required check may guard a branch.
    pub(crate) fn are_required_on(&self, branch: &str) -> bool {
        // Release c70d8e5 stored `1.1` for `1.10`, and `true` for `True`. Only the document tells which was typed.
        let is_guarded = |pattern: &String| {
            (may_be_respelled(pattern) && may_be_respelled(branch))
                || PathPattern::new(pattern).map_or(true, |pattern| pattern.matches(branch))
        };
        self.required.branches.iter().any(is_guarded)
    }
}

/// Returns whether YAML may read a name as a number or a truth value.
fn may_be_respelled(name: &str) -> bool {
    let is_number = name.trim_start_matches('_').starts_with(|first: char| first.is_ascii_digit())
        && name.chars().all(|each| each.is_ascii_hexdigit() || "xXoO._-".contains(each));
    is_number || name.eq_ignore_ascii_case("true") || name.eq_ignore_ascii_case("false")
}

/// A change of one ref.
#[derive(Debug, Clone)]
pub struct ProposedChange {
    /// When it is checked.
    pub phase: CheckPhase,
    /// Its kind.
    pub kind: ChangeKind,
    /// The repository.
    pub repository: RepositoryRecord,
    /// The repository's checks.
    pub settings: Arc<CheckSettings>,
    /// The user and the request.
    pub by: RequestContext,
    /// The branch or tag.
    pub name: String,
    /// Its commit before. For a queued change, that is the prepared commit of the change before it.
    pub before: Option<CommitId>,
    /// Its commit after, which can be read by its id.
    pub after: Option<CommitId>,
    /// The ref that the request names besides, as it was typed.
    pub source: String,
    /// The commit that is merged.
    pub merged: Option<CommitId>,
    /// The pull request that is merged.
    pub pull: Option<PullId>,
    /// Whether only one directory of the merged commit is taken.
    pub is_promotion: bool,
    /// The files whose rows were merged by another key than the repository's, or with conflicts that the request decided. Only the
    /// caller could know what they would be.
    pub decided_files: Vec<String>,
}

/// The result of a change's checks.
#[derive(Debug, Clone, Default)]
pub struct CheckVerdict {
    /// `None` if no check applied.
    pub run: Option<CheckRun>,
    /// Set if hooks are to run after the change.
    pub due_hooks: Option<HookUser>,
}

/// The approvals of a pull request and the statuses of its commit, at one moment.
#[derive(Debug, Clone, Default)]
pub struct Reviews {
    /// The approvals by user, also those of earlier commits.
    pub approvals: Vec<Approval>,
    /// The statuses, by name and user.
    pub statuses: Vec<CommitStatus>,
    /// Where the approvals were read.
    pub approval_rows: Option<KeyRange>,
    /// What the keys of the statuses begin with. Whoever reports one locks this key.
    pub status_lock: Option<Bytes>,
}

impl Reviews {
    /// Reads them again from the same rows.
    pub async fn read_from(&self, reads: &dyn Reads) -> Result<Self> {
        let mut found = self.clone();
        if let Some(rows) = self.approval_rows.clone() {
            found.approvals = scan_all(reads, rows, |_, row| Approval::from_row(row)).await?;
        }
        if let Some(prefix) = &self.status_lock {
            found.statuses =
                scan_all(reads, KeyRange::prefix(prefix), |_, row| CommitStatus::from_row(row)).await?;
        }
        Ok(found)
    }

    pub(crate) async fn are_in(&self, reads: &dyn Reads) -> Result<bool> {
        let found = self.read_from(reads).await?;
        Ok(found.approvals == self.approvals && found.statuses == self.statuses)
    }
}

/// Whether a verdict that has passed still stands.
#[derive(Debug, Clone)]
pub enum VerdictStanding {
    /// It depends on no approval or status.
    Final,
    /// It stands as long as these stay as they are. The transaction that publishes the change reads them again.
    While(Reviews),
    /// It does not.
    Void,
}

/// Runs checks.
#[boxed]
pub trait Checker: Debug + Send + Sync {
    /// Runs the checks of a change. An error means that there is no verdict.
    async fn check(&self, change: &ProposedChange) -> Result<CheckVerdict>;

    /// Returns whether what others had said for a change that passed still stands, just before it is published.
    async fn still_holds(&self, _change: &ProposedChange) -> Result<VerdictStanding> {
        Ok(VerdictStanding::Final)
    }

    /// Says that hooks are due in a repository.
    fn wake(&self, repository: &RepositoryName);
}

/// A change with its verdict.
#[derive(Debug, Clone)]
pub(crate) struct CheckedChange {
    pub(crate) change: ProposedChange,
    pub(crate) verdict: CheckVerdict,
}

impl ProposedChange {
    /// Describes a change of the ref `name` from `before` to `after`, for the checks that run before it. It has no source yet.
    pub fn new(
        kind: ChangeKind,
        (repository, settings): (&RepositoryRecord, Arc<CheckSettings>),
        by: &RequestContext,
        name: &str,
        [before, after]: [Option<CommitId>; 2],
    ) -> Self {
        let (repository, by, name) = (repository.clone(), by.clone(), name.to_owned());
        let (source, merged, pull) = Default::default();
        Self {
            phase: CheckPhase::Before,
            kind,
            repository,
            settings,
            by,
            name,
            before,
            after,
            source,
            merged,
            pull,
            is_promotion: false,
            decided_files: Vec::new(),
        }
    }

    /// Runs its checks. Without a checker the change is not made.
    pub(crate) async fn check(self, checker: Option<&dyn Checker>) -> Result<CheckedChange> {
        let name = self.repository.name.as_str();
        let missing =
            || Error::new(Code::Unavailable, name, format!("this process cannot run the checks of '{name}'"));
        let verdict = checker.ok_or_else(missing)?.check(&self).await?;
        Ok(CheckedChange { change: self, verdict })
    }
}

impl CheckedChange {
    /// Returns the error for the caller if a check has failed.
    pub(crate) fn refusal(&self) -> Option<Error> {
        let run = self.verdict.run.as_ref()?;
        let failures: Vec<_> =
            run.results.iter().filter_map(|result| Some((result, result.failure.as_ref()?))).collect();
        failures.first()?;
        let mut message = match failures.iter().any(|(result, _)| !result.action.is_empty()) {
            // lakeFS's clients look for this beginning.
            true => format!("{} hook aborted, run id '{}': ", run.event, run.id),
            false => format!("{} refused: ", run.event.trim_start_matches("pre-")),
        };
        for (result, failure) in failures.iter().take(NAMED_FAILURES) {
            let failure = if result.is_withheld { WITHHELD } else { failure };
            let _ = match result.action.as_str() {
                "" => write!(message, "check '{}' failed: {failure}; ", result.name),
                action => write!(message, "hook '{}' of action '{action}' failed: {failure}; ", result.name),
            };
        }
        if let more @ 1.. = failures.len().saturating_sub(NAMED_FAILURES) {
            let _ = write!(message, "{more} more failed; ");
        }
        let _ = write!(
            message,
            "`braid check show braid://{}/{}` prints the log",
            self.change.repository.name, run.id
        );
        Some(Error::new(Code::PreconditionFailed, &run.id, message).with_reason(Reason::CheckFailed))
    }

    /// Returns what is written together with the change.
    pub(crate) fn rows(&self) -> Rows {
        let ProposedChange { kind, repository, by, name, before, after, source, .. } = &self.change;
        let run = self.verdict.run.clone().map(|run| CheckRun { has_landed: kind.makes_commit(), ..run });
        let mut rows = run.map(|run| build_run_rows(&repository.id, run)).unwrap_or_default();
        rows.extend(self.verdict.due_hooks.clone().map(|user| {
            let key =
                check::due_key(&repository.id, [&by.principal, by.request.as_str(), name], [*before, *after]);
            (
                key,
                Some(
                    DueHooks { kind: kind.name().to_owned(), source: source.clone(), user: Some(user) }
                        .to_row(),
                ),
            )
        }));
        rows
    }

    /// Starts the hooks after the change, which is made.
    pub(crate) fn wake(&self, checker: Option<&dyn Checker>) {
        if let (Some(checker), Some(_)) = (checker, &self.verdict.due_hooks) {
            checker.wake(&self.change.repository.name);
        }
    }
}

/// Returns the keys of a run: its own, then those of the indexes.
pub fn list_run_keys(repository: &RepositoryId, run: &CheckRun) -> Vec<Bytes> {
    let id = run.id.as_bytes();
    let mut keys = vec![CheckKey::Run.key(repository, &[id])];
    keys.extend(
        (!run.branch.is_empty())
            .then(|| CheckKey::BranchRun.key(repository, &[run.branch.as_bytes(), &[0], id])),
    );
    keys.extend(
        run.commit
            .parse()
            .map(|commit: CommitId| CheckKey::CommitRun.key(repository, &[commit.as_bytes(), id])),
    );
    keys
}

/// Returns the rows that store a run: the run itself, its entries in the indexes, and its logs apart.
pub fn build_run_rows(repository: &RepositoryId, mut run: CheckRun) -> Rows {
    let logs =
        RunLogs { logs: run.results.iter_mut().map(|result| std::mem::take(&mut result.log)).collect() };
    // An index has a row of its own, because a store may not keep empty values.
    let values = [run.to_row()].into_iter().chain(std::iter::repeat(RunLogs::default().to_row()));
    let mut rows: Rows = list_run_keys(repository, &run).into_iter().zip(values.map(Some)).collect();
    rows.push((CheckKey::Logs.key(repository, &[run.id.as_bytes()]), Some(logs.to_row())));
    rows
}

pub(crate) fn write_rows(txn: &mut dyn braid_kv::Transaction, rows: &Rows) {
    for (key, row) in rows.iter().cloned() {
        match row {
            Some(row) => txn.put(key, row),
            None => txn.delete(key),
        }
    }
}

impl CheckSettings {
    /// Returns an id that differs for different settings.
    pub fn revision(&self) -> String {
        hex::encode(
            &IdentityHasher::new().string(&self.required.document).int64(self.hooks as i64).finish()[..8],
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_was_stored_as_a_number_covers_the_branch_that_was_typed() {
        let covers = |stored: &str, branch: &str| {
            let required = RequiredChecks {
                document: String::new(),
                branches: vec![stored.to_owned()],
                ..RequiredChecks::default()
            };
            CheckSettings { hooks: HookMode::Off, required }.covers(ChangeKind::Commit, branch)
        };
        for (stored, typed) in
            [("1.1", "1.10"), ("202401", "2024_01"), ("7.0", "007"), ("16", "0x10"), ("true", "True")]
        {
            assert!(covers(stored, typed) && !covers(stored, "main") && !covers("main", typed), "{typed}");
        }
    }
}
