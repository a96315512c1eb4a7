//! Which files in the directory of a Delta table are history.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use braid_boxed::boxed;
use braid_catalog::extend::DirectoryFormat;
use braid_packs::DataVersion;
use braid_tables::delta::{FileUse, LOG, table_name};
use braid_types::erasure::DataId;
use braid_types::{BranchName, Result};

use super::branches::{Branch, Branches};
use super::directories::reused_paths;
use super::{HistoricFiles, not_a_table};
use crate::remnants::Remnant;

const UNPUBLISHED: &str =
    "No version of the table has had it, so it may be a plain file or part of a write in progress";

/// What the branches make of the files.
#[derive(Default)]
struct Uses<'a> {
    needed: HashSet<DataId>,
    /// The paths that the default branch needs, and those that another has removed.
    current: HashSet<&'a str>,
    removed_elsewhere: HashSet<&'a str>,
    /// Why a branch may need a file, although its log does not say so.
    doubts: HashMap<DataId, String>,
    differing: BTreeSet<BranchName>,
    partly_hidden: BTreeMap<&'a str, BranchName>,
}

/// The files of one table, with their sorted paths.
struct Files<'a> {
    directory: &'a str,
    paths: Vec<&'a str>,
    reused: HashSet<&'a str>,
}

#[boxed]
impl Branches<'_> {
    pub(super) async fn historic_delta_files(
        &self,
        directory: &str,
        versions: Vec<DataVersion>,
    ) -> Result<HistoricFiles> {
        let (table, log) = (table_name(directory), [directory, LOG].concat());
        let (logs, versions): (Vec<_>, Vec<_>) =
            versions.into_iter().partition(|file| file.path.starts_with(&log));
        if logs.is_empty() {
            return Err(not_a_table(table));
        }
        let paths: BTreeSet<_> = versions.iter().map(|file| file.path.as_str()).collect();
        let published = self.search_logs([directory].into(), &paths).await?.published;
        let files = Files { directory, paths: Vec::from_iter(paths), reused: reused_paths(&versions) };
        let mut uses = Uses::default();
        for name in self.names().await? {
            if let Some(branch) = self.open(&name).await? {
                self.add_uses(&branch, &files, &mut uses).await?;
            }
        }
        if !uses.current.is_disjoint(&uses.removed_elsewhere) {
            uses.differing.insert(self.repository.default_branch.clone());
        }
        let (mut historic, mut unproved) = (Vec::new(), Vec::new());
        // An erasure takes equal uploads at one path together, so they stay together.
        let content = |file: &'_ DataVersion| (file.path.clone(), file.size, file.checksum.clone());
        let (mut needed, mut doubts) = (HashSet::new(), HashMap::new());
        for file in &versions {
            let id = self.data_of(file).id();
            needed.extend(uses.needed.contains(&id).then(|| content(file)));
            doubts.extend(uses.doubts.get(&id).map(|why| (content(file), why.as_str())));
        }
        for file in versions.iter().filter(|file| !needed.contains(&content(file))) {
            let doubt = doubts.get(&content(file)).copied();
            match doubt.or((!published.contains(&file.path)).then_some(UNPUBLISHED)) {
                Some(why) if !self.is_erased(file) => unproved.push((file, why)),
                _ => historic.push(file.clone()),
            }
        }
        let taken: HashSet<_> = historic.iter().map(|file| self.data_of(file).id()).collect();
        unproved.retain(|(file, _)| !taken.contains(&self.data_of(file).id()));
        let mut kept: Vec<_> =
            uses.partly_hidden.iter().map(|(path, branch)| self.hidden_rows(path, table, branch)).collect();
        kept.extend(uses.differing.iter().map(|branch| self.differing(table, branch, None)));
        for (DataVersion { path, address, .. }, why) in unproved {
            let what = format!(
                "{why}. If it has the rows, remove it from each branch, commit, and run: {}",
                self.command_for(path)
            );
            kept.push(Remnant::unknown("table_file", path, &what).in_file(address));
        }
        Ok(HistoricFiles { files: historic, kept })
    }

    async fn add_uses<'f>(&self, branch: &Branch<'_>, files: &Files<'f>, uses: &mut Uses<'f>) -> Result<()> {
        let Files { directory, paths, reused } = files;
        let present = self.present(branch, paths.iter().copied().collect()).await?;
        if present.is_empty() {
            return Ok(());
        }
        let (name, is_default) = (&branch.name, branch.name == self.repository.default_branch);
        let Some(in_log) = self.uses(branch, directory, paths).await? else {
            let why = format!("Branch '{name}' has it without the table's log");
            uses.doubts.extend(present.into_iter().map(|(_, id)| (id, why.clone())));
            return Ok(());
        };
        if !is_default {
            let removed = paths.iter().zip(&in_log).filter(|(_, usage)| **usage == Some(FileUse::Removed));
            uses.removed_elsewhere.extend(removed.map(|(path, _)| *path));
        }
        let other_format = branch.lookup.tables_around(&[directory]).await?.into_iter().find_map(
            |(_, format)| match format {
                DirectoryFormat::Other(format) => Some(format),
                DirectoryFormat::Delta => None,
            },
        );
        for (path, id) in present {
            let index = paths.binary_search(&path.as_str()).expect("it was asked for");
            let path = paths[index];
            if in_log[index] == Some(FileUse::PartlyHidden) && !path.ends_with(".bin") {
                uses.partly_hidden.entry(path).or_insert_with(|| name.clone());
            }
            if in_log[index] >= Some(FileUse::Needed) {
                uses.needed.insert(id);
                if is_default {
                    uses.current.insert(path);
                } else if !uses.current.contains(path) {
                    uses.differing.insert(name.clone());
                }
            } else if let Some(format) = other_format {
                uses.doubts.insert(
                    id,
                    format!(
                        "On branch '{name}', it is also in a table of the format {format}, which may need it"
                    ),
                );
            } else if reused.contains(path) {
                uses.doubts.insert(
                    id,
                    "Its path was written more than once, so it may be part of a write in progress"
                        .to_owned(),
                );
            }
        }
        Ok(())
    }
}
