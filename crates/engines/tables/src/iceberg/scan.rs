//! The data files of a table's current snapshot, each with the deletes that apply to it.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher, RandomState};

use braid_boxed::boxed;
use braid_types::Result;
use serde::Deserialize;

use super::file_changes::Files;
use super::manifest::{self, BYTES, Manifest, PARTITION, VECTOR_OFFSET};
use super::manifest_list::Listed;
use super::table::{MAIN, TableMetadata};
use crate::avro::Value;
use crate::error::{invalid, too_large};
use crate::iceberg::contents::MANIFEST_BYTES;
use crate::iceberg::file_changes::Manifests;
use crate::iceberg::manifest::Numbers;
use crate::scan::{DataFile, Delete, Field, FileRef, Literal, OUTSIDE, Scan, TABLE_ID, read_alike};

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
    apply(table, &mut fields)?;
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
            self.deletes.entry(scope).or_default().push((reach(&file, numbers), delete));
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

// The names that fields have in files without ids, such as those that `add_files` brought.

const PROPERTY: &str = "schema.name-mapping.default";

#[derive(Deserialize)]
struct Mapped {
    #[serde(rename = "field-id")]
    id: Option<i32>,
    names: Option<Vec<String>>,
    fields: Option<Vec<Mapped>>,
}

/// Gives the fields their mapped names, if the table has a mapping.
fn apply(table: &TableMetadata, fields: &mut [Field]) -> Result<()> {
    let Some(text) = table.properties.get(PROPERTY) else { return Ok(()) };
    let mapping: Vec<Mapped> = serde_json::from_str(text)
        .map_err(|error| invalid(format_args!("its property '{PROPERTY}' is no name mapping ({error})")))?;
    map_names(fields, &mapping);
    Ok(())
}

fn map_names(fields: &mut [Field], mapping: &[Mapped]) {
    let by_id: HashMap<_, _> = mapping.iter().map(|mapped| (mapped.id, mapped)).collect();
    for field in fields {
        let mapped = by_id.get(&field.id);
        field.mapped_names = Some(mapped.and_then(|mapped| mapped.names.clone()).unwrap_or_default());
        map_names(
            &mut field.children,
            mapped.and_then(|mapped| mapped.fields.as_deref()).unwrap_or_default(),
        );
    }
}

// The data files that give the same rows in two versions. Both versions get the same answer, so they leave out the same files.

/// The most entries of the other version that are kept. Their table then takes 42 MiB.
const ENTRIES: usize = 1_500_000;

/// What another version has too. By default, that is nothing.
#[derive(Default)]
struct Overlap<'a> {
    /// The manifests that both versions list equally often.
    manifests: HashSet<&'a Listed>,
    /// How often the other version has an entry in its other manifests, by a hash of 128 bits.
    entries: HashMap<[u32; 4], u32>,
    hashers: [RandomState; 2],
    /// The scopes of the deletes in manifests that are not shared, each with its reach, and the highest of those.
    changed_deletes: HashMap<Scope, i64>,
    reach: Option<i64>,
}

impl<'a> Overlap<'a> {
    async fn find(version: &'a Version<'_>, other: &Version<'_>, most_files: usize) -> Result<Self> {
        let mut overlap = Self { manifests: shared(&version.list, &other.list), ..Self::default() };
        for side in [version, other] {
            overlap.add_changed_deletes(side, most_files).await?;
        }
        if version.list.iter().any(|listed| listed.content == 0 && !overlap.is_shared(listed)) {
            overlap.add_entries(other, most_files).await?;
        }
        Ok(overlap)
    }

    fn is_shared(&self, listed: &Listed) -> bool {
        self.manifests.contains(listed)
    }

    /// Returns whether all files of a manifest give the same rows in both versions, so that it need not be read.
    fn covers(&self, listed: &Listed) -> bool {
        self.is_shared(listed) && self.reach.is_none_or(|reach| reach < listed.min_sequence_number)
    }

    /// Returns whether both versions apply the same deletes to a data file in these scopes.
    fn has_same_deletes(&self, scopes: &[Scope; 3], numbers: Numbers) -> bool {
        scopes
            .iter()
            .filter_map(|scope| self.changed_deletes.get(scope))
            .all(|reach| *reach < numbers.sequence)
    }

    /// Returns whether the other version has the file of these scopes in a manifest of its own. Each entry answers once.
    fn take_entry(&mut self, scopes: &[Scope; 3], numbers: Numbers) -> bool {
        let key = self.key(scopes, numbers);
        self.entries.get_mut(&key).filter(|count| **count > 0).map(|count| *count -= 1).is_some()
    }

    fn key(&self, scopes: &[Scope; 3], numbers: Numbers) -> [u32; 4] {
        let [first, second] =
            self.hashers.each_ref().map(|hasher| hasher.hash_one((scopes, numbers.sequence)));
        [first, first >> 32, second, second >> 32].map(|word| word as u32)
    }

