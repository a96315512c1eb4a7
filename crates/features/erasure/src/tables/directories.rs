//! Refusing erasures in tables that are directories: Delta tables, and those of formats that Braid does not read.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use braid_boxed::boxed;
use braid_catalog::extend::DirectoryFormat;
use braid_feature_tables::get_table_files;
use braid_packs::DataVersion;
use braid_tables::delta::{FileUse, LOG, Log, table_name};
use braid_types::erasure::{DataId, DataRef};
use braid_types::{BranchName, Error, Result, inline};

use super::branches::{Branch, Branches, PAGE, cannot_erase_error};

/// Returns the paths that were written more than once. A log names a file by its path, so it proves nothing about one of those.
pub(super) fn reused_paths(versions: &[DataVersion]) -> HashSet<&str> {
    // Inline data has no address of its own.
    let file = |version: &'_ DataVersion| {
        (version.address.clone(), (version.address == inline::PREFIX).then(|| version.checksum.clone()))
    };
    let mut first = HashMap::new();
    let reused = versions
        .iter()
        .filter(|version| *first.entry(&version.path).or_insert_with(|| file(version)) != file(version));
    reused.map(|version| version.path.as_str()).collect()
}

fn sorted_paths<'a>(versions: impl Iterator<Item = &'a DataVersion>) -> Vec<&'a str> {
    Vec::from_iter(versions.map(|version| version.path.as_str()).collect::<BTreeSet<_>>())
}

/// Returns the sorted paths that begin with a prefix.
fn under<'a>(paths: &'a [&'a str], prefix: &str) -> &'a [&'a str] {
    let rest = &paths[paths.partition_point(|path| *path < prefix)..];
    &rest[..rest.partition_point(|path| path.starts_with(prefix))]
}

#[boxed]
impl Branches<'_> {
    pub(super) async fn refuse_needed_in_directories(&self, planned: &[DataVersion]) -> Result<()> {
        let readable = || planned.iter().filter(|version| !self.is_erased(version));
        let ids: HashSet<_> = readable().map(|version| self.data_of(version).id()).collect();
        let (paths, reused) = (sorted_paths(readable()), reused_paths(planned));
        // By directory, the files of which the log of a branch that has them says nothing.
        let mut unnamed: BTreeMap<String, BTreeMap<String, BranchName>> = BTreeMap::new();
        for name in self.names().await? {
            let Some(branch) = self.open(&name).await? else { continue };
            let tables = branch.lookup.tables_around(&paths).await?;
            for (directory, format) in tables.iter().cloned() {
                let mut present =
                    self.present(&branch, under(&paths, &directory).iter().copied().collect()).await?;
                present.retain(|(_, id)| ids.contains(id));
                let paths: Vec<_> = present.iter().map(|(path, _)| path.as_str()).collect();
                for (path, usage) in
                    paths.iter().zip(self.refuse_needed_in(&branch, &directory, format, &paths).await?)
                {
                    // The innermost table must prove it.
                    if tables
                        .iter()
                        .any(|(inner, _)| inner.len() > directory.len() && path.starts_with(inner))
                    {
                        continue;
                    }
                    if reused.contains(path) {
                        return Err(self.unproved(path, &directory, &name));
                    }
                    if usage.is_none() {
                        unnamed
                            .entry(directory.clone())
                            .or_default()
                            .insert((*path).to_owned(), name.clone());
                    }
                }
            }
        }
        for (directory, files) in &unnamed {
            let paths = files.keys().map(String::as_str).collect();
            let published = self.search_logs([directory.as_str()].into(), &paths).await?.published;
            if let Some((path, branch)) = files.iter().find(|(path, _)| !published.contains(*path)) {
                return Err(self.unproved(path, directory, branch));
            }
        }
        Ok(())
    }

    fn unproved(&self, path: &str, directory: &str, branch: &BranchName) -> Error {
        let reason = format!(
            "it is in the directory of the {}, and nothing shows that it is history, so it may be part of a write in progress. \
             Remove it from that branch and commit",
            self.describe(table_name(directory), branch)
        );
        cannot_erase_error(path, &reason)
    }

    /// Returns what the log says about the paths, unless the table needs one of them.
    async fn refuse_needed_in(
        &self,
        branch: &Branch<'_>,
        directory: &str,
        format: DirectoryFormat,
        paths: &[&str],
    ) -> Result<Vec<Option<FileUse>>> {
        let Some(first) = paths.first() else { return Ok(Vec::new()) };
        let table = self.describe(table_name(directory), &branch.name);
        if let DirectoryFormat::Other(format) = format {
            let reason = format!(
                "it is in the {format} {table}, and Braid cannot tell which files that needs. Delete the rows with the table's \
                 engine, let it clean up old files on each branch, and commit. Then erase those files by their paths"
            );
            return Err(cannot_erase_error(first, &reason));
        }
        let way_out = self.way_out(table_name(directory));
        if let Some(path) = under(paths, &[directory, LOG].concat()).first() {
            let reason = format!(
                "it is in the log of the {table}. Write a checkpoint, let the engine clean up the log, remove older files that it has \
                 left there, and commit"
            );
            return Err(cannot_erase_error(path, &reason));
        }
        let uses = self.uses(branch, directory, paths).await?.unwrap_or_default();
        match uses.iter().position(|usage| *usage >= Some(FileUse::Needed)) {
            Some(index) => Err(cannot_erase_error(paths[index], &format!("the {table} needs it. {way_out}"))),
            None => Ok(uses),
        }
    }

    pub(super) async fn refuse_broken_in_directories(&self, planned: &[DataVersion]) -> Result<()> {
        let paths = sorted_paths(planned.iter());
        for name in self.names().await? {
            let Some(branch) = self.open(&name).await? else { continue };
            for (directory, format) in branch.lookup.tables_around(&paths).await? {
                if format == DirectoryFormat::Delta
                    && let Some(need) = get_table_files(self.service)
                        .delta_needs(self.namespace(), &branch, &directory)
                        .await?
                        .pop_first()
                {
                    return Err(self.broken(table_name(&directory), &name, need));
                }
            }
        }
        Ok(())
    }

    /// Returns what a Delta table says about each of the sorted paths; `None` if the branch has no such table.
    pub(super) async fn uses(
        &self,
        branch: &Branch<'_>,
        directory: &str,
        paths: &[&str],
    ) -> Result<Option<Vec<Option<FileUse>>>> {
        let Some(log) = Log::open(branch, directory).await? else { return Ok(None) };
        let mut uses = vec![None; paths.len()];
        log.for_each_file(&mut |path, usage| {
            if let Ok(index) = paths.binary_search_by(|known| (*known).cmp(path)) {
                uses[index] = Some(usage).max(uses[index]);
            }
        })
        .await
        .map_err(|error| self.unreadable(table_name(directory), &branch.name, error))?;
        Ok(Some(uses))
    }

    /// Returns the data that a branch has at these paths, in order.
    pub(super) async fn present(
        &self,
        branch: &Branch<'_>,
        paths: BTreeSet<&str>,
    ) -> Result<Vec<(String, DataId)>> {
        let mut left = paths;
        let mut present = Vec::new();
        while let Some((first, last)) = left.first().zip(left.last()) {
            let page = branch.lookup.entries_between(first, &format!("{last}\0"), PAGE).await?;
            for (path, entry) in &page {
                if left.remove(path.as_str()) {
                    present.push((path.clone(), DataRef::of(self.namespace(), entry).id()));
                }
            }
            left = page.get(PAGE - 1).map(|(end, _)| left.split_off(end.as_str())).unwrap_or_default();
        }
        Ok(present)
    }
}
