//! The required checks that others decide: approvals and statuses. A merge and the list of a pull request's checks both ask here.

use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{Approval, CommitStatus, Reviews};
use braid_checks::{Approvers, Outcome, RequiredCheck, Rule};
use braid_service::Service;
use braid_service::extend::is_creator;
use braid_types::{CommitId, PullId, RefExpression, Result};

use super::approvals::{Proposal, Validity, are_needed};
use super::changed_files::ChangedFiles;
use super::run::make_failed_outcome;
use crate::checks::trees::{is_ancestor, open_commit_files};
use crate::pulls::get_pull;

/// Number of approvals that do not count which a failure explains.
const EXPLAINED: usize = 3;

/// A change of a branch, which is planned or only proposed.
pub(crate) struct ReviewedChange<'a> {
    pub(crate) service: &'a Service,
    pub(crate) repository: &'a RepositoryRecord,
    pub(crate) branch: &'a str,
    /// The ref that is merged, as it was typed.
    pub(crate) source: &'a str,
    /// The head of the branch.
    pub(crate) before: Option<CommitId>,
    /// The commit that is merged.
    pub(crate) merged: Option<CommitId>,
    pub(crate) pull: Option<PullId>,
    pub(crate) files: &'a ChangedFiles,
    /// Whether `files` lead from the branch to the result. Otherwise they lead from the merge base to the source.
    pub(crate) is_planned: bool,
    /// Whether only one directory of the merged commit is taken.
    pub(crate) is_promotion: bool,
    /// The files whose rows were merged by the caller's own key or choices.
    pub(crate) decided_files: &'a [String],
}

/// What one check makes of the reviews.
pub(crate) struct Finding {
    /// For a run.
    pub(super) outcome: Outcome,
    /// `passed`, `waiting` or `failed`.
    pub(crate) state: &'static str,
    /// For a reader who knows the pull request and its commit.
    pub(crate) summary: String,
}

impl Finding {
    fn passed(text: &str) -> Self {
        Self {
            outcome: Outcome { failure: None, log: format!("{text}\n") },
            state: "passed",
            summary: text.to_owned(),
        }
    }

    fn waiting(text: &str) -> Self {
        Self { outcome: make_failed_outcome(text.to_owned()), state: "waiting", summary: text.to_owned() }
    }

    fn failed(text: &str) -> Self {
        Self { state: "failed", ..Self::waiting(text) }
    }
}

