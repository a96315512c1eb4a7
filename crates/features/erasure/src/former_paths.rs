//! Other versions at the paths to or from which selected data was moved or copied.
//!
//! They may be earlier versions of the same document, or have nothing to do with it. So they are named, and not erased.

use std::collections::{BTreeSet, HashMap};

use braid_boxed::boxed;
use braid_catalog::{ListRequest, RepositoryRecord, SystemScope, open_object_cursor};
use braid_packs::DataVersion;
use braid_policy::PathFilter;
use braid_types::{PathPrefix, RefExpression, Result, ShellWord};

use crate::planning::Planner;
use crate::remnants::Remnant;
use crate::selection::{Selected, Selection};
use crate::sharing::{AffectedRepository, Sharing, list_data_versions, visit_versions};
use crate::tables::places::is_table_file;
use crate::wanted::WantedData;

/// Returns the directory that `prefix` would have been, if its file `path` was at `other` then.
fn former_directory<'a>(prefix: &str, path: &str, other: &'a str) -> Option<&'a str> {
    other.strip_suffix(path.strip_prefix(prefix)?).filter(|directory| directory.ends_with('/'))
}

#[boxed]
impl Planner<'_> {
    pub(super) async fn former_paths(
        &self,
        selection: &Selection,
        (selected, sharing): (&Selected, &Sharing),
    ) -> Result<Vec<Remnant>> {
        // A checksum selects one content on purpose.
        let prefixes: Vec<_> = selection.prefixes.iter().chain(&selected.directories).collect();
        let is_named = |path: &str| {
            selection.paths.contains(path) || prefixes.iter().any(|prefix| path.starts_with(*prefix))
        };
        let named = selected.versions.iter().filter(|version| is_named(&version.path));
        let named: HashMap<_, _> =
            named.map(|version| (version.data(&self.home.storage_namespace).id(), &version.path)).collect();
        let (erased, mut remnants) = (self.service.namespaces.erased(), Vec::new());
        for AffectedRepository { repository, objects, .. } in &sharing.repositories {
            let (namespace, is_home) = (&*repository.storage_namespace, repository.id == self.home.id);
            let (mut wanted, mut directories) = (WantedData::default(), BTreeSet::new());
            for other in objects.iter().filter(|other| {
                !(other.path.is_empty() || is_table_file(other) || is_home && is_named(&other.path))
            }) {
                let Some(path) = named.get(&other.data(namespace).id()) else { continue };
                wanted.paths.insert(other.path.clone());
                directories
                    .extend(prefixes.iter().filter_map(|prefix| former_directory(prefix, path, &other.path)));
            }
            let of_tables = if is_home { self.former_directories(selected).await? } else { BTreeSet::new() };
            directories.extend(of_tables.iter().map(String::as_str));
            if wanted.paths.is_empty() && directories.is_empty() {
                continue;
            }
            for directory in directories {
                // One that is still in use was not moved.
                if self.is_empty_now(repository, directory).await? {
                    wanted.directories.insert(directory.to_owned());
                }
            }
            let mut paths = BTreeSet::new();
            let mut visit = |version: DataVersion| {
                let id = version.data(namespace).id();
                if !(sharing.data.contains_key(&id)
                    || selected.of_tables.contains(&id)
                    || erased.get(id).is_some())
                {
                    paths.insert(version.path);
                }
                Ok(())
            };
            visit_versions(&self.service.catalog, repository, &wanted, self.progress, &mut visit).await?;
            for path in paths {
                let what = format!(
                    "Selected data was moved or copied from or to this place, which has had other content too. If that must go as well, \
                     run: braid erase {} {}",
                    repository.name,
                    ShellWord(&path)
                );
                remnants.push(Remnant::unknown("former_path", &path, &what));
            }
        }
        Ok(remnants)
    }

    /// Returns the other directories that have had the logs of the selected Delta tables.
    async fn former_directories(&self, selected: &Selected) -> Result<BTreeSet<String>> {
        let mut directories = BTreeSet::new();
        if selected.oldest_logs.is_empty() {
            return Ok(directories);
        }
        let id = |version: &DataVersion| version.data(&self.home.storage_namespace).id();
        let logs: HashMap<_, _> = selected.oldest_logs.iter().map(|log| (id(log), &log.path)).collect();
        let checksums = selected.oldest_logs.iter().map(|log| log.checksum.clone()).collect();
        let wanted = WantedData { checksums, ..WantedData::default() };
        for other in list_data_versions(&self.service.catalog, self.home, &wanted, self.progress).await? {
            let Some(path) = logs.get(&id(&other)).filter(|path| ***path != other.path) else { continue };
            let former = selected
                .directories
                .iter()
                .filter_map(|directory| former_directory(directory, path, &other.path));
            directories.extend(former.map(str::to_owned));
        }
        Ok(directories)
    }

    async fn is_empty_now(&self, repository: &RepositoryRecord, directory: &str) -> Result<bool> {
        let list = ListRequest { prefix: PathPrefix::new(directory)?, ..ListRequest::default() };
        let branch = RefExpression::parse(repository.default_branch.as_str())?;
        Ok(open_object_cursor(
            &self.service.catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repository.name,
            &branch,
            &list,
        )
        .await?
        .next_items(1)
        .await?
        .is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_was_elsewhere_if_its_file_had_the_same_name_there() {
        assert_eq!(former_directory("new/", "new/x/a", "very/old/x/a"), Some("very/old/"));
        for other in ["old/x/b", "old/ax/a", "x/a"] {
            assert_eq!(former_directory("new/", "new/x/a", other), None, "{other}");
        }
    }
}
