//! What a user asks to erase, and the versions that it stands for.

use std::collections::{BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_packs::DataVersion;
use braid_tables::delta::LOG;
use braid_types::erasure::DataId;
use braid_types::{Code, Error, Result, limits};
use braid_wire as wire;
use serde::{Deserialize, Serialize};

use crate::holders::is_all_under;
use crate::planning::Planner;
use crate::remnants::Remnant;
use crate::sharing::list_data_versions;
use crate::tables::ErasableTable;
use crate::wanted::WantedData;

const OLDEST_LOGS: usize = 16;
const COLLECTED: &str = "GC has collected all its versions, and forgotten their addresses. Erase moved or copied objects by their own \
                         paths or their checksum. What GC has deleted can stay in the noncurrent versions of a bucket, and in the free \
                         space of a local store";

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Selection {
    pub(super) paths: BTreeSet<String>,
    pub(super) prefixes: Vec<String>,
    checksums: BTreeSet<String>,
    tables: BTreeSet<String>,
    #[serde(default)]
    pub(super) check_logs: bool,
}

#[derive(Default)]
pub(super) struct Selected {
    pub(super) versions: Vec<DataVersion>,
    /// The paths with versions whose addresses GC has forgotten.
    pub(super) collected: BTreeSet<String>,
    /// The directories of the selected Delta tables, and all data that they have had.
    pub(super) directories: Vec<String>,
    pub(super) of_tables: HashSet<DataId>,
    /// The oldest files of their logs, which show where the tables have been.
    pub(super) oldest_logs: Vec<DataVersion>,
    /// What stays of the selected tables.
    pub(super) kept: Vec<Remnant>,
    /// The first table that has nothing to erase, and why.
    empty_table: Option<(String, String)>,
}

fn invalid(message: &str) -> Error {
    Error::new(Code::InvalidArgument, "selection", message)
}

/// Returns why a path that matches nothing was probably mistyped.
pub(super) fn likely_mistake(path: &str) -> Option<&'static str> {
    if path.starts_with('/') || path.starts_with("./") || path.contains("://") {
        return Some("paths are written without a repository, a ref, or a leading '/' or './'");
    }
    path.contains(['*', '?'])
        .then_some("patterns are not expanded, so name each path, or a directory with a slash at the end")
}

fn whole_repository() -> Error {
    invalid(
        "that would erase the whole repository: name the paths, or delete it with `braid repo delete --data`",
    )
}

impl TryFrom<wire::ErasureSelection> for Selection {
    type Error = Error;

    fn try_from(asked: wire::ErasureSelection) -> Result<Self> {
        if asked.paths.len() + asked.prefixes.len() + asked.checksums.len() + asked.tables.len() == 0 {
            return Err(invalid("nothing is selected: give a path, a prefix, a checksum or a table"));
        }
        if asked.prefixes.iter().any(|prefix| prefix.as_str().is_empty()) {
            return Err(whole_repository());
        }
        if asked.prefixes.len() + asked.tables.len() > limits::PAGE_ITEMS {
            return Err(invalid(&format!(
                "an erasure takes at most {} prefixes and tables",
                limits::PAGE_ITEMS
            )));
        }
        let checksums: BTreeSet<_> =
            asked.checksums.iter().map(|text| text.trim_matches('"').to_owned()).collect();
        if checksums.contains("") {
            return Err(invalid("a checksum must not be empty"));
        }
        Ok(Self {
            paths: asked.paths.into_iter().map(String::from).collect(),
            prefixes: asked.prefixes.iter().map(ToString::to_string).collect(),
            checksums,
            tables: asked.tables.into_iter().collect(),
            check_logs: asked.check_logs,
        })
    }
}

impl Selection {
    /// Returns the first item that matches no data, and why.
    fn unmatched<'a>(&'a self, selected: &'a Selected) -> Option<(&'a str, &'a str)> {
        let paths: BTreeSet<&str> = selected.versions.iter().map(|version| version.path.as_str()).collect();
        let checksums: BTreeSet<&String> =
            selected.versions.iter().map(|version| &version.checksum).collect();
        if let Some(path) = self.paths.iter().find(|path| !paths.contains(path.as_str())) {
            let why = match selected.collected.contains(path) {
                true => COLLECTED,
                false => {
                    "no object with data has had that path; select a directory as a prefix, with its '/'"
                }
            };
            return Some((path, why));
        }
        let has_any =
            |prefix: &'a str| paths.range(prefix..).next().is_some_and(|path| path.starts_with(prefix));
        if let Some(prefix) = self.prefixes.iter().find(|prefix| !has_any(prefix.as_str())) {
            let why = match selected.collected.iter().any(|path| path.starts_with(prefix)) {
                true => COLLECTED,
                false => "no object with data has had a path that begins with it",
            };
            return Some((prefix, why));
        }
        if let Some(checksum) = self.checksums.iter().find(|checksum| !checksums.contains(checksum)) {
            return Some((
                checksum,
                "no object that GC has kept has that checksum, as `braid stat` shows it",
            ));
        }
        selected.empty_table.as_ref().map(|(table, why)| (table.as_str(), why.as_str()))
    }
}

