//! Which erased files a version of a table needs. Of a table that cannot be read for another reason, none are known.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_catalog::extend::{CommitFiles, ErasedNeed};
use braid_policy::PathFilter;
use braid_service::Service;
use braid_tables::delta::{FileUse, LOG, Log, Tree, for_each_mention};
use braid_tables::iceberg::{self, Metadata, TableMetadata};
use braid_tables::{Kind, is_out_of_memory};
use braid_types::erasure::{DataRef, Tombstone};
use braid_types::integrity::StorageHistory;
use braid_types::{Entry, Reason, Result};
use futures::future::try_join_all;

use crate::commit_tree::CommitTree;
use crate::files::{TableFiles, get_table_files, kind_of};
use crate::folder::Owner;
use crate::named_files::READ_AT_ONCE;

/// Number of objects that are listed at once.
const PAGE: usize = 1000;

/// Erased files by their paths or URIs.
pub(crate) type ErasedFiles = BTreeMap<String, Tombstone>;

fn unless_damaged<T: Default>(read: Result<T>) -> Result<T> {
    match read {
        Err(error) if !error.is_retryable() && !is_out_of_memory(&error) => Ok(T::default()),
        read => read,
    }
}

#[boxed]
impl TableFiles {
    /// Returns a file that the table at a path or in a directory needs in the second commit, and not in the first.
    pub(super) async fn new_need(
        &self,
        table: &str,
        commits: [&CommitFiles; 2],
        history: StorageHistory,
    ) -> Result<Option<(String, Tombstone)>> {
        let namespace = commits[1].namespace();
        if table.is_empty() || table.ends_with('/') {
            let [before, after] = commits.map(|commit| CommitTree { commit, files: self, history });
            if unless_damaged(self.has_only_harmless_versions(&before, &after, table).await)? {
                return Ok(None);
            }
            let mut needs = self.delta_needs(namespace, &after, table).await?;
            if !needs.is_empty() {
                let known = self.delta_needs(namespace, &before, table).await?;
                needs.retain(|path, _| !known.contains_key(path));
            }
            return Ok(needs.pop_first());
        }
        let (before, after) =
            (self.table_at(commits[0], table).await?, self.table_at(commits[1], table).await?);
        let Some(after) = after.as_ref().and_then(Metadata::table) else { return Ok(None) };
        self.new_iceberg_need(namespace, before.as_ref().and_then(Metadata::table), after).await
    }

    async fn table_at(&self, commit: &CommitFiles, path: &str) -> Result<Option<Metadata>> {
        let is_table = |entry: &Entry| matches!(kind_of(entry), Some((Kind::Table, _)));
        let Some(entry) = commit.entry(path).await?.filter(is_table) else { return Ok(None) };
        unless_damaged(self.metadata(commit.namespace(), Kind::Table, &entry).await.map(Some))
    }

