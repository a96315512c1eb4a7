//! One list of branches, tags and commits, each of which leads back to the page that the user came from.

use askama::Template;
use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{RefExpression, Result};
use braid_wire::{CommitInfo, GetCommit, ListTags};

use crate::format::{short, summary};
use crate::link::Link;
use crate::review::log::log_of;
use crate::visit::{Answer, Visit, when_allowed};

/// Number of branches, of tags and of commits.
const NAMES: usize = 15;
const COMMITS: usize = 5;

#[derive(Template)]
#[template(path = "picker.html")]
struct Page<'a> {
    action: Link,
    reference: &'a str,
    key: &'a str,
    back: Link,
    filter: &'a str,
    groups: Vec<Group>,
}

struct Group {
    title: &'static str,
    icon: &'static str,
    /// The label, the link, and whether it is the current ref.
    choices: Vec<(String, Link, bool)>,
    has_more: bool,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (reference, filter) = (visit.query.get("ref"), visit.query.get("q").trim());
    let key = if visit.query.get("key") == "base" { "base" } else { "ref" };
    let back = Link::given(visit.query.get("back")).unwrap_or_else(|| visit.link(""));
    let group = |title, icon, names: Vec<(String, String)>| Group {
        title,
        icon,
        has_more: names.len() > NAMES,
        choices: names
            .into_iter()
            .take(NAMES)
            .map(|(label, name)| (label, back.with(key, &name), name == reference))
            .collect(),
    };
    let may = |action| visit.may(action, Resource::SomeRef(visit.repository().as_str()));
    let list_branches = || visit.call(Service::list_branches, visit.branch_list(filter, None, NAMES + 1));
    let branches =
        when_allowed(may(Action::ListBranches), list_branches).await?.into_iter().flat_map(|page| page.items);
    let branches = branches.map(|branch| (branch.name.to_string(), branch.name.to_string())).collect();
    let (repository, prefix) = (visit.repository().clone(), filter.to_owned());
    let list_tags =
        ListTags { repository, prefix, page_size: Some(NAMES as u32 + 1), page_token: None, after: None };
    let tags = when_allowed(may(Action::ListTags), || visit.call(Service::list_tags, list_tags)).await?;
    let tags = tags
        .into_iter()
        .flat_map(|page| page.items)
        .map(|tag| (tag.name.to_string(), tag.name.to_string()))
        .collect();
    // What is typed so far need not be a commit.
    let commits = commits(visit, filter)
        .await
        .unwrap_or_default()
        .into_iter()
        .filter(|commit| visit.commit_link(&commit.id).is_some());
    let commits = commits.map(|CommitInfo { id, commit }| {
        (format!("{} {}", short(&id), summary(&commit.message)), id.to_hex())
    });
    let groups = [
        group("Branches", "branch", branches),
        group("Tags", "tag", tags),
        group("Commits", "commit", commits.collect()),
    ];
    let groups = groups.into_iter().filter(|group| !group.choices.is_empty()).collect();
    visit.page("Choose a version", &Page { action: visit.link("refs"), reference, key, back, filter, groups })
}

/// Returns the commit that the filter names, or without one the last commits of the current ref.
async fn commits(visit: &Visit, filter: &str) -> Result<Vec<CommitInfo>> {
    if filter.is_empty() {
        return visit
            .first(COMMITS, Service::log, log_of(visit, visit.query.parsed("ref")?, "", COMMITS)?)
            .await;
    }
    let reference: RefExpression = filter.parse()?;
    let is_commit = !reference.is_plain() || filter.bytes().all(|byte| byte.is_ascii_hexdigit());
    let may = is_commit && visit.may_on_ref(Action::ReadCommit, reference.base());
    let asked = GetCommit { repository: visit.repository().clone(), reference };
    Ok(when_allowed(may, || visit.call(Service::get_commit, asked)).await?.into_iter().collect())
}
