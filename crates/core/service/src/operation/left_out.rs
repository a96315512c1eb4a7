//! Telling a caller of the uncommitted changes that its request leaves out.
//!
//! Reads of a branch show its uncommitted changes, but tags, merges and diffs take its last commit. The changes are looked up while
//! the request runs, so the request waits for no further round trip.

use std::collections::BTreeSet;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::{DiffCursorItem, SetAction, SetMember, list_first_changes};
use braid_tables::TableSummary;
use braid_tables::delta::{LogFile, table_name};
use braid_types::{
    BranchName, Code, CommitId, Error, PathPrefix, RefExpression, RepositoryName, Result, View,
};
use braid_wire::Promote;
use futures::FutureExt;
use futures::future::{BoxFuture, Either, join_all, select};

use crate::permissions::PathVisibility;
use crate::service::Service;
use crate::service::caller::Caller;

/// Maximum number of changes among which a warning chooses what to name.
const EXAMINED: usize = 100;

/// How long a finished request waits for the lookup. That is slow only behind very many rows which are no change, or are hidden.
const PATIENCE: Duration = Duration::from_secs(2);

/// A branch whose last commit a request takes.
pub struct TakenHead {
    repository: RepositoryName,
    branch: BranchName,
    /// What the request takes of it.
    prefix: PathPrefix,
    /// Whether the prefix is the whole name of an object or a directory.
    is_name: bool,
    /// The result that lacks the changes, such as "tag".
    result: &'static str,
    /// Whether the request would take the changes if the name had a `$`.
    may_include: bool,
}

impl TakenHead {
    /// Returns `None` unless the ref may be the bare name of a branch. With `@`, the caller has asked for the last commit.
    pub fn of(repository: &RepositoryName, reference: &RefExpression, result: &'static str) -> Option<Self> {
        let is_bare = reference.is_plain() && CommitId::spelled_by(reference.base()).is_none();
        let branch = BranchName::new(reference.base()).ok().filter(|_| is_bare)?;
        Some(Self::branch(repository, branch, result))
    }

    /// Describes a request that takes all of a branch's last commit. `result` is the word for what it makes, such as "tag".
    pub fn branch(repository: &RepositoryName, branch: BranchName, result: &'static str) -> Self {
        Self {
            repository: repository.clone(),
            branch,
            prefix: PathPrefix::default(),
            is_name: false,
            result,
            may_include: false,
        }
    }

    /// Returns the sides of a diff of the paths with a prefix. `main` against `main$` leaves nothing out.
    pub fn of_diff(
        repository: &RepositoryName,
        [left, right]: [&RefExpression; 2],
        prefix: &PathPrefix,
    ) -> Vec<Self> {
        if right.view() == View::Staged && left.base() == right.base() {
            return Vec::new();
        }
        let of_side = |(side, may_include)| {
            Some(Self { prefix: prefix.clone(), may_include, ..Self::of(repository, side, "diff")? })
        };
        [(left, false), (right, true)].into_iter().filter_map(of_side).collect()
    }

    /// Describes the path that a promotion takes from its source; `None` unless the source may be the bare name of a branch.
    pub fn of_promotion(request: &Promote) -> Option<Self> {
        let head = Self::of(&request.repository, &request.source, "merge")?;
        Some(Self { prefix: PathPrefix::new(request.path.as_str()).ok()?, ..head }.whole_name())
    }

    /// Leaves out `data_old` if the prefix is `data`.
    pub fn whole_name(self) -> Self {
        Self { is_name: !self.prefix.is_empty() && !self.prefix.as_str().ends_with('/'), ..self }
    }

    /// Returns the sources of a commit set, except those that the set itself commits first.
    pub(crate) fn of_set(members: &[SetMember]) -> Vec<Self> {
        let (mut heads, mut known) = (Vec::new(), BTreeSet::new());
        for SetMember { repository, action } in members {
            let head = match action {
                SetAction::Commit(commit) => {
                    known.insert((repository, commit.branch.clone()));
                    None
                }
                SetAction::Merge(merge) => Self::of(repository, &merge.source, "merge"),
                SetAction::HardReset { to, .. } => Self::of(repository, to, "reset"),
                SetAction::Tag { reference, .. } => Self::of(repository, reference, "tag"),
            };
            heads.extend(head.filter(|head| known.insert((repository, head.branch.clone()))));
        }
        heads
    }

