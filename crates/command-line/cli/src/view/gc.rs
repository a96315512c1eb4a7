//! Garbage collection.

use std::collections::BTreeMap;
use std::fmt;

use braid_client::{BranchExpiryRule, GcPlan, IdleBranch, RefShare, Retention};
use braid_types::{Garbage, GcShare, GcState, GcStatus, RecentGarbage, RefKind, RepositoryName};
use serde::Serialize;

use crate::text::{Count, Plain, Size, WholeSeconds};

/// Number of a plan's shares shown in text output.
const SHOWN_SHARES: usize = 10;

const HELD: &str = "the repository has a legal hold, so GC cannot run";

#[derive(Serialize)]
struct Amount {
    commits: u64,
    objects: u64,
    files: u64,
    bytes: u64,
}

impl From<Garbage> for Amount {
    fn from(Garbage { commits, objects, files, bytes }: Garbage) -> Self {
        Self { commits, objects, files, bytes }
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (objects, files) = (Count(self.objects, "object"), Count(self.files, "tree file"));
        write!(f, "{}: {objects}, {files}, {}", Size(self.bytes), Count(self.commits, "commit"))
    }
}

#[derive(Serialize)]
pub(crate) struct GcStatusView {
    state: &'static str,
    note: Option<String>,
    started_at: Option<String>,
    files_read: u64,
    deleted: Amount,
    quarantined: Amount,
    is_held: bool,
}

impl From<GcStatus> for GcStatusView {
    fn from(status: GcStatus) -> Self {
        let state = match status.state {
            GcState::NeverRun => "never run",
            GcState::Marking => "marking",
            GcState::Deleting => "deleting",
            GcState::Paused => "paused",
            GcState::Finished => "finished",
            GcState::Failed => "failed",
        };
        Self {
            state,
            note: status.note,
            started_at: status.started_at.map(|time| time.to_string()),
            files_read: status.files_read,
            deleted: status.deleted.into(),
            quarantined: status.quarantined.into(),
            is_held: status.is_held,
        }
    }
}

impl GcStatusView {
    pub(crate) fn progress(&self) -> String {
        let state = Plain(self.note.as_deref().unwrap_or(self.state));
        format!("{state}; {} read; deleted {}", Count(self.files_read, "file"), self.deleted)
    }
}

impl fmt::Display for GcStatusView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_held {
            writeln!(f, "{HELD}")?;
        }
        write!(f, "state:         {}", self.state)?;
        let Some(started) = self.started_at.as_ref().map(WholeSeconds) else { return Ok(()) };
        write!(f, "\nstarted:       {started}\nread:          {}", Count(self.files_read, "tree file"))?;
        write!(f, "\ndeleted:       {}\nin quarantine: {}", self.deleted, self.quarantined)?;
        self.note.iter().try_for_each(|note| write!(f, "\nnote:          {}", Plain(note)))
    }
}

#[derive(Serialize)]
struct Share {
    name: String,
    objects: u64,
    bytes: u64,
}

#[derive(Serialize)]
pub(crate) struct GcPlanView {
    #[serde(skip)]
    repository: RepositoryName,
    total: Amount,
    uncommitted: Amount,
    by_commit: Vec<Share>,
    by_prefix: Vec<Share>,
    by_ref: Vec<RefShareView>,
    idle_branches: Vec<IdleBranchView>,
    idle_branch_count: u64,
    is_held: bool,
    recent: RecentView,
    keeps_all_commits: bool,
    tried_rules: Option<TriedRulesView>,
}

/// The garbage that is too recent to delete.
#[derive(Serialize)]
pub(super) struct RecentView {
    pub(super) objects: u64,
    pub(super) bytes: u64,
    /// The time from which all of it can enter the quarantine.
    pub(super) until: Option<String>,
}

impl From<Option<RecentGarbage>> for RecentView {
    fn from(recent: Option<RecentGarbage>) -> Self {
        let RecentGarbage { objects, bytes, .. } = recent.unwrap_or_default();
        Self { objects, bytes, until: recent.map(|recent| recent.until.to_string()) }
    }
}

#[derive(Serialize)]
struct TriedRulesView {
    default_days: u32,
    branches: BTreeMap<String, u32>,
}

impl From<Retention> for TriedRulesView {
    fn from(Retention { default_days, branches }: Retention) -> Self {
        let branches = branches.into_iter().map(|rule| (rule.branch.to_string(), rule.days)).collect();
        Self { default_days, branches }
    }
}

#[derive(Serialize)]
struct RefShareView {
    name: String,
    kind: &'static str,
    objects: u64,
    bytes: u64,
}

impl From<RefShare> for RefShareView {
    fn from(RefShare { name, kind, objects, bytes, .. }: RefShare) -> Self {
        Self { name, kind: if kind == RefKind::Tag { "tag" } else { "branch" }, objects, bytes }
    }
}

#[derive(Serialize)]
struct IdleBranchView {
    name: String,
    commit_id: String,
    idle_since: String,
}

impl From<IdleBranch> for IdleBranchView {
    fn from(branch: IdleBranch) -> Self {
        let idle_since = branch.idle_since.whole_seconds().to_string();
        Self { name: branch.name.to_string(), commit_id: branch.commit_id.to_hex(), idle_since }
    }
}

