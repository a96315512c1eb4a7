//! Erasures in tables that are directories: Delta tables, and those of formats that Braid does not read.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_catalog::{DataVersion, DirectoryFormat, UnitPatterns};
use braid_tables::delta::{FileUse, LOG, Log, table_name};
use braid_types::erasure::{DataId, DataRef};
use braid_types::{BranchName, Error, ObjectPath, RefExpression, Result};

use super::branches::{Branch, Branches, PAGE, refused};
use super::{HistoricFiles, not_a_table};

const CHANGE_DATA: &str = "_change_data/";

/// Returns whether a path within a table's directory is that of a data file, a change data file or a deletion vector.
fn is_data_file(inside: &str) -> bool {
    let inside = inside.strip_prefix(CHANGE_DATA).unwrap_or(inside);
    // The directory of a partition has a `=`.
    let is_hidden = |part: &str| part.starts_with(['_', '.']) && !part.contains('=');
    let name = inside.rsplit('/').next().unwrap_or_default();
    let is_vector = name.starts_with("deletion_vector_") && name.ends_with(".bin");
    (name.ends_with(".parquet") || is_vector) && !inside.split('/').any(is_hidden)
}

/// Returns the versions of a Delta table's data files, without those of tables inside it.
fn data_files(directory: &str, mut versions: Vec<DataVersion>) -> Result<Vec<DataVersion>> {
    let paths = || versions.iter().filter_map(|version| version.path.strip_prefix(directory));
    if !paths().any(|inside| inside.starts_with(LOG)) {
        return Err(not_a_table(table_name(directory)));
    }
    let no_patterns = UnitPatterns::default();
    let nested: HashSet<_> =
        paths().filter_map(|inside| no_patterns.whole_directory_of(inside)).map(str::to_owned).collect();
    let is_nested =
        |inside: &str| inside.match_indices('/').any(|(slash, _)| nested.contains(&inside[..=slash]));
    versions.retain(|version| {
        version.path.strip_prefix(directory).is_some_and(|inside| is_data_file(inside) && !is_nested(inside))
    });
    Ok(versions)
}

