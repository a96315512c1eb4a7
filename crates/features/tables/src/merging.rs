//! Reading and writing the files of the tables that a merge changes.

use braid_boxed::boxed;
use braid_catalog::extend::{MergedTree, TableMerge, TableOutcome};
use braid_service::extend::resolve_upload_address;
use braid_tables::delta::{self, Checkpoints, PathChange};
use braid_tables::iceberg::{self, Merged, MergedVersion, Metadata};
use braid_tables::{Kind, MergeOptions};
use braid_types::integrity::StorageHistory;
use braid_types::{Code, Entry, Result};
use bytes::Bytes;
use futures::future::{try_join, try_join_all};
use futures::try_join;
use tokio::sync::OnceCell;

use crate::files::{TableFiles, kind_of};
use crate::folder::TableFolder;

/// Number of files that are written concurrently.
const WRITTEN_AT_ONCE: usize = 32;

/// The files and the trees of one merge.
pub(super) struct Merging<'a> {
    files: &'a TableFiles,
    merge: &'a TableMerge<'a>,
    namespace: &'a str,
    options: MergeOptions,
    history: OnceCell<StorageHistory>,
}

/// The tree of one side, as it was some commits ago.
struct SideTree<'a> {
    merging: &'a Merging<'a>,
    side: MergedTree,
    commits_ago: usize,
}

#[boxed]
impl iceberg::Files for Merging<'_> {
    async fn read(&self, uri: &str) -> Result<Bytes> {
        match self.merge.unwritten.get(uri) {
            Some(file) => Ok(file),
            None => self.files.read(self.namespace, uri).await,
        }
    }
}

fn tree(side: delta::Side) -> MergedTree {
    match side {
        delta::Side::Base => MergedTree::Base,
        delta::Side::Destination => MergedTree::Destination,
        delta::Side::Source => MergedTree::Source,
    }
}

#[boxed]
impl delta::Trees for Merging<'_> {
    fn tree(&self, side: delta::Side, commits_ago: usize) -> Box<dyn delta::Tree + '_> {
        Box::new(SideTree { merging: self, side: tree(side), commits_ago })
    }

    async fn changes(&self, side: delta::Side, prefix: &str, limit: usize) -> Result<Vec<PathChange>> {
        self.merge.changes(tree(side), prefix, limit).await
    }

    async fn losses(&self, prefix: &str, limit: usize) -> Result<Vec<PathChange>> {
        self.merge.losses(prefix, limit).await
    }
}

#[boxed]
impl delta::Tree for SideTree<'_> {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        self.merging.merge.entry(self.side, self.commits_ago, path).await
    }

    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>> {
        self.merging.merge.list(self.side, self.commits_ago, [from, until], limit).await
    }

    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes> {
        let Merging { files, merge, namespace, history, .. } = self.merging;
        if let Some(file) = merge.unwritten.get(&entry.address) {
            return Ok(file);
        }
        let history = *history.get_or_try_init(|| merge.storage_history()).await?;
        files.read_at_path(namespace, history, path, entry).await
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        &self.merging.files.checkpoints
    }
}

fn refused(reason: &str) -> Result<TableOutcome> {
    Ok(TableOutcome::Refused(reason.to_owned()))
}

impl<'a> Merging<'a> {
    pub(super) fn new(files: &'a TableFiles, merge: &'a TableMerge<'a>) -> Self {
        let TableMerge { may_combine, is_undoing, shares_changes, .. } = *merge;
        let options = MergeOptions { may_combine, is_undoing, shares_changes };
        Self {
            files,
            merge,
            namespace: &merge.repository.storage_namespace,
            options,
            history: OnceCell::new(),
        }
    }
}