    fn warning(&self, changes: &[DiffCursorItem]) -> Option<String> {
        let Self { repository, branch, result, .. } = self;
        let way = match self.may_include {
            true => format!("write '{branch}$' as its right side to include them"),
            false => format!("`braid commit braid://{repository}/{branch}` commits them"),
        };
        Some(format!(
            "branch '{branch}' has uncommitted changes to {}, which the {result} leaves out: {way}",
            subject(changes)?
        ))
    }
}

/// Names what has changed. Tables come first, because their writers have reported those changes as committed.
fn subject(changes: &[DiffCursorItem]) -> Option<String> {
    let mut tables = BTreeSet::new();
    for change in changes {
        let DiffCursorItem::Path(change) = change else { continue };
        let (path, object) = (change.path.as_str(), change.right.as_ref().or(change.left.as_ref()));
        tables
            .extend(object.and_then(|object| TableSummary::of(path, &object.entry)).map(|table| table.name));
        tables.extend(LogFile::at(path).map(|file| table_name(file.table).to_owned()));
    }
    let (first, others) = match tables.first() {
        Some(table) => (format!("table '{table}'"), tables.len() - 1),
        None => (format!("'{}'", changes.first()?.name()), changes.len() - 1),
    };
    Some(match others {
        _ if changes.len() == EXAMINED => format!("{first} and more"),
        0 => first,
        1 => format!("{first} and 1 other"),
        _ => format!("{first} and {others} others"),
    })
}

/// Runs `work`, and warns of the uncommitted changes of the `heads` that the caller may list.
pub async fn warn_of_uncommitted<T>(
    service: &Service,
    caller: &Caller,
    heads: impl IntoIterator<Item = TakenHead>,
    work: BoxFuture<'_, Result<T>>,
) -> Result<T> {
    run_with_left_out_warnings(caller, describe_left_out(service, caller, heads.into_iter().collect()), work)
        .await
}

/// Returns the warnings. A lookup that fails gives none: the request reports its own errors.
#[boxed]
pub async fn describe_left_out(service: &Service, caller: &Caller, heads: Vec<TakenHead>) -> Vec<String> {
    let lookups = heads.into_iter().map(|head| async move {
        let TakenHead { repository, branch, prefix, .. } = &head;
        let visibility =
            PathVisibility::new(&caller.principal.rights, repository, &[branch.as_str()], prefix.as_str());
        let visible = visibility.visible;
        head.warning(
            &list_first_changes(
                &service.catalog,
                &visible,
                repository,
                branch,
                prefix,
                head.is_name,
                EXAMINED,
            )
            .await
            .ok()?,
        )
    });
    join_all(lookups).await.into_iter().flatten().collect()
}

/// Runs `work` beside the `lookup` of its warnings. They become part of the error if there is nothing to merge, which they explain.
pub async fn run_with_left_out_warnings<T>(
    caller: &Caller,
    lookup: BoxFuture<'_, Vec<String>>,
    work: BoxFuture<'_, Result<T>>,
) -> Result<T> {
    let (result, lookup) = match select(work, lookup).await {
        Either::Left((result, lookup)) => (result, lookup),
        Either::Right((warnings, work)) => (work.await, std::future::ready(warnings).boxed()),
    };
    if result.as_ref().is_err_and(|error| error.code() != Code::NothingToMerge) {
        return result;
    }
    let too_slow = |_| {
        vec![
            "any uncommitted changes of the source are left out: the search for them took too long"
                .to_owned(),
        ]
    };
    let warnings = tokio::time::timeout(PATIENCE, lookup).await.unwrap_or_else(too_slow);
    match result {
        Err(error) if !warnings.is_empty() => {
            Err(Error::new(error.code(), error.subject(), format!("{error}; but {}", warnings.join("; "))))
        }
        result => {
            caller.warnings.add_all(&warnings);
            result
        }
    }
}
