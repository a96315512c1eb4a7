//! Commits of only some paths.

use braid_types::{CommitId, Result};

use crate::operation::heads::commit_paths::CommitPaths;
use crate::scope::SystemScope;
use crate::testing::lake::*;

impl Lake {
    pub fn paths_request(&self, paths: &[&str]) -> CommitPaths {
        let paths = paths.iter().map(|name| prefix(name)).collect();
        CommitPaths { commit: self.commit_request("main", "some"), paths }
    }

    pub async fn commit_paths(&self, paths: &[&str]) -> Result<CommitId> {
        self.catalog.commit_paths(&SystemScope, &repo(), &self.paths_request(paths), &self.by()).await
    }

    pub async fn put_all(&self, paths: &[&str]) {
        for at in paths {
            self.put("main", at, "1").await;
        }
    }
}
