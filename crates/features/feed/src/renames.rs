//! Where a file has gone, by the newest events.

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::Context;
use braid_types::{BranchName, Entry, Event, EventKind, ObjectPath, Result, Time};

use crate::read::read_recent_events;

/// Number of events that are searched.
const RECENT: u64 = 10_000;

/// Returns the path that renames since a time have given to one version of an object, if they are among the newest events.
/// Clocks differ, so a write there must still name the generation.
#[boxed]
pub async fn find_renamed_path(
    context: &Context,
    repository: &RepositoryRecord,
    branch: &BranchName,
    (path, generation): (&ObjectPath, u64),
    since: Time,
) -> Result<Option<ObjectPath>> {
    let is_wanted = |event: &Event| event.reference == branch.as_str();
    let (events, _) = read_recent_events(context, repository, since, RECENT, &is_wanted).await?;
    Ok(follow(&events, path.as_str(), generation)
        .filter(|found| found != path.as_str())
        .and_then(|found| ObjectPath::new(found).ok()))
}

/// A rename of a file is a deletion, and a write of the same version by the same request.
fn follow(events: &[Event], path: &str, generation: u64) -> Option<String> {
    let is_version =
        |entry: &Option<Entry>| entry.as_ref().is_some_and(|entry| entry.generation() == generation);
    let mut path = path.to_owned();
    for event in events {
        match event.kind {
            EventKind::DirectoryMoved if path.starts_with(&event.source) => {
                path.replace_range(..event.source.len(), &event.path);
            }
            EventKind::ObjectDeleted if event.path == path && is_version(&event.old) => {
                let is_twin =
                    |other: &&Event| (&other.user, &other.request_id) == (&event.user, &event.request_id);
                let mut written: Vec<_> =
                    events.iter().filter(is_twin).filter(|other| is_version(&other.new)).collect();
                if written.len() > 1 {
                    written.retain(|other| other.path.rsplit('/').next() == path.rsplit('/').next());
                }
                let [only] = written[..] else { return None };
                path.clone_from(&only.path);
            }
            _ => {}
        }
    }
    Some(path)
}
