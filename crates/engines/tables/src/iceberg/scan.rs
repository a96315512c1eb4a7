//! The data files of a table's current snapshot, each with the deletes that apply to it.

mod name_mapping;
mod overlap;
mod reading;
mod scope;

use std::collections::HashMap;

use braid_boxed::boxed;
use braid_types::Result;

use self::overlap::Overlap;
use self::reading::Version;
use self::scope::Scope;
use super::file_changes::Files;
use super::manifest::{self, BYTES, Manifest, PARTITION, VECTOR_OFFSET};
use super::manifest_list::Listed;
use super::table::{MAIN, TableMetadata};
use crate::avro::Value;
use crate::error::too_large;
use crate::scan::{DataFile, Delete, FileRef, Literal, OUTSIDE, Scan, TABLE_ID, read_alike};

/// The ids of an entry's fields.
const FORMAT: &[i64] = &[2, 101];
const KEY_METADATA: &[i64] = &[2, 131];

struct Scanner<'a> {
    table: &'a TableMetadata,
    scan: Scan,
    overlap: Overlap<'a>,
    /// Each with the highest sequence number of the data that it deletes.
    deletes: HashMap<Scope, Vec<(i64, Delete)>>,
    counted: usize,
    most_files: usize,
}

/// Returns the columns and data files of a version, without the files that give the same rows in the version `other`.
///
/// # Errors
/// `limit_exceeded` above `most_files`. A delete file counts again for each data file in its scope.
#[boxed]
pub async fn scan(
    files: &dyn Files,
    table: &TableMetadata,
    other: Option<&TableMetadata>,
    most_files: usize,
) -> Result<Scan> {
    let mut scan = definition(table)?;
    let version = Version::open(files, table).await?;
    let mut overlap = Overlap::default();
    if let Some(other) = other
        && let other_fields = definition(other)?.fields
        && read_alike(&scan.fields, &other_fields)
        && read_alike(&other_fields, &scan.fields)
    {
        overlap = Overlap::find(&version, &Version::open(files, other).await?, most_files).await?;
    }
    // Writers put the newest manifest first.
    let data = version.list.iter().rev().filter(|listed| listed.content == 0);
    let (skipped, wanted): (Vec<_>, Vec<_>) = data.partition(|listed| overlap.covers(listed));
    let counts = skipped.iter().flat_map(|listed| &listed.files[..2]);
    scan.shared_files = counts.fold(0, |sum, count| sum.saturating_add_signed(*count));
    if wanted.is_empty() {
        return Ok(scan);
    }
    let deletes: Vec<_> = version.list.iter().filter(|listed| listed.content != 0).collect();
    let mut scanner = Scanner { table, scan, overlap, deletes: HashMap::new(), counted: 0, most_files };
    version.read(&deletes, &mut |manifest, listed| scanner.add_deletes(manifest, listed)).await?;
    version.read(&wanted, &mut |manifest, listed| scanner.add_data(manifest, listed)).await?;
    Ok(scanner.scan)
}

fn definition(table: &TableMetadata) -> Result<Scan> {
    let schema = table.layout.schema()?;
    let (mut fields, key) = (schema.scan_fields(), schema.key());
    name_mapping::apply(table, &mut fields)?;
    let parts = [
        (TABLE_ID, table.table_uuid.clone()),
        ("partitioning", table.partitioning().join(", ")),
        ("identifier fields", key.join(", ")),
        ("format version", table.format_version.to_string()),
    ];
    let properties =
        table.properties.iter().map(|(name, value)| (format!("property '{name}'"), value.clone()));
    let refs = table.refs.iter().filter(|(name, _)| *name != MAIN).map(|(name, target)| {
        (format!("its branch or tag '{name}' (whose rows are not compared)"), target.snapshot_id.to_string())
    });
    let settings =
        properties.chain(refs).chain(parts.map(|(name, value)| (name.to_owned(), value))).collect();
    Ok(Scan { fields, key, settings, ..Scan::default() })
}

