//! Comparing two refs, and going on to a merge or a pull request.

use askama::Template;
use braid_metadata::{CheckRule, ReviewRequests, Service, parse_stored_required};
use braid_policy::Action;
use braid_types::{BranchName, DiffMode, PathPrefix, Result, View};
use braid_wire::GetChecks;

use super::changes::{ChangeList, Sides};
use super::merge::{MergeForm, Proposal};
use super::pinned::{Pinned, redirect_to_commit, warn_of_uncommitted};
use super::pulls::{OpenPull, find_open};
use crate::link::Link;
use crate::place::{Picker, by_id};
use crate::tabs::Tab;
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
    /// What a merge would change, and all differences.
    modes: [Tab; 2],
    /// Whether it lists all differences. A merge would not make those, so none is offered.
    is_direct: bool,
    changes: ChangeList,
    /// Whether the versions differ although a merge would change nothing.
    hides_differences: bool,
    merge: Option<MergeForm>,
    /// The pull requests that are open for the same branches.
    open: Vec<OpenPull>,
    /// Whether the merge is that of the first of them.
    merges_pull: bool,
    pull: Option<Link>,
}

impl Page {
    fn leads_to_review(&self) -> bool {
        self.merge.as_ref().is_none_or(|merge| merge.is_held)
    }
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (base, source) = (visit.place_of("base").await?, visit.place().await?);
    let (is_same, is_direct) = (base.reference == source.reference, visit.query.has("all"));
    let (named, is_committed) = (visit.query.optional("head")?, source.reference.view() != View::Staged);
    if named.is_none() && is_committed && !is_same && source.reference != by_id(source.commit) {
        return Ok(redirect_to_commit(visit, source.commit));
    }
    let plain = visit.link("compare").with("base", &base.reference).with("ref", &source.reference);
    let all = visit.query.get("all");
    let pinned = is_committed
        .then(|| Pinned::new(visit, &source.reference, source.commit, named, &plain.with("all", all)));
    let sides = |mode| match &pinned {
        Some(pinned) => pinned.sides(base.commit, mode),
        None => {
            Sides { left: by_id(base.commit), right: source.reference.clone(), mode, source: String::new() }
        }
    };
    let (direct, merged) = (sides(DiffMode::TwoDot), sides(DiffMode::ThreeDot));
    let head = pinned.as_ref().map(|pinned| pinned.commit.to_hex()).unwrap_or_default();
    let here = plain.with("head", &head);
    let changes =
        ChangeList::of(visit, if is_direct { &direct } else { &merged }, here.with("all", all)).await?;
    let hides_differences = !is_direct
        && !is_same
        && changes.is_empty()
        && !direct.paths(visit, &PathPrefix::default(), None, 1).await?.is_empty();
    if !is_same {
        warn_of_uncommitted(visit, &source.reference, source.commit).await?;
    }
    let branches = base.branch.as_ref().zip(source.branch.as_ref()).filter(|_| !is_same);
    let open = match branches {
        Some((base, source)) => find_open(visit, source, base).await?,
        None => Vec::new(),
    };
    let may_propose =
        !is_direct && !base.repository.read_only && visit.may_in_repository(Action::WritePullRequest);
    // The merge is that of the pull request, so that its approvals count and it ends as merged.
    let pull = open.first().filter(|_| may_propose && source.reference.is_plain()).map(|open| open.id);
    let may_merge = !is_direct
        && pinned.as_ref().is_some_and(Pinned::is_newest)
        && base.may_move_head(Action::MergeBranch);
    let merge = match base.branch.clone().filter(|_| may_merge) {
        Some(destination) => {
            let is_held = needs_approvals(visit, &destination).await?;
            let (source, head) = (source.reference.clone(), source.commit);
            Some(Proposal { source, destination, head, onto: None, pull }.form(visit, is_held))
        }
        None => None,
    };
    let page = Page {
        base: base.picker("base"),
        source: source.picker("ref"),
        is_same,
        swap: visit
            .link("compare")
            .with("base", &source.reference)
            .with("ref", &base.reference)
            .with("all", all),
        pinned,
        modes: [
            Tab { label: "What a merge changes", link: here.clone(), is_current: !is_direct },
            Tab { label: "All differences", link: here.with("all", 1), is_current: is_direct },
        ],
        is_direct,
        changes,
        hides_differences,
        merges_pull: merge.is_some() && pull.is_some(),
        merge,
        pull: branches.filter(|_| may_propose && open.is_empty()).map(|(base, source)| {
            visit.link("pulls").with("base", base).with("ref", source).with("head", &head)
        }),
        open,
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
