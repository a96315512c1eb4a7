//! Moves and deletions of directories under the [rules of a file system](crate::model::file_rules).

use std::collections::{HashMap, HashSet};

use braid_boxed::boxed;
use braid_tree::{ListQuery, Value, list_page};
use braid_types::{BranchName, Code, Error, FilePath, PathPrefix, Reason, RepositoryId, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use super::change::{BranchSnapshot, StructuralChange, StructuralDecision};
use super::erase::Erase;
use super::forwarded::write_files;
use super::move_objects::MoveDirectory;
use crate::model::file_rules::{Effect, Existing, FileChange};
use crate::operation::forwarding::message::ForwardedChange;
use crate::transaction::load::build_no_repository_error;

/// A change of files, decided anew with the branch held exclusively.
pub(crate) struct ChangeFiles {
    repository: RepositoryId,
    branch: BranchName,
    change: FileChange,
    prefixes: Vec<String>,
}

impl ChangeFiles {
    pub(crate) fn new(repository: RepositoryId, branch: BranchName, change: FileChange) -> Self {
        let names = change.operation.names();
        let prefixes = names.iter().flat_map(|name| [name.prefix(), name.parent().prefix()]).collect();
        Self { repository, branch, change, prefixes }
    }

    /// Adds the marker of the directory around `gone`, if nothing else is in it.
    async fn keeping_parent(
        &self,
        scene: &BranchSnapshot<'_>,
        gone: &FilePath,
        decision: StructuralDecision,
    ) -> Result<StructuralDecision> {
        let prefix = Bytes::from(gone.parent().prefix());
        let query = ListQuery { prefix: prefix.clone(), delimiter: Some("/".into()), after: None, limit: 1 };
        if prefix.is_empty()
            || list_page(&mut *scene.view.cursor_under(&scene.snapshot, &prefix), &query)
                .await?
                .next_after
                .is_some()
        {
            return Ok(decision);
        }
        Ok(with_writes(decision, vec![(gone.parent().prefix(), Some(Value::of(&self.change.marker)))]))
    }
}

fn with_writes(decision: StructuralDecision, writes: Vec<(String, Option<Value>)>) -> StructuralDecision {
    let writes: Vec<_> = writes.into_iter().map(|(path, value)| (Bytes::from(path), value)).collect();
    match decision {
        StructuralDecision::Nothing => StructuralDecision::Rewrite(writes),
        StructuralDecision::Rewrite(entries) => StructuralDecision::Rewrite([entries, writes].concat()),
        StructuralDecision::Push(layer) => StructuralDecision::Stack(writes, vec![layer]),
        StructuralDecision::Stack(entries, layers) => {
            StructuralDecision::Stack([entries, writes].concat(), layers)
        }
    }
}

#[boxed]
impl StructuralChange for ChangeFiles {
    fn directories(&self) -> Option<Vec<&[u8]>> {
        Some(self.prefixes.iter().map(String::as_bytes).collect())
    }

    fn paths(&self) -> Vec<String> {
        self.change.operation.keys().into_iter().collect()
    }

    fn forwarded(&self) -> Option<ForwardedChange> {
        write_files(self.repository, &self.change)
    }

    async fn decide(&self, scene: &BranchSnapshot<'_>) -> Result<StructuralDecision> {
        if scene.repository.id != self.repository {
            return Err(build_no_repository_error(&scene.repository.name));
        }
        match scene.effect_of(&self.change).await? {
            Effect::Missing => Ok(StructuralDecision::Nothing),
            Effect::Entries { writes, .. } => Ok(with_writes(StructuralDecision::Nothing, writes)),
            Effect::MoveDirectory { source, target, keeps_parent } => {
                scene.require_empty(&target).await?;
                let (from, to) = (PathPrefix::new(source.prefix())?, PathPrefix::new(target.prefix())?);
                let what = MoveDirectory {
                    branch: self.branch.clone(),
                    source: from,
                    destination: to,
                    overwrite: true,
                };
                let decision = what.decide(scene).await?;
                if !keeps_parent {
                    return Ok(decision);
                }
                self.keeping_parent(scene, &source, decision).await
            }
            Effect::DeleteDirectory { path, recursive, file_removal } => {
                if !recursive {
                    scene.require_empty(&path).await?;
                }
                let decision = Erase(PathPrefix::new(path.prefix())?).decide(scene).await?;
                if !file_removal.is_empty() {
                    return Ok(with_writes(decision, file_removal));
                }
                self.keeping_parent(scene, &path, decision).await
            }
        }
    }
}

impl BranchSnapshot<'_> {
    /// Decides a change of files on this state.
    pub(crate) async fn effect_of(&self, change: &FileChange) -> Result<Effect> {
        let keys = change.operation.keys();
        let mut lookups = Vec::with_capacity(keys.len());
        for key in &keys {
            lookups.push(self.view.get(&self.snapshot, key.as_bytes()));
        }
        let found = try_join_all(lookups).await?;
        let objects: HashMap<_, _> =
            keys.into_iter().zip(found).filter_map(|(key, found)| Some((key, found?.value))).collect();
        let mut paths: HashSet<_> = objects.keys().cloned().collect();
        change.operation.look_behind_file(&mut paths);
        let directories = self.view.directories(&self.snapshot, &change.operation.names(), &paths).await?;
        change.decide(&Existing { object: &|path| objects.get(path).cloned(), directories: &directories })
    }

    async fn require_empty(&self, directory: &FilePath) -> Result<()> {
        let prefix = Bytes::from(directory.prefix());
        let query = ListQuery { prefix: prefix.clone(), after: Some(prefix), limit: 1, delimiter: None };
        if list_page(&mut *self.view.cursor_under(&self.snapshot, &query.prefix), &query)
            .await?
            .items
            .is_empty()
        {
            return Ok(());
        }
        let message = format!("the directory '{directory}' is not empty");
        Err(Error::new(Code::PreconditionFailed, directory.as_str(), message)
            .with_reason(Reason::DirectoryNotEmpty))
    }
}
