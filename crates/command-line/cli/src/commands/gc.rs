//! `gc`: garbage collection.

use std::num::NonZeroU32;
use std::time::Duration;

use braid_client::{
    BranchExpiry, BranchExpiryRule, BranchRetention, Client, GcPlan, GetBranchExpiry, GetGcStatus, PauseGc,
    PlanGc, Retention, SetBranchExpiry, StartGc, SwapRetention, UndoGc,
};
use braid_types::{
    BranchName, Code, Error, GcOptions, GcState, GcStatus, Reason, RepositoryName, parse_duration,
};
use clap::{ArgGroup, Args, Subcommand};
use futures::TryStreamExt;

use crate::address::{Named, NamedBranch, ReferencePart, RepositoryAddress};
use crate::arguments::days;
use crate::commands::unmatched::note_missing_branches;
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::rule_set::{Change, Changed, Manner, Plan, Rule, RuleSet, WithRemoved};
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::Count;
use crate::view::{GcPlanView, GcStatusView, RulesView, UndoView};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Arguments of `gc`.
#[derive(Debug, Args)]
pub struct Gc {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Show or set how long commits and idle branches are kept
    Rules(Rules),
    /// Show what would be deleted, and which refs hold the most data
    #[command(after_help = "Examples:
  braid gc plan lake
  braid gc plan lake --days 7 --branch main=90

With --days, the plan tries these rules in place of all the repository's rules for commits. They are not set, and no GC run uses them.")]
    Plan(PlanArguments),
    /// Put new garbage into quarantine, and delete the garbage whose quarantine is over
    #[command(after_help = "Examples:
  braid gc run lake
  braid gc run lake --quarantine 7d --rate 500

Run it regularly, such as once a day. GC runs on the server, and goes on if this command is interrupted.")]
    Run(Run),
    /// Show the current GC run, or the last one
    #[command(after_help = "Example:
  braid gc status lake")]
    Status {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
    },
    /// Stop the current GC run; the next one resumes from there
    #[command(after_help = "Example:
  braid gc pause lake")]
    Pause {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
    },
    /// Restore the expired commits that are still in quarantine
    #[command(after_help = "Example:
  braid gc undo lake

Then tag the commits or change the rules: otherwise the next GC run expires them again.")]
    Undo {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
    },
}

#[derive(Debug, Args)]
struct PlanArguments {
    /// braid://repository, or just its name
    repository: RepositoryAddress,
    /// Try a rule that keeps commits for this many days, without setting it
    #[arg(long, value_parser = days::<u32>)]
    days: Option<u32>,
    /// Try another number of days for one branch (repeatable)
    #[arg(long, value_name = "NAME=DAYS", requires = "days", value_parser = with_days::<BranchName>)]
    branch: Vec<(NamedBranch, u32)>,
    /// List the whole storage namespace, too
    #[arg(long)]
    full: bool,
    /// Do not look for the refs that hold the most data, which may read the trees of all refs
    #[arg(long)]
    no_refs: bool,
}

#[derive(Debug, Args)]
struct Run {
    /// braid://repository, or just its name
    repository: RepositoryAddress,
    /// Time that garbage stays before it is deleted, such as 12h or 7d; 0 deletes at once. An upload becomes garbage 25 hours after it
    /// was made at the earliest [default: 1d]
    #[arg(long, value_name = "TIME", value_parser = seconds)]
    quarantine: Option<u64>,
    /// Maximum number of deletions per second
    #[arg(long, value_name = "N")]
    rate: Option<NonZeroU32>,
    /// List the whole storage namespace, to find trees that were never committed
    #[arg(long)]
    full: bool,
    /// Return without waiting for the GC run
    #[arg(long)]
    no_wait: bool,
    /// Skip the confirmation prompt of --quarantine 0
    #[arg(long, short)]
    yes: bool,
}

fn seconds(text: &str) -> Result<u64, &'static str> {
    parse_duration(text).map(|duration| duration.as_secs()).ok_or("expected a time such as 30m, 12h or 7d")
}