/// Returns why a table has nothing to erase.
fn why_all_is_kept(kept: &[Remnant]) -> String {
    let Some(Remnant { kind, subject, what, .. }) = kept.first() else {
        return "a branch needs each file of the table; delete the rows with your engine on every branch first. If its directory was \
                moved, erase the files that it had lost by then under their former paths"
            .to_owned();
    };
    format!(
        "no file is proved to be history. Remnants: {}. The first is {kind} '{subject}': {what}",
        kept.len()
    )
}

#[boxed]
impl Planner<'_> {
    /// Like [`select`](Self::select), but refuses an item that matches nothing, and prefixes that match everything.
    pub(super) async fn select_strictly(&self, selection: &Selection) -> Result<Selected> {
        if !selection.prefixes.is_empty()
            && is_all_under(&self.service.catalog, self.home, &selection.prefixes).await?
        {
            return Err(whole_repository());
        }
        let selected = self.select(selection).await?;
        let Some((item, why)) = selection.unmatched(&selected) else { return Ok(selected) };
        let why = likely_mistake(item).unwrap_or(why);
        let message = format!("'{item}' matches nothing to erase in repository '{}': {why}", self.home.name);
        Err(Error::new(Code::ObjectNotFound, item, message))
    }

    pub(super) async fn select(&self, selection: &Selection) -> Result<Selected> {
        let Selection { paths, prefixes, checksums, tables, .. } = selection.clone();
        let mut selected = Selected::default();
        let wanted = WantedData { paths, prefixes, checksums, ..WantedData::default() };
        selected.versions = self.versions(&wanted, &mut selected.collected).await?;
        let is_whole = |path: &&String| {
            selection.paths.contains(*path)
                || selection.prefixes.iter().any(|prefix| path.starts_with(prefix))
        };
        let by_path: HashSet<_> =
            selected.versions.iter().map(|version| &version.path).filter(is_whole).cloned().collect();
        for name in tables {
            let table = self.tables(self.home).erasable_table(&name).await?;
            let wanted = match &table {
                ErasableTable::Delta(directory) => {
                    WantedData { prefixes: vec![directory.clone()], ..WantedData::default() }
                }
                ErasableTable::Iceberg(path) => {
                    WantedData { paths: [path.clone()].into(), ..WantedData::default() }
                }
            };
            let versions = self.versions(&wanted, &mut selected.collected).await?;
            if let ErasableTable::Delta(directory) = &table {
                selected.directories.push(directory.clone());
                let log = [directory, LOG].concat();
                selected.oldest_logs.extend(
                    versions
                        .iter()
                        .filter(|version| version.path.starts_with(&log))
                        .take(OLDEST_LOGS)
                        .cloned(),
                );
                selected
                    .of_tables
                    .extend(versions.iter().map(|version| version.data(&self.home.storage_namespace).id()));
            }
            let historic = self.tables(self.home).historic_files(&table, versions).await?;
            if historic.files.is_empty() {
                selected.empty_table.get_or_insert((name, why_all_is_kept(&historic.kept)));
            }
            selected.kept.extend(historic.kept);
            selected.versions.extend(historic.files);
        }
        // A file that its table keeps can be selected by its path.
        selected.kept.retain(|kept| kept.kind != "table_file" || !by_path.contains(&kept.subject));
        Ok(selected)
    }

    async fn versions(
        &self,
        wanted: &WantedData,
        collected: &mut BTreeSet<String>,
    ) -> Result<Vec<DataVersion>> {
        let mut versions =
            list_data_versions(&self.service.catalog, self.home, wanted, self.progress).await?;
        collected.extend(
            versions.extract_if(.., |version| version.address.is_empty()).map(|version| version.path),
        );
        Ok(versions)
    }
}
