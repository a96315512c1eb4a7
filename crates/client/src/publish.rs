//! Commits and merges that land only what the caller has seen.

use braid_types::Error;
use braid_wire::rpc::publish_service;
use braid_wire::{
    ChangesDigest, CommitInfo, CompareRefs, Comparison, GetChangesDigest, Preview, Publish, PublishSet, proto,
};

use crate::call::{answer, as_many, done};
use crate::client::Client;

impl Client {
    /// Makes a change if the refs are in the expected state.
    ///
    /// # Errors
    /// Those of the change; `precondition_failed` with the reason `unexpected_state`; `unimplemented` from an older server.
    pub async fn publish(&self, request: Publish) -> Result<CommitInfo, Error> {
        done(self.mutate_long(proto::PublishRequest::from(request), publish_service::PUBLISH).await?)
    }

    /// Applies a commit set if the refs are in the expected state. Returns the commit of each member.
    ///
    /// # Errors
    /// As [`publish`](Self::publish).
    pub async fn publish_set(&self, request: PublishSet) -> Result<Vec<CommitInfo>, Error> {
        let members = request.members.len();
        let response =
            self.mutate_long(proto::PublishSetRequest::from(request), publish_service::PUBLISH_SET).await?;
        as_many(members, done(response)?).map_err(Error::that_may_have_happened)
    }

    /// Returns the commit that a merge, a revert or a cherry-pick would make. It can be read by its id for two hours.
    pub async fn preview(&self, request: Preview) -> Result<CommitInfo, Error> {
        answer(self.read_long(proto::PreviewRequest::from(request), publish_service::PREVIEW).await?)
    }

    /// Returns the commits of two refs, and whether the caller can see all that the source changes.
    pub async fn compare_refs(&self, request: CompareRefs) -> Result<Comparison, Error> {
        answer(self.read_long(proto::CompareRefsRequest::from(request), publish_service::COMPARE_REFS).await?)
    }

    /// Returns a digest of the uncommitted changes that the caller may list.
    pub async fn get_changes_digest(&self, request: GetChangesDigest) -> Result<ChangesDigest, Error> {
        let request = proto::GetChangesDigestRequest::from(request);
        answer(self.read_long(request, publish_service::GET_CHANGES_DIGEST).await?)
    }
}
