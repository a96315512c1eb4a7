//! Resolution of ref expressions.

mod as_of;

use braid_kv::ScanOptions;
use braid_types::limits::COMMIT_PREFIX_CHARS;
use braid_types::{
    BranchName, Code, CommitId, Error, Modifier, RefExpression, RefKind, Result, TagName, View as RefView,
};

use crate::context::Context;
use crate::graph::Commits;
use crate::record::{self, BranchRecord, RepositoryRecord};
use crate::transaction::commits::{RepositoryCommits, load_prepared};
use crate::view::Reads;

/// A resolved ref expression.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resolved {
    /// The commit; for a branch its head.
    pub commit: CommitId,
    /// The kind of the expression's base ref.
    pub kind: RefKind,
    /// Whether `@`, `$` or neither was given.
    pub view: RefView,
    /// The branch, if the expression is a branch without a time, `~` and `^`.
    pub branch: Option<(BranchName, BranchRecord)>,
    /// Whether the base is a commit that was prepared for checks.
    pub(crate) is_prepared: bool,
    /// The name that reaches the commit directly, if the base does not: it had a time, was a shortened id, or a part of a tag's name.
    pub(crate) direct_name: Option<String>,
}

impl Resolved {
    /// Rejects an expression that names uncommitted state.
    pub fn committed(self, expression: &RefExpression) -> Result<Self> {
        if self.view == RefView::Staged {
            let message = format!("'{expression}' names uncommitted changes; a commit is needed here");
            return Err(Error::new(Code::InvalidArgument, expression.text(), message));
        }
        Ok(self)
    }

    /// Like [`committed`](Self::committed), for a commit that a ref or another commit is to refer to.
    pub fn published(self, expression: &RefExpression) -> Result<Self> {
        if self.is_prepared {
            let message =
                format!("'{expression}' was prepared for checks and has not landed: it can only be read");
            return Err(Error::new(Code::InvalidArgument, expression.text(), message));
        }
        self.committed(expression)
    }

    /// Returns the branch whose staged entries an object read sees.
    pub fn staged_branch(&self) -> Option<&BranchRecord> {
        match self.view {
            RefView::Committed => None,
            RefView::Unspecified | RefView::Staged => self.branch.as_ref().map(|(_, record)| record),
        }
    }
}

/// Resolves an expression in one snapshot. Tries a commit id, a branch, a tag and a unique commit id prefix,
/// in that order. A tag name may contain characters that look like modifiers, so the whole expression is
/// tried as a tag last. It does not ask who wants to know, so operations use `guards::resolution`.
pub(crate) async fn look_up(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    expression: &RefExpression,
) -> Result<Resolved> {
    let as_of = expression.as_of()?;
    let mut base = match as_of {
        Some(time) => {
            let (kind, commit) =
                Box::pin(as_of::resolve_as_of(context, reads, repository, expression, time)).await?;
            Some((kind, commit, None))
        }
        None => resolve_base(reads, repository, expression.base()).await?,
    };
    let mut is_prepared = false;
    if base.is_none()
        && let Some(id) = CommitId::spelled_by(expression.base())
        && let Some(prepared) = load_prepared(reads, &repository.id, &id).await?
        && prepared.expires > context.now().seconds
    {
        (base, is_prepared) = (Some((RefKind::Commit, id, None)), true);
    }
    let Some((kind, commit, branch)) = base else {
        return whole_tag(reads, repository, expression).await;
    };
    if expression.view() != RefView::Unspecified && branch.is_none() {
        let message = format!("'{expression}': '@' and '$' need a branch before them");
        return Err(Error::new(Code::InvalidArgument, expression.text(), message));
    }
    let commits = RepositoryCommits::new(context, reads, repository);
    let mut commit = commit;
    for modifier in expression.modifiers() {
        commit = step(&commits, commit, *modifier, expression).await?;
    }
    let branch = branch.filter(|_| expression.modifiers().is_empty());
    let is_shortened = kind == RefKind::Commit && CommitId::spelled_by(expression.base()).is_none();
    let direct_name = (as_of.is_some() || is_shortened).then(|| commit.to_hex());
    Ok(Resolved { commit, kind, view: expression.view(), branch, is_prepared, direct_name })
}

/// Returns whether the base of an expression has the form of a shortened id.
pub(crate) fn may_be_shortened_id(base: &str) -> bool {
    (COMMIT_PREFIX_CHARS..2 * size_of::<CommitId>()).contains(&base.len())
        && base.bytes().all(|byte| byte.is_ascii_hexdigit())
}

type Base = (RefKind, CommitId, Option<(BranchName, BranchRecord)>);