impl GcPlanView {
    pub(crate) fn new(repository: RepositoryName, plan: GcPlan) -> Self {
        let shares = |shares: Vec<GcShare>| {
            shares
                .into_iter()
                .map(|GcShare { name, objects, bytes }| Share { name, objects, bytes })
                .collect()
        };
        Self {
            repository,
            total: plan.total.into(),
            uncommitted: plan.uncommitted.into(),
            by_commit: shares(plan.by_commit),
            by_prefix: shares(plan.by_prefix),
            by_ref: plan.by_ref.into_iter().map(Into::into).collect(),
            idle_branches: plan.idle_branches.into_iter().map(Into::into).collect(),
            idle_branch_count: plan.idle_branch_count,
            is_held: plan.is_held,
            recent: plan.recent.into(),
            keeps_all_commits: plan.keeps_all_commits,
            tried_rules: plan.tried_retention.map(Into::into),
        }
    }
}

impl fmt::Display for GcPlanView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_held {
            return write!(f, "{HELD} and would free nothing");
        }
        writeln!(f, "would free:      {}", self.total)?;
        write!(
            f,
            "never committed: {}: {}",
            Size(self.uncommitted.bytes),
            Count(self.uncommitted.objects, "object")
        )?;
        if let RecentView { objects, bytes, until: Some(until) } = &self.recent {
            write!(
                f,
                "\ntoo recent:      {}: {}, which GC keeps until {}",
                Size(*bytes),
                Count(*objects, "object"),
                WholeSeconds(until)
            )?;
        }
        self.write_rules(f)?;
        for (title, shares) in [("last commit", &self.by_commit), ("prefix", &self.by_prefix)] {
            if !shares.is_empty() {
                write!(f, "\n\n{:>10}  {:>10}  {title}", "size", "objects")?;
            }
            for share in shares.iter().take(SHOWN_SHARES) {
                let name = if share.name.is_empty() { "(top level)" } else { &share.name };
                write!(f, "\n{:>10}  {:>10}  {}", Size(share.bytes), share.objects, Plain(name))?;
            }
        }
        self.write_refs(f)?;
        self.write_idle_branches(f)
    }
}

impl GcPlanView {
    fn write_rules(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let repository = &self.repository;
        if self.keeps_all_commits {
            return write!(
                f,
                "\n\nthere are no retention rules, so all commits are kept: try one with `braid gc plan {repository} --days 30`"
            );
        }
        let Some(TriedRulesView { default_days, branches }) = &self.tried_rules else { return Ok(()) };
        write!(
            f,
            "\n\nthese rules were only tried: set them with `braid gc rules {repository} --days {default_days}"
        )?;
        branches.iter().try_for_each(|(branch, days)| write!(f, " --branch {branch}={days}"))?;
        f.write_str("`")
    }

    fn write_refs(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.by_ref.is_empty() {
            write!(f, "\n\nthese refs keep data that the default branch does not have:")?;
            write!(f, "\n{:>10}  {:>10}  ref", "size", "objects")?;
        }
        self.by_ref.iter().take(SHOWN_SHARES).try_for_each(|RefShareView { name, kind, objects, bytes }| {
            write!(f, "\n{:>10}  {objects:>10}  {kind} {}", Size(*bytes), Plain(name))
        })
    }

    fn write_idle_branches(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.idle_branch_count > 0 {
            write!(f, "\n\nthe next run would delete these idle branches:")?;
        }
        for IdleBranchView { name, idle_since, .. } in &self.idle_branches {
            write!(f, "\n  {}, idle since {idle_since}", Plain(name))?;
        }
        match self.idle_branch_count.saturating_sub(self.idle_branches.len() as u64) {
            0 => Ok(()),
            unnamed => write!(f, "\n  {unnamed} not listed here"),
        }
    }
}

#[derive(Serialize)]
pub(crate) struct RulesView {
    default_days: Option<u32>,
    branches: BTreeMap<String, u32>,
    /// The days after which idle branches expire, by pattern.
    idle_branches: BTreeMap<String, u32>,
}

impl RulesView {
    pub(crate) fn new(rules: Option<Retention>, idle_branches: Vec<BranchExpiryRule>) -> Self {
        let idle_branches = idle_branches.into_iter().map(|rule| (rule.pattern, rule.days)).collect();
        let branches = rules
            .iter()
            .flat_map(|rules| &rules.branches)
            .map(|rule| (rule.branch.to_string(), rule.days))
            .collect();
        Self { default_days: rules.map(|rules| rules.default_days), branches, idle_branches }
    }
}

impl fmt::Display for RulesView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.default_days {
            Some(days) => write!(f, "commits are kept for {}", Count(days.into(), "day"))?,
            None if self.idle_branches.is_empty() => f.write_str("no rules: all commits are kept")?,
            None => f.write_str("all commits are kept")?,
        }
        for (branch, days) in &self.branches {
            write!(f, "\non branch {branch}: {}", Count((*days).into(), "day"))?;
        }
        self.idle_branches.iter().try_for_each(|(pattern, days)| {
            write!(
                f,
                "\nbranches {} are deleted after {} without activity",
                Plain(pattern),
                Count((*days).into(), "day")
            )
        })
    }
}

#[derive(Serialize)]
pub(crate) struct UndoView {
    pub(crate) commits: u64,
}

impl fmt::Display for UndoView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "restored {}", Count(self.commits, "commit"))
    }
}
