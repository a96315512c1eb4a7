//! The data files of a table's current snapshot, each with the deletes that apply to it.

use std::collections::{BTreeMap, HashMap, HashSet};

use braid_boxed::boxed;
use braid_types::Result;
use serde_json::Value as Json;

use super::contents::MANIFEST_BYTES;
use super::file_changes::{Files, Manifests};
use super::manifest::{self, BYTES, Manifest, PARTITION, VECTOR_OFFSET};
use super::manifest_list::Listed;
use super::partition_value::partition_text;
use super::table::{MAIN, TableMetadata};
use crate::avro::Value;
use crate::error::too_large;
use crate::scan::{DataFile, Delete, Field, FileRef, OUTSIDE, Scan, TABLE_ID};

/// The ids of an entry's fields.
const FORMAT: &[i64] = &[2, 101];
const BOUNDS: [&[i64]; 2] = [&[2, 125], &[2, 128]];
const KEY_METADATA: &[i64] = &[2, 131];
const REFERENCED_FILE: &[i64] = &[2, 143];

/// The id of the column `file_path` of position deletes.
const FILE_PATH: i64 = 2_147_483_546;

/// The property with the names of fields in files that have no ids.
const NAME_MAPPING: &str = "schema.name-mapping.default";

/// The data files to which a delete file is limited.
#[derive(PartialEq, Eq, Hash)]
enum Scope {
    Table,
    Partition(i64, String),
    File(String),
}

struct Scanner<'a> {
    table: &'a TableMetadata,
    scan: Scan,
    /// Each with the highest sequence number of the data that it deletes.
    deletes: HashMap<Scope, Vec<(i64, Delete)>>,
    counted: usize,
    most_files: usize,
}

/// Returns the columns and data files of a version. It does not read manifests that give the same rows in the version `other`.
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
    let mut manifests = Manifests::new(files, table, MANIFEST_BYTES);
    let (list, mut scan) = (manifests.list(table).await?, definition(table)?);
    let mut other_list = Vec::new();
    if let Some(other) = other
        && definition(other)?.fields == scan.fields
    {
        other_list = Manifests::new(files, other, MANIFEST_BYTES).list(other).await?;
    }
    let (shared, wanted) = split_shared(&list, &other_list);
    let counts = shared.iter().flat_map(|listed| &listed.files[..2]);
    scan.shared_files = counts.fold(0, |sum, count| sum.saturating_add_signed(*count));
    manifests.load(&wanted).await?;
    let mut scanner = Scanner { table, scan, deletes: HashMap::new(), counted: 0, most_files };
    for listed in wanted.iter().filter(|listed| listed.content != 0) {
        scanner.add_deletes(manifests.get(listed), listed)?;
    }
    // Writers put the newest manifest first.
    for listed in wanted.iter().rev().filter(|listed| listed.content == 0) {
        scanner.add_data(manifests.get(listed), listed)?;
    }
    Ok(scanner.scan)
}

/// Returns the data manifests that `other` has under the same deletes, and the rest.
fn split_shared<'a>(list: &'a [Listed], other: &'a [Listed]) -> (Vec<&'a Listed>, Vec<&'a Listed>) {
    let deletes =
        |list: &'a [Listed]| list.iter().filter(|listed| listed.content != 0).collect::<HashSet<_>>();
    let mut unmatched: HashSet<_> = other.iter().filter(|listed| listed.content == 0).collect();
    if deletes(list) != deletes(other) {
        unmatched.clear();
    }
    list.iter().partition(|listed| unmatched.remove(*listed))
}

fn definition(table: &TableMetadata) -> Result<Scan> {
    let schema = table.layout.schema()?;
    let (mut fields, key) = (schema.scan_fields(), schema.key());
    let mapping = table.properties.get(NAME_MAPPING).and_then(|text| serde_json::from_str(text).ok());
    map_names(&mut fields, &mapping.unwrap_or_default());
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

fn map_names(fields: &mut [Field], mapping: &Json) {
    let mapped = mapping.as_array().into_iter().flatten();
    let by_id: BTreeMap<_, _> = mapped.map(|mapped| (mapped["field-id"].as_i64(), mapped)).collect();
    for field in fields {
        let Some(mapped) = by_id.get(&field.id.map(i64::from)) else { continue };
        let mut names = mapped["names"].as_array().into_iter().flatten().filter_map(Json::as_str);
        field.physical_name = names.find(|name| *name != field.name).map(str::to_owned);
        map_names(&mut field.children, &mapped["fields"]);
    }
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

impl Scanner<'_> {
    fn count(&mut self, files: usize) -> Result<()> {
        self.counted += files;
        if self.counted > self.most_files {
            return Err(too_large(format_args!(
                "more than {} of its files are needed: compact it",
                self.most_files
            )));
        }
        Ok(())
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
        let is_partitioned =
            self.table.layout.terms(listed.spec_id).iter().any(|term| term.transform != "void");
        for found in manifest.numbered(listed) {
            let (file, numbers) = found?;
            let scope = match (file.deletes_by_equality, referenced_file(manifest, &file)) {
                (true, _) if !is_partitioned => Scope::Table,
                (false, Some(path)) => Scope::File(path.to_owned()),
                _ => Scope::Partition(listed.spec_id, manifest.partition(&file)),
            };
            let delete = match manifest.field(&file, VECTOR_OFFSET).long() {
                Some(offset) => Delete::Vector(self.file_ref(manifest, &file), offset.unsigned_abs()),
                None => Delete::File(self.file_ref(manifest, &file)),
            };
            // Equality deletes spare the rows of their own commit.
            let newest = numbers.sequence.saturating_sub(file.deletes_by_equality.into());
            self.deletes.entry(scope).or_default().push((newest, delete));
            self.count(1)?;
        }
        Ok(())
    }

    fn add_data(&mut self, manifest: &Manifest, listed: &Listed) -> Result<()> {
        for found in manifest.numbered(listed) {
            let (file, numbers) = found?;
            let partition = Scope::Partition(listed.spec_id, manifest.partition(&file));
            let scopes = [Scope::Table, partition, Scope::File(file.path.to_owned())];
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
    fn partition_values(&self, partition: &Value<'_>, listed: &Listed) -> Vec<(String, Option<String>)> {
        let Value::Record(values) = partition else { return Vec::new() };
        let terms = self.table.layout.terms(listed.spec_id).iter().zip(values);
        let values = terms.filter(|(term, _)| term.transform == "identity").filter_map(|(term, value)| {
            let field = self.scan.fields.iter().find(|field| field.id == Some(term.source_id))?;
            let text =
                if matches!(value, Value::Null) { None } else { Some(partition_text(&field.kind, value)?) };
            Some((field.name.clone(), text))
        });
        values.collect()
    }
}