impl ReviewedChange<'_> {
    /// Returns `None` for any other kind of check.
    pub(crate) async fn judge(&self, check: &RequiredCheck, reviews: &Reviews) -> Result<Option<Finding>> {
        let (finding, up_to_date) = match &check.rule {
            Rule::Approvals { approvers, up_to_date } => {
                if !are_needed(approvers, self.files).await? {
                    return Ok(Some(Finding::passed("none of its paths changes")));
                }
                (self.approvals(&check.name, approvers, &reviews.approvals).await?, *up_to_date)
            }
            Rule::Status { name, users, up_to_date } => {
                (self.status(name, users, &reviews.statuses).await?, *up_to_date)
            }
            _ => return Ok(None),
        };
        if finding.outcome.failure.is_some() {
            return Ok(Some(finding));
        }
        if up_to_date && self.is_promotion && !self.gives_the_sources_files().await? {
            return Ok(Some(Finding::failed(
                "the source differs in more than this directory: merge all of it",
            )));
        }
        // The promotion of an old commit takes the branch back, which its status does not vouch for.
        if (up_to_date || self.is_promotion) && !Box::pin(self.is_up_to_date()).await? {
            let text = format!("the source lacks changes of '{}': merge that into it first", self.branch);
            return Ok(Some(Finding::waiting(&text)));
        }
        Ok(Some(finding))
    }

    /// Returns whether the result is what the source has. A table keeps the destination's own history, so a source that contains
    /// the destination gives it the same rows, but not always the same files.
    async fn is_up_to_date(&self) -> Result<bool> {
        match (self.gives_the_sources_files().await?, self.before.zip(self.merged)) {
            (false, Some((before, merged))) => {
                is_ancestor(&self.service.catalog, self.repository, before, merged).await
            }
            (is_equal, _) => Ok(is_equal),
        }
    }

    /// Without a plan, that is so if the source has each change that the branch has made since the merge base.
    async fn gives_the_sources_files(&self) -> Result<bool> {
        let catalog = &self.service.catalog;
        let source = open_commit_files(catalog, self.repository, self.merged).await?;
        if self.is_planned {
            return Ok(source.diff(&self.files.after, "").next().await?.is_none());
        }
        let branch = open_commit_files(catalog, self.repository, self.before).await?;
        let mut changes = self.files.before.diff(&branch, "");
        while let Some([old, new]) = changes.next().await? {
            let path = new.as_ref().or(old.as_ref()).map_or("", |object| object.path.as_str());
            let in_source = source.entry(path).await?.map(|entry| entry.identity());
            if in_source != new.map(|object| object.entry.identity()) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn approvals(&self, check: &str, wanted: &Approvers, given: &[Approval]) -> Result<Finding> {
        let (Some(pull), Some(head)) = (self.pull, self.merged) else {
            let text =
                format!("'{}' changes only by pull requests: `braid pr create` opens one", self.branch);
            return Ok(Finding::failed(&text));
        };
        // Reviewers can foresee only a merge of rows by the repository's keys. Other keys and choices make a file that nobody has seen.
        if self
            .decided_files
            .iter()
            .any(|path| wanted.paths.as_ref().is_none_or(|paths| paths.contains(path)))
        {
            let text = format!(
                "approvals do not cover rows that are merged by another key than the repository's, or with decided conflicts: \
                 merge '{}' into the source in that way, and have the result approved",
                self.branch
            );
            return Ok(Finding::failed(&text));
        }
        let source = RefExpression::parse(self.source)?;
        let refs = [source.base(), self.branch];
        let proposal = Proposal::new(self.service, &self.repository.name, refs, head, self.files)
            .await?
            .onto(self.before);
        let mut count = 0;
        let (mut counted, mut ignored, mut void) = (Vec::new(), Vec::new(), 0);
        for approval in given {
            if count == wanted.count {
                break;
            }
            match proposal.judge(approval, Some((check, wanted))).await? {
                Validity::Counts => {
                    counted.push(approval.user.as_str());
                    count =
                        Box::pin(proposal.authorship().await?.fewest_others(&counted, wanted.paths.as_ref()))
                            .await?;
                }
                Validity::NotAsked => {}
                Validity::Outdated => void += 1,
                Validity::Rejected(reason) => {
                    ignored.push(format!("; that of '{}' does not count, because {reason}", approval.user));
                }
            }
        }
        let summary = format!("{} of {} approvals", count, wanted.count);
        if count == wanted.count {
            let text = format!("commit {} is approved by {}", head.short(), counted.join(", "));
            return Ok(Finding { summary, ..Finding::passed(&text) });
        }
        let groups = wanted.groups.iter().map(|group| format!("the group {group}"));
        let named: Vec<_> = wanted.users.iter().cloned().chain(groups).collect();
        let by = if named.is_empty() { "others".to_owned() } else { named.join(", ") };
        let void = if void == 0 { String::new() } else { format!("; a new commit has voided {void}") };
        ignored.truncate(EXPLAINED);
        if count < counted.len() {
            ignored.push(
                "; an approval does not count for the commits that its user staged or committed".to_owned(),
            );
        }
        let summary = format!("{summary} by {by}{void}{}", ignored.concat());
        let pull = get_pull(&self.service.catalog, &self.repository.name, pull).await?.label();
        let text = format!("pull request {pull} has {summary}");
        Ok(Finding { summary, ..Finding::waiting(&text) })
    }

    /// The newest report of one of the users counts, and of two in one second the worse.
    async fn status(&self, status: &str, users: &[String], all: &[CommitStatus]) -> Result<Finding> {
        let Some(head) = self.merged else {
            let text = format!(
                "'{}' changes only by merges of commits that have the status '{status}'",
                self.branch
            );
            return Ok(Finding::failed(&text));
        };
        let reports = all.iter().filter(|one| one.name == status && users.contains(&one.user));
        let Some(report) = reports.max_by_key(|one| (one.time, one.state != "success")) else {
            let summary = format!("no status '{status}' from {}", users.join(" or "));
            let text = format!("commit {} has {summary}", head.short());
            return Ok(Finding { summary, ..Finding::waiting(&text) });
        };
        let CommitStatus { user, state, description, .. } = report;
        let is_reporter = |found| is_creator(&found, report.creator());
        if state == "success" && !self.service.keys.active_user(user).await?.is_some_and(is_reporter) {
            let text =
                format!("the status '{status}' does not count, because '{user}' was deleted or suspended");
            return Ok(Finding::waiting(&text));
        }
        let summary = format!("'{user}' reports {state} of '{status}'");
        let text = format!("{summary} for commit {} {description}", head.short());
        let finding = match state.as_str() {
            "success" => Finding::passed(text.trim_end()),
            "pending" => Finding::waiting(text.trim_end()),
            _ => Finding::failed(text.trim_end()),
        };
        Ok(Finding { summary, ..finding })
    }
}
