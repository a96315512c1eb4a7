//! The commits that an owner sends with its reply to a merge, so that the origin need not read them.

use std::sync::Arc;

use braid_types::{CommitId, RepositoryId, RepositoryName};

use super::message::SentCommit;
use crate::context::Context;
use crate::record::commit;

/// Returns a merge commit and its source, as far as they are cached.
pub(crate) fn pick_commits_to_send(
    context: &Context,
    repository: &RepositoryName,
    merge: CommitId,
) -> Vec<SentCommit> {
    let Some(repository) = context.known_repository(repository) else { return Vec::new() };
    let cached = |id: CommitId| Some((id, context.cached_commits().get(&(repository.id, id))?));
    let merge = cached(merge);
    let source = merge.as_ref().and_then(|(_, merge)| cached(*merge.parents.get(1)?));
    let sent = merge.into_iter().chain(source).map(|(id, found)| SentCommit {
        repository_id: repository.id.as_bytes().to_vec(),
        id: id.as_bytes().to_vec(),
        row: commit::encode(&found),
    });
    sent.collect()
}

/// Caches those that have the hash which their id says. Any other is read when it is needed.
pub(super) fn cache_sent_commits(context: &Context, commits: &[SentCommit]) {
    for SentCommit { repository_id, id, row } in commits {
        if let Some(key) = RepositoryId::from_slice(repository_id).zip(CommitId::from_slice(id))
            && let Ok(verified) = commit::decode(&key.1, row)
        {
            context.cached_commits().insert(key, Arc::new(verified));
        }
    }
}