impl Gc {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Rules(rules) => Box::pin(rules.run(session)).await?,
            Action::Plan(plan) => Box::pin(plan.run(session)).await?,
            Action::Run(run) => run.run(session).await?,
            Action::Status { repository } => {
                let status = session.client.get_gc_status(GetGcStatus { repository: repository.0 }).await?;
                session.console.show(&GcStatusView::from(status)).await?;
            }
            Action::Pause { repository } => {
                let status = session.client.pause_gc(PauseGc { repository: repository.0.clone() }).await?;
                follow(repository.0, status, session).await?;
            }
            Action::Undo { repository } => {
                let restored = session.client.undo_gc(UndoGc { repository: repository.0 }).await?;
                session.console.report(&UndoView { commits: restored.commits }).await?;
            }
        }
        Ok(Exit::Done)
    }
}

impl Run {
    async fn run(self, mut session: Session<'_>) -> Result<(), Failure> {
        let repository = self.repository.0;
        if self.quarantine == Some(0) && !self.yes {
            refuse_held(&repository, &session.client).await?;
            confirm(
                &mut session,
                self.yes,
                format!("delete the garbage of repository '{repository}' at once"),
            )
            .await?;
        }
        let options = GcOptions {
            quarantine_seconds: self.quarantine,
            deletes_per_second: self.rate.map(NonZeroU32::get),
            full: self.full,
        };
        let status = session.client.start_gc(StartGc { repository: repository.clone(), options }).await?;
        if self.no_wait {
            return session.console.report(&GcStatusView::from(status)).await;
        }
        follow(repository, status, session).await
    }
}

/// Spares the user a question whose answer would be refused. One who may not read the status learns of a hold from the start.
async fn refuse_held(repository: &RepositoryName, client: &Client) -> Result<(), Error> {
    let status = client.get_gc_status(GetGcStatus { repository: repository.clone() }).await;
    if !status.is_ok_and(|status| status.is_held) {
        return Ok(());
    }
    let message = format!(
        "repository '{repository}' has a legal hold, so GC cannot run: see `braid erase hold list {repository}`"
    );
    Err(Error::new(Code::PreconditionFailed, repository.as_str(), message).with_reason(Reason::LegalHold))
}

impl PlanArguments {
    async fn run(self, session: Session<'_>) -> Result<(), Failure> {
        let repository = self.repository.0;
        let mut branches = Vec::new();
        for (branch, days) in self.branch {
            branches.push(BranchRetention { branch: branch.within(&repository)?, days });
        }
        let tried_retention = self.days.map(|default_days| Retention { default_days, branches });
        let request = PlanGc {
            repository: repository.clone(),
            full: self.full,
            by_ref: !self.no_refs,
            tried_retention,
        };
        let mut reports = session.client.plan_gc(request);
        let spinner = Spinner::start(session.console);
        let mut plan = GcPlan::default();
        while let Some(report) = reports.try_next().await? {
            if self.days.is_some() && report.tried_retention.is_none() {
                let message = "this server cannot try rules: upgrade it, or plan without --days";
                return Err(Error::new(Code::PreconditionFailed, repository.as_str(), message).into());
            }
            spinner.set_message(&format!("{} read", Count(report.files_read, "file")));
            plan = report;
        }
        session.console.bar.finish_and_clear();
        session.console.show(&GcPlanView::new(repository, plan)).await
    }
}

/// Shows the progress of a collection until it ends.
async fn follow(
    repository: RepositoryName,
    mut status: GcStatus,
    session: Session<'_>,
) -> Result<(), Failure> {
    let spinner = Spinner::start(session.console);
    while matches!(status.state, GcState::Marking | GcState::Deleting) {
        spinner.set_message(&GcStatusView::from(status).progress());
        tokio::time::sleep(POLL_INTERVAL).await;
        status = session.client.get_gc_status(GetGcStatus { repository: repository.clone() }).await?;
    }
    session.console.bar.finish_and_clear();
    if status.state == GcState::Failed {
        let message = format!("the garbage collection failed: {}", status.note.unwrap_or_default());
        return Err(Error::new(Code::Internal, repository.as_str(), message).into());
    }
    session.console.report(&GcStatusView::from(status)).await
}