    async fn add_changed_deletes(&mut self, side: &Version<'_>, most_files: usize) -> Result<()> {
        let own: Vec<_> =
            side.list.iter().filter(|listed| listed.content != 0 && !self.is_shared(listed)).collect();
        side.read(&own, &mut |manifest, listed| {
            for found in manifest.numbered(listed) {
                let (file, numbers) = found?;
                let reach = reach(&file, numbers);
                let scope = Scope::of_deletes(side.table, manifest, listed, &file);
                self.changed_deletes
                    .entry(scope)
                    .and_modify(|known| *known = reach.max(*known))
                    .or_insert(reach);
                self.reach = self.reach.max(Some(reach));
                if self.changed_deletes.len() > most_files {
                    return Err(too_many(most_files));
                }
            }
            Ok(())
        })
        .await
    }

    async fn add_entries(&mut self, other: &Version<'_>, most_files: usize) -> Result<()> {
        let own: Vec<_> =
            other.list.iter().filter(|listed| listed.content == 0 && !self.is_shared(listed)).collect();
        other
            .read(&own, &mut |manifest, listed| {
                for found in manifest.numbered(listed) {
                    let (file, numbers) = found?;
                    let key = self.key(&Scope::around(manifest, listed, &file), numbers);
                    *self.entries.entry(key).or_default() += 1;
                    if self.entries.len() > ENTRIES {
                        return Err(too_many(most_files));
                    }
                }
                Ok(())
            })
            .await
    }
}

fn shared<'a>(list: &'a [Listed], other: &[Listed]) -> HashSet<&'a Listed> {
    let mut surplus = HashMap::<_, i64>::new();
    for (side, step) in [(list, 1), (other, -1)] {
        side.iter().for_each(|listed| *surplus.entry(listed).or_default() += step);
    }
    list.iter().filter(|listed| surplus[listed] == 0).collect()
}

// Reads the manifests of a version a few at a time, so that memory does not grow with the table.

/// Up to this many manifests are held together, if their stored size is below that. A larger one is held alone.
const HELD_MANIFESTS: usize = 16;
const HELD_BYTES: i64 = 2 << 20;
/// The most that one reading decodes.
const DECODED_BYTES: u64 = 4 << 30;

/// A version of a table, and the list of its manifests.
struct Version<'a> {
    files: &'a dyn Files,
    table: &'a TableMetadata,
    list: Vec<Listed>,
}

impl<'a> Version<'a> {
    async fn open(files: &'a dyn Files, table: &'a TableMetadata) -> Result<Self> {
        let list = Manifests::new(files, table, MANIFEST_BYTES).list(table).await?;
        Ok(Self { files, table, list })
    }

    /// Gives some of its manifests in their order.
    async fn read(
        &self,
        mut wanted: &[&Listed],
        on_manifest: &mut (dyn FnMut(&Manifest, &Listed) -> Result<()> + Send),
    ) -> Result<()> {
        let mut decoded = 0;
        while !wanted.is_empty() {
            let (group, rest) = wanted.split_at(held_together(wanted));
            let mut manifests = Manifests::new(self.files, self.table, MANIFEST_BYTES);
            manifests.load(group).await?;
            for listed in group {
                let manifest = manifests.get(listed)?;
                decoded += manifest.size() as u64;
                on_manifest(&manifest, listed)?;
            }
            if decoded > DECODED_BYTES {
                let limit = DECODED_BYTES >> 30;
                return Err(too_large(format_args!(
                    "more than {limit} GiB of its manifests are needed: compact it"
                )));
            }
            wanted = rest;
        }
        Ok(())
    }
}

fn held_together(manifests: &[&Listed]) -> usize {
    let mut bytes = 0_i64;
    let fitting = manifests.iter().take(HELD_MANIFESTS).take_while(|listed| {
        bytes = bytes.saturating_add(listed.length);
        bytes <= HELD_BYTES
    });
    fitting.count().max(1)
}

// Which data files a delete file applies to.

/// The ids of an entry's fields.
const BOUNDS: [&[i64]; 2] = [&[2, 125], &[2, 128]];
const REFERENCED_FILE: &[i64] = &[2, 143];

/// The id of the column `file_path` of position deletes.
const FILE_PATH: i64 = 2_147_483_546;

/// The data files to which a delete file is limited.
#[derive(PartialEq, Eq, Hash)]
enum Scope {
    Table,
    Partition(i64, String),
    File(String),
}

impl Scope {
    fn of_deletes(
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
    fn around(manifest: &Manifest, listed: &Listed, file: &manifest::DataFile<'_>) -> [Self; 3] {
        [
            Self::Table,
            Self::Partition(listed.spec_id, manifest.partition(file)),
            Self::File(file.path.to_owned()),
        ]
    }
}

/// Returns the highest sequence number of the data that a file deletes. Equality deletes spare the rows of their own commit.
fn reach(file: &manifest::DataFile<'_>, numbers: Numbers) -> i64 {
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
