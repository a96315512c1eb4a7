//! The branches and tags that point at the commits of a page.

use std::collections::HashMap;

use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{CommitId, Result};
use braid_wire::ListTags;

use crate::link::Link;
use crate::visit::{Visit, when_allowed};

/// Number of branches, and of tags, that are read. Each kind takes one request.
pub(super) const REFS: usize = 1000;
/// Number of labels beside a commit.
const SHOWN: usize = 3;

pub(super) struct Label {
    /// `branch` or `tag`.
    pub(super) kind: &'static str,
    pub(super) name: String,
    pub(super) link: Link,
}

#[derive(Default)]
pub(super) struct Labels {
    pub(super) shown: Vec<Label>,
    /// The names of the others.
    pub(super) more: Vec<String>,
}

pub(super) struct RefLabels {
    by_commit: HashMap<CommitId, Vec<Label>>,
    /// Whether the repository has refs that were not read.
    pub(super) is_cut: bool,
}

impl RefLabels {
    pub(super) async fn load(visit: &Visit) -> Result<Self> {
        let may = |action| visit.may(action, Resource::SomeRef(visit.repository().as_str()));
        let all_tags = ListTags {
            repository: visit.repository().clone(),
            prefix: String::new(),
            page_size: Some(REFS as u32),
            page_token: None,
            after: None,
        };
        let list_tags = || visit.call(Service::list_tags, all_tags);
        let list_branches = || visit.call(Service::list_branches, visit.branch_list("", None, REFS));
        let mut labels = Self { by_commit: HashMap::new(), is_cut: false };
        if let Some(page) = when_allowed(may(Action::ListTags), list_tags).await? {
            labels.is_cut |= page.next_page_token.is_some();
            page.items.iter().for_each(|tag| labels.add(visit, "tag", tag.name.as_str(), tag.commit_id));
        }
        if let Some(page) = when_allowed(may(Action::ListBranches), list_branches).await? {
            labels.is_cut |= page.next_page_token.is_some();
            page.items.iter().for_each(|one| labels.add(visit, "branch", one.name.as_str(), one.commit_id));
        }
        Ok(labels)
    }

    fn add(&mut self, visit: &Visit, kind: &'static str, name: &str, commit: CommitId) {
        let label = Label { kind, name: name.to_owned(), link: visit.link("").with("ref", name) };
        self.by_commit.entry(commit).or_default().push(label);
    }

    /// Takes the labels of a commit: the ref `current`, the tags, and then the other branches.
    pub(super) fn take(&mut self, commit: CommitId, current: &str) -> Labels {
        let mut shown = self.by_commit.remove(&commit).unwrap_or_default();
        shown.sort_by_key(|label| label.name != current);
        let more = shown.split_off(SHOWN.min(shown.len()));
        Labels { shown, more: more.into_iter().map(|label| label.name).collect() }
    }
}