#[boxed]
impl Merging<'_> {
    pub(super) async fn iceberg(&self, path: &str, entries: [Option<Entry>; 3]) -> Result<TableOutcome> {
        let ([base, ours, theirs], kinds) = (
            entries.each_ref().map(Option::as_ref),
            entries.each_ref().map(|entry| kind_of(entry.as_ref()?)),
        );
        let is_one_sided = base.map(Entry::identity) == ours.map(Entry::identity);
        let with = |is_combined, entry: Option<Entry>| {
            let by_path = if is_one_sided { theirs } else { ours };
            let changes = Vec::from_iter((entry.as_ref() != by_path).then(|| (path.to_owned(), entry)));
            Ok(TableOutcome::Merged { is_combined, changes })
        };
        match (base, ours, theirs, &kinds[1]) {
            (Some(base), Some(ours), Some(theirs), Some((kind, folder)))
                if kinds.iter().all(|kind| *kind == kinds[1]) =>
            {
                match self.next_entry(*kind, folder, [base, ours, theirs]).await {
                    Ok((is_combined, entry)) => with(is_combined, Some(entry)),
                    // No snapshot can be put on top of one that cannot be read, and a revert is how it is repaired.
                    Err(_)
                        if is_one_sided && self.options.is_undoing && self.is_damaged(*kind, ours).await =>
                    {
                        with(false, Some(theirs.clone()))
                    }
                    Err(error) => Err(error),
                }
            }
            _ if is_one_sided || !self.differ(base, ours).await? => with(false, theirs.cloned()),
            _ if !self.differ(base, theirs).await? => with(false, ours.cloned()),
            (None, ..) => refused("both sides created it"),
            (_, Some(_), Some(_), _) => refused("one side replaced it"),
            _ => refused("one side dropped or renamed it"),
        }
    }

    /// Returns the destination's next entry, and whether it has changes of both sides.
    async fn next_entry(
        &self,
        kind: Kind,
        folder: &TableFolder,
        entries: [&Entry; 3],
    ) -> Result<(bool, Entry)> {
        let ([base, ours, theirs], read) = (entries, |entry| self.metadata(kind, entry));
        let (of_ours, of_theirs, of_base) = try_join!(read(ours), read(theirs), async {
            if base == ours { Ok(None) } else { read(base).await.map(Some) }
        })?;
        let versions = [of_base.as_ref().unwrap_or(&of_ours), &of_ours, &of_theirs];
        let (stamp, uri) = (self.files.stamp(), resolve_upload_address(self.namespace, &ours.address));
        let Merged { version, is_combined } =
            iceberg::merge(self, versions, &uri, self.options, &stamp).await?;
        let previous = Entry { metadata: of_ours.merged_attributes(entries)?, ..ours.clone() };
        let entry = match version {
            MergedVersion::Source => {
                Entry { metadata: of_theirs.attributes(Some(&previous)), ..theirs.clone() }
            }
            MergedVersion::New(metadata, files) if !self.merge.is_trial => {
                let written = self.files.write_metadata((self.namespace, folder), &metadata, Some(&previous));
                try_join(written, self.write_all(files)).await?.0
            }
            MergedVersion::New(metadata, files) if self.merge.is_base => {
                let key = folder.next_metadata(Some(&previous.address), &stamp);
                let file = Bytes::from(metadata.to_file()?);
                let entry = self.files.entry_of(key.clone(), &file, &metadata, Some(&previous));
                self.merge.unwritten.insert(key, file);
                files.into_iter().for_each(|(uri, file)| self.merge.unwritten.insert(uri, file.into()));
                entry
            }
            _ => previous,
        };
        Ok((is_combined, entry))
    }

    async fn metadata(&self, kind: Kind, entry: &Entry) -> Result<Metadata> {
        match self.merge.unwritten.get(&entry.address) {
            Some(file) => Metadata::parse(kind, &file),
            None => self.files.metadata(self.namespace, kind, entry).await,
        }
    }

    /// Returns whether a side has changed more than the history of the base's table.
    async fn differ(&self, base: Option<&Entry>, side: Option<&Entry>) -> Result<bool> {
        let (Some(base), Some(side)) = (base, side) else { return Ok(true) };
        let Some((kind, _)) = kind_of(base).filter(|_| kind_of(base) == kind_of(side)) else {
            return Ok(true);
        };
        let read = |entry| self.metadata(kind, entry);
        let (old, new) = try_join!(read(base), read(side))?;
        Ok(new.attributes(Some(base)) != new.attributes(Some(side))
            || iceberg::differ(self, &old, &new).await?)
    }

    async fn is_damaged(&self, kind: Kind, entry: &Entry) -> bool {
        let read = match self.files.metadata(self.namespace, kind, entry).await {
            Ok(Metadata::Table(table)) => iceberg::measure(self, &table).await.map(drop),
            other => other.map(drop),
        };
        read.is_err_and(|error| {
            matches!(error.code(), Code::DataNotFound | Code::Corrupt | Code::InvalidArgument)
        })
    }

    async fn write_all(&self, files: Vec<(String, Vec<u8>)>) -> Result<()> {
        let files: Vec<_> = files.into_iter().map(|(uri, file)| (uri, Bytes::from(file))).collect();
        for files in files.chunks(WRITTEN_AT_ONCE) {
            let writes: Vec<_> =
                files.iter().map(|(uri, file)| self.files.write(self.namespace, uri, file.clone())).collect();
            try_join_all(writes).await?;
        }
        Ok(())
    }

    pub(super) async fn delta(&self, directory: &str) -> Result<Option<TableOutcome>> {
        let Some(merged) = delta::merge(self, directory, self.options, &self.files.stamp()).await? else {
            return Ok(None);
        };
        let mut changes = Vec::from_iter(merged.entries);
        let mut files = Vec::from_iter(merged.files);
        if self.merge.is_trial {
            for (path, file) in files.drain(..).filter(|_| self.merge.is_base) {
                let entry = self.files.unwritten_entry(&file);
                self.merge.unwritten.insert(entry.address.clone(), file);
                changes.push((path, Some(entry)));
            }
        }
        for files in files.chunks(WRITTEN_AT_ONCE) {
            let uploads: Vec<_> =
                files.iter().map(|(_, file)| self.files.upload(self.namespace, file.clone())).collect();
            for ((path, _), entry) in files.iter().zip(try_join_all(uploads).await?) {
                self.merge.register_upload(&entry).await?;
                changes.push((path.clone(), Some(entry)));
            }
        }
        Ok(Some(TableOutcome::Merged { is_combined: merged.is_combined, changes }))
    }
}
