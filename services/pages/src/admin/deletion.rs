//! Deleting a repository. Its data stays in the bucket.

use askama::Template;
use braid_metadata::{GcRequests, ReviewRequests, Service};
use braid_policy::{Action, Resource};
use braid_types::Result;
use braid_wire::{
    Branch, ChangesDigest, DeleteRepository, GetChangesDigest, GetGcStatus, GetRepository, ListBranches,
    ListTags, Repository,
};
use futures::future::try_join_all;

use crate::fields::invalid;
use crate::format::{counted, list_first, number};
use crate::link::Link;
use crate::problem::in_words;
use crate::shown_state::digest_of;
use crate::visit::{Answer, Visit, done, when_allowed};

/// Number of branches, of tags, and of the uncommitted changes of a branch that are counted.
const COUNTED: usize = 1000;
/// Number of branches whose uncommitted changes are read, and of those that are read at once.
const EXAMINED: usize = 100;
const AT_ONCE: usize = 8;

#[derive(Template)]
#[template(path = "delete_repository.html")]
struct Page {
    repository: Repository,
    /// What goes, or why that is unknown.
    contents: Result<Contents, String>,
    state: String,
    action: Link,
    back: Link,
    /// The page of the legal holds, if one forbids the deletion.
    holds: Option<Link>,
}

/// What a repository has, as far as the visitor may see it.
struct Contents {
    /// The numbers of branches and of tags, in words.
    refs: String,
    /// The branches with uncommitted changes, and their numbers.
    changes: Vec<String>,
    /// Number of counted branches whose changes were not read.
    unexamined: usize,
    /// A digest of the refs' commits and of the changes.
    facts: String,
}

fn count_listed(count: usize, has_more: bool, singular: &str, plural: &str) -> String {
    let bound = if has_more { "more than " } else { "" };
    format!("{bound}{} {}", number(count as u64), if count == 1 { singular } else { plural })
}

async fn digest_changes(visit: &Visit, branch: &Branch) -> Result<ChangesDigest> {
    let mut asked = GetChangesDigest::new(visit.repository().clone(), branch.name.clone());
    asked.limit = Some(COUNTED as u32);
    visit.call(Service::get_changes_digest, asked).await
}

fn describe_changes(branch: &Branch, changes: &ChangesDigest) -> Option<String> {
    let (bound, count) =
        if changes.digest.is_some() { ("", changes.count) } else { ("more than ", COUNTED as u64) };
    (count > 0).then(|| format!("{}: {bound}{}", branch.name, counted(count, "uncommitted change")))
}

async fn count_contents(visit: &Visit) -> Result<Contents> {
    let repository = visit.repository();
    let asked = ListBranches { include_hidden: true, ..visit.branch_list("", None, COUNTED) };
    let branches = visit.call(Service::list_branches, asked).await?;
    let asked = ListTags {
        repository: repository.clone(),
        prefix: String::new(),
        page_size: Some(COUNTED as u32),
        page_token: None,
        after: None,
    };
    let tags =
        when_allowed(visit.may_in_repository(Action::ListTags), || visit.call(Service::list_tags, asked))
            .await?;

    let mut examined: Vec<&Branch> = branches.items.iter().collect();
    examined.retain(|branch| {
        visit.may(Action::ListObjects, Resource::Within(repository.as_str(), branch.name.as_str(), ""))
    });
    // The branches that were used last are the likeliest to have changes.
    examined.sort_by_key(|branch| std::cmp::Reverse(branch.last_activity));
    examined.truncate(EXAMINED);
    let mut digests = Vec::new();
    for some in examined.chunks(AT_ONCE) {
        let mut calls = Vec::new();
        for branch in some {
            calls.push(digest_changes(visit, branch));
        }
        digests.extend(try_join_all(calls).await?);
    }

    let tags_in_words = tags.as_ref().map_or_else(
        || "all tags".to_owned(),
        |tags| count_listed(tags.items.len(), tags.next_page_token.is_some(), "tag", "tags"),
    );
    let has_more = branches.next_page_token.is_some();
    let changes =
        examined.iter().zip(&digests).filter_map(|(branch, changes)| describe_changes(branch, changes));
    Ok(Contents {
        refs: format!(
            "{} and {tags_in_words}",
            count_listed(branches.items.len(), has_more, "branch", "branches")
        ),
        changes: list_first(&changes.collect::<Vec<_>>()),
        unexamined: branches.items.len() - examined.len(),
        facts: digest_of(&(&branches.items, tags.map(|tags| tags.items), &digests)),
    })
}

impl Page {
    /// A repository whose contents cannot be read can still be deleted.
    async fn load(visit: &Visit) -> Result<Self> {
        let repository = visit
            .call(Service::get_repository, GetRepository { repository: visit.repository().clone() })
            .await?;
        let contents = in_words(count_contents(visit).await)?;
        let facts = contents.as_ref().ok().map(|contents| &contents.facts);
        let state = digest_of(&(repository.id.to_string(), repository.read_only, facts));
        Ok(Self {
            repository,
            contents,
            state,
            action: visit.link("delete-repository"),
            back: visit.link("settings"),
            holds: None,
        })
    }
}

pub(crate) async fn ask(visit: &Visit) -> Answer {
    let mut page = Page::load(visit).await?;
    let get_status =
        || visit.call(Service::get_gc_status, GetGcStatus { repository: visit.repository().clone() });
    let status = when_allowed(visit.may_in_repository(Action::GetGarbageCollectionRules), get_status).await;
    // The service refuses the deletion in any case.
    page.holds = status.ok().flatten().filter(|status| status.is_held).map(|_| visit.link("erasures"));
    visit.page("Delete the repository", &page)
}

pub(crate) async fn delete(visit: &Visit) -> Answer {
    let (name, force) = (visit.repository(), visit.form.has("force"));
    if visit.form.text("name") != name.as_str() {
        return Err(invalid(format!("nothing was deleted: type the name '{name}' to confirm")));
    }
    let now = Page::load(visit).await?;
    visit.check_state(&now.state, &format!("the repository {name}"))?;
    if now.repository.read_only && !force {
        return Err(invalid(
            "nothing was deleted, because the repository is read-only: tick the box to delete it anyway",
        ));
    }
    visit
        .call(Service::delete_repository, DeleteRepository { force, ..DeleteRepository::new(name.clone()) })
        .await?;
    done(&Link::top(""), "repository-deleted")
}
