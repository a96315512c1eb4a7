//! The beginning of a write that creates a branch or a tag.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{LaneGuard, Mode, Prefetch};
use braid_types::{BranchName, CommitId, RefExpression, RepositoryName, Result};

use crate::context::Context;
use crate::record;
use crate::transaction::attempt::{Attempt, build_lost_race_error};
use crate::transaction::load::load_repository;
use crate::transaction::reflog::newest_entry_scan;
use crate::transaction::write::{AttemptStart, RequestTransaction, WriteRequest};

impl Context {
    /// Begins an attempt to create the ref `name` at `source`, and reads its rows in one round trip. Unless the request has completed, the
    /// write has passed the repository's fence in the returned lane, which must be kept until the write ends.
    #[boxed]
    pub(crate) async fn begin_new_ref(
        &self,
        request: &WriteRequest<'_>,
        repository: &RepositoryName,
        name: &str,
        source: Option<&RefExpression>,
    ) -> Result<Attempt<(RequestTransaction, AttemptStart, LaneGuard)>> {
        let expected = match self.known_repository(repository) {
            Some(known) => known,
            None => Arc::new(load_repository(&self.snapshot().await?, repository).await?),
        };
        let id = &expected.id;
        let lane = self.lanes(id.as_bytes(), expected.fence_lanes).acquire().await;
        let mut keys = vec![
            request.key(),
            record::repository::key(repository),
            expected.fence().key(lane.lane()),
            record::branch::key_of(id, name),
            record::tag::key_of(id, name),
        ];
        if let Some(source) = source.map(RefExpression::base) {
            keys.extend(match CommitId::spelled_by(source) {
                Some(commit) => Some(record::commit::key(id, &commit)),
                None => BranchName::new(source).ok().map(|source| record::branch::key(id, &source)),
            });
        }
        let rows = Prefetch::keys(keys).scans([newest_entry_scan(id, name)]);
        let mut txn = self.begin_write_with(Mode::Optimistic, rows).await?;
        let opened = request.open(self, &txn, repository).await?;
        if let AttemptStart::Writable(found) = &opened {
            if found.id != expected.id {
                self.hints().forget(repository);
                return Ok(Attempt::LostRace(build_lost_race_error(repository.as_str())));
            }
            found.fence().shared(&mut *txn, lane.lane()).await?;
        }
        Ok(Attempt::Done((txn, opened, lane)))
    }
}