    /// Returns whether a Delta table has only gained files, and versions that name no erased one. That is the usual change, and
    /// spares a replay of the log.
    async fn has_only_harmless_versions(
        &self,
        before: &CommitTree<'_>,
        after: &CommitTree<'_>,
        directory: &str,
    ) -> Result<bool> {
        let (log, erased) = ([directory, LOG].concat(), self.namespaces.erased());
        let is_erased = |entry: &Entry| erased.find(DataRef::of(after.commit.namespace(), entry)).is_some();
        if Log::open(before, directory).await?.is_none() {
            return Ok(false);
        }
        let (mut written, mut named) = (HashSet::new(), BTreeSet::new());
        let mut changes = before.commit.diff_with_addresses(after.commit, directory);
        while let Some([old, new]) = changes.next().await? {
            let is_hint = |path: &str| path.ends_with("/_last_checkpoint");
            if old.is_some_and(|old| old.path.as_str().starts_with(&log) && !is_hint(old.path.as_str()))
                || new.as_ref().is_some_and(|new| is_erased(&new.entry))
            {
                return Ok(false);
            }
            let Some(new) = new else { continue };
            let path = new.path.as_str();
            if path.starts_with(&log) && path.ends_with(".json") {
                let version = after.read(path, &new.entry).await?;
                for_each_mention(
                    &self.checkpoints,
                    directory,
                    path,
                    &new.entry.address,
                    version,
                    &mut |mention| {
                        _ = named.insert(mention.path.to_owned());
                    },
                )
                .await?;
            }
            written.insert(path.to_owned());
        }
        for path in named.iter().filter(|path| !written.contains(*path)) {
            if after.commit.entry(path).await?.as_ref().is_some_and(is_erased) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns the erased files that the current version of a Delta table needs, which may be those of its log.
    pub async fn delta_needs(
        &self,
        namespace: &str,
        tree: &dyn Tree,
        directory: &str,
    ) -> Result<ErasedFiles> {
        let (erased, mut files) = (self.namespaces.erased(), ErasedFiles::new());
        let (mut from, until) = (directory.to_owned(), format!("{directory}{}", char::MAX));
        loop {
            let page = tree.list(&from, &until, PAGE).await?;
            for (path, entry) in &page {
                files.extend(
                    erased.find(DataRef::of(namespace, entry)).map(|tombstone| (path.clone(), tombstone)),
                );
            }
            let Some((last, _)) = page.get(PAGE - 1) else { break };
            from = format!("{last}\0");
        }
        let mut needs = ErasedFiles::new();
        if !files.is_empty()
            && let Some(log) = Log::open(tree, directory).await?
        {
            let mut note = |path: &str, usage| {
                if usage >= FileUse::Needed {
                    needs.extend(files.remove_entry(path));
                }
            };
            match log.for_each_file(&mut note).await {
                Err(error) if error.reason() == Some(Reason::Erased) => {
                    needs.extend(files.remove_entry(error.subject()));
                }
                read => unless_damaged(read)?,
            }
        }
        Ok(needs)
    }

    /// Returns an erased file at the heads of an Iceberg table that an earlier version did not need. Only new manifests are read.
    pub async fn new_iceberg_need(
        &self,
        namespace: &str,
        before: Option<&TableMetadata>,
        after: &TableMetadata,
    ) -> Result<Option<(String, Tombstone)>> {
        let (old, new) = (
            self.live_manifests(namespace, before).await?,
            self.live_manifests(namespace, Some(after)).await?,
        );
        let mut needs = self.erased_in(namespace, new.difference(&old).collect()).await?;
        if !needs.is_empty() {
            let known = self.erased_in(namespace, old.iter().collect()).await?;
            needs.retain(|uri, _| !known.contains_key(uri));
        }
        Ok(needs.pop_first())
    }

    async fn live_manifests(
        &self,
        namespace: &str,
        table: Option<&TableMetadata>,
    ) -> Result<BTreeSet<String>> {
        let mut manifests = BTreeSet::new();
        let Some(table) = table else { return Ok(manifests) };
        for (head, list) in unless_damaged(table.heads())? {
            if head.is_live() {
                let listed = self.manifests_in(namespace, table, list).await?;
                manifests.extend(listed.into_iter().map(|(uri, _)| uri).filter(|uri| table.owns(uri)));
            }
        }
        Ok(manifests)
    }

    async fn erased_in(&self, namespace: &str, manifests: Vec<&String>) -> Result<ErasedFiles> {
        let mut erased = ErasedFiles::new();
        for group in manifests.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = group.iter().map(|uri| self.files_in(namespace, uri)).collect();
            for uri in try_join_all(reads).await?.into_iter().flatten() {
                erased.extend(self.tombstone(namespace, &uri).map(|tombstone| (uri, tombstone)));
            }
        }
        Ok(erased)
    }

    async fn files_in(&self, namespace: &str, manifest: &str) -> Result<Vec<String>> {
        unless_damaged(self.read(namespace, manifest).await.and_then(|file| iceberg::data_files(&file)))
    }
}

/// Refuses a version from the Iceberg catalog that would need an erased file.
#[boxed]
pub(super) async fn refuse_erased_need(
    service: &Service,
    (_, repository, branch, name): Owner<'_>,
    before: Option<&Metadata>,
    after: &Metadata,
) -> Result<()> {
    let namespace = &*repository.storage_namespace;
    let Some(after) = after.table().filter(|_| service.namespaces.erased().concerns(namespace)) else {
        return Ok(());
    };
    let need =
        get_table_files(service).new_iceberg_need(namespace, before.and_then(Metadata::table), after).await?;
    let Some((file, tombstone)) = need else { return Ok(()) };
    Err(ErasedNeed { table: name.path().to_string(), file, tombstone }.refusal(branch, &PathFilter::ALL))
}
