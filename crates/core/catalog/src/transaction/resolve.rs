//! Resolution of ref expressions.

use std::sync::Arc;

use braid_kv::{KeyRange, ScanOptions};
use braid_types::limits::COMMIT_PREFIX_CHARS;
use braid_types::{
    BranchName, Code, CommitId, Error, Modifier, RefExpression, RefKind, RepositoryId, Result, TagName, Time,
    View as RefView,
};
use futures::future::try_join;

use crate::context::Context;
use crate::graph::Commits;
use crate::model::branch_address::is_transaction;
use crate::record::reflog::{self, ReflogDate, ReflogEntry, ReflogRecord};
use crate::record::{self, BranchRecord, RepositoryRecord};
use crate::transaction::commits::{RepositoryCommits, load_prepared};
use crate::transaction::reflog::{is_in_future, load_reflog_start};
use crate::view::Reads;

/// A resolved ref expression.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResolvedExpression {
    /// The commit; for a branch its head.
    pub commit: CommitId,
    /// The kind of the expression's base ref.
    pub kind: RefKind,
    /// Whether `@`, `$` or neither was given.
    pub view: RefView,
    /// The branch, if the expression is a branch without a time, `~` and `^`.
    pub branch: Option<(BranchName, BranchRecord)>,
    /// The storage namespace of the repository.
    pub namespace: Arc<str>,
    /// Whether the base is a commit that was prepared for checks.
    pub(crate) is_prepared: bool,
    /// The name that reaches the commit directly, if the base does not: it had a time, was a shortened id, or a part of a tag's name.
    pub(crate) direct_name: Option<String>,
}

