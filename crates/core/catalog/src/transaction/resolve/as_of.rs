//! Finding the commit that a branch or a tag had at a time.
//!
//! That is the commit which its next move left, or its present one if it has not moved since. So a ref needs no entry from
//! before that time. A time without a fraction means the end of its second, because that is how the dates of commits are shown.

use braid_kv::{KeyRange, ScanOptions};
use braid_types::{Code, CommitId, Error, RefExpression, RefKind, RepositoryId, Result, Time};
use futures::future::try_join;

use super::{no_ref, resolve_name};
use crate::context::Context;
use crate::model::branch_address::is_transaction;
use crate::record::RepositoryRecord;
use crate::record::reflog::{self, ReflogDate, ReflogEntry, ReflogRecord};
use crate::transaction::reflog::{is_in_future, load_reflog_start};
use crate::view::Reads;

/// Number of entries that are read on each side of the time. The second shows whether the first is dated in order.
const NEIGHBOURS: usize = 2;

/// Returns the kind and the commit of the expression's base at `time`.
pub(super) async fn resolve_as_of(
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
