//! The callers of jobs, for the tests of all kinds.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use braid_boxed::boxed;
use braid_catalog::testing::lake::Lake;
use braid_catalog::{Callers, JobAction, JobCaller};
use braid_types::{Code, Error, RepositoryName, Result};
use easy_ext::ext;

/// Confirms the caller a number of times, and then no more.
pub struct Suspending(AtomicUsize);

#[boxed]
impl Callers for Suspending {
    async fn confirm(&self, caller: &JobCaller, _: &RepositoryName, _: JobAction<'_>) -> Result<()> {
        assert_eq!((caller.user.as_str(), &caller.credentials[..]), ("tester", &b"a key"[..]));
        let left = self.0.try_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1));
        left.map(drop).map_err(|_| Error::new(Code::PermissionDenied, "tester", "the user is suspended"))
    }
}

#[ext(LakeWithCallers)]
pub impl Lake {
    /// Another process, whose user is suspended after this many confirmations.
    fn suspended_after(&self, confirmations: usize) -> Self {
        let catalog =
            self.catalog_with(|parts| parts.callers = Some(Arc::new(Suspending(confirmations.into()))));
        Self { catalog, world: self.world.clone() }
    }
}
