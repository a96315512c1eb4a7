//! `gc rules`: how long commits and idle branches are kept.

use braid_client::{BranchExpiryRule, BranchRetention, Client, Retention};
use braid_types::{BranchName, Code, Error};
use clap::{ArgGroup, Args};

use super::rule_sets::{CommitRule, CommitRules, IdleRules};
use crate::address::{Named, NamedBranch, ReferencePart, RepositoryAddress};
use crate::arguments::days;
use crate::commands::unmatched::note_missing_branches;
use crate::failure::Failure;
use crate::rule_set::{Change, Changed, Manner, Plan, RuleSet, WithRemoved};
use crate::session::Session;
use crate::view::RulesView;

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("basis").multiple(true).args(["days", "add", "remove_branch", "remove_idle"])))]
#[command(after_help = "Examples:
  braid gc rules lake
  braid gc rules lake --days 7 --branch main=90
  braid gc rules lake --add --days 14
  braid gc rules lake --add --branch audit=365
  braid gc rules lake --remove-branch audit
  braid gc rules lake --add --expire-idle 'job-*=14'

Without rules, all commits are kept. Heads of branches, tags and their merge bases are always kept.

--days with --branch replaces all rules for commits, and --expire-idle all rules for idle branches. Before any goes, the
command asks, or needs --yes. With --add, --remove-branch or --remove-idle, all other rules stay.

A GC run deletes the branches that match --expire-idle once their heads have not moved for that many days. It never deletes the
default branch, a protected one, or one with uncommitted changes or an open pull request. `braid gc plan` lists what would be
deleted, and `braid branch restore` brings a branch back for at least 7 days.")]
pub(super) struct Rules {
    /// braid://repository, or just its name
    repository: RepositoryAddress,
    /// Keep commits for this many days
    #[arg(long, value_parser = days::<u32>)]
    days: Option<u32>,
    /// Another number of days for one branch (repeatable)
    #[arg(long, value_name = "NAME=DAYS", requires = "basis", value_parser = with_days::<BranchName>)]
    branch: Vec<(NamedBranch, u32)>,
    /// Remove the rule of this branch (repeatable)
    #[arg(long, value_name = "NAME")]
    remove_branch: Vec<NamedBranch>,
    /// Remove all rules for commits
    #[arg(long, conflicts_with_all = ["days", "branch", "remove_branch", "add"])]
    clear: bool,
    /// Delete the idle branches that match after this many days (repeatable)
    #[arg(long, value_name = "PATTERN=DAYS", value_parser = with_days::<String>)]
    expire_idle: Vec<(Named<String>, u32)>,
    /// Remove the rule for idle branches that has this pattern (repeatable)
    #[arg(long, value_name = "PATTERN")]
    remove_idle: Vec<Named<String>>,
    /// Remove all rules for idle branches
    #[arg(long, conflicts_with_all = ["expire_idle", "remove_idle", "add"])]
    keep_idle: bool,
    #[command(flatten)]
    manner: Manner,
}

fn with_days<R: ReferencePart>(text: &str) -> Result<(Named<R>, u32), String> {
    let rule = text.rsplit_once('=').and_then(|(name, time)| Some((name, days(time).ok()?)));
    let (name, days) = rule.ok_or("expected a branch and a number of days, such as main=90")?;
    Ok((name.parse().map_err(|error| format!("the branch before '=': {error}"))?, days))
}

impl Rules {
    pub(super) async fn run(self, mut session: Session<'_>) -> Result<(), Failure> {
        let (of_commits, of_idle) = self.plans(&mut session).await?;
        let idle = match of_idle {
            Some(plan) => plan.apply(&mut session).await?,
            None => unchanged(self.read_idle_rules(of_commits.is_some(), &session.client).await?),
        };
        let commits = match of_commits {
            Some(plan) => plan.apply(&mut session).await?,
            None => unchanged(self.read_commit_rules(&mut session).await?),
        };
        let view = RulesView::new(commits.stored, idle.stored);
        session.console.show(&WithRemoved { view, removed: [commits.removed, idle.removed].concat() }).await
    }

    async fn plans(
        &self,
        session: &mut Session<'_>,
    ) -> Result<(Option<Plan<CommitRules>>, Option<Plan<IdleRules>>), Failure> {
        let repository = &self.repository.0;
        let of_commits = match self.change_of_commit_rules()? {
            Some(change) => {
                Some(Plan::new(CommitRules(repository.clone()), change, self.manner.yes, session).await?)
            }
            None => None,
        };
        let of_idle = match self.change_of_idle_rules()? {
            Some(change) => {
                Some(Plan::new(IdleRules(repository.clone()), change, self.manner.yes, session).await?)
            }
            None => None,
        };
        if self.manner.add && of_commits.is_none() && of_idle.is_none() {
            return Err(Failure::Usage("--add needs --days, --branch or --expire-idle".into()));
        }
        Ok((of_commits, of_idle))
    }

    fn change_of_commit_rules(&self) -> Result<Option<Change<CommitRule>>, Failure> {
        if self.clear {
            return Ok(Some(Change::Replace(Vec::new())));
        }
        let mut rules = Vec::from_iter(self.days.map(CommitRule::Default));
        for (branch, days) in self.branch.iter().cloned() {
            rules.push(CommitRule::Branch(BranchRetention {
                branch: branch.within(&self.repository.0)?,
                days,
            }));
        }
        let removed = Named::all(self.remove_branch.clone(), &self.repository.0)?;
        Ok(self.change(rules, removed.iter().map(ToString::to_string).collect()))
    }

    fn change_of_idle_rules(&self) -> Result<Option<Change<BranchExpiryRule>>, Failure> {
        if self.keep_idle {
            return Ok(Some(Change::Replace(Vec::new())));
        }
        let mut rules = Vec::new();
        for (pattern, days) in self.expire_idle.iter().cloned() {
            rules.push(BranchExpiryRule::new(pattern.within(&self.repository.0)?, days));
        }
        Ok(self.change(rules, Named::all(self.remove_idle.clone(), &self.repository.0)?))
    }

    /// Returns the change of one set, if the command names a rule of it. A removal from either set makes both changes edits.
    fn change<R>(&self, rules: Vec<R>, removed: Vec<String>) -> Option<Change<R>> {
        let add = self.manner.add || !self.remove_branch.is_empty() || !self.remove_idle.is_empty();
        (!rules.is_empty() || !removed.is_empty())
            .then(|| Manner { add, ..self.manner }.change(rules, removed))
    }

    /// Notes the rules that match no branch. The server does so for rules that are being set.
    async fn read_commit_rules(&self, session: &mut Session<'_>) -> Result<Option<Retention>, Error> {
        let rules = CommitRules(self.repository.0.clone()).read(&session.client).await?;
        let branches = rules.iter().flat_map(|rules| &rules.branches).map(|rule| rule.branch.as_str());
        note_missing_branches(&self.repository.0, &branches.collect::<Vec<_>>(), session).await;
        Ok(rules)
    }

    async fn read_idle_rules(
        &self,
        sets_others: bool,
        client: &Client,
    ) -> Result<Vec<BranchExpiryRule>, Error> {
        match IdleRules(self.repository.0.clone()).read(client).await {
            // Setting rules needs no permission to read them.
            Err(error) if error.code() == Code::PermissionDenied && sets_others => Ok(Vec::new()),
            rules => rules,
        }
    }
}

fn unchanged<T>(stored: T) -> Changed<T> {
    Changed { stored, removed: Vec::new() }
}
