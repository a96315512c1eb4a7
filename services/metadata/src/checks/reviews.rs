//! The required checks that others decide: approvals and statuses.

use braid_catalog::{Approval, CommitStatus, Reviews, Standing};
use braid_checks::{Approvers, Outcome, RequiredCheck, Rule};
use braid_types::{RefExpression, Result};

use super::approvals::{Proposal, Validity, are_needed};
use super::changed_files::ChangedFiles;
use super::run::{Run, failed};
use crate::permissions::is_creator;

/// Number of approvals that do not count which a failure explains.
const EXPLAINED: usize = 3;

impl Run<'_> {
    /// Judges these checks again, and returns what their verdict rests on.
    pub(super) async fn standing(&self, checks: &[&RequiredCheck]) -> Result<Standing> {
        let (change, reviews) = (self.change, self.reviews_for(checks).await?);
        let files =
            ChangedFiles::between(&self.service.catalog, &change.repository, [change.before, change.after])
                .await?;
        for check in checks {
            if self.judge_reviews(check, &files, &reviews).await?.failure.is_some() {
                return Ok(Standing::Void);
            }
        }
        Ok(Standing::While(reviews))
    }

    /// Reads what these checks depend on.
    pub(super) async fn reviews_for(&self, checks: &[&RequiredCheck]) -> Result<Reviews> {
        let is_status = |check: &&RequiredCheck| matches!(check.rule, Rule::Status { .. });
        let pull = self.change.pull.filter(|_| !checks.iter().all(is_status));
        let commit = self.change.merged.filter(|_| checks.iter().any(is_status));
        self.service.catalog.reviews(&self.change.repository.id, pull, commit).await
    }

    /// Returns whether the result is what the source has. A table keeps the destination's own history, so a source that contains
    /// the destination gives it the same rows, but not always the same files.
    async fn is_up_to_date(&self, files: &ChangedFiles) -> Result<bool> {
        let (catalog, repository) = (&self.service.catalog, &self.change.repository);
        let source = catalog.commit_files(repository, self.change.merged).await?;
        match (source.diff(&files.after, "").next().await?, self.change.before.zip(self.change.merged)) {
            (None, _) => Ok(true),
            (_, Some((before, merged))) => catalog.is_ancestor(repository, before, merged).await,
            _ => Ok(false),
        }
    }

    /// Any other kind of check passes.
    pub(super) async fn judge_reviews(
        &self,
        check: &RequiredCheck,
        files: &ChangedFiles,
        reviews: &Reviews,
    ) -> Result<Outcome> {
        let (outcome, up_to_date) = match &check.rule {
            _ if self.change.after.is_none() => {
                return Ok(failed(format!(
                    "'{}' cannot be deleted while this check guards it",
                    self.change.name
                )));
            }
            Rule::Approvals { approvers, up_to_date } => {
                if !are_needed(approvers, files).await? {
                    return Ok(Outcome { failure: None, log: "none of its paths changes\n".to_owned() });
                }
                (self.approvals(&check.name, approvers, files, &reviews.approvals).await?, *up_to_date)
            }
            Rule::Status { name, users, up_to_date } => {
                (self.status(name, users, &reviews.statuses).await?, *up_to_date)
            }
            _ => (Outcome::default(), false),
        };
        if up_to_date && outcome.failure.is_none() && !self.is_up_to_date(files).await? {
            return Ok(failed(format!(
                "the source lacks changes of '{}': merge that into it first",
                self.change.name
            )));
        }
        Ok(outcome)
    }

    async fn approvals(
        &self,
        check: &str,
        wanted: &Approvers,
        files: &ChangedFiles,
        given: &[Approval],
    ) -> Result<Outcome> {
        let (Some(pull), Some(head)) = (self.change.pull, self.change.merged) else {
            return Ok(failed(format!(
                "'{}' changes only by pull requests: `braid pr create` opens one",
                self.change.name
            )));
        };
        let source = RefExpression::parse(&self.change.source)?;
        let refs = [source.base(), self.change.name.as_str()];
        let proposal = Proposal::new(self.service, &self.change.repository.name, refs, head, files).await?;
        let (mut counted, mut ignored, mut void) = (Vec::new(), Vec::new(), 0);
        for approval in given {
            if counted.len() == wanted.count {
                break;
            }
            match proposal.judge(approval, Some((check, wanted))).await? {
                Validity::Counts => counted.push(approval.user.as_str()),
                Validity::NotAsked => {}
                Validity::Outdated => void += 1,
                Validity::Rejected(reason) => {
                    ignored.push(format!("; that of '{}' does not count, because {reason}", approval.user));
                }
            }
        }
        if counted.len() == wanted.count {
            return Ok(Outcome {
                failure: None,
                log: format!("commit {head} is approved by {}\n", counted.join(", ")),
            });
        }
        let groups = wanted.groups.iter().map(|group| format!("the group {group}"));
        let named: Vec<_> = wanted.users.iter().cloned().chain(groups).collect();
        let by = if named.is_empty() { "others".to_owned() } else { named.join(", ") };
        let void = if void == 0 { String::new() } else { format!("; a new commit has voided {void}") };
        ignored.truncate(EXPLAINED);
        let (counted, count, ignored) = (counted.len(), wanted.count, ignored.concat());
        Ok(failed(format!("pull request {pull} has {counted} of {count} approvals by {by}{void}{ignored}")))
    }

    /// The newest report of one of the users counts, and of two in one second the worse.
    async fn status(&self, status: &str, users: &[String], all: &[CommitStatus]) -> Result<Outcome> {
        let Some(head) = self.change.merged else {
            return Ok(failed(format!(
                "'{}' changes only by merges of commits that have the status '{status}'",
                self.change.name
            )));
        };
        let reports = all.iter().filter(|one| one.name == status && users.contains(&one.user));
        let Some(report) = reports.max_by_key(|one| (one.time, one.state != "success")) else {
            return Ok(failed(format!("commit {head} has no status '{status}' from {}", users.join(" or "))));
        };
        let said = format!(
            "'{}' reports {} of '{status}' for commit {head} {}",
            report.user, report.state, report.description
        );
        let is_reporter = |user| is_creator(&user, report.creator());
        Ok(match report.state.as_str() {
            "success" if !self.service.keys.active_user(&report.user).await?.is_some_and(is_reporter) => {
                failed(format!(
                    "the status '{status}' does not count, because '{}' was deleted or suspended",
                    report.user
                ))
            }
            "success" => Outcome { failure: None, log: format!("{}\n", said.trim_end()) },
            _ => failed(said.trim_end().to_owned()),
        })
    }
}