async fn resolve_base(reads: &dyn Reads, repository: &RepositoryRecord, base: &str) -> Result<Option<Base>> {
    if let Some(id) = CommitId::spelled_by(base) {
        if reads.get(&record::commit::key(&repository.id, &id)).await?.is_some() {
            return Ok(Some((RefKind::Commit, id, None)));
        }
        // No ref may take the place of a prepared commit, or checks could be shown something else.
        if repository.checks.revision > 0 && load_prepared(reads, &repository.id, &id).await?.is_some() {
            return Ok(None);
        }
    }
    if let Some(found) = resolve_name(reads, repository, base).await? {
        return Ok(Some(found));
    }
    Ok(by_prefix(reads, repository, base).await?.map(|id| (RefKind::Commit, id, None)))
}

/// Returns the branch or the tag with this name.
pub(crate) async fn resolve_name(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    base: &str,
) -> Result<Option<Base>> {
    if let Ok(name) = BranchName::new(base)
        && let Some(bytes) = reads.get(&record::branch::key(&repository.id, &name)).await?
    {
        let branch = BranchRecord::decode(&bytes)?;
        return Ok(Some((RefKind::Branch, branch.head, Some((name, branch)))));
    }
    Ok(tag(reads, repository, base).await?.map(|id| (RefKind::Tag, id, None)))
}

async fn tag(reads: &dyn Reads, repository: &RepositoryRecord, name: &str) -> Result<Option<CommitId>> {
    let Ok(name) = TagName::new(name) else {
        return Ok(None);
    };
    let bytes = reads.get(&record::tag::key(&repository.id, &name)).await?;
    bytes.map(|bytes| record::tag::decode(&bytes)).transpose()
}

/// Returns the commit that a shortened id names. A name of very few digits, such as that of a deleted branch, would nearly
/// always find some commit.
async fn by_prefix(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    prefix: &str,
) -> Result<Option<CommitId>> {
    let range = record::commit::prefix_range(&repository.id, prefix);
    let Some(range) = range.filter(|_| prefix.len() >= COMMIT_PREFIX_CHARS) else {
        return Ok(None);
    };
    let found = reads.scan(&range, ScanOptions::first(2).keys_only()).await?;
    match &found[..] {
        [] => Ok(None),
        [(key, _)] => record::commit::parse_key(&repository.id, key).map(Some),
        _ => {
            let message = format!("commit id prefix '{prefix}' is ambiguous");
            Err(Error::new(Code::AmbiguousRef, prefix, message))
        }
    }
}

async fn whole_tag(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    expression: &RefExpression,
) -> Result<Resolved> {
    if !expression.is_plain()
        && let Some(commit) = tag(reads, repository, expression.text()).await?
    {
        return Ok(Resolved {
            commit,
            kind: RefKind::Tag,
            view: RefView::Unspecified,
            branch: None,
            is_prepared: false,
            direct_name: Some(expression.text().to_owned()),
        });
    }
    let (missing, base) = (no_ref(repository, expression), expression.base());
    if base.len() < COMMIT_PREFIX_CHARS && record::commit::prefix_range(&repository.id, base).is_some() {
        let message = format!(
            "{}; to name a commit, give at least {COMMIT_PREFIX_CHARS} digits of its id",
            missing.message()
        );
        return Err(Error::new(missing.code(), expression.text(), message));
    }
    Err(missing)
}

fn no_ref(repository: &RepositoryRecord, expression: &RefExpression) -> Error {
    let message =
        format!("repository '{}' has no branch, tag or commit '{}'", repository.name, expression.base());
    Error::new(Code::RefNotFound, expression.text(), message)
}

async fn step(
    commits: &dyn Commits,
    from: CommitId,
    modifier: Modifier,
    expression: &RefExpression,
) -> Result<CommitId> {
    match modifier {
        Modifier::Ancestor(count) => {
            let mut commit = from;
            for _ in 0..count {
                let parents = &commits.commit(&commit).await?.parents;
                commit = *parents.first().ok_or_else(|| before_the_first(expression))?;
            }
            Ok(commit)
        }
        Modifier::Parent(0) => Ok(from),
        Modifier::Parent(number) => {
            let parents = &commits.commit(&from).await?.parents;
            let found = usize::try_from(number - 1).ok().and_then(|index| parents.get(index));
            found.copied().ok_or_else(|| no_such_parent(expression, from, number, parents.len()))
        }
    }
}

fn before_the_first(expression: &RefExpression) -> Error {
    let message = format!("'{expression}' goes back beyond the first commit");
    Error::new(Code::RefNotFound, expression.text(), message)
}

fn no_such_parent(expression: &RefExpression, commit: CommitId, number: u32, parents: usize) -> Error {
    let message = format!("'{expression}': commit '{}' has {parents} parents, not {number}", commit.short());
    Error::new(Code::InvalidArgument, expression.text(), message)
}
