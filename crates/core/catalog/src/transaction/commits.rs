//! Cached access to the commits of one repository. Commits are immutable.

mod guesses;
mod read_ahead;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Code, Commit, CommitId, Error, RepositoryId, Result};
use bytes::Bytes;

pub(crate) use self::read_ahead::ReadAhead;
use crate::context::Context;
use crate::graph::Commits;
use crate::record::check::{CheckKey, PreparedCommit};
use crate::record::{RepositoryRecord, commit};
use crate::transaction::load::load_row;
use crate::view::Reads;

/// Reads a repository's commits through the catalog's cache. Use one for a whole walk, so that it can [read ahead](read_ahead).
pub(crate) struct RepositoryCommits<'a> {
    context: &'a Context,
    reads: &'a dyn Reads,
    repository: RepositoryId,
    namespace: Arc<str>,
    own: ReadAhead,
    /// Takes the place of `own`.
    continued: Option<&'a ReadAhead>,
}

impl<'a> RepositoryCommits<'a> {
    pub(crate) fn new(context: &'a Context, reads: &'a dyn Reads, repository: &RepositoryRecord) -> Self {
        let namespace = Arc::clone(&repository.storage_namespace);
        Self {
            context,
            reads,
            repository: repository.id,
            namespace,
            own: ReadAhead::default(),
            continued: None,
        }
    }

    /// Continues a walk that outlives this reader.
    pub(crate) fn continuing(self, walk: &'a ReadAhead) -> Self {
        Self { continued: Some(walk), ..self }
    }

    async fn rows(&self, ids: &[CommitId]) -> Result<Vec<Option<Bytes>>> {
        let keys: Vec<_> = ids.iter().map(|id| commit::key(&self.repository, id)).collect();
        Ok(self.reads.get_many(&keys).await?)
    }
}

#[boxed]
impl Commits for RepositoryCommits<'_> {
    async fn commit(&self, id: &CommitId) -> Result<Arc<Commit>> {
        let cache = self.context.cached_commits();
        if let Some(commit) = cache.get(&(self.repository, *id)) {
            return Ok(commit);
        }
        let mut found = match self.context.parts.kv.is_remote() {
            true => self.continued.unwrap_or(&self.own).row(self, *id).await?,
            false => self.reads.get(&commit::key(&self.repository, id)).await?,
        };
        if found.is_none() {
            found = load_prepared(self.reads, &self.repository, id).await?.map(|prepared| prepared.row);
        }
        let Some(bytes) = found else {
            return Err(Error::new(Code::CommitNotFound, id.to_hex(), format!("there is no commit '{id}'")));
        };
        let commit = Arc::new(commit::decode(id, &bytes)?);
        cache.insert((self.repository, *id), Arc::clone(&commit));
        Ok(commit)
    }
}

pub(crate) async fn load_prepared(
    reads: &dyn Reads,
    repository: &RepositoryId,
    id: &CommitId,
) -> Result<Option<PreparedCommit>> {
    load_row(reads, &CheckKey::Prepared.key(repository, &[id.as_bytes()])).await
}

impl Context {
    /// Loads a single commit. A walk needs [`RepositoryCommits`].
    pub async fn load_commit(
        &self,
        reads: &dyn Reads,
        repository: &RepositoryRecord,
        id: &CommitId,
    ) -> Result<Arc<Commit>> {
        RepositoryCommits::new(self, reads, repository).commit(id).await
    }
}
