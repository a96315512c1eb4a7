//! What the buttons of a pull request do, except for its merge.

use braid_metadata::{ReviewRequests, Service};
use braid_types::{Error, PullId, Result};
use braid_wire::{
    AddComment, ApprovePullRequest, DeleteComment, GetPullRequest, PullRequest, PullRequestStatus,
    UpdatePullRequest,
};

use crate::fields::invalid;
use crate::shown_state::digest_of;
use crate::visit::{Answer, Visit, redirect};

/// Returns the state for the forms that edit, close or reopen a pull request.
pub(super) fn state_of(pull: &PullRequest) -> String {
    digest_of(&(pull.status, &pull.title, &pull.description))
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (repository, id, form) = (visit.repository().clone(), visit.query.parsed("id")?, &visit.form);
    match form.get("do") {
        "comment" => comment(visit, id).await?,
        "delete-comment" => {
            let asked = DeleteComment::new(repository, id, visit.shown_state()?.to_owned());
            visit.call(Service::delete_comment, asked).await?;
        }
        "approve" => approve(visit, id, false).await?,
        "withdraw" => approve(visit, id, true).await?,
        "close" => update(visit, id, Some(PullRequestStatus::Closed), None).await?,
        "reopen" => update(visit, id, Some(PullRequestStatus::Open), None).await?,
        "edit" => {
            let texts = (form.required("title", "a title")?, form.text("description"));
            update(visit, id, None, Some(texts)).await?;
        }
        other => return Err(invalid(format!("a pull request has no action '{other}'"))),
    }
    Ok(redirect(&visit.link("pull").with("id", id).with("head", visit.query.get("head"))))
}

async fn comment(visit: &Visit, id: PullId) -> Result<()> {
    let asked = AddComment::new(visit.repository().clone(), id, visit.form.text("text"));
    visit.call(Service::add_comment, asked).await.map(drop)
}

/// Approves the commit that the page has shown, or withdraws that approval, and then posts the comment if one was typed. In this
/// order, a second try repeats no comment.
async fn approve(visit: &Visit, id: PullId, withdraws: bool) -> Result<()> {
    let mut asked = ApprovePullRequest::new(visit.repository().clone(), id);
    (asked.commit_id, asked.withdraw) = (Some(visit.shown_state()?.parse()?), withdraws);
    visit.call(Service::approve_pull_request, asked).await?;
    if visit.form.text("text").is_empty() {
        return Ok(());
    }
    let done = if withdraws { "withdrawn" } else { "saved" };
    comment(visit, id).await.map_err(|error| {
        let message = format!("your approval was {done}, but posting the comment failed: {error}");
        Error::new(error.code(), error.subject(), message)
    })
}

/// `texts` are the new title and the new description.
async fn update(
    visit: &Visit,
    id: PullId,
    status: Option<PullRequestStatus>,
    texts: Option<(String, String)>,
) -> Result<()> {
    let repository = visit.repository().clone();
    let now =
        visit.call(Service::get_pull_request, GetPullRequest { repository: repository.clone(), id }).await?;
    visit.check_state(&state_of(&now), "this pull request")?;
    let (title, description) = texts.unzip();
    let asked = UpdatePullRequest { repository, id, title, description, status };
    visit.call(Service::update_pull_request, asked).await.map(drop)
}
