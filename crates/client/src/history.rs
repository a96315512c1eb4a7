//! Calls about history and its packs.

use braid_types::PackProgress;
use braid_wire::rpc::history_service;
use braid_wire::{Blame, BlameLine, CommitInfo, ListCommitsContaining, Pack, proto};

use crate::call::Entries;
use crate::client::Client;

impl Client {
    /// Returns the committed objects under a prefix, by path, each with the commit that put it there.
    pub fn blame(&self, request: Blame) -> Entries<BlameLine> {
        self.stream(&proto::BlameRequest::from(request), history_service::BLAME)
    }

    /// Returns all commits that contain an object with the given size and checksum, newest first.
    pub fn list_commits_containing(&self, request: ListCommitsContaining) -> Entries<CommitInfo> {
        self.stream(
            &proto::ListCommitsContainingRequest::from(request),
            history_service::LIST_COMMITS_CONTAINING,
        )
    }

    /// Packs the history of a repository while the stream is read. The last item is the result.
    pub fn pack(&self, request: Pack) -> Entries<PackProgress> {
        self.stream(&proto::PackRequest::from(request), history_service::PACK)
    }
}
