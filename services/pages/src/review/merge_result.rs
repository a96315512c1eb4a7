//! What a merge with its choices of sides would add, change and remove on the destination.

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_preview::one_line;
use braid_types::{COMBINED_KEY, Code, Reason, Result};
use braid_wire::{CommitInfo, GetPullRequest, Preview};

use super::changes::ChangeList;
use super::merge::Proposal;
use super::{commit, conflicts};
use crate::fields::invalid;
use crate::format::{list_first, short};
use crate::link::Link;
use crate::visit::{Answer, Visit};

const TITLE: &str = "Result of the merge";

#[derive(Template)]
#[template(path = "merge_result.html")]
struct Page<'a> {
    changes: ChangeList,
    /// `None` on the pages that the list links to.
    form: Option<Form<'a>>,
}

/// Sends the same choices again, to merge or to change them.
struct Form<'a> {
    merge: Link,
    conflicts: Link,
    fields: &'a [(String, String)],
    source: String,
    head: String,
    destination: String,
    onto: String,
    /// The tables and files that have the changes of both sides.
    combined: Vec<String>,
}

/// Makes the commit of the merge without moving the destination.
pub(crate) async fn prepare(visit: &Visit) -> Answer {
    let proposal = Proposal::shown(visit)?;
    let onto =
        proposal.onto.ok_or_else(|| invalid("the form does not name the commit of the destination"))?;
    check_destination(visit, &proposal).await?;
    let mut asked = Preview::new(proposal.change(visit)?);
    asked.expected = Some(proposal.expected());
    let prepared = visit.call(Service::preview, asked).await;
    if let Err(error) = &prepared
        && (error.code() == Code::MergeConflict || error.reason() == Some(Reason::UnexpectedState))
    {
        return conflicts::page(visit, proposal, Some(error)).await;
    }
    let prepared = prepared?;
    // The service has found the destination at `onto`, and prepares nothing that would show the user more there.
    for id in [onto, prepared.id] {
        visit.read_like(id, proposal.destination.as_str());
    }
    let changes = changes(visit, &prepared).await?;
    let form = Form {
        merge: proposal.action(visit, "merge"),
        conflicts: proposal.link(visit, "conflicts"),
        fields: &visit.form.0,
        source: proposal.source.to_string(),
        head: short(&proposal.head),
        destination: proposal.destination.to_string(),
        onto: short(&onto),
        combined: list_combined(&prepared),
    };
    visit.page(TITLE, &Page { changes, form: Some(form) })
}

fn list_combined(prepared: &CommitInfo) -> Vec<String> {
    let list = prepared.commit.metadata.get(COMBINED_KEY);
    let paths: Vec<String> = list.and_then(|list| serde_json::from_str(list).ok()).unwrap_or_default();
    list_first(&Vec::from_iter(paths.iter().map(|path| one_line(path))))
}

/// Refuses an address that names another destination than its pull request has: the result is shown with the permissions on it.
async fn check_destination(visit: &Visit, proposal: &Proposal) -> Result<()> {
    let Some(id) = proposal.pull else { return Ok(()) };
    let asked = GetPullRequest { repository: visit.repository().clone(), id };
    if visit.call(Service::get_pull_request, asked).await?.destination == proposal.destination {
        return Ok(());
    }
    Err(invalid(format!("pull request {id} does not merge into '{}'", proposal.destination)))
}

/// Shows a folder of the result.
pub(crate) async fn show(visit: &Visit) -> Answer {
    let prepared = commit::load(visit).await?;
    let changes = changes(visit, &prepared).await?;
    visit.page(TITLE, &Page { changes, form: None })
}

async fn changes(visit: &Visit, prepared: &CommitInfo) -> Result<ChangeList> {
    let sides = commit::sides(prepared).ok_or_else(|| invalid("the merge has no parent"))?;
    ChangeList::of(visit, &sides, visit.link("merge-result").with("id", prepared.id)).await
}
