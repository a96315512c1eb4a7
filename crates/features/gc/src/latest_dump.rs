//! What a collection keeps for the latest dump in the storage namespace: the commits of its refs, and all of its
//! commits that the repository does not have. A repository lacks some if it was restored from an earlier dump, or
//! created where a deleted one was.

use std::collections::HashSet;

use braid_catalog::extend::{BRANCHES, COMMITS, Context, TAGS, read_commit, read_ref};
use braid_catalog::{RefsManifest, RepositoryRecord};
use braid_gc::{Address, Graph, Pins, Progress};
use braid_tree::{FileId, LabelledReader, Labels};
use braid_types::{Code, CommitId, Error, MetarangeId, Result};

use crate::borrowers::tree_reader;

/// The files of the commits that only the dump has. They are pinned and not counted, since counted files are deleted
/// once they are dead, even if they are older than the repository.
#[derive(Default)]
pub(super) struct LatestDump {
    pub(super) files: HashSet<FileId>,
    searched: Option<RefsManifest>,
}

impl LatestDump {
    /// Returns the commits that its branches and tags point at.
    pub(super) async fn refs(context: &Context, repository: &RepositoryRecord) -> Result<HashSet<CommitId>> {
        match context.parts.storage.refs_manifest(&repository.storage_namespace).await? {
            Some(manifest) => refs_of(context, repository, &manifest).await,
            None => Ok(HashSet::new()),
        }
    }

    /// Pins the files and the data of the commits that are not in `graph`.
    pub(super) async fn search(
        &mut self,
        context: &Context,
        repository: &RepositoryRecord,
        graph: &Graph,
        progress: &dyn Progress,
        pins: &mut Pins,
    ) -> Result<()> {
        let manifest = context.parts.storage.refs_manifest(&repository.storage_namespace).await?;
        let Some(manifest) = manifest.filter(|manifest| self.searched != Some(*manifest)) else {
            return Ok(());
        };
        let (mut commits, mut unknown) =
            (open(context, repository, manifest.commits, COMMITS).await?, Vec::new());
        while let Some(found) = commits.next().await? {
            // No restore takes an unusable commit.
            let (id, Ok(commit)) = read_commit(&found)? else { continue };
            unknown.extend(commit.metarange.filter(|_| !graph.contains_key(&id)).map(|tree| (id, tree)));
        }
        let (refs, reader) =
            (refs_of(context, repository, &manifest).await?, tree_reader(context, repository).await?);
        // A file is reported as missing only once. Commits without a ref may have been collected.
        unknown.sort_by_key(|(id, _)| !refs.contains(id));
        let mut visit =
            |address: &str| Address::parse(address).into_iter().for_each(|(_, address)| pins.insert(address));
        for (id, tree) in unknown {
            if let Some(file) = reader.visit_uploads(tree, &mut self.files, progress, &mut visit).await?
                && refs.contains(&id)
            {
                return Err(incomplete(repository, &id, file));
            }
        }
        self.searched = Some(manifest);
        Ok(())
    }
}

async fn refs_of(
    context: &Context,
    repository: &RepositoryRecord,
    manifest: &RefsManifest,
) -> Result<HashSet<CommitId>> {
    let (mut branches, mut commits) =
        (open(context, repository, manifest.branches, BRANCHES).await?, HashSet::new());
    while let Some(found) = branches.next().await? {
        commits.insert(read_ref(&found)?.1);
    }
    let mut tags = open(context, repository, manifest.tags, TAGS).await?;
    while let Some(found) = tags.next().await? {
        commits.insert(read_ref(&found)?.1);
    }
    Ok(commits)
}

async fn open(
    context: &Context,
    repository: &RepositoryRecord,
    tree: MetarangeId,
    labels: Labels,
) -> Result<LabelledReader> {
    Ok(LabelledReader::open(context.ranges(repository).await?, context.pool().clone(), tree, labels.entity)
        .await?)
}

fn incomplete(repository: &RepositoryRecord, commit: &CommitId, file: FileId) -> Error {
    let message = format!(
        "{file} of commit '{}' in the latest dump is missing: put it back, or replace the dump with `braid dump {}`",
        commit.short(),
        repository.name
    );
    Error::new(Code::Corrupt, file.to_hex(), message)
}