// The two sets of rules of garbage collection: for commits, and for idle branches.

/// For how many days commits are kept.
#[derive(Clone)]
enum CommitRule {
    /// On branches without a rule of their own.
    Default(u32),
    Branch(BranchRetention),
}

impl Rule for CommitRule {
    fn key(&self) -> &str {
        match self {
            // No branch has this name.
            Self::Default(_) => "",
            Self::Branch(rule) => rule.branch.as_str(),
        }
    }

    fn shown(&self) -> String {
        match self {
            Self::Default(days) => format!("--days {days}"),
            Self::Branch(rule) => format!("--branch {}={}", rule.branch, rule.days),
        }
    }
}

impl Rule for BranchExpiryRule {
    fn key(&self) -> &str {
        &self.pattern
    }

    fn shown(&self) -> String {
        format!("--expire-idle {}={}", self.pattern, self.days)
    }
}

struct CommitRules(RepositoryName);

impl CommitRules {
    fn retention(&self, rules: Vec<CommitRule>) -> Result<Option<Retention>, Error> {
        let mut default = None;
        let mut branches = Vec::new();
        for rule in rules {
            match rule {
                CommitRule::Default(days) => default = Some(days),
                CommitRule::Branch(rule) => branches.push(rule),
            }
        }
        if default.is_none() && !branches.is_empty() {
            let message =
                format!("'{}' has no rules for commits yet: give --days for the other branches too", self.0);
            return Err(Error::new(Code::SettingNotFound, self.0.as_str(), message));
        }
        Ok(default.map(|default_days| Retention { default_days, branches }))
    }
}

impl RuleSet for CommitRules {
    type Rule = CommitRule;
    type Stored = Option<Retention>;

    fn title(&self) -> String {
        format!("the rules for commits of '{}'", self.0)
    }

    fn rules(stored: &Option<Retention>) -> Vec<CommitRule> {
        let Some(Retention { default_days, branches }) = stored.clone() else { return Vec::new() };
        std::iter::once(CommitRule::Default(default_days))
            .chain(branches.into_iter().map(CommitRule::Branch))
            .collect()
    }

    async fn read(&self, client: &Client) -> Result<Option<Retention>, Error> {
        match client.get_retention(&self.0).await {
            Err(error) if error.code() == Code::SettingNotFound => Ok(None),
            rules => rules.map(Some),
        }
    }

    async fn write(
        &self,
        client: &Client,
        rules: Vec<CommitRule>,
        seen: Option<&Option<Retention>>,
    ) -> Result<Option<Retention>, Error> {
        match (seen, self.retention(rules)?) {
            (Some(seen), wanted) => {
                client
                    .swap_retention(SwapRetention::new(self.0.clone(), seen.clone(), wanted.clone()))
                    .await?;
                Ok(wanted)
            }
            (None, Some(wanted)) => client.set_retention(&self.0, wanted).await.map(Some),
            (None, None) => client.delete_retention(&self.0).await.map(|()| None),
        }
    }
}

struct IdleRules(RepositoryName);

impl RuleSet for IdleRules {
    type Rule = BranchExpiryRule;
    type Stored = Vec<BranchExpiryRule>;

    fn title(&self) -> String {
        format!("the rules for idle branches of '{}'", self.0)
    }

    fn rules(stored: &Self::Stored) -> Self::Stored {
        stored.clone()
    }

    async fn read(&self, client: &Client) -> Result<Self::Stored, Error> {
        Ok(client.get_branch_expiry(GetBranchExpiry::new(self.0.clone())).await?.rules)
    }

    async fn write(
        &self,
        client: &Client,
        rules: Self::Stored,
        seen: Option<&Self::Stored>,
    ) -> Result<Self::Stored, Error> {
        let mut request = SetBranchExpiry::new(self.0.clone(), rules);
        request.expected = seen.cloned().map(BranchExpiry::new);
        Ok(client.set_branch_expiry(request).await?.rules)
    }
}

// `gc rules`: how long commits and idle branches are kept.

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
struct Rules {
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
    async fn run(self, mut session: Session<'_>) -> Result<(), Failure> {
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
