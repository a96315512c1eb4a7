//! The version with which a change in a merge is compared.
//!
//! A merge replaces the destination's version of an object, also if a conflict is resolved for the source. So that is the baseline.
//! The files of a folder are merged one by one, so its rows are compared with the merge base, unless it is a table that conflicts.

use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{DiffMode, PathPrefix, RefExpression, Result, limits};
use braid_wire::FindMergeBase;

use crate::link::Link;
use crate::place::by_id;
use crate::review::changes::Sides;
use crate::visit::Visit;

const REPLACED: &str = "This is a conflict. Here is what taking the source's version does to the destination, whose own \
                        changes it undoes. Keeping the destination's version changes nothing.";
const OWN: &str = "This is a conflict. Here is only what the source has changed since the branches parted. Taking its version also \
                   undoes the destination's changes.";
const IN_FOLDER: &str = "Files of this folder conflict. Here is only what the source has changed since the branches parted. Open \
                         such a file to see what taking it does to the destination.";

pub(super) struct Baseline {
    pub(super) reference: RefExpression,
    pub(super) note: Option<ConflictNote>,
}

/// Says what the comparison of a conflict shows.
pub(super) struct ConflictNote {
    pub(super) text: &'static str,
    /// Whether the source's version is compared with the destination's.
    pub(super) is_direct: bool,
    /// The other comparison.
    pub(super) other: Option<(&'static str, Link)>,
}

/// What a merge does to the path of the page.
enum Effect {
    Replaces,
    Conflicts,
    /// It changes files in the folder, or nothing.
    MergesFiles {
        has_conflicts: bool,
    },
}

impl Baseline {
    pub(super) async fn of(
        visit: &Visit,
        destination: RefExpression,
        source: &RefExpression,
    ) -> Result<Self> {
        let may_find_base =
            [&destination, source].iter().all(|side| visit.may_on_ref(Action::ListCommits, side.base()));
        let (left, right) = (destination.clone(), source.clone());
        let effect =
            find_effect(visit, &Sides { left, right, mode: DiffMode::ThreeDot, source: String::new() })
                .await?;
        let plain = visit.here_without(&["own"]);
        let note = match effect {
            Effect::Replaces => return Ok(Self { reference: destination, note: None }),
            Effect::MergesFiles { .. } if !may_find_base => {
                return Ok(Self { reference: destination, note: None });
            }
            Effect::MergesFiles { has_conflicts } => {
                has_conflicts.then_some(ConflictNote { text: IN_FOLDER, is_direct: false, other: None })
            }
            Effect::Conflicts if may_find_base && visit.query.has("own") => Some(ConflictNote {
                text: OWN,
                is_direct: false,
                other: Some(("See what taking it does", plain)),
            }),
            Effect::Conflicts => {
                let other = may_find_base.then(|| ("See only the source's changes", plain.with("own", 1)));
                return Ok(Self {
                    reference: destination,
                    note: Some(ConflictNote { text: REPLACED, is_direct: true, other }),
                });
            }
        };
        let repository = visit.repository().clone();
        let asked = FindMergeBase { repository, left: destination, right: source.base().parse()? };
        Ok(Self { reference: by_id(visit.call(Service::find_merge_base, asked).await?.base_commit_id), note })
    }
}

async fn find_effect(visit: &Visit, merge: &Sides) -> Result<Effect> {
    let path = visit.query.prefix("path")?;
    if visit.query.get("view") != "table" {
        return Ok(match merge.paths(visit, &path, None, 1).await?.first() {
            Some(change) if change.path.as_str() == path.as_str() && change.conflict => Effect::Conflicts,
            Some(change) if change.path.as_str() == path.as_str() => Effect::Replaces,
            _ => Effect::MergesFiles { has_conflicts: false },
        });
    }
    if has_conflicts(visit, merge, &PathPrefix::new(format!("{path}_delta_log/"))?).await? {
        return Ok(Effect::Conflicts);
    }
    Ok(Effect::MergesFiles { has_conflicts: has_conflicts(visit, merge, &path).await? })
}

/// Looks among the first changes of a folder.
async fn has_conflicts(visit: &Visit, merge: &Sides, folder: &PathPrefix) -> Result<bool> {
    Ok(merge.paths(visit, folder, None, limits::PAGE_ITEMS).await?.iter().any(|change| change.conflict))
}
