//! Which data files a delete file applies to.

use crate::avro::Value;
use crate::iceberg::manifest::{self, Manifest, Numbers};
use crate::iceberg::manifest_list::Listed;
use crate::iceberg::table::TableMetadata;

/// The ids of an entry's fields.
const BOUNDS: [&[i64]; 2] = [&[2, 125], &[2, 128]];
const REFERENCED_FILE: &[i64] = &[2, 143];

/// The id of the column `file_path` of position deletes.
const FILE_PATH: i64 = 2_147_483_546;

/// The data files to which a delete file is limited.
#[derive(PartialEq, Eq, Hash)]
pub(super) enum Scope {
    Table,
    Partition(i64, String),
    File(String),
}

impl Scope {
    pub(super) fn of_deletes(
        table: &TableMetadata,
        manifest: &Manifest,
        listed: &Listed,
        file: &manifest::DataFile<'_>,
    ) -> Self {
        let is_partitioned = table.layout.terms(listed.spec_id).iter().any(|term| term.transform != "void");
        match (file.deletes_by_equality, referenced_file(manifest, file)) {
            (true, _) if !is_partitioned => Self::Table,
            (false, Some(path)) => Self::File(path.to_owned()),
            _ => Self::Partition(listed.spec_id, manifest.partition(file)),
        }
    }

    /// Returns the scopes that a data file is in.
    pub(super) fn around(manifest: &Manifest, listed: &Listed, file: &manifest::DataFile<'_>) -> [Self; 3] {
        [
            Self::Table,
            Self::Partition(listed.spec_id, manifest.partition(file)),
            Self::File(file.path.to_owned()),
        ]
    }
}

/// Returns the highest sequence number of the data that a file deletes. Equality deletes spare the rows of their own commit.
pub(super) fn reach(file: &manifest::DataFile<'_>, numbers: Numbers) -> i64 {
    numbers.sequence.saturating_sub(file.deletes_by_equality.into())
}

/// Returns the only data file that position deletes are for, if their entry tells.
fn referenced_file<'a>(manifest: &Manifest, file: &manifest::DataFile<'a>) -> Option<&'a str> {
    let [lower, upper] = BOUNDS.map(|ids| {
        let Value::List(bounds) = manifest.field(file, ids) else { return None };
        bounds.iter().find_map(|bound| match bound {
            Value::Record(pair) if pair.first() == Some(&Value::Long(FILE_PATH)) => pair.get(1)?.text(),
            _ => None,
        })
    });
    manifest.field(file, REFERENCED_FILE).text().or(lower.filter(|_| lower == upper))
}
