//! The retention policy of a repository, from its rules, its refs and its reflog.

use braid_catalog::extend::{
    BranchRecord, Reads, ReflogAction, ReflogRecord, ReflogShard, ReflogSpan, record, scan_all, scan_rows,
};
use braid_catalog::{ReflogEntry, RepositoryRecord, RetentionRules};
use braid_gc::{Doubt, FormerHead, Policy};
use braid_types::{BranchName, CLOCK_SKEW, RefKind, Result, Time, limits};
use futures::TryStreamExt;

const DAY_SECONDS: i64 = 24 * 3600;

/// The rules at one moment. Times are Unix seconds.
struct Cutoffs<'a> {
    rules: &'a RetentionRules,
    now: i64,
}

impl Cutoffs<'_> {
    fn of_days(&self, days: u32) -> i64 {
        self.now - i64::from(days) * DAY_SECONDS
    }

    fn by_default(&self) -> i64 {
        self.of_days(self.rules.default_days)
    }

    fn of_branch(&self, name: &BranchName) -> i64 {
        self.rules.branches.get(name).map_or(self.by_default(), |days| self.of_days(*days))
    }

    fn of_expired_branches(&self) -> i64 {
        self.of_days(limits::EXPIRED_BRANCH_DAYS)
    }

    fn earliest(&self) -> i64 {
        self.of_days(self.rules.longest_days())
    }
}

/// Loads what the rules keep at `now`, in Unix seconds. `branches` must be from the same state as `reads`.
pub(super) async fn load_retention_policy(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    rules: &RetentionRules,
    branches: &[(BranchName, BranchRecord)],
    now: i64,
) -> Result<Policy> {
    let cutoffs = Cutoffs { rules, now };
    let tags = record::tag::range(&repository.id, "");
    let mut policy = Policy {
        branches: branches.iter().map(|(name, branch)| (cutoffs.of_branch(name), branch.head)).collect(),
        former_heads: Vec::new(),
        default_since: cutoffs.by_default(),
        pinned: scan_all(reads, tags, |_, row| record::tag::decode(row)).await?,
        doubt: doubt(ReflogSpan::load(reads, repository).await?, &cutoffs),
    };
    let oldest = Time::from_seconds(cutoffs.earliest().min(cutoffs.of_expired_branches()));
    for shard in ReflogShard::all(&repository.id) {
        let mut rows = scan_rows(reads, shard.after(oldest));
        while let Some((_, row)) = rows.try_next().await? {
            add_move(&mut policy, ReflogRecord::decode(&row)?.entry, &cutoffs)?;
        }
    }
    Ok(policy)
}

/// Keeps the commit that a ref has left, if that was within the ref's period. Tags have the default period.
fn add_move(policy: &mut Policy, entry: ReflogEntry, cutoffs: &Cutoffs<'_>) -> Result<()> {
    let Some(commit) = entry.before else { return Ok(()) };
    if entry.kind == RefKind::Tag {
        policy.pinned.extend((entry.time.seconds > cutoffs.by_default()).then_some(commit));
        return Ok(());
    }
    if entry.action == ReflogAction::Expire && entry.time.seconds > cutoffs.of_expired_branches() {
        policy.pinned.push(commit);
    }
    let since = cutoffs.of_branch(&BranchName::new(entry.name)?);
    policy.former_heads.extend((entry.time.seconds > since).then_some(FormerHead { since, commit }));
    Ok(())
}

/// Returns what is in doubt, if a rule reaches back to before the reflog begins.
fn doubt(span: ReflogSpan, cutoffs: &Cutoffs<'_>) -> Option<Doubt> {
    let start = match span {
        ReflogSpan::Whole => return None,
        ReflogSpan::Since(start) => start.seconds.min(cutoffs.now),
    };
    let longest_since = cutoffs.earliest();
    (start > longest_since).then_some(Doubt { made_until: start + CLOCK_SKEW, longest_since })
}
