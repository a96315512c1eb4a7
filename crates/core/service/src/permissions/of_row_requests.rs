//! The permissions that requests for rows need. Within a folder, they leave out the paths that the caller may not read.

use braid_policy::{Action, Permission, Resource};
use braid_types::{PathPrefix, RefExpression, RepositoryName};
use braid_wire::DiffRows;

use crate::permissions::Permissions;

/// Returns whether a request for rows takes a path for a folder.
pub fn is_folder(path: &str) -> bool {
    path.is_empty() || path.ends_with('/')
}

/// Returns what it takes to read the rows at `path`: reading the object, or listing and reading all in a folder.
pub fn list_row_read_permissions<'a>(
    repository: &'a RepositoryName,
    reference: &'a RefExpression,
    path: &'a PathPrefix,
) -> Vec<Permission<'a>> {
    let (repository, reference, path) = (repository.as_str(), reference.base(), path.as_str());
    if is_folder(path) {
        let within = Resource::Within(repository, reference, path);
        return vec![Action::ListObjects.on(within), Action::ReadObject.on(within)];
    }
    vec![Action::ReadObject.on(Resource::Object(repository, reference, path))]
}

impl Permissions for DiffRows {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let [left, right] = [&self.left, &self.right]
            .map(|side| list_row_read_permissions(&self.repository, side, &self.path));
        if self.left.base() == self.right.base() { left } else { [left, right].concat() }
    }
}
