//! What a table holds, and what a change does to that. Both are read from manifests, since a snapshot's summary can be incomplete,
//! and its operation is only what the writer calls it. Only the current snapshot counts.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_types::{Entry, Result};

use super::file_changes::{Files, Manifests, unshared};
use super::manifest_list::Listed;
use super::table::TableMetadata;
use crate::summary::recorded;

/// Maximum size of the manifests that are read of one version, after decompression.
pub(super) const MANIFEST_BYTES: usize = 256 << 20;

/// The data and delete files of a table.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Size {
    /// Their number.
    pub files: u64,
    /// Their size.
    pub bytes: u64,
}

/// How a version of a table differs from an earlier one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Difference {
    /// What it does other than adding rows, such as `loses data files`; `None` for an append.
    pub loss: Option<&'static str>,
    /// How many rows fewer it has; `None` if it deletes by equality, which does not tell how many.
    pub lost_rows: Option<u64>,
    /// The files in the manifests that only the earlier version has, and in those that only the later one has.
    sizes: [Size; 2],
}

/// The files in some manifests of a version.
#[derive(Default)]
struct Contents {
    size: Size,
    /// The rows of data files, less those that position deletes hide.
    rows: i64,
    data_files: HashSet<String>,
    delete_files: HashSet<String>,
    equality_deletes: HashSet<String>,
}

impl Size {
    /// Returns the size that a table's entry records, if its last writer gave all totals.
    pub fn recorded_in(entry: &Entry) -> Option<Self> {
        let files = recorded(entry, "files")?.saturating_add(recorded(entry, "delete_files")?);
        Some(Self { files, bytes: recorded(entry, "bytes")? })
    }

    /// Returns the sum of both.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Self { files: self.files.saturating_add(other.files), bytes: self.bytes.saturating_add(other.bytes) }
    }

    /// Returns what is left without `other`.
    #[must_use]
    pub fn minus(self, other: Self) -> Self {
        Self { files: self.files.saturating_sub(other.files), bytes: self.bytes.saturating_sub(other.bytes) }
    }
}

impl Difference {
    /// Returns the size of the later version, given that of the earlier one.
    pub fn size_after(&self, before: Size) -> Size {
        before.minus(self.sizes[0]).plus(self.sizes[1])
    }
}

impl Contents {
    async fn read(mut manifests: Manifests<'_>, wanted: &[&Listed]) -> Result<Self> {
        manifests.load(wanted).await?;
        let mut contents = Self::default();
        for listed in wanted {
            for file in manifests.get(listed)?.files() {
                let file = file?;
                let (path, bytes) = (file.path.to_owned(), u64::try_from(file.bytes).unwrap_or(0));
                contents.size = contents.size.plus(Size { files: 1, bytes });
                if file.is_data && listed.content == 0 {
                    contents.rows = contents.rows.saturating_add(file.rows);
                    contents.data_files.insert(path);
                } else if file.deletes_by_equality {
                    contents.equality_deletes.insert(path.clone());
                    contents.delete_files.insert(path);
                } else {
                    contents.rows = contents.rows.saturating_sub(file.rows);
                    contents.delete_files.insert(path);
                }
            }
        }
        Ok(contents)
    }
}

/// Compares two versions, which may be of different tables. It reads both manifest lists, and the manifests that one of them lacks.
#[boxed]
pub async fn compare(files: &dyn Files, old: &TableMetadata, new: &TableMetadata) -> Result<Difference> {
    let (mut before, mut after) = (Contents::default(), Contents::default());
    if old.current_manifest_list() != new.current_manifest_list() {
        let of_old = Manifests::new(files, old, MANIFEST_BYTES);
        let of_new = Manifests::new(files, new, MANIFEST_BYTES);
        let (old_list, new_list) = (of_old.list(old).await?, of_new.list(new).await?);
        before = Contents::read(of_old, &unshared(&old_list, &new_list)).await?;
        after = Contents::read(of_new, &unshared(&new_list, &old_list)).await?;
    }
    let loss = if (&old.table_uuid, &old.location) != (&new.table_uuid, &new.location) {
        Some("was replaced by another table")
    } else if !before.data_files.is_subset(&after.data_files) {
        Some("loses data files by a delete, an overwrite, a compaction or a rollback")
    } else if before.delete_files != after.delete_files {
        Some("has other delete files")
    } else if !old.layout.schema()?.ids().is_subset(&new.layout.schema()?.ids()) {
        Some("loses a column")
    } else {
        None
    };
    let is_counted = after.equality_deletes.is_subset(&before.equality_deletes);
    let lost_rows = is_counted.then(|| u64::try_from(before.rows.saturating_sub(after.rows)).unwrap_or(0));
    Ok(Difference { loss, lost_rows, sizes: [before.size, after.size] })
}

/// Returns the size of a version. It reads all its manifests.
#[boxed]
pub async fn measure(files: &dyn Files, table: &TableMetadata) -> Result<Size> {
    let manifests = Manifests::new(files, table, MANIFEST_BYTES);
    let list = manifests.list(table).await?;
    let all: Vec<&Listed> = list.iter().collect();
    let contents = Contents::read(manifests, &all).await?;
    Ok(contents.size)
}

/// Returns the rows of a version's data files, less one for each record of its delete files. It reads only the manifest list.
#[boxed]
pub async fn count_rows(files: &dyn Files, table: &TableMetadata) -> Result<u64> {
    let manifests = Manifests::new(files, table, MANIFEST_BYTES);
    let mut rows = 0_i64;
    for listed in manifests.list(table).await? {
        let live = listed.rows[0].saturating_add(listed.rows[1]);
        rows = if listed.content == 0 { rows.saturating_add(live) } else { rows.saturating_sub(live) };
    }
    Ok(u64::try_from(rows).unwrap_or(0))
}