fn too_many(most_files: usize) -> braid_types::Error {
    too_large(format_args!("more than {most_files} of its files are needed: compact it"))
}

impl Scanner<'_> {
    fn count(&mut self, files: usize) -> Result<()> {
        self.counted += files;
        if self.counted > self.most_files { Err(too_many(self.most_files)) } else { Ok(()) }
    }

    fn file_ref(&self, manifest: &Manifest, file: &manifest::DataFile<'_>) -> FileRef {
        let format = manifest.field(file, FORMAT).text().unwrap_or_default().to_ascii_lowercase();
        let obstacles = [
            (!self.table.owns(file.path), OUTSIDE),
            (file.deletes_by_equality, "has equality deletes"),
            (manifest.field(file, KEY_METADATA).bytes().is_some_and(|key| !key.is_empty()), "is encrypted"),
            (!["parquet", "puffin"].contains(&&*format), "is not Parquet"),
        ];
        FileRef {
            path: file.path.to_owned(),
            size: manifest.field(file, BYTES).long().unwrap_or(0).unsigned_abs(),
            obstacle: obstacles.into_iter().find_map(|(applies, obstacle)| applies.then_some(obstacle)),
        }
    }

    fn add_deletes(&mut self, manifest: &Manifest, listed: &Listed) -> Result<()> {
        for found in manifest.numbered(listed) {
            let (file, numbers) = found?;
            let delete = match manifest.field(&file, VECTOR_OFFSET).long() {
                Some(offset) => Delete::Vector(self.file_ref(manifest, &file), offset.unsigned_abs()),
                None => Delete::File(self.file_ref(manifest, &file)),
            };
            let scope = Scope::of_deletes(self.table, manifest, listed, &file);
            self.deletes.entry(scope).or_default().push((scope::reach(&file, numbers), delete));
            self.count(1)?;
        }
        Ok(())
    }

    fn add_data(&mut self, manifest: &Manifest, listed: &Listed) -> Result<()> {
        let is_shared = self.overlap.is_shared(listed);
        for found in manifest.numbered(listed) {
            let (file, numbers) = found?;
            let scopes = Scope::around(manifest, listed, &file);
            if self.overlap.has_same_deletes(&scopes, numbers)
                && (is_shared || self.overlap.take_entry(&scopes, numbers))
            {
                self.scan.shared_files = self.scan.shared_files.saturating_add(1);
                continue;
            }
            let in_scope: Vec<_> =
                scopes.iter().filter_map(|scope| self.deletes.get(scope)).flatten().collect();
            let applying = in_scope.iter().filter(|(newest, _)| numbers.sequence <= *newest);
            let deletes = applying.map(|(_, delete)| delete.clone()).collect();
            self.count(1 + in_scope.len())?;
            let partition = self.partition_values(manifest.field(&file, PARTITION), listed);
            self.scan.files.push(DataFile { file: self.file_ref(manifest, &file), partition, deletes });
        }
        Ok(())
    }

    /// Files that came from a Hive table lack the columns of their identity partitions.
    fn partition_values(&self, partition: &Value<'_>, listed: &Listed) -> Vec<(String, Literal)> {
        let Value::Record(values) = partition else { return Vec::new() };
        let terms = self.table.layout.terms(listed.spec_id).iter().zip(values);
        let values = terms.filter(|(term, _)| term.transform == "identity").filter_map(|(term, value)| {
            let field = self.scan.fields.iter().find(|field| field.id == Some(term.source_id))?;
            Some((field.name.clone(), literal(value)))
        });
        values.collect()
    }
}

fn literal(value: &Value<'_>) -> Literal {
    match value {
        Value::Null => Literal::Null,
        Value::Long(number) => Literal::Integer(*number),
        Value::Bytes(bytes) => Literal::Bytes(bytes.to_vec()),
        Value::List(_) | Value::Record(_) => Literal::Malformed,
    }
}
