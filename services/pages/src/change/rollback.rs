//! Returning a branch to another version, by a new commit.

use braid_metadata::Service;
use braid_types::{CommitId, RefExpression};
use braid_wire::{ExpectedState, HeadChange, Publish, Rollback};

use super::suggested_branch::{SuggestedBranch, answered_branch};
use crate::confirm::Question;
use crate::visit::{Answer, Visit, done};

pub(crate) async fn ask(visit: &Visit) -> Answer {
    let target = visit.place().await?;
    let branch = SuggestedBranch::of(visit).await?;
    let label = target.label();
    let text = format!(
        "A new commit gives the whole branch the content of {label}. The history stays as it is.{}",
        branch.state()
    );
    let action = branch.shown_in(&target.link("rollback", "").with("source", target.commit));
    let question = Question::new(format!("Roll back to {label}?"), text, "Roll back", &target.link("", ""));
    Question {
        field: Some(("On the branch", branch.name.to_string())),
        takes_metadata: true,
        is_dangerous: false,
        ..question
    }
    .ask_for(visit, action)
}

pub(crate) async fn roll_back(visit: &Visit) -> Answer {
    let (branch, head) = answered_branch(visit)?;
    let target: RefExpression = visit.query.parsed("ref")?;
    let source: CommitId = visit.query.parsed("source")?;
    let mut rollback = Rollback::new(visit.repository().clone(), branch, target);
    rollback.metadata = visit.form.metadata()?;
    let expected = ExpectedState::new(head, source, None::<String>);
    let made = visit.call(Service::publish, Publish::new(HeadChange::Rollback(rollback), expected)).await?;
    done(&visit.link("commit").with("id", made.id), "rolled-back")
}
