//! Rights by path: what a caller sees of listings and events, and what its merges may change.

use std::sync::Arc;

use braid_catalog::{ChangeGuard, Checker, Checkers, ExpectedBranchState, PathLimits, Scope, StreamSnapshot};
use braid_policy::{Action, Coverage, EVERY_REF, PathFilter, Resource, Rights};
use braid_types::{
    BranchName, Code, Error, EventKind, PathPrefix, Reason, RefExpression, RepositoryName, inline,
};
use braid_wire::{Event, Object};
use bytes::Bytes;

use super::{authorize, build_refusal, explain_refusal};
use crate::service::caller::Caller;

/// What a caller may see of some refs.
#[derive(Debug, Clone)]
pub struct PathVisibility {
    /// The paths whose names and metadata it may see.
    pub visible: PathFilter,
    /// The paths whose content it may see.
    pub readable: PathFilter,
}

impl PathVisibility {
    /// Returns what may be seen below `prefix` at all of these refs.
    pub fn new(rights: &Rights, repository: &RepositoryName, refs: &[&str], prefix: &str) -> Self {
        let paths = |action| {
            let each = refs.iter().map(|name| rights.paths(action, repository.as_str(), name, prefix));
            each.fold(PathFilter::ALL, |all, one| all.and(&one))
        };
        Self { visible: paths(Action::ListObjects), readable: paths(Action::ReadObject) }
    }

    /// Returns whether all paths may be listed and read.
    pub fn is_all(&self) -> bool {
        self.visible.is_all() && self.readable.is_all()
    }

    /// Returns an object without its content, unless that may be read.
    pub(crate) fn shown(&self, object: Object) -> Object {
        withhold_inline_address(object, |path| self.readable.contains(path))
    }
}

/// Replaces the address of an inline object, which is its content, unless its path may be read.
pub fn withhold_inline_address(mut object: Object, is_readable: impl FnOnce(&str) -> bool) -> Object {
    if object.entry.address.starts_with(inline::PREFIX) && !is_readable(object.path.as_str()) {
        inline::WITHHELD.clone_into(&mut object.entry.address);
    }
    object
}

impl Scope for Caller {
    fn guard(&self) -> Option<&dyn ChangeGuard> {
        (!self.principal.rights.is_full()).then_some(self)
    }

    fn clone_guard(&self) -> Option<Arc<dyn ChangeGuard>> {
        self.guard().map(|_| Arc::new(self.detach()) as _)
    }

    fn expected(&self) -> &[ExpectedBranchState] {
        &self.expected
    }

    fn choose_checker(&self, checkers: Option<&dyn Checkers>) -> Option<Arc<dyn Checker>> {
        checkers?.create_checker(self)
    }

    fn job_credentials(&self) -> Bytes {
        self.principal.job_credentials().into()
    }

    fn warn(&self, warning: &str) -> bool {
        self.warnings.add_if_new(warning)
    }

    fn stream_snapshot(&self) -> Option<StreamSnapshot> {
        self.warnings.stream_snapshot()
    }

    fn set_stream_snapshot(&self, snapshot: StreamSnapshot) {
        self.warnings.set_stream_snapshot(snapshot);
    }
}

impl ChangeGuard for Caller {
    fn user_id(&self) -> Option<u64> {
        self.principal.id()
    }

    fn rights(&self) -> &Rights {
        &self.principal.rights
    }

    fn is_scoped(&self) -> bool {
        self.principal.is_scoped()
    }

    fn limits(&self, repository: &RepositoryName, branch: &BranchName) -> PathLimits {
        let paths = |action| self.principal.rights.paths(action, repository.as_str(), branch.as_str(), "");
        let [visible, writable, removable] =
            [Action::ListObjects, Action::WriteObject, Action::DeleteObject].map(paths);
        PathLimits { visible, writable, removable }
    }

    fn refusal(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        path: Option<&str>,
        is_removal: bool,
    ) -> Error {
        let action = if is_removal { Action::DeleteObject } else { Action::WriteObject };
        if let Some(path) = path {
            return build_refusal(
                &self.principal,
                &action.on(Resource::Object(repository.as_str(), branch.as_str(), path)),
            );
        }
        let (user, action) = (&self.principal.user, action.name());
        let message = format!(
            "user '{user}' lacks the permission {action} on a path of '{repository}/{branch}' that would change, and that the \
             user may not list"
        );
        Error::new(Code::PermissionDenied, action, message).with_reason(Reason::MissingPermission)
    }

    fn check_unprotect(&self, repository: &RepositoryName, branch: &BranchName) -> Result<(), Error> {
        let needed = Action::SetBranchProtectionRules.on(Resource::Repository(repository.as_str()));
        authorize(&self.principal, &[needed])
            .map_err(|refusal| explain_refusal(&format!("branch '{branch}' is protected"), &refusal))
    }

