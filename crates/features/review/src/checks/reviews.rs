//! Approvals and statuses in the run of a change, and again just before it is published.

use braid_catalog::extend::{Reviews, VerdictStanding};
use braid_checks::{Outcome, RequiredCheck, Rule};
use braid_types::Result;

use super::changed_files::ChangedFiles;
use super::review_rules::ReviewedChange;
use super::run::{RunningChecks, make_failed_outcome};
use crate::pulls::reviews::load_reviews;

impl RunningChecks<'_> {
    /// Judges these checks again, and returns what their verdict rests on.
    pub(super) async fn standing(&self, checks: &[&RequiredCheck]) -> Result<VerdictStanding> {
        let (change, reviews) = (self.change, self.reviews_for(checks).await?);
        let files =
            ChangedFiles::between(&self.service.catalog, &change.repository, [change.before, change.after])
                .await?;
        for check in checks {
            if self.judge_reviews(check, &files, &reviews).await?.failure.is_some() {
                return Ok(VerdictStanding::Void);
            }
        }
        Ok(VerdictStanding::While(reviews))
    }

    /// Reads what these checks depend on.
    pub(super) async fn reviews_for(&self, checks: &[&RequiredCheck]) -> Result<Reviews> {
        let is_status = |check: &&RequiredCheck| matches!(check.rule, Rule::Status { .. });
        let pull = self.change.pull.filter(|_| !checks.iter().all(is_status));
        let commit = self.change.merged.filter(|_| checks.iter().any(is_status));
        load_reviews(&self.service.catalog, &self.change.repository.id, pull, commit).await
    }

    /// Any other kind of check passes.
    pub(super) async fn judge_reviews(
        &self,
        check: &RequiredCheck,
        files: &ChangedFiles,
        reviews: &Reviews,
    ) -> Result<Outcome> {
        let change = self.change;
        if change.after.is_none() {
            return Ok(make_failed_outcome(format!(
                "'{}' cannot be deleted while this check guards it",
                change.name
            )));
        }
        let reviewed = ReviewedChange {
            service: self.service,
            repository: &change.repository,
            branch: &change.name,
            source: &change.source,
            before: change.before,
            merged: change.merged,
            pull: change.pull,
            files,
            is_planned: true,
            is_promotion: change.is_promotion,
            decided_files: &change.decided_files,
        };
        Ok(Box::pin(reviewed.judge(check, reviews)).await?.map(|finding| finding.outcome).unwrap_or_default())
    }
}
