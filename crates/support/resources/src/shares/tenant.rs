//! Whose share a piece of work counts against.

use std::hash::{DefaultHasher, Hash, Hasher};

tokio::task_local! {
    static CURRENT: Tenant;
}

/// Hashes of a user and a repository. The default stands for the server's own work, which has one share like any user.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Tenant {
    /// The hash of the user.
    pub user: u64,
    /// The hash of the repository, if the work concerns one.
    pub repository: Option<u64>,
}

impl Tenant {
    /// Returns the tenant with these names.
    pub fn new(user: &str, repository: Option<&str>) -> Self {
        Self { user: hash(user), repository: repository.map(hash) }
    }

    /// Returns the tenant of the enclosing [scope](Self::scope), or else the default.
    pub fn current() -> Self {
        CURRENT.try_with(|tenant| *tenant).unwrap_or_default()
    }

    /// Runs `work` for this tenant. Tasks that it spawns need a scope of their own.
    pub fn scope<F: Future>(self, work: F) -> impl Future<Output = F::Output> {
        CURRENT.scope(self, work)
    }
}

fn hash(name: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    name.hash(&mut hasher);
    hasher.finish()
}
