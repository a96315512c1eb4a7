//! Which files of tables an erasure may take: those that the current snapshot of no branch needs.

mod branches;
mod catalog_tables;
mod directories;
mod history;
mod places;

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_catalog::{DataVersion, DirectoryFormat, RepositoryRecord};
use braid_tables::delta::table_name;
use braid_tables::{ENTRIES, TableName};
use braid_types::{BranchName, Code, Error, Result};

use self::branches::Branches;
use super::contents::is_table;
use crate::service::Service;
use crate::service::blocking::may_block;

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
    /// The files that no branch needs.
    pub(crate) files: Vec<DataVersion>,
    /// For each file that stays although the default branch does not need it, one branch that does.
    pub(crate) other_branches: BTreeSet<BranchName>,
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
impl Service {
    /// Returns the table that a user names. It may have been dropped.
    pub(crate) async fn erasable_table(
        &self,
        repository: &RepositoryRecord,
        name: &str,
    ) -> Result<ErasableTable> {
        let table = table_named(name)?;
        let ErasableTable::Iceberg(path) = &table else { return Ok(table) };
        let branches = Branches::new(self, repository);
        let Some(branch) = branches.open(&repository.default_branch).await? else { return Ok(table) };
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

    /// Returns the data files of a table that no branch's current snapshot needs, given all `versions` that were ever in its
    /// directory or at its path. A file of an Iceberg table has no checksum, and the path of each table that has it.
    pub(crate) async fn historic_table_files(
        &self,
        repository: &RepositoryRecord,
        table: &ErasableTable,
        versions: Vec<DataVersion>,
    ) -> Result<HistoricFiles> {
        let branches = Branches::new(self, repository);
        match table {
            ErasableTable::Delta(directory) => {
                may_block(branches.historic_delta_files(directory, versions)).await
            }
            ErasableTable::Iceberg(path) => may_block(branches.historic_iceberg_files(path, &versions)).await,
        }
    }

    /// Refuses a plan with a file that a table needs. `on_branches` has the indexes of the versions that each branch has now.
    /// Returns whether any version belongs to a table.
    pub(crate) async fn refuse_needed_files(
        &self,
        repository: &RepositoryRecord,
        planned: &[DataVersion],
        on_branches: &[(BranchName, Vec<usize>)],
    ) -> Result<bool> {
        let branches = Branches::new(self, repository);
        let in_catalog = may_block(branches.refuse_needed_by_catalog(planned)).await?;
        let in_directories = may_block(branches.refuse_needed_in_directories(planned, on_branches)).await?;
        // A reset, a merge or a new branch makes the last commit current again.
        let heads = Branches { only_committed: true, ..branches };
        may_block(heads.refuse_needed_by_catalog(planned)).await?;
        may_block(heads.refuse_needed_in_all_directories(planned)).await?;
        Ok(in_catalog || in_directories)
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
