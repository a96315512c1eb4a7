//! Approvals and statuses are read in the transaction that publishes.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Approval, CheckResult, CheckRun, CheckVerdict, ProposedChange, Reviews, VerdictStanding, new_run_id,
};
use braid_catalog::testing::lake::*;
use braid_catalog::{Catalog, Checker, Choices, CommitText, RequestContext, SystemScope};
use braid_tree::Strategy;
use braid_types::{Code, PullId, RepositoryName, Result};
use parking_lot::Mutex;

use crate::pulls::create_pull;
use crate::pulls::merge::{MergePull, publish_pull_merge};
use crate::pulls::reviews::{Review, approve_pull, load_approvals, load_reviews, store_commit_status};
use crate::testing::checks::judge::LakeWithJudge;
use crate::testing::pulls::creation;

/// Passes a merge that has an approval and no failed status. It can lose either right after it has confirmed them.
struct Reviewer {
    lake: Lake,
    loses: Mutex<Option<Loss>>,
}

#[derive(Debug, Clone, Copy)]
enum Loss {
    Approval,
    Status,
}

impl std::fmt::Debug for Reviewer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Reviewer")
    }
}

impl Reviewer {
    async fn passing(&self, change: &ProposedChange) -> Result<Option<Reviews>> {
        let reviews =
            load_reviews(&self.lake.catalog, &change.repository.id, change.pull, change.merged).await?;
        let passes =
            !reviews.approvals.is_empty() && reviews.statuses.iter().all(|status| status.state == "success");
        Ok(passes.then_some(reviews))
    }
}

#[boxed]
impl Checker for Reviewer {
    async fn check(&self, change: &ProposedChange) -> Result<CheckVerdict> {
        let failure = self.passing(change).await?.is_none().then(|| "not reviewed".to_owned());
        let id = new_run_id(self.lake.catalog.now(), self.lake.catalog.random());
        let results = vec![CheckResult { failure, ..CheckResult::default() }];
        Ok(CheckVerdict { run: Some(CheckRun { id, results, ..CheckRun::default() }), due_hooks: None })
    }

    async fn still_holds(&self, change: &ProposedChange) -> Result<VerdictStanding> {
        let (standing, lake) =
            (self.passing(change).await?.map_or(VerdictStanding::Void, VerdictStanding::While), &self.lake);
        let loss = self.loses.lock().take();
        match loss {
            Some(Loss::Approval) => withdraw(lake, change.pull.unwrap()).await?,
            Some(Loss::Status) => {
                store_commit_status(
                    &lake.catalog,
                    &SystemScope,
                    &repo(),
                    &expr("side"),
                    ["tests", "failure", ""],
                    &lake.by(),
                )
                .await?;
            }
            None => {}
        }
        Ok(standing)
    }

    fn wake(&self, _: &RepositoryName) {}
}

async fn withdraw(lake: &Lake, id: PullId) -> Result<()> {
    approve_pull(&lake.catalog, &repo(), id, None, &Review::Withdraw, &lake.by()).await
}

async fn approved(loses: Option<Loss>) -> (Lake, PullId) {
    let mut lake = Lake::new().await;
    lake.side("side", "a").await;
    lake.guard().await;
    let reviewer = Reviewer { lake: lake.restarted(), loses: Mutex::new(loses) };
    lake.catalog = lake.catalog_checked_by(Arc::new(reviewer));
    let by = RequestContext { principal: "ada".into(), ..lake.by() };
    let id = create_pull(&lake.catalog, &creation("side", "main"), &by).await.unwrap().id;
    let approval = Approval { commit: lake.branch_head("side").await.to_hex(), ..Approval::default() };
    approve_pull(&lake.catalog, &repo(), id, None, &Review::Approve(approval), &lake.by()).await.unwrap();
    (lake, id)
}

async fn merge(catalog: Catalog, id: PullId, (text, by): (CommitText, RequestContext)) -> Result<()> {
    let merge =
        MergePull { id, strategy: Strategy::Refuse, choices: Choices::default(), text, squash: false };
    publish_pull_merge(&catalog, &SystemScope, &repo(), &merge, &by).await.map(drop)
}

fn merger(lake: &Lake) -> (CommitText, RequestContext) {
    (lake.commit_request("main", "merge").text, lake.by())
}

#[tokio::test]
async fn a_review_that_is_lost_just_before_the_transaction_stops_the_merge() {
    for loses in [None, Some(Loss::Approval), Some(Loss::Status)] {
        let (lake, id) = approved(loses).await;
        let merged = merge(lake.catalog.clone(), id, merger(&lake)).await;
        assert_eq!(
            merged.err().map(|error| error.code()),
            loses.map(|_| Code::PreconditionFailed),
            "{loses:?}"
        );
        assert_eq!(lake.get("main", "a").await.is_some(), loses.is_none(), "{loses:?}");
    }
}

#[tokio::test]
async fn a_withdrawal_that_a_merge_overtakes_fails() {
    let (lake, id) = approved(None).await;
    let merging = merge(lake.catalog.clone(), id, merger(&lake));
    lake.world.interrupt(|| async { Box::pin(merging).await.unwrap() });
    assert_eq!(withdraw(&lake, id).await.unwrap_err().code(), Code::PullRequestNotOpen);
    assert_eq!(load_approvals(&lake.catalog, &repo(), id).await.unwrap().len(), 1);
}
