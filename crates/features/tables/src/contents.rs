//! What checks and diffs ask about the rows and the size of Iceberg tables.

use braid_boxed::boxed;
use braid_catalog::Object;
use braid_service::extend::resolve_upload_address;
use braid_tables::iceberg::{self, Difference, Metadata, Size, TableMetadata};
use braid_tables::scan::Scan;
use braid_tables::{ENTRIES, Kind};
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::files::{TableFiles, kind_of};

/// The files in one storage namespace.
struct NamespaceFiles<'a> {
    files: &'a TableFiles,
    namespace: &'a str,
}

#[boxed]
impl iceberg::Files for NamespaceFiles<'_> {
    async fn read(&self, uri: &str) -> Result<Bytes> {
        self.files.read(self.namespace, uri).await
    }
}

/// Returns whether an object is a table of the Iceberg catalog, and not a view.
pub fn is_table(object: &Object) -> bool {
    object.path.as_str().starts_with(ENTRIES)
        && kind_of(&object.entry).is_some_and(|(kind, _)| kind == Kind::Table)
}

fn table_in(version: &Metadata) -> &TableMetadata {
    version.table().expect("it was parsed as a table")
}

fn uri_of(table: &Object) -> String {
    resolve_upload_address(&table.namespace, &table.entry.address)
}

/// Each object must be one for which [`is_table`] holds.
#[boxed]
impl TableFiles {
    /// Compares two versions. As for a file, other attributes make it more than an append.
    pub async fn difference(&self, old: &Object, new: &Object) -> Result<Difference> {
        let before = self.metadata(&old.namespace, Kind::Table, &old.entry).await?;
        let after = self.metadata(&new.namespace, Kind::Table, &new.entry).await?;
        let files = NamespaceFiles { files: self, namespace: &new.namespace };
        let mut difference = iceberg::compare(&files, table_in(&before), table_in(&after)).await?;
        if after.attributes(Some(&old.entry)) != after.attributes(Some(&new.entry)) {
            difference.loss = difference.loss.or(Some("has other attributes"));
        }
        Ok(difference)
    }

    /// Returns the columns and data files of a table, as [`iceberg::scan`] does.
    pub(crate) async fn scan(
        &self,
        table: &Object,
        other: Option<&Object>,
        most_files: usize,
    ) -> Result<Scan> {
        let version = self.metadata(&table.namespace, Kind::Table, &table.entry).await?;
        let other = match other {
            Some(other) => Some(self.metadata(&other.namespace, Kind::Table, &other.entry).await?),
            None => None,
        };
        let files = NamespaceFiles { files: self, namespace: &table.namespace };
        iceberg::scan(&files, table_in(&version), other.as_ref().map(table_in), most_files).await
    }

    /// Returns the number of rows in the version of an Iceberg table that an object names.
    pub async fn rows(&self, table: &Object) -> Result<u64> {
        let version = self.metadata(&table.namespace, Kind::Table, &table.entry).await?;
        let files = NamespaceFiles { files: self, namespace: &table.namespace };
        iceberg::count_rows(&files, table_in(&version)).await
    }

    /// Returns a table's size. That takes no read, unless its writer records none and this process has not met the version.
    pub async fn size(&self, table: &Object) -> Result<Size> {
        let known = Size::recorded_in(&table.entry).or_else(|| self.sizes.get(&uri_of(table)));
        match known {
            Some(size) => Ok(size),
            None => self.measure(table).await,
        }
    }

    /// Returns the size of a table that changes.
    ///
    /// # Errors
    /// If its entry records less than its manifests have, because [`Self::size`] will believe the entry.
    pub async fn size_after(&self, old: Option<&Object>, new: &Object) -> Result<Size> {
        let found = match old {
            Some(old) => {
                let before = self.size(old).await?;
                self.difference(old, new).await?.size_after(before)
            }
            None => self.measure(new).await?,
        };
        let Some(recorded) = Size::recorded_in(&new.entry) else {
            self.sizes.insert(uri_of(new), found);
            return Ok(found);
        };
        if found.minus(recorded) == Size::default() {
            return Ok(recorded);
        }
        // It may be the earlier version that records too much.
        let measured = self.measure(new).await?;
        if measured.minus(recorded) == Size::default() {
            return Ok(recorded);
        }
        let message = format!(
            "it records {} bytes in {} files, but its manifests have {} in {}",
            recorded.bytes, recorded.files, measured.bytes, measured.files
        );
        Err(Error::new(Code::InvalidArgument, new.path.as_str(), message))
    }

    async fn measure(&self, table: &Object) -> Result<Size> {
        let version = self.metadata(&table.namespace, Kind::Table, &table.entry).await?;
        let files = NamespaceFiles { files: self, namespace: &table.namespace };
        let size = iceberg::measure(&files, table_in(&version)).await?;
        self.sizes.insert(uri_of(table), size);
        Ok(size)
    }
}
