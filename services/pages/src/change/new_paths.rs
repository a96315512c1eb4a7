//! The paths that a move or an upload may create: only those that can be downloaded as files.

use std::collections::BTreeSet;

use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{Code, Error, ObjectPath, Reason, RefExpression, Result, check_downloadable, limits};
use braid_wire::StatObjects;

use crate::visit::Visit;

/// Refuses the path of a new object or folder if a name in it cannot be that of a file, or if it is below an object.
pub(crate) async fn check_new_paths(
    visit: &Visit,
    reference: &RefExpression,
    paths: &[String],
) -> Result<()> {
    paths.iter().try_for_each(|path| check_downloadable(path))?;
    let objects = find_objects_above(visit, reference, paths).await?;
    let Some(object) = objects.first() else { return Ok(()) };
    let message = format!(
        "'{object}' is a file, so nothing can be put below it: choose another folder, or move that file first"
    );
    Err(Error::new(Code::InvalidPath, object.as_str(), message).with_reason(Reason::ParentNotDirectory))
}

/// Returns the objects that have the name of a folder on the way to one of the paths, as far as the user may read them.
async fn find_objects_above(
    visit: &Visit,
    reference: &RefExpression,
    paths: &[String],
) -> Result<Vec<ObjectPath>> {
    let mut names = BTreeSet::new();
    for path in paths {
        names.extend(path.match_indices('/').map(|(slash, _)| &path[..slash]));
    }
    let repository = visit.repository();
    names.retain(|name| {
        visit.may(Action::ReadObject, Resource::Object(repository.as_str(), reference.base(), name))
    });
    let names: Vec<ObjectPath> = names.into_iter().filter_map(|name| ObjectPath::new(name).ok()).collect();
    let mut objects = Vec::new();
    for some in names.chunks(limits::PAGE_ITEMS) {
        let asked = StatObjects {
            repository: repository.clone(),
            reference: reference.clone(),
            paths: some.to_vec(),
        };
        let found = visit.call(Service::stat_objects, asked).await?;
        objects.extend(
            some.iter().zip(found).filter(|(_, found)| found.generation != 0).map(|(path, _)| path.clone()),
        );
    }
    Ok(objects)
}
