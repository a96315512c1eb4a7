//! Comparing two refs, and going on to a merge or a pull request.

use askama::Template;
use braid_policy::Action;
use braid_types::DiffMode;

use super::changes::{ChangeList, Sides};
use super::merge::{MergeForm, Proposal};
use crate::link::Link;
use crate::place::Picker;
use crate::visit::{Answer, Visit};

#[derive(Template)]
#[template(path = "compare.html")]
struct Page {
    base: Picker,
    source: Picker,
    is_same: bool,
    swap: Link,
    changes: ChangeList,
    merge: Option<MergeForm>,
    pull: Option<Link>,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (base, source) = (visit.place_of("base").await?, visit.place().await?);
    let sides =
        Sides { left: base.reference.clone(), right: source.reference.clone(), mode: DiffMode::ThreeDot };
    let merge = base.branch.clone().filter(|_| base.may_move_head(Action::MergeBranch)).map(|destination| {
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
        changes: ChangeList::of(visit, &sides).await?,
        merge,
        pull: branches.map(|(base, source)| visit.link("pulls").with("base", base).with("ref", source)),
    };
    visit.page("Compare", &page)
}
