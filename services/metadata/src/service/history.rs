//! Searches in history, and packs.

use braid_catalog::{Blamed, Fingerprint};
use braid_wire::proto::history_service_server::HistoryService;
use braid_wire::{self as wire, proto};
use futures::TryStreamExt;
use tonic::{Request, async_trait};

use super::Core;
use crate::call_handler::{Answer, span};
use crate::convert;
use crate::stream::Answers;

const SUMMARY_CHARS: usize = 200;

#[async_trait]
impl HistoryService for Core {
    type BlameStream = Answers<proto::BlameResponse>;
    type ListCommitsContainingStream = Answers<proto::LogResponse>;
    type PackStream = Answers<proto::PackResponse>;

    async fn blame(&self, request: Request<proto::BlameRequest>) -> Answer<Self::BlameStream> {
        let span = span!("grpc.history.blame", request.get_ref().repository);
        let open = |asked: wire::Blame| async move {
            Ok(self.catalog.blame(asked.repository, asked.reference, asked.prefix).map_ok(blame_line))
        };
        self.calls.stream(span, request, open).await
    }

    async fn list_commits_containing(
        &self,
        request: Request<proto::ListCommitsContainingRequest>,
    ) -> Answer<Self::ListCommitsContainingStream> {
        let span = span!("grpc.history.list_commits_containing", request.get_ref().repository);
        let open = |asked: wire::ListCommitsContaining| async move {
            let content = Fingerprint { size: asked.size, checksum: asked.checksum };
            let commits = self.catalog.commits_containing(asked.repository, content);
            Ok(commits.map_ok(|(id, commit)| convert::commit(id, &commit)))
        };
        self.calls.stream(span, request, open).await
    }

    async fn pack(&self, request: Request<proto::PackRequest>) -> Answer<Self::PackStream> {
        let span = span!("grpc.history.pack", request.get_ref().repository);
        let open = |asked: wire::Pack| async move { Ok(self.catalog.pack(asked.repository, asked.rebuild)) };
        self.calls.stream(span, request, open).await
    }
}

fn blame_line(Blamed { path, id, commit }: Blamed) -> wire::BlameLine {
    let summary = commit.message.lines().next().unwrap_or_default().chars().take(SUMMARY_CHARS).collect();
    wire::BlameLine {
        path,
        commit_id: id,
        committer: commit.committer.clone(),
        created_at: commit.time,
        summary,
    }
}
