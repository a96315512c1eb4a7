//! Searches in history, and packs.

use braid_catalog::{Blamed, Fingerprint};
use braid_wire as wire;
use futures::TryStreamExt;

use crate::call::stream::Batches;
use crate::call::{Reply, call};
use crate::convert;
use crate::service::Service;
use crate::service::caller::Caller;

const SUMMARY_CHARS: usize = 200;

impl Service {
    /// Streams the commit that last changed each object under a prefix.
    pub fn blame<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::Blame,
    ) -> Reply<'a, Batches<wire::BlameLine>> {
        let call = call!(BLAME, request.repository).scan();
        let open = move |request: wire::Blame| async move {
            let sight = caller.sight(&request.repository, &request.reference, &request.prefix);
            let lines = self.catalog.blame(request.repository, request.reference, request.prefix);
            Ok(lines
                .try_filter(move |line| std::future::ready(sight.visible.contains(line.path.as_str())))
                .map_ok(blame_line))
        };
        self.stream(caller, call, request, open)
    }

    /// Streams the commits that have an object with this content.
    pub fn list_commits_containing<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListCommitsContaining,
    ) -> Reply<'a, Batches<wire::CommitInfo>> {
        let call = call!(LIST_COMMITS_CONTAINING, request.repository).scan();
        let open = move |request: wire::ListCommitsContaining| async move {
            let content = Fingerprint { size: request.size, checksum: request.checksum };
            let commits = self.catalog.commits_containing(request.repository, content);
            Ok(commits.map_ok(|(id, commit)| convert::commit(id, &commit)))
        };
        self.stream(caller, call, request, open)
    }

    /// Packs a repository's history.
    pub fn pack<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::Pack,
    ) -> Reply<'a, Batches<braid_types::PackProgress>> {
        let call = call!(PACK, request.repository);
        let open = move |request: wire::Pack| async move {
            Ok(self.catalog.pack(request.repository, request.rebuild))
        };
        self.stream(caller, call, request, open)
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