/// Returns the sorted paths that begin with a prefix.
fn under<'a>(paths: &'a [&'a str], prefix: &str) -> &'a [&'a str] {
    let rest = &paths[paths.partition_point(|path| *path < prefix)..];
    &rest[..rest.partition_point(|path| path.starts_with(prefix))]
}

#[boxed]
impl Branches<'_> {
    /// Returns whether a planned version is in the directory of a table.
    pub(super) async fn refuse_needed_in_directories(
        &self,
        planned: &[DataVersion],
        on_branches: &[(BranchName, Vec<usize>)],
    ) -> Result<bool> {
        let mut is_in_table = false;
        for (name, indexes) in on_branches {
            let mut paths: Vec<_> = indexes
                .iter()
                .map(|index| &planned[*index])
                .filter(|version| !self.is_erased(version))
                .map(|version| version.path.as_str())
                .collect();
            paths.sort_unstable();
            if !paths.is_empty()
                && let Some(branch) = self.open(name).await?
            {
                for (directory, format) in branch.lookup.tables_around(&paths).await? {
                    self.refuse_needed_in(&branch, &directory, format, under(&paths, &directory)).await?;
                    is_in_table = true;
                }
            }
        }
        if !is_in_table && let Some(branch) = self.open(&self.repository.default_branch).await? {
            let paths: Vec<_> = planned.iter().map(|version| version.path.as_str()).collect();
            is_in_table = !branch.lookup.tables_around(&paths).await?.is_empty();
        }
        Ok(is_in_table)
    }

    /// Does the same without being told which branches have the versions.
    pub(super) async fn refuse_needed_in_all_directories(&self, planned: &[DataVersion]) -> Result<()> {
        let readable = || planned.iter().filter(|version| !self.is_erased(version));
        let ids: HashSet<_> = readable().map(|version| self.data_of(version).id()).collect();
        let mut paths: Vec<_> = readable().map(|version| version.path.as_str()).collect();
        paths.sort_unstable();
        for name in self.names().await? {
            let Some(branch) = self.open(&name).await? else { continue };
            for (directory, format) in branch.lookup.tables_around(&paths).await? {
                let mut present =
                    self.present(&branch, under(&paths, &directory).iter().copied().collect()).await?;
                present.retain(|(_, id)| ids.contains(id));
                if !present.is_empty() {
                    let paths: Vec<_> = present.iter().map(|(path, _)| path.as_str()).collect();
                    self.refuse_needed_in(&branch, &directory, format, &paths).await?;
                }
            }
        }
        Ok(())
    }

    async fn refuse_needed_in(
        &self,
        branch: &Branch<'_>,
        directory: &str,
        format: DirectoryFormat,
        paths: &[&str],
    ) -> Result<()> {
        let table = self.describe(table_name(directory), &branch.name);
        if let DirectoryFormat::Other(format) = format {
            let reason = format!(
                "it is in the {format} {table}, and Braid cannot tell which files that needs. Delete the rows with the table's \
                 engine, let it clean up old files on each branch, and commit. Then erase those files by their paths"
            );
            return paths.first().map_or(Ok(()), |path| Err(refused(path, &reason)));
        }
        let way_out = self.way_out(table_name(directory));
        if let Some(path) = under(paths, &[directory, LOG].concat()).first() {
            let reason =
                format!("it is in the log of the {table}, which must first clean it away. {way_out}");
            return Err(refused(path, &reason));
        }
        let uses = self.uses(branch, directory, paths).await?.unwrap_or_default();
        match uses.iter().position(|usage| *usage == Some(FileUse::Needed)) {
            Some(index) => Err(refused(paths[index], &format!("the {table} needs it. {way_out}"))),
            None => Ok(()),
        }
    }

    /// Returns what a Delta table says about each of the sorted paths; `None` if the branch has no such table.
    async fn uses(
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

    pub(super) async fn historic_delta_files(
        &self,
        directory: &str,
        versions: Vec<DataVersion>,
    ) -> Result<HistoricFiles> {
        let mut files = data_files(directory, versions)?;
        let mut other_branches = BTreeSet::new();
        let mut doubts = BTreeMap::new();
        for name in self.names().await? {
            if let Some(branch) = self.open(&name).await? {
                let needed = self.needed_among(&branch, directory, &files, &mut doubts).await?;
                if !needed.is_empty() {
                    files.retain(|file| !needed.contains(&self.data_of(file).id()));
                    other_branches.extend((name != self.repository.default_branch).then(|| name.clone()));
                }
            }
        }
        match files.iter().find_map(|file| Some((file, doubts.get(&self.data_of(file).id())?))) {
            Some((file, branch)) => Err(self.doubtful(&file.path, directory, branch)),
            None => Ok(HistoricFiles { files, other_branches }),
        }
    }

    fn doubtful(&self, path: &str, directory: &str, branch: &BranchName) -> Error {
        let reason = format!(
            "it is in no version of the {}, so it may be a plain file or part of a write in progress. Wait for the writer and \
             commit, or remove the file from that branch",
            self.describe(table_name(directory), branch)
        );
        refused(path, &reason)
    }

    /// Returns the files that a branch needs. Those that it has, and that may not be history, are added to `doubts`.
    async fn needed_among(
        &self,
        branch: &Branch<'_>,
        directory: &str,
        files: &[DataVersion],
        doubts: &mut BTreeMap<DataId, BranchName>,
    ) -> Result<HashSet<DataId>> {
        let paths = files.iter().map(|file| file.path.as_str()).collect();
        let present = self.present(branch, paths).await?;
        let mut needed = HashSet::new();
        if present.is_empty() {
            return Ok(needed);
        }
        let paths: Vec<_> = present.iter().map(|(path, _)| path.as_str()).collect();
        let Some(uses) = self.uses(branch, directory, &paths).await? else {
            doubts.extend(present.iter().map(|(_, id)| (*id, branch.name.clone())));
            return Ok(needed);
        };
        let mut unnamed = Vec::new();
        for ((path, id), usage) in present.into_iter().zip(uses) {
            match usage {
                Some(FileUse::Needed) => _ = needed.insert(id),
                None if !path[directory.len()..].starts_with(CHANGE_DATA) => unnamed.push((path, id)),
                _ => {}
            }
        }
        // A committed file may lack a tombstone because that has expired.
        let head = RefExpression::parse(&format!("{}@", branch.name))?;
        for unnamed in unnamed.chunks(PAGE) {
            let paths = unnamed
                .iter()
                .map(|(path, _)| ObjectPath::existing(path.as_str()))
                .collect::<Result<Vec<_>>>()?;
            let committed = self.service.catalog.stat_many(&self.repository.name, &head, &paths).await?;
            let new = unnamed.iter().zip(committed).filter(|(_, committed)| committed.is_none());
            doubts.extend(new.map(|((_, id), _)| (*id, branch.name.clone())));
        }
        Ok(needed)
    }

    /// Returns the data that a branch has at these paths, in order.
    async fn present(&self, branch: &Branch<'_>, paths: BTreeSet<&str>) -> Result<Vec<(String, DataId)>> {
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

#[cfg(test)]
mod tests {
    use super::*;

    fn selected(paths: &[&str]) -> Result<Vec<String>> {
        let version = |path| DataVersion {
            path: format!("t/{path}"),
            address: String::new(),
            size: 1,
            checksum: String::new(),
        };
        let files = data_files("t/", paths.iter().map(version).collect())?;
        Ok(files.iter().map(|file| file.path["t/".len()..].to_owned()).collect())
    }

    #[test]
    fn a_table_selects_only_its_own_data_files() {
        let own =
            ["a.parquet", "_day=1/a.parquet", "_change_data/day=1/a.parquet", "ab/deletion_vector_1.bin"];
        let others = [
            "README.md",
            "model.bin",
            "_delta_log/1.checkpoint.parquet",
            "_checkpoints/a.parquet",
            "inner/_delta_log/1.json",
            "inner/day=1/a.parquet",
            "hudi/.hoodie/1.commit",
            "hudi/a.parquet",
        ];
        assert_eq!(selected(&[&own[..], &others[..]].concat()).unwrap(), own);
    }

    #[test]
    fn a_directory_that_never_had_a_log_is_no_table() {
        assert!(
            selected(&["a.parquet", "inner/_delta_log/1.json"])
                .unwrap_err()
                .message()
                .contains("no table 't/'")
        );
    }
}
