//! The directories on the way to the paths of a limited user.
//!
//! Clients that treat a ref as a file system test whether a directory's name is a file, and create each of its parents. A user
//! of `teams/ml/` may do neither to `teams/ml` or `teams/`. The answers here let such clients go on. They depend on nothing that
//! the user may not list, and they change nothing.

use braid_metadata::{FileAddress, FilesRequests, Service};
use braid_policy::{Action, Resource};
use braid_types::{CommitId, Error, PathPrefix};
use braid_wire::{ListObjects, StatObject};

use crate::bound_service::BoundService;

impl BoundService {
    /// Returns whether a path that the caller was refused to read is to be reported as missing, because it may be the name of a
    /// directory that the caller may list.
    pub(crate) async fn may_be_directory(&self, at: &StatObject) -> Result<bool, Error> {
        let (repository, reference, path) = (at.repository.as_str(), at.reference.base(), at.path.as_str());
        let directory = [path.strip_suffix('/').unwrap_or(path), "/"].concat();
        let object = Resource::Object(repository, reference, path);
        let inside = Resource::Within(repository, reference, &directory);
        if self.is_denied(Action::ReadObject, object) {
            return Ok(false);
        }
        // Permissions on a commit id are known only after a request that needs them.
        if !self.may(Action::ListObjects, inside) && reference.parse::<CommitId>().is_ok() {
            self.first_path(at, &directory).await?;
        }
        if !self.may(Action::ListObjects, inside) {
            return Ok(false);
        }
        if !self.may(Action::ListObjects, object) {
            return Ok(true);
        }
        // An object that the caller's listings show must not be called missing.
        Ok(self.may(Action::ReadObject, inside) && self.first_path(at, path).await?.as_deref() != Some(path))
    }

    /// Returns whether the caller may write in a directory, but not its marker. The directory exists as soon as the caller has
    /// written there, so a request to create it needs no change.
    ///
    /// # Errors
    /// If the caller may write nothing at that path, or the branch takes no writes.
    pub(crate) async fn leads_to_own_paths(&self, at: &FileAddress) -> Result<bool, Error> {
        let path = at.path.prefix();
        let marker = Resource::Object(at.repository.as_str(), at.branch.as_str(), &path);
        if self.may(Action::WriteObject, marker) || self.is_denied(Action::WriteObject, marker) {
            return Ok(false);
        }
        self.call(Service::check_file_access, at.clone()).await?;
        // That request may have found that the branch is the caller's transaction.
        Ok(self.caller.principal.rights.writes_only_below(at.repository.as_str(), at.branch.as_str(), &path))
    }

    fn may(&self, action: Action, resource: Resource<'_>) -> bool {
        self.caller.principal.rights.allows(&action.on(resource))
    }

    /// Returns whether a policy forbids it expressly.
    fn is_denied(&self, action: Action, resource: Resource<'_>) -> bool {
        self.caller.principal.rights.explain(&action.on(resource)).iter().any(|found| found.is_deny)
    }

    /// Returns the first path with a prefix that the caller may list, at the ref of `at`.
    async fn first_path(&self, at: &StatObject, prefix: &str) -> Result<Option<String>, Error> {
        let request = ListObjects {
            repository: at.repository.clone(),
            reference: at.reference.clone(),
            prefix: PathPrefix::new(prefix)?,
            delimiter: None,
            after: None,
            page_size: Some(1),
            page_token: None,
        };
        let (listing, mut first) = (self.for_listing(), None);
        let page = listing.call(Service::list_objects_in_place, request).await?;
        page.items.visit(0..page.items.count().min(1), &mut |item| first = Some(item.name().to_owned()))?;
        Ok(first)
    }
}
