//! Deleting a branch or a tag. The form's state is the commit that the list has shown for it.

use braid_metadata::{ListOpenPulls, ReviewRequests, Service};
use braid_policy::{Action, Resource};
use braid_types::{BranchName, CommitId, Result, TagName};
use braid_wire::{ChangesDigest, DeleteBranch, DeleteTag, GetBranch, GetTag, PullRequest};

use super::uncommitted::read_digest;
use crate::confirm::Question;
use crate::format::{counted, short};
use crate::visit::{Answer, Visit, done, when_allowed};

pub(crate) async fn delete_branch(visit: &Visit) -> Answer {
    let (repository, branch) = (visit.repository().clone(), visit.query.parsed::<BranchName>("name")?);
    let (head, back) = (visit.shown_state()?.parse::<CommitId>()?, visit.link("branches"));
    if visit.may_on_ref(Action::ReadBranch, branch.as_str()) {
        let asked = GetBranch { repository: repository.clone(), branch: branch.clone() };
        let now = visit.call(Service::get_branch, asked).await?.commit_id;
        visit.check_state(&now.to_hex(), &format!("the branch '{branch}'"))?;
    }
    let may_list = visit.may(Action::ListObjects, Resource::Within(repository.as_str(), branch.as_str(), ""));
    let changes = when_allowed(may_list, || read_digest(visit, &branch, &[])).await?;
    let pulls = list_open_pulls(visit, &branch).await?;
    let text = describe_loss(visit, &branch, head, changes.as_ref(), pulls.len());
    let question = Question::new(format!("Delete the branch {branch}?"), text, "Delete branch", &back);
    if let Some(page) = question.about(&pulls).standing_for(&changes).ask_unless_confirmed(visit) {
        return Ok(page);
    }
    let if_changes_digest = changes.and_then(|changes| changes.digest);
    let asked = DeleteBranch { repository, branch, if_commit_id: Some(head), if_changes_digest };
    visit.call(Service::delete_branch, asked).await?;
    done(&back, "removed")
}

fn describe_loss(
    visit: &Visit,
    branch: &BranchName,
    head: CommitId,
    changes: Option<&ChangesDigest>,
    pulls: usize,
) -> String {
    let mut sentences = Vec::new();
    if pulls > 0 {
        sentences.push(format!(
            "It has {}, which cannot be merged without it.",
            counted(pulls as u64, "open pull request")
        ));
    }
    sentences.push(match (changes.map(|changes| changes.count), visit.sees_all(branch.as_str())) {
        (Some(0), true) => "It has no uncommitted changes.".to_owned(),
        (Some(count), true) => {
            format!("It has {}, which will be lost.", counted(count, "uncommitted change"))
        }
        (Some(count), false) => {
            format!(
                "You may see {} on it. Any that it has will be lost.",
                counted(count, "uncommitted change")
            )
        }
        (None, _) => "Its uncommitted changes will be lost.".to_owned(),
    });
    sentences.push(format!(
        "You can restore it from the deleted branches until GC expires its last commit, {}.",
        short(&head)
    ));
    if !visit.may_on_ref(Action::DeleteBranch, branch.as_str()) {
        sentences.push("You may delete only a branch that you have created.".to_owned());
    }
    sentences.join(" ")
}

/// Names the open pull requests from or into a branch, as far as the user may list them.
async fn list_open_pulls(visit: &Visit, branch: &BranchName) -> Result<Vec<String>> {
    let asked = ListOpenPulls { repository: visit.repository().clone(), branch: branch.clone() };
    let may_list = visit.may_in_repository(Action::ListPullRequests);
    let pulls = when_allowed(may_list, || visit.call(Service::list_open_pulls, asked)).await?;
    let name = |pull: PullRequest| {
        let number = pull.number.map(|number| format!(" #{number}")).unwrap_or_default();
        format!("Pull request{number}: {}", pull.title)
    };
    Ok(pulls.unwrap_or_default().into_iter().map(name).collect())
}

pub(crate) async fn delete_tag(visit: &Visit) -> Answer {
    let (repository, tag) = (visit.repository().clone(), visit.query.parsed::<TagName>("name")?);
    let (commit, back) = (visit.shown_state()?.parse::<CommitId>()?, visit.link("tags"));
    if visit.may_on_ref(Action::ReadTag, tag.as_str()) {
        let asked = GetTag { repository: repository.clone(), tag: tag.clone() };
        let now = visit.call(Service::get_tag, asked).await?.commit_id;
        visit.check_state(&now.to_hex(), &format!("the tag '{tag}'"))?;
    }
    let text = format!(
        "Clients that read by this name will fail. The reflog shows its commit, {}, which a later GC run can remove.",
        short(&commit)
    );
    let question = Question::new(format!("Delete the tag {tag}?"), text, "Delete tag", &back);
    if let Some(page) = question.ask_unless_confirmed(visit) {
        return Ok(page);
    }
    visit.call(Service::delete_tag, DeleteTag { repository, tag, if_commit_id: Some(commit) }).await?;
    done(&back, "removed")
}