impl ResolvedExpression {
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
) -> Result<ResolvedExpression> {
    let as_of = expression.as_of()?;
    let mut base = match as_of {
        Some(time) => {
            let (kind, commit) =
                Box::pin(resolve_as_of(context, reads, repository, expression, time)).await?;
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
    let namespace = Arc::clone(&repository.storage_namespace);
    Ok(ResolvedExpression {
        commit,
        kind,
        view: expression.view(),
        branch,
        namespace,
        is_prepared,
        direct_name,
    })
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
) -> Result<ResolvedExpression> {
    if !expression.is_plain()
        && let Some(commit) = tag(reads, repository, expression.text()).await?
    {
        return Ok(ResolvedExpression {
            commit,
            kind: RefKind::Tag,
            view: RefView::Unspecified,
            branch: None,
            namespace: Arc::clone(&repository.storage_namespace),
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

// Finding the commit that a branch or a tag had at a time.
//
// That is the commit which its next move left, or its present one if it has not moved since. So a ref needs no entry from
// before that time. A time without a fraction means the end of its second, because that is how the dates of commits are shown.

/// Number of entries that are read on each side of the time. The second shows whether the first is dated in order.
const NEIGHBOURS: usize = 2;

/// Returns the kind and the commit of the expression's base at `time`.
async fn resolve_as_of(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    expression: &RefExpression,
    given: Time,
) -> Result<(RefKind, CommitId)> {
    let (name, now) = (expression.base(), context.now());
    let time = if expression.names_whole_second() { Time { nanos: 999_999_999, ..given } } else { given };
    let refuse = |reason: String| {
        Error::new(
            Code::InvalidArgument,
            expression.text(),
            format!("cannot read '{name}' as of {given}: {reason}"),
        )
    };
    if let Some(reason) = why_unaskable(name, given, now) {
        return Err(refuse(reason));
    }
    let (start, around) =
        try_join(load_reflog_start(reads, repository), Around::load(reads, &repository.id, name, time))
            .await?;
    if time < start {
        return Err(refuse(format!(
            "that is before the reflog of repository '{}' begins, at {start}; give a later time, or name a commit from `braid log`",
            repository.name
        )));
    }
    let found = match around.later.first() {
        Some(next) => next.before.map(|commit| (next.kind, commit)),
        None => resolve_name(reads, repository, name).await?.map(|(kind, commit, _)| (kind, commit)),
    };
    let listing = format!("`braid reflog braid://{}/{name}`", repository.name);
    if around.has_wrong_date(time, now) || around.has_gap(found.map(|(_, commit)| commit), start) {
        return Err(refuse(format!(
            "the reflog is ambiguous there, because a server had a wrong clock or was too old; name a commit from {listing}"
        )));
    }
    // A commit is dated before it is checked and published, which can end in a later second.
    if expression.names_whole_second()
        && around.earlier.first().is_none_or(|last| last.time.seconds < time.seconds)
        && let Some(ReflogEntry { time: moved, after: Some(next), .. }) = around.later.first()
        && context.load_commit(reads, repository, next).await.is_ok_and(|commit| commit.time == given)
    {
        let next = next.short();
        return Err(refuse(format!(
            "commit {next} has that date, but arrived there only at {moved}; name that commit, or give the time with a fraction"
        )));
    }
    match (found, around.earlier.first().or(around.later.first())) {
        (Some(found), _) => Ok(found),
        (None, None) => Err(no_ref(repository, expression)),
        (None, Some(nearest)) => {
            let change = if nearest.after.is_some() { "created" } else { "deleted" };
            Err(refuse(format!("it did not exist then, and was {change} at {}; see {listing}", nearest.time)))
        }
    }
}

/// Returns why no reflog can answer for this name and time, if that is so.
fn why_unaskable(name: &str, time: Time, now: Time) -> Option<String> {
    if CommitId::spelled_by(name).is_some() {
        return Some("a commit never moves; leave out the time, or name a branch".to_owned());
    }
    // Whoever creates such a branch may read it, and must not thereby read an earlier one of that name.
    if is_transaction(name) {
        return Some("the branch of a transaction can be read only as it is now".to_owned());
    }
    (time > now).then(|| {
        format!("that is in the future, since the server's time is {now}; '{name}@' is the present commit")
    })
}

/// The entries of a ref on both sides of a time, each side beginning with the nearest.
struct Around {
    earlier: Vec<ReflogEntry>,
    later: Vec<ReflogEntry>,
}

impl Around {
    async fn load(reads: &dyn Reads, repository: &RepositoryId, name: &str, time: Time) -> Result<Self> {
        let all = reflog::ref_range(repository, name);
        // Nearly every ref has only era 0, and the first scan tells the newest.
        let mut until = all.clone();
        loop {
            let rows = reads.scan(&until, ScanOptions::first(NEIGHBOURS)).await?;
            let earlier: Vec<_> =
                rows.iter().map(|(_, row)| ReflogRecord::decode(row)).collect::<Result<_>>()?;
            if let Some(too_late) = earlier.first().filter(|nearest| nearest.entry.time > time) {
                until = reflog::ref_range_until(repository, name, ReflogDate { era: too_late.era, time });
                continue;
            }
            let later = KeyRange::new(all.start, until.start);
            let later = match later.is_empty() {
                true => Vec::new(),
                false => reads.scan(&later, ScanOptions::last(NEIGHBOURS)).await?,
            };
            return Ok(Self {
                earlier: earlier.into_iter().map(|record| record.entry).collect(),
                later: later
                    .iter()
                    .map(|(_, row)| Ok(ReflogRecord::decode(row)?.entry))
                    .collect::<Result<_>>()?,
            });
        }
    }

    /// Returns whether one of the two nearest moves may really lie on the other side of `time`.
    fn has_wrong_date(&self, time: Time, now: Time) -> bool {
        let is_dated_early =
            self.earlier.get(1).is_some_and(|prior| prior.time > time && !is_in_future(prior.time, now));
        let is_dated_late = self.later.first().is_some_and(|next| {
            is_in_future(next.time, now)
                || self.later.get(1).is_some_and(|following| following.time < next.time)
        });
        is_dated_early || is_dated_late
    }

    /// Returns whether the last move did not lead to the commit that was `found`. Before `start`, that is to be expected.
    fn has_gap(&self, found: Option<CommitId>, start: Time) -> bool {
        self.earlier.first().is_some_and(|last| last.time >= start && last.after != found)
    }
}
