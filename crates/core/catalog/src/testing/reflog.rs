//! The reflog: what it records, restoring a branch from it, and reading as of a time.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{BranchName, Code, CommitId, Error, ManualClock, Result, TagName, Time};

use crate::operation::heads::tags::{create_tag, delete_tag};
use crate::operation::read::stat::resolve_ref;
use crate::operation::refs::branches::{ExpiryCondition, delete_branch, restore_branch};
use crate::operation::refs::reflog::{ReflogFilter, list_reflog};
use crate::operation::refs::repositories::get_repository;
use crate::record::branch::BranchRecord;
use crate::record::reflog::{self, ReflogEntry};
use crate::record::repository::RepositoryRecord;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::transaction::attempt::finish;
use crate::transaction::page::PageRequest;
use crate::transaction::write::RequestTransaction;
use crate::view::scan_all;

pub const MINUTE: Duration = Duration::from_secs(60);
pub const DAY: Duration = Duration::from_secs(24 * 3600);

impl Lake {
    /// Commits a new version of the object `a`.
    pub async fn commit_version(&self, on: &str, version: &str) -> CommitId {
        self.put(on, "a", version).await;
        self.commit(on).await
    }

    pub async fn move_back(&self, on: &str, to: &str) {
        self.catalog.hard_reset(&SystemScope, &repo(), &branch(on), &expr(to), &self.by()).await.unwrap();
    }

    pub async fn remove_branch(&self, name: &str) -> Option<CommitId> {
        delete_branch(&self.catalog, &SystemScope, &repo(), &branch(name), &self.by()).await.unwrap()
    }

    pub async fn restore_branch(&self, name: &str) -> Result<CommitId> {
        Ok(restore_branch(&self.catalog, &SystemScope, &repo(), &branch(name), &self.by()).await?.head)
    }

    pub async fn tag_for_a_moment(&self, name: &str, at: &str) {
        let name = TagName::new(name).unwrap();
        let tag =
            create_tag(&self.catalog, &SystemScope, &repo(), &name, &expr(at), &self.by()).await.unwrap();
        assert_eq!(
            delete_tag(&self.catalog, &SystemScope, &repo(), &name, &self.by()).await,
            Ok(Some(tag.commit))
        );
    }

    /// Removes all entries, as if an earlier release had made the moves.
    pub async fn forget_moves(&self) {
        self.remove_rows(self.reflog_keys().await).await;
    }

    pub async fn reflog_keys(&self) -> Vec<bytes::Bytes> {
        let range = reflog::range(&get_repository(&self.catalog, &repo()).await.unwrap().id);
        scan_all(&self.catalog.snapshot().await.unwrap(), range, |key, _| Ok(key.clone())).await.unwrap()
    }

    pub async fn remove_rows(&self, keys: Vec<bytes::Bytes>) {
        let mut txn = self.catalog.begin().await.unwrap();
        keys.into_iter().for_each(|key| txn.delete(key));
        assert!(finish(txn, "test").await.unwrap().is_done());
    }

    /// Lists entries in pages of two.
    pub async fn listed(&self, filter: ReflogFilter<'_>) -> Result<Vec<ReflogEntry>> {
        let mut page = PageRequest { size: 2, ..PageRequest::default() };
        let mut entries = Vec::new();
        loop {
            let found = list_reflog(&self.catalog, &repo(), filter, &page).await?;
            assert!(found.next_token.is_empty() || found.items.len() == 2);
            entries.extend(found.items);
            if found.next_token.is_empty() {
                return Ok(entries);
            }
            page.token = found.next_token;
        }
    }

    pub async fn entries(&self, name: Option<&str>) -> Vec<ReflogEntry> {
        self.listed(ReflogFilter { name, accepts: &|_| true }).await.unwrap()
    }

    /// Returns a time between the last change and the next.
    pub fn moment(&self) -> Time {
        self.world.clock.advance(MINUTE);
        let moment = self.catalog.now();
        self.world.clock.advance(MINUTE);
        moment
    }

    pub async fn as_of(&self, name: &str, time: Time) -> Result<CommitId> {
        Ok(resolve_ref(&self.catalog, &SystemScope, &repo(), &expr(&format!("{name}@{{{time}}}")))
            .await?
            .commit)
    }

    /// Another process, whose clock stands at `time`.
    pub fn at_time(&self, time: Time) -> Self {
        let catalog =
            self.catalog_with(|parts| parts.kv = self.world.kv_with(Arc::new(ManualClock::at(time))));
        Self { catalog, world: self.world.clone() }
    }
}

#[track_caller]
pub fn assert_refused(result: Result<CommitId>, reason: &str) {
    let error = result.unwrap_err();
    assert!(error.code() == Code::InvalidArgument && error.message().contains(reason), "{error}");
}

pub struct Holds(pub bool);

#[boxed]
impl ExpiryCondition for Holds {
    async fn check(
        &self,
        _: &mut RequestTransaction,
        _: &RepositoryRecord,
        name: &BranchName,
        _: &BranchRecord,
    ) -> Result<()> {
        if self.0 { Ok(()) } else { Err(Error::new(Code::PreconditionFailed, name.as_str(), "it is in use")) }
    }
}