    fn check_source(&self, repository: &RepositoryName, source: &str, target: &str) -> Result<(), Error> {
        let paths = |action, name| self.principal.rights.paths(action, repository.as_str(), name, "");
        let reveals = |action: &Action| !paths(*action, target).is_within(&paths(*action, source));
        let Some(action) = [Action::ReadObject, Action::ListObjects].into_iter().find(reveals) else {
            return Ok(());
        };
        let refusal =
            build_refusal(&self.principal, &action.on(Resource::Prefix(repository.as_str(), source, "")));
        Err(explain_refusal(
            &format!("'{target}' would show more of '{source}' than the user may see there"),
            &refusal,
        ))
    }

    fn ref_prefixes(&self) -> Vec<String> {
        let mut prefixes = [Action::ReadObject, Action::ListObjects]
            .map(|action| self.principal.rights.ref_prefixes(action))
            .concat();
        prefixes.sort_unstable();
        prefixes.dedup();
        prefixes
    }
}

/// Selects the events of a repository that a caller may see.
pub struct VisibleEvents {
    rights: Rights,
    repository: RepositoryName,
    /// The ref of the last event, and what may be seen of it.
    last: Option<(String, Option<PathVisibility>)>,
}

impl VisibleEvents {
    /// Creates the filter for one reader of a repository's feed.
    pub fn new(rights: Rights, repository: RepositoryName) -> Self {
        Self { rights, repository, last: None }
    }

    /// Returns an event as the caller may see it. A change of a directory that cannot be told without hidden names becomes
    /// `feed.incomplete`.
    pub fn select(&mut self, mut event: Event) -> Option<Event> {
        use EventKind::*;
        let is_general = matches!(
            event.kind,
            FeedCheckpoint | SnapshotStarted | SnapshotFinished | RepositoryCreated | RepositoryChanged
        );
        let is_restore = event.kind == FeedIncomplete && event.reference.is_empty();
        if is_general || is_restore || self.rights.is_full() {
            return Some(event);
        }
        let visibility = self.visibility(if event.kind == CommitAttributesChanged {
            EVERY_REF
        } else {
            &event.reference
        })?;
        let (visible, path, source) = (&visibility.visible, &event.path, &event.source);
        let covered = |directory| visible.coverage(directory);
        match event.kind {
            DirectoryMoved => match (covered(source), covered(path)) {
                (Coverage::All, Coverage::All) => Some(event),
                (Coverage::None, Coverage::None) => None,
                (_, Coverage::None) if visible.shows_directory(source) => {
                    let path = std::mem::take(&mut event.source);
                    Some(Event { kind: DirectoryDeleted, path, ..event })
                }
                _ => Some(incomplete(event)),
            },
            DirectoryDeleted | DirectoryReplaced | FeedIncomplete if !path.is_empty() => {
                match covered(path) {
                    Coverage::None => None,
                    _ if visible.shows_directory(path) => Some(event),
                    _ => Some(incomplete(event)),
                }
            }
            _ => (path.is_empty() || visible.contains(path))
                .then(|| event.map(|object| Some(visibility.shown(object)))),
        }
    }

    fn visibility(&mut self, reference: &str) -> Option<&PathVisibility> {
        self.last.take_if(|(last, _)| last != reference);
        let (rights, repository) = (&self.rights, &self.repository);
        let (_, visibility) = self.last.get_or_insert_with(|| {
            let is_watched =
                rights.allows(&Action::WatchEvents.on(Resource::Ref(repository.as_str(), reference)));
            (
                reference.to_owned(),
                is_watched.then(|| PathVisibility::new(rights, repository, &[reference], "")),
            )
        });
        visibility.as_ref()
    }
}

fn incomplete(event: Event) -> Event {
    Event { kind: EventKind::FeedIncomplete, path: String::new(), source: String::new(), tree: None, ..event }
}

impl Caller {
    /// Returns what the caller may see below a prefix at a ref.
    pub fn visibility(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        prefix: &PathPrefix,
    ) -> PathVisibility {
        PathVisibility::new(&self.principal.rights, repository, &[reference.base()], prefix.as_str())
    }

    /// Returns an object that the caller has changed, without inline content that it may not read.
    pub(crate) fn shown(&self, repository: &RepositoryName, branch: &BranchName, object: Object) -> Object {
        withhold_inline_address(object, |path| {
            self.principal.rights.allows(&Action::ReadObject.on(Resource::Object(
                repository.as_str(),
                branch.as_str(),
                path,
            )))
        })
    }
}
