//! Callers that may see or change only some paths.

use std::fmt::Debug;

use braid_boxed::boxed;
use braid_policy::{Action, Coverage, PathFilter, PathScan, Rights, Verdict};
use braid_tree::{Cursor, Diff, Record, TreeError, Wanted, prefix_end};
use braid_types::{BranchName, Error, RepositoryName, Result};
use bytes::Bytes;

/// Limits what a caller may do to refs, and which of their paths it may change.
pub trait ChangeGuard: Debug + Send + Sync {
    /// Returns the id of the caller's user; `None` if it is not a stored user.
    fn user_id(&self) -> Option<u64>;

    /// Returns the caller's permissions.
    fn rights(&self) -> &Rights;

    /// Returns whether a token limits the caller to a part of its user's permissions.
    fn is_scoped(&self) -> bool;

    /// Returns the caller's limits on a branch.
    fn limits(&self, repository: &RepositoryName, branch: &BranchName) -> PathLimits;

    /// Returns the error for a change beyond the limits. There is no `path` if the caller may not see it.
    fn refusal(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        path: Option<&str>,
        is_removal: bool,
    ) -> Error;

    /// Refuses a caller that may not remove the protection of a branch.
    fn check_unprotect(&self, repository: &RepositoryName, branch: &BranchName) -> Result<()>;

    /// Refuses a caller that may list or read something at the ref `target` that it may not at the ref `source`.
    fn check_source(&self, repository: &RepositoryName, source: &str, target: &str) -> Result<()>;

    /// Returns prefixes of the refs on which the caller has more permissions than on others.
    fn ref_prefixes(&self) -> Vec<String>;
}

/// What a caller may do to the paths of a branch.
#[derive(Debug, Clone)]
pub struct PathLimits {
    /// The paths that errors may name.
    pub visible: PathFilter,
    /// The paths that may be added or changed.
    pub writable: PathFilter,
    /// The paths that may be removed.
    pub removable: PathFilter,
}

impl PathLimits {
    /// Returns how much of a directory may be changed in every way. It is `None` only if no change is allowed there.
    pub(crate) fn coverage(&self, directory: &str) -> Coverage {
        let writable = self.writable.coverage(directory);
        if writable == self.removable.coverage(directory) { writable } else { Coverage::Some }
    }
}

/// Returns the paths whose content a caller may read at both of two refs.
pub(crate) fn find_readable_paths(
    guard: Option<&dyn ChangeGuard>,
    repository: &RepositoryName,
    refs: [&str; 2],
) -> PathFilter {
    let Some(guard) = guard else { return PathFilter::ALL };
    let [one, other] =
        refs.map(|name| guard.rights().paths(Action::ReadObject, repository.as_str(), name, ""));
    one.and(&other)
}

/// Checks the changes of one branch, which come in order.
pub(crate) struct ChangeCheck<'a> {
    guard: &'a dyn ChangeGuard,
    at: (&'a RepositoryName, &'a BranchName),
    visible: PathFilter,
    writable: PathScan,
    removable: PathScan,
}

impl<'a> ChangeCheck<'a> {
    /// Returns `None` if every change is allowed.
    pub(crate) fn new(
        guard: Option<&'a dyn ChangeGuard>,
        repository: &'a RepositoryName,
        branch: &'a BranchName,
    ) -> Option<Self> {
        let (guard, at) = (guard?, (repository, branch));
        let PathLimits { visible, writable, removable } = guard.limits(repository, branch);
        let is_limited = !(writable.is_all() && removable.is_all());
        is_limited.then(|| Self {
            guard,
            at,
            visible,
            writable: writable.scan(),
            removable: removable.scan(),
        })
    }

    /// Returns whether a change is allowed, with a prefix below which that is so for every change.
    pub(crate) fn judge<'p>(&mut self, path: &'p [u8], is_removal: bool) -> Verdict<'p> {
        let write = self.writable.test(path);
        let removal = self.removable.test(path);
        let regions = write.region.zip(removal.region).filter(|_| write.is_member == removal.is_member);
        let is_member = if is_removal { removal.is_member } else { write.is_member };
        Verdict { is_member, region: regions.map(|(one, other)| one.max(other)) }
    }

    /// Checks one change. Returns a prefix below which no other needs a check.
    pub(crate) fn check<'p>(&mut self, path: &'p [u8], is_removal: bool) -> Result<Option<&'p [u8]>> {
        let verdict = self.judge(path, is_removal);
        if !verdict.is_member {
            let named = str::from_utf8(path).ok().filter(|path| self.visible.contains(path));
            return Err(self.guard.refusal(self.at.0, self.at.1, named, is_removal));
        }
        Ok(verdict.region)
    }

    /// Checks all changes of a diff. The inner error is the refusal.
    pub(crate) async fn check_diff(mut self, mut diff: Diff) -> Result<Result<()>> {
        while let Some(difference) = Box::pin(diff.next()).await? {
            match self.check(&difference.key, difference.right.is_none()).map(|region| region.map(prefix_end))
            {
                Ok(Some(Some(end))) => diff.seek(&end),
                Ok(Some(None)) => break,
                Ok(None) => {}
                Err(refusal) => return Ok(Err(refusal)),
            }
        }
        Ok(Ok(()))
    }
}

/// Returns a cursor over those records of `inner` whose paths are in `visible`.
pub(crate) fn visible_only(inner: Box<dyn Cursor>, visible: &PathFilter) -> Box<dyn Cursor> {
    match visible.is_all() {
        true => inner,
        false => Box::new(VisibleCursor { inner, scan: visible.scan(), end: None }),
    }
}

/// Skips hidden prefixes by seeks.
struct VisibleCursor {
    inner: Box<dyn Cursor>,
    scan: PathScan,
    end: Option<Bytes>,
}

#[boxed]
impl Cursor for VisibleCursor {
    async fn seek(&mut self, key: &[u8]) -> Result<(), TreeError> {
        self.inner.seek(key).await
    }

    async fn next(&mut self) -> Result<Option<Record>, TreeError> {
        while let Some(record) = self.inner.next().await? {
            if self.end.as_ref().is_some_and(|end| record.key >= *end) {
                break;
            }
            let verdict = self.scan.test(&record.key);
            match verdict.region.map(prefix_end) {
                _ if verdict.is_member => return Ok(Some(record)),
                Some(Some(end)) => self.inner.seek(&end).await?,
                Some(None) => break,
                None => {}
            }
        }
        Ok(None)
    }

    fn take_ready(&mut self, take: &mut dyn FnMut(&[u8], &[u8]) -> bool) {
        let scan = &mut self.scan;
        self.inner.take_ready(&mut |key, value| scan.test(key).is_member && take(key, value));
    }

    fn expect(&mut self, wanted: Wanted) {
        self.end.clone_from(&wanted.end);
        self.inner.expect(Wanted { most: None, ..wanted });
    }
}
