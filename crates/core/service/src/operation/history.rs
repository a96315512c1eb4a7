//! Searches in history, and packs.

use braid_catalog::{Blamed, find_commits_containing, pack_commits};
use braid_packs::Fingerprint;
use braid_types::Error;
use braid_wire as wire;
use futures::{Stream, TryStreamExt};

use crate::convert;
use crate::service::Service;
use crate::service::caller::Caller;

const SUMMARY_CHARS: usize = 200;

/// Streams the commit that last changed each object under a prefix.
pub(crate) async fn blame(
    service: &Service,
    caller: &Caller,
    request: wire::Blame,
) -> Result<impl Stream<Item = Result<wire::BlameLine, Error>> + Send + use<>, Error> {
    let visibility = caller.visibility(&request.repository, &request.reference, &request.prefix);
    let lines =
        braid_catalog::blame(&service.catalog, caller, request.repository, request.reference, request.prefix);
    Ok(lines
        .try_filter(move |line| std::future::ready(visibility.visible.contains(line.path.as_str())))
        .map_ok(blame_line))
}

/// Streams the commits that have an object with this content.
pub(crate) async fn list_commits_containing(
    service: &Service,
    _: &Caller,
    request: wire::ListCommitsContaining,
) -> Result<impl Stream<Item = Result<wire::CommitInfo, Error>> + Send + use<>, Error> {
    let content = Fingerprint { size: request.size, checksum: request.checksum };
    let commits = find_commits_containing(&service.catalog, request.repository, content);
    Ok(commits.map_ok(|(id, commit)| convert::commit(id, &commit)))
}

/// Packs a repository's history.
pub(crate) async fn pack(
    service: &Service,
    _: &Caller,
    request: wire::Pack,
) -> Result<impl Stream<Item = Result<braid_types::PackProgress, Error>> + Send + use<>, Error> {
    Ok(pack_commits(&service.catalog, request.repository, request.rebuild))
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
