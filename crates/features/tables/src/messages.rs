//! Requests about tables, and their responses.

use std::collections::{BTreeMap, BTreeSet};

use braid_tables::iceberg::{Commit, Metadata, NewTable, NewView};
use braid_tables::{Kind, Namespace, TableName};
use braid_types::{RefExpression, RepositoryName};

use crate::access::{TableGrant, TableKeys};

/// A ref, as a catalog of tables. Only a branch can be changed.
#[derive(Debug, Clone)]
pub struct Warehouse {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref.
    pub reference: RefExpression,
}

/// Returns the properties of a namespace.
#[derive(Debug, Clone)]
pub struct GetNamespace {
    /// The ref.
    pub warehouse: Warehouse,
    /// The namespace.
    pub namespace: Namespace,
}

/// Drops an empty namespace.
#[derive(Debug, Clone)]
pub struct DropNamespace(pub GetNamespace);

/// Creates a namespace, or changes its properties.
#[derive(Debug, Clone)]
pub struct WriteNamespace {
    /// The namespace.
    pub at: GetNamespace,
    /// The properties to set.
    pub set: BTreeMap<String, String>,
    /// The properties to remove.
    pub remove: BTreeSet<String>,
}

/// Lists what is in a namespace, in the order of paths.
#[derive(Debug, Clone)]
pub struct ListTables {
    /// The namespace; the default one is the root.
    pub at: GetNamespace,
    /// Whether the namespaces in it are searched too.
    pub is_recursive: bool,
    /// Only tables, or only views.
    pub kind: Option<Kind>,
    /// The path of the last item of the previous page; empty for the first.
    pub after: String,
    /// Maximum number of items. Fewer mean that there are no more.
    pub limit: usize,
}

/// Names a table or a view.
#[derive(Debug, Clone)]
pub struct GetTable {
    /// The ref.
    pub warehouse: Warehouse,
    /// The name.
    pub name: TableName,
    /// What it must be; `None` for either.
    pub kind: Option<Kind>,
}

/// Drops a table or a view. Its files stay until a collection finds that nothing reaches them.
#[derive(Debug, Clone)]
pub struct DropTable(pub GetTable);

/// Renames a table or a view.
#[derive(Debug, Clone)]
pub struct RenameTable {
    /// Its old name.
    pub from: GetTable,
    /// Its new name.
    pub to: TableName,
}

/// Creates a table or a view.
#[derive(Debug, Clone)]
pub struct CreateTable {
    /// The branch.
    pub warehouse: Warehouse,
    /// The name.
    pub name: TableName,
    /// What it is made from.
    pub source: TableSource,
}

/// What a table or a view is made from.
#[derive(Debug, Clone)]
pub enum TableSource {
    /// The description of a table.
    Table(Box<NewTable>),
    /// The description of a view.
    View(Box<NewView>),
    /// The URI of an existing metadata file.
    File(Kind, String),
}

/// Changes tables or views, all or none.
#[derive(Debug, Clone)]
pub struct CommitTables {
    /// The branch.
    pub warehouse: Warehouse,
    /// What all of them are.
    pub kind: Kind,
    /// The changes, at most one for each.
    pub commits: Vec<(TableName, Commit)>,
}

/// Opens a file, or a prefix of files, with the keys of a table.
#[derive(Debug, Clone)]
pub struct OpenTableFile {
    /// What the keys were issued for.
    pub grant: TableGrant,
    /// `s3://BUCKET/KEY`.
    pub uri: String,
    /// What it is opened for.
    pub access: FileAccess,
}

/// What a file of a table is opened for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileAccess {
    /// Reading it.
    Read,
    /// Listing the files that have it as their prefix.
    List,
    /// Creating it.
    Write,
}

/// A version of a table or a view.
#[derive(Debug)]
pub struct LoadedTable {
    /// The URI of its metadata file; `None` for a table that is only prepared.
    pub file: Option<String>,
    /// The content of that file.
    pub metadata: Metadata,
    /// Keys for a table's files, except after a commit.
    pub keys: Option<TableKeys>,
}

/// The property by which other catalogs place the tables of a namespace.
pub const NAMESPACE_LOCATION: &str = "location";
