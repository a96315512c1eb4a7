//! The two levels of navigation: sections, and the pages of the current one.

use braid_policy::{Action, Resource};

use crate::link::Link;
use crate::visit::Visit;

#[derive(Clone)]
pub(crate) struct Tab {
    pub(crate) label: &'static str,
    pub(crate) link: Link,
    pub(crate) is_current: bool,
}

#[derive(Default)]
pub(crate) struct Tabs {
    /// Each has the label and the link of the first of its pages that the user may open.
    pub(crate) sections: Vec<Tab>,
    /// Empty unless the current section has several.
    pub(crate) pages: Vec<Tab>,
}

impl Tabs {
    /// Takes the pages of each section, with `None` for those that are not offered.
    fn new(all: Vec<Vec<Option<Tab>>>) -> Self {
        let mut tabs = Self::default();
        for section in all {
            let pages: Vec<_> = section.into_iter().flatten().collect();
            let is_current = pages.iter().any(|page| page.is_current);
            tabs.sections.extend(pages.first().map(|first| Tab { is_current, ..first.clone() }));
            if is_current && pages.len() > 1 {
                tabs.pages = pages;
            }
        }
        tabs
    }

    pub(crate) fn of_installation(visit: &Visit) -> Self {
        let may = |action| visit.may(action, Resource::Installation);
        let tab = |label, page: &str, is_offered: bool| {
            is_offered.then(|| Tab { label, link: Link::top(page), is_current: page == visit.route.tab })
        };
        Self::new(vec![
            vec![tab("Repositories", "", true)],
            vec![tab("Users", "users", may(Action::ListUsers))],
            vec![tab("Groups", "groups", may(Action::ListGroups))],
            vec![tab("Policies", "policies", may(Action::ListPolicies))],
            vec![tab("Audit log", "audit", may(Action::ReadAudit))],
            vec![tab("Jobs", "jobs", true)],
            vec![tab("Nodes", "nodes", may(Action::ReadCluster))],
            vec![tab("Workers", "workers", may(Action::ReadCluster))],
        ])
    }

    pub(crate) fn of_repository(visit: &Visit) -> Self {
        let somewhere = |action| visit.may(action, Resource::SomeRef(visit.repository().as_str()));
        let may = |action| visit.may_in_repository(action);
        let tab = |label, page: &str, is_offered: bool| {
            is_offered.then(|| Tab { label, link: visit.link(page), is_current: page == visit.route.tab })
        };
        let at_ref = |label, page: &str, is_offered: bool| {
            let found = tab(label, page, is_offered)?;
            let link = found.link.with("ref", visit.query.get("ref"));
            let is_of_commit = visit.query.parsed::<braid_types::CommitId>("ref").is_ok();
            Some(Tab {
                link: link.with("branch", if is_of_commit { visit.query.get("branch") } else { "" }),
                ..found
            })
        };
        let settings =
            [Action::GetBranchProtectionRules, Action::GetGarbageCollectionRules, Action::DeleteRepository];
        Self::new(vec![
            vec![at_ref("Objects", "", true)],
            vec![at_ref("Uncommitted", "changes", true)],
            vec![
                at_ref("Commits", "commits", somewhere(Action::ReadBranch)),
                tab("Activity", "activity", somewhere(Action::WatchEvents)),
            ],
            vec![
                at_ref("Branches", "branches", somewhere(Action::ListBranches)),
                at_ref("Tags", "tags", somewhere(Action::ListTags)),
                at_ref("Compare", "compare", true),
            ],
            vec![
                tab("Pull requests", "pulls", may(Action::ListPullRequests)),
                tab("Checks", "checks", may(Action::ReadAction)),
            ],
            vec![
                tab("Settings", "settings", settings.into_iter().any(may)),
                tab("Access", "access", may(Action::ListGrants)),
                tab("Erasures", "erasures", may(Action::EraseData) || may(Action::ManageErasureRules)),
                tab("Audit log", "audit", may(Action::ReadAudit)),
            ],
        ])
    }
}
