//! Changes that take rights away. A user is asked before one of them ends the user's own administration.

use axum::response::Response;
use braid_metadata::{AccessRequests, OwnLoss, RightsChange, Service};
use braid_types::Result;

use super::access::describe_subject;
use crate::confirm::Question;
use crate::link::Link;
use crate::visit::{Answer, Visit, done};

pub(super) struct PlannedChange {
    change: RightsChange,
    loss: Option<OwnLoss>,
}

/// Makes a change that needs a question only if it ends the user's own administration.
pub(super) async fn change_rights(visit: &Visit, change: RightsChange, back: &Link) -> Answer {
    let planned = PlannedChange::foresee(visit, change).await?;
    if let Some(page) = planned.ask_about_own_loss(visit, back) {
        return Ok(page);
    }
    planned.apply(visit, back, "saved").await
}

impl PlannedChange {
    pub(super) async fn foresee(visit: &Visit, change: RightsChange) -> Result<Self> {
        let loss = visit.call(Service::foresee_own_loss, change.clone()).await?;
        Ok(Self { change, loss })
    }

    /// Returns the text of a question, followed by what the user loses.
    pub(super) fn add_warning(&self, text: &str) -> String {
        let lost = match &self.loss {
            None => return text.to_owned(),
            Some(OwnLoss::Installation) => "administer the installation".to_owned(),
            Some(OwnLoss::Repositories(names)) => format!("administer {}", names.join(", ")),
            Some(OwnLoss::Changed) => "be allowed to make such a change".to_owned(),
        };
        let warned = format!(
            "{text} You yourself will no longer {lost}, and only another administrator can undo that."
        );
        warned.trim_start().to_owned()
    }

    /// Returns the page with the question, if there is something to ask.
    pub(super) fn ask_about_own_loss(&self, visit: &Visit, back: &Link) -> Option<Response> {
        self.loss.as_ref()?;
        Question::new(self.ask_in_words(), self.add_warning(""), "Give up my rights", back)
            .ask_unless_confirmed(visit)
    }

    /// Returns the title of a question about the change.
    pub(super) fn ask_in_words(&self) -> String {
        match &self.change {
            RightsChange::AddGroupMember(asked) => {
                format!("Add {} to the group {}?", asked.user, asked.group)
            }
            RightsChange::RemoveGroupMember(asked) => {
                format!("Remove {} from the group {}?", asked.user, asked.group)
            }
            RightsChange::DeleteGroup(asked) => format!("Delete the group {}?", asked.name),
            RightsChange::UpdatePolicy(asked) => format!("Save the policy {}?", asked.name),
            RightsChange::DeletePolicy(asked) => format!("Delete the policy {}?", asked.name),
            RightsChange::AttachPolicy(asked) => {
                format!("Attach the policy {} to {}?", asked.policy, describe_subject(&asked.subject))
            }
            RightsChange::DetachPolicy(asked) => {
                format!("Detach the policy {} from {}?", asked.policy, describe_subject(&asked.subject))
            }
            RightsChange::RemoveGrant(asked) => {
                format!("Revoke the role {} of {}?", asked.grant.role, describe_subject(&asked.subject))
            }
        }
    }

    /// Makes the change, and goes on to `next` unless the user may have lost that page.
    pub(super) async fn apply(self, visit: &Visit, next: &Link, notice: &str) -> Answer {
        match self.change {
            RightsChange::AddGroupMember(asked) => visit.call(Service::add_group_member, asked).await?,
            RightsChange::RemoveGroupMember(asked) => visit.call(Service::remove_group_member, asked).await?,
            RightsChange::DeleteGroup(asked) => visit.call(Service::delete_group, asked).await?,
            RightsChange::UpdatePolicy(asked) => drop(visit.call(Service::update_policy, asked).await?),
            RightsChange::DeletePolicy(asked) => visit.call(Service::delete_policy, asked).await?,
            RightsChange::AttachPolicy(asked) => visit.call(Service::attach_policy, asked).await?,
            RightsChange::DetachPolicy(asked) => visit.call(Service::detach_policy, asked).await?,
            RightsChange::RemoveGrant(asked) => visit.call(Service::remove_grant, asked).await?,
        }
        if self.loss.is_some() { done(&Link::top(""), notice) } else { done(next, notice) }
    }
}
