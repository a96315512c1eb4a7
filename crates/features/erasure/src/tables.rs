//! Which files of tables an erasure may take, and what it leaves.
//!
//! It takes a file only on proof that a published version had it, and that no branch needs it. Neither a name nor the silence of a
//! log is proof. Every other file stays, as a remnant.

pub(crate) mod branches;
mod catalog_tables;
mod delta_logs;
mod delta_selection;
mod directories;
mod history;
mod iceberg_selection;
mod owners;
pub(crate) mod places;

use braid_boxed::boxed;
use braid_catalog::extend::DirectoryFormat;
use braid_feature_tables::is_table;
use braid_packs::DataVersion;
use braid_tables::delta::table_name;
use braid_tables::{ENTRIES, TableName};
use braid_types::{Code, Error, Result};

pub(crate) use self::branches::Branches;
use crate::remnants::Remnant;

/// A table whose history an erasure selects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ErasableTable {
    /// Its directory, which ends in `/` or is empty.
    Delta(String),
    /// The path of its entry.
    Iceberg(String),
}

/// What an erasure can take of a table.
pub(crate) struct HistoricFiles {
    /// The files that are proved to be history.
    pub(crate) files: Vec<DataVersion>,
    /// What stays, apart from the visible rows of the default branch.
    pub(crate) kept: Vec<Remnant>,
}

fn not_a_table(name: &str) -> Error {
    let message = format!(
        "no table '{name}' was found: name a Delta table by its directory, as in 'events/', and a table of the Iceberg \
         catalog as 'NAMESPACE.NAME'"
    );
    Error::new(Code::InvalidArgument, name, message)
}

/// Returns what a name stands for by its form alone.
fn table_named(name: &str) -> Result<ErasableTable> {
    if name == table_name("") {
        return Ok(ErasableTable::Delta(String::new()));
    }
    Ok(match name.parse::<TableName>() {
        _ if name.is_empty() => return Err(not_a_table(name)),
        _ if name.ends_with('/') => ErasableTable::Delta(name.to_owned()),
        Ok(table) if name.starts_with(ENTRIES) || !name.contains('/') => {
            ErasableTable::Iceberg(table.path().to_string())
        }
        _ => ErasableTable::Delta(format!("{name}/")),
    })
}

#[boxed]
impl Branches<'_> {
    /// Returns the table that a user names. It may have been dropped.
    pub(crate) async fn erasable_table(&self, name: &str) -> Result<ErasableTable> {
        let table = table_named(name)?;
        let ErasableTable::Iceberg(path) = &table else { return Ok(table) };
        let Some(branch) = self.open(&self.repository.default_branch).await? else { return Ok(table) };
        // The name of a directory can have a dot too.
        let directory = format!("{name}/");
        if !branch
            .lookup
            .tables_around(&[&directory])
            .await?
            .contains(&(directory.clone(), DirectoryFormat::Delta))
        {
            return Ok(table);
        }
        if branch.object(path).await?.as_ref().is_some_and(is_table) {
            let message = format!(
                "'{name}' is both a Delta and an Iceberg table: name it as '{directory}' or '{path}'"
            );
            return Err(Error::new(Code::InvalidArgument, name, message));
        }
        Ok(ErasableTable::Delta(directory))
    }

    /// Divides the data files of a table, given all `versions` that were ever in its directory or at its path. A file of an Iceberg
    /// table has no checksum, and the path of its table.
    pub(crate) async fn historic_files(
        &self,
        table: &ErasableTable,
        versions: Vec<DataVersion>,
    ) -> Result<HistoricFiles> {
        match table {
            ErasableTable::Delta(directory) => self.historic_delta_files(directory, versions).await,
            ErasableTable::Iceberg(path) => self.historic_iceberg_files(path, &versions).await,
        }
    }

    /// Refuses a plan with a file that a table needs or may need.
    pub(crate) async fn refuse_needed_files(&self, planned: &[DataVersion]) -> Result<()> {
        self.refuse_broken_tables(planned).await?;
        for state in self.with_and_without_changes() {
            state.refuse_needed_by_catalog(planned).await?;
            state.refuse_needed_in_directories(planned).await?;
        }
        Ok(())
    }

    /// Refuses a plan with files of a table that needs an erased file. What that table does not name may be all that is left of its rows.
    pub(crate) async fn refuse_broken_tables(&self, planned: &[DataVersion]) -> Result<()> {
        if self.service.namespaces.erased().concerns(self.namespace()) {
            for state in self.with_and_without_changes() {
                state.refuse_broken_in_catalog(planned).await?;
                state.refuse_broken_in_directories(planned).await?;
            }
        }
        Ok(())
    }

    /// Returns what the metadata of tables keeps of the planned files.
    pub(crate) async fn remnants_in_metadata(&self, planned: &[DataVersion]) -> Result<Vec<Remnant>> {
        let mut remnants = self.remnants_in_logs(planned).await?;
        remnants.extend(self.remnants_in_manifests(planned).await?);
        remnants.extend(self.broken_tags(planned).await?);
        Ok(remnants)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_form_of_a_name_tells_the_format() {
        for (name, directory) in
            [("/", ""), ("events", "events/"), ("a.b/", "a.b/"), ("a/b.delta", "a/b.delta/")]
        {
            assert_eq!(table_named(name).unwrap(), ErasableTable::Delta(directory.to_owned()));
        }
        for (name, path) in [("a.b.c", "_tables/a/b/c"), ("_tables/a/b.c", "_tables/a/b.c")] {
            assert_eq!(table_named(name).unwrap(), ErasableTable::Iceberg(path.to_owned()));
        }
        assert!(table_named("").is_err());
    }
}
