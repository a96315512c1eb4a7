//! Checks of branches, tags and the reflog: their records must be readable, and their commits must exist.

use std::sync::Arc;

use braid_catalog::extend::{BranchRecord, ReflogRecord, record};
use braid_kv::{KeyRange, ScanOptions, Snapshot};
use braid_types::{BranchName, CommitId, RefKind, Result, TagName};
use bytes::Bytes;

use super::records::StoredCommitState;
use super::{FaultPlace, Fsck};

/// Number of refs read at once.
const REFS_AT_ONCE: usize = 100;

/// Refs that are still to be read: branches, then tags, then the entries of the reflog.
#[derive(Default)]
pub(super) struct Refs {
    kind: Kind,
    /// The key of the last one that was read.
    after: Option<Bytes>,
}

#[derive(Clone, Copy, Default)]
enum Kind {
    #[default]
    Branches,
    Tags,
    Reflog,
}

impl Kind {
    /// Returns the commit that the row of a branch or a tag names, if the row can be read.
    fn decode_head(self, row: &[u8]) -> Option<CommitId> {
        match self {
            Self::Branches => BranchRecord::decode(row).ok().map(|branch| branch.head),
            Self::Tags => record::tag::decode(row).ok(),
            Self::Reflog => None,
        }
    }
}

impl Refs {
    fn range(&self, fsck: &Fsck) -> KeyRange {
        let repository = &fsck.records.repository.id;
        let all = match self.kind {
            Kind::Branches => record::branch::range(repository, ""),
            Kind::Tags => record::tag::range(repository, ""),
            Kind::Reflog => record::reflog::all_refs_range(repository),
        };
        match &self.after {
            Some(after) => all.after(after),
            None => all,
        }
    }

    /// Returns the refs left after a page that ended with the key `last`.
    fn behind(self, last: Option<Bytes>) -> Option<Self> {
        match (last, self.kind) {
            (Some(last), kind) => Some(Self { kind, after: Some(last) }),
            (None, Kind::Branches) => Some(Self { kind: Kind::Tags, after: None }),
            (None, Kind::Tags) => Some(Self { kind: Kind::Reflog, after: None }),
            (None, Kind::Reflog) => None,
        }
    }
}

impl Fsck {
    /// Reads a batch of `refs` and queues their targets for checking. The rest is left for later.
    pub(super) async fn read_refs(&mut self, refs: Refs) -> Result<()> {
        let snapshot = self.records.context.snapshot().await?;
        let rows = snapshot.scan(&refs.range(self), ScanOptions::first(REFS_AT_ONCE)).await?;
        let heads: Vec<_> = rows.iter().filter_map(|(_, row)| refs.kind.decode_head(row)).collect();
        self.records.read_with_parents(&snapshot, &heads).await?;
        match refs.kind {
            Kind::Branches => {
                for (key, value) in &rows {
                    self.read_branch(&snapshot, key, value).await?;
                }
            }
            Kind::Tags => {
                for (key, value) in &rows {
                    self.read_tag(&snapshot, key, value).await?;
                }
            }
            Kind::Reflog => self.read_reflog(&snapshot, &rows).await?,
        }
        self.refs = refs.behind(rows.into_iter().last().map(|(key, _)| key));
        Ok(())
    }

    async fn read_branch(&mut self, snapshot: &Arc<dyn Snapshot>, key: &[u8], value: &[u8]) -> Result<()> {
        let name = record::branch::parse_key(&self.records.repository.id, key)?;
        let place = FaultPlace::Branch(name.clone());
        match BranchRecord::decode(value) {
            Ok(branch) => {
                self.trees.add(branch.base, name.as_str());
                for tree in branch.layer_trees() {
                    self.trees.add(Some(tree), name.as_str());
                }
                self.take_head(snapshot, place, name.as_str(), branch.head).await
            }
            Err(error) => {
                self.tell_of(place, error.message().to_owned());
                Ok(())
            }
        }
    }

    async fn read_tag(&mut self, snapshot: &Arc<dyn Snapshot>, key: &[u8], value: &[u8]) -> Result<()> {
        let name = record::tag::parse_key(&self.records.repository.id, key)?;
        let place = FaultPlace::Tag(name.clone());
        match record::tag::decode(value) {
            Ok(commit) => self.take_head(snapshot, place, name.as_str(), commit).await,
            Err(error) => {
                self.tell_of(place, error.message().to_owned());
                Ok(())
            }
        }
    }

    /// Checks that entries can be read, and that the commits which they left exist. Those may have expired, so their trees are
    /// not checked.
    async fn read_reflog(&mut self, snapshot: &Arc<dyn Snapshot>, rows: &[(Bytes, Bytes)]) -> Result<()> {
        let repository = self.records.repository.id;
        let mut left = Vec::new();
        for (key, row) in rows {
            let name = record::reflog::parse_name(&repository, key)?;
            match ReflogRecord::decode(row) {
                Ok(ReflogRecord { entry, .. }) => {
                    left.extend(entry.before.map(|commit| (name, entry.kind, commit)));
                }
                Err(error) => self.tell_of(place_of(name, RefKind::Branch)?, error.message().to_owned()),
            }
        }
        left.retain(|(.., commit)| !self.records.is_intact(commit));
        let keys: Vec<_> = left.iter().map(|(.., commit)| record::commit::key(&repository, commit)).collect();
        for ((name, kind, commit), row) in left.into_iter().zip(snapshot.get_many(&keys).await?) {
            if row.is_none()
                && matches!(self.records.commit(snapshot, &commit).await?, StoredCommitState::Missing)
            {
                self.tell_of(
                    place_of(name, kind)?,
                    format!("the commit '{commit}' of its reflog is missing"),
                );
            }
        }
        Ok(())
    }

    async fn take_head(
        &mut self,
        snapshot: &Arc<dyn Snapshot>,
        place: FaultPlace,
        name: &str,
        commit: CommitId,
    ) -> Result<()> {
        match self.records.commit(snapshot, &commit).await? {
            StoredCommitState::Missing => self.tell_of(place, format!("its commit '{commit}' is missing")),
            StoredCommitState::Sound(_)
            | StoredCommitState::Checked { .. }
            | StoredCommitState::Damaged(_) => self.graph.add_named(commit, name),
        }
        Ok(())
    }
}

/// Returns the place of a fault in the reflog. A name that no branch can have is a tag's.
fn place_of(name: &str, kind: RefKind) -> Result<FaultPlace> {
    match BranchName::new(name) {
        Ok(branch) if kind == RefKind::Branch => Ok(FaultPlace::Branch(branch)),
        _ => TagName::new(name).map(FaultPlace::Tag),
    }
}
