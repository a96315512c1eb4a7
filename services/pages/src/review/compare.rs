//! Comparing two refs, and going on to a merge or a pull request.

use askama::Template;
use braid_policy::Action;
use braid_types::{DiffMode, View};

use super::changes::{ChangeList, Sides};
use super::merge::{MergeForm, Proposal};
use super::pinned::Pinned;
use crate::link::Link;
use crate::place::{Picker, by_id};
use crate::visit::{Answer, Visit};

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
    let may_merge = pinned.as_ref().is_some_and(Pinned::is_newest) && base.may_move_head(Action::MergeBranch);
    let merge = base.branch.clone().filter(|_| may_merge).map(|destination| {
        Proposal { source: source.reference.clone(), destination, head: source.commit, pull: None }
            .form(visit)
    });
    let may_propose = !base.repository.read_only && visit.may_in_repository(Action::WritePullRequest);
    let branches = base.branch.as_ref().zip(source.branch.as_ref()).filter(|_| may_propose);
    let page = Page {
        base: base.picker("base"),
        source: source.picker("ref"),
        is_same: base.reference == source.reference,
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
