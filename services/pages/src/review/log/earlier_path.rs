//! Where the history of a moved object or folder goes on.

use braid_policy::Action;
use braid_preview::one_line;
use braid_types::{PathPrefix, Result};
use braid_wire::{CommitInfo, DiffEntry, find_moves};

use crate::change::uncommitted::{self, DIGESTED};
use crate::link::Link;
use crate::place::Place;
use crate::review::commit;
use crate::visit::within;

/// Time for the search, in seconds.
const SECONDS: u64 = 3;

/// Returns the path that `path` was moved from, and its history. The move is looked for in the `oldest` commit of the path, or
/// without one among the uncommitted changes. The history is of use without this, so a search that fails finds nothing.
pub(super) async fn find(
    place: &Place<'_>,
    path: &str,
    oldest: Option<&CommitInfo>,
) -> Option<(String, Link)> {
    let visit = place.visit;
    if !place.may_within(Action::ListObjects, "") {
        return None;
    }
    let (sides, history) = match oldest {
        Some(oldest) => {
            let parent = *oldest.commit.parents.first()?;
            for id in [parent, oldest.id] {
                visit.read_like(id, place.reference.base());
            }
            (commit::sides(oldest)?, place.add_origin(&visit.link("commits").with("ref", parent)))
        }
        None => (uncommitted::sides(place.branch.as_ref()?).ok()?, place.link("commits", "")),
    };
    let all = PathPrefix::default();
    let changes: Result<_> =
        within(SECONDS, "the search", sides.paths(visit, &all, None, DIGESTED as usize)).await;
    let changes = changes.ok()?;
    let earlier = find_origin(&changes, path)?;
    Some((one_line(earlier), history.with("path", earlier)))
}

/// Returns the old path of an object, or of a folder if all that was moved into it came from one folder and kept its name there.
fn find_origin<'a>(changes: &'a [DiffEntry], path: &str) -> Option<&'a str> {
    let moves = find_moves(changes);
    if !path.ends_with('/') {
        return moves.iter().find(|moved| moved.to == path).map(|moved| moved.from);
    }
    let mut folders =
        moves.iter().filter_map(|moved| Some(moved.from.strip_suffix(moved.to.strip_prefix(path)?)));
    let first = folders.next()??;
    (first.ends_with('/') && folders.all(|folder| folder == Some(first))).then_some(first)
}
