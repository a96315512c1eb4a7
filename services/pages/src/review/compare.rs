//! Comparing two refs, and going on to a merge or a pull request.

use askama::Template;
use braid_metadata::{CheckRule, Service, parse_stored_required};
use braid_policy::Action;
use braid_types::{BranchName, DiffMode, Result, View};
use braid_wire::GetChecks;

use super::changes::{ChangeList, Sides};
use super::merge::{MergeForm, Proposal};
use super::pinned::{Pinned, warn_of_uncommitted};
use crate::link::Link;
use crate::place::{Picker, by_id};
use crate::visit::{Answer, Visit, when_allowed};

#[derive(Template)]
#[template(path = "compare.html")]
struct Page {
    base: Picker,
    source: Picker,
    is_same: bool,
    swap: Link,
    /// `None` for a source with its uncommitted changes.
    pinned: Option<Pinned>,
    changes: ChangeList,
    merge: Option<MergeForm>,
    pull: Option<Link>,
}

impl Page {
    fn leads_to_review(&self) -> bool {
        self.merge.as_ref().is_none_or(|merge| merge.is_held)
    }
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (base, source) = (visit.place_of("base").await?, visit.place().await?);
    let unpinned = visit.link("compare").with("base", &base.reference).with("ref", &source.reference);
    let named = visit.query.optional("head")?;
    let pinned = (source.reference.view() != View::Staged)
        .then(|| Pinned::new(visit, &source.reference, source.commit, named, &unpinned));
    let sides = match &pinned {
        Some(pinned) => pinned.sides(base.commit, DiffMode::ThreeDot),
        None => Sides {
            left: by_id(base.commit),
            right: source.reference.clone(),
            mode: DiffMode::ThreeDot,
            source: String::new(),
        },
    };
    let head = pinned.as_ref().map(|pinned| pinned.commit.to_hex()).unwrap_or_default();
    let changes = ChangeList::of(visit, &sides, unpinned.with("head", &head)).await?;
    let is_same = base.reference == source.reference;
    if !is_same {
        warn_of_uncommitted(visit, &source.reference, source.commit).await?;
    }
    let may_merge = pinned.as_ref().is_some_and(Pinned::is_newest) && base.may_move_head(Action::MergeBranch);
    let merge = match base.branch.clone().filter(|_| may_merge) {
        Some(destination) => {
            let is_held = needs_approvals(visit, &destination).await?;
            let proposal =
                Proposal { source: source.reference.clone(), destination, head: source.commit, pull: None };
            Some(proposal.form(visit, is_held))
        }
        None => None,
    };
    let may_propose = !base.repository.read_only && visit.may_in_repository(Action::WritePullRequest);
    let branches = base.branch.as_ref().zip(source.branch.as_ref()).filter(|_| may_propose);
    let page = Page {
        base: base.picker("base"),
        source: source.picker("ref"),
        is_same,
        swap: visit.link("compare").with("base", &source.reference).with("ref", &base.reference),
        pinned,
        changes,
        merge,
        pull: branches.map(|(base, source)| {
            visit.link("pulls").with("base", base).with("ref", source).with("head", &head)
        }),
    };
    visit.page("Compare", &page)
}

/// Returns whether a check may refuse a merge into the branch unless a pull request is approved.
async fn needs_approvals(visit: &Visit, branch: &BranchName) -> Result<bool> {
    let read = || visit.call(Service::get_checks, GetChecks::new(visit.repository().clone()));
    let stored = when_allowed(visit.may_in_repository(Action::GetBranchProtectionRules), read).await?;
    let checks = stored.and_then(|stored| parse_stored_required(stored.document.as_bytes()).ok());
    let mut guards = checks.into_iter().flatten().filter(|check| check.guards(branch.as_str()));
    Ok(guards.any(|check| matches!(check.rule, CheckRule::Approvals { .. })))
}
