//! The rows of a data file that its table has deleted.

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use super::{Result, Selection, Survey, deletion_vector, in_file};
use crate::blobs::Blobs;
use crate::job::{Blob, DataFile, Delete, Field, Format};
use crate::parquet::ParquetFile;
use crate::value::Value;

/// One bit for each row of a file, up to the last deleted one.
#[derive(Default)]
pub(crate) struct Deleted(Vec<u64>);

impl Deleted {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn contains(&self, row: u64) -> bool {
        self.0.get((row / 64) as usize).is_some_and(|word| word >> (row % 64) & 1 == 1)
    }

    pub(super) fn count(&self) -> u64 {
        self.0.iter().map(|word| u64::from(word.count_ones())).sum()
    }

    fn insert(&mut self, row: u64) {
        let word = (row / 64) as usize;
        self.0.resize(self.0.len().max(word + 1), 0);
        self.0[word] |= 1 << (row % 64);
    }
}

/// Reads the deletes of a list of files. A delete file is read once, however many data files it applies to.
pub(super) struct Deletes<'a> {
    blobs: Blobs,
    /// A number for each path that position deletes are looked up by.
    paths: HashMap<&'a [u8], usize>,
    /// By the id of a delete file and the number of a path.
    positions: HashMap<usize, HashMap<usize, Vec<u64>>>,
}

impl<'a> Deletes<'a> {
    pub(super) fn new(blobs: &Blobs, files: &'a [DataFile]) -> Self {
        let paths = files.iter().flat_map(|file| &file.deletes).filter_map(|delete| match delete {
            Delete::Positions { path, .. } => Some(path.as_bytes()),
            _ => None,
        });
        Self { blobs: blobs.clone(), paths: paths.zip(0..).collect(), positions: HashMap::new() }
    }

    pub(super) fn of(&mut self, file: &DataFile, rows: u64, survey: &mut Survey) -> Result<Deleted> {
        let mut deleted = Deleted::default();
        let mut insert = |row| {
            if row < rows {
                deleted.insert(row);
            }
        };
        let mut unapplied = |what: &str| {
            survey.gaps.add(&format!("Deleted rows may count as present, because {what} cannot be applied."));
        };
        for delete in &file.deletes {
            match delete {
                Delete::Unapplied(what) => unapplied(what),
                _ if file.format != Format::Parquet => {
                    unapplied(&format!("the deletes of '{}'", file.blob.name));
                }
                Delete::Positions { blob, path } => {
                    self.positions(blob, path)?.iter().copied().for_each(&mut insert);
                }
                Delete::InlineVector(bytes) => {
                    in_file(&file.blob, || deletion_vector::decode(bytes, rows, &mut insert))?;
                }
                Delete::Vector { blob, offset } => in_file(blob, || {
                    deletion_vector::decode(
                        &deletion_vector::read(&self.blobs.open(blob), *offset)?,
                        rows,
                        &mut insert,
                    )
                })?,
            }
        }
        survey.count("rows that are marked as deleted", deleted.count());
        Ok(deleted)
    }

    fn positions(&mut self, blob: &Blob, path: &str) -> Result<&[u64]> {
        let by_path = match self.positions.entry(blob.id) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(in_file(blob, || {
                read_positions(&ParquetFile::open(&self.blobs, blob)?, &self.paths)
            })?),
        };
        Ok(by_path.get(&self.paths[path.as_bytes()]).map_or(&[], Vec::as_slice))
    }
}

fn read_positions(file: &ParquetFile, paths: &HashMap<&[u8], usize>) -> Result<HashMap<usize, Vec<u64>>> {
    let fields = ["file_path", "pos"].map(|name| Field { name: name.to_owned(), ..Field::default() });
    let (mut by_path, mut all) = (HashMap::<_, Vec<_>>::new(), Selection::ALL);
    file.scan(&fields, &Deleted::default(), &mut all, &mut |rows, columns| {
        let (mut targets, mut positions) = (Vec::new(), Vec::new());
        columns.read(0, &Value::Null, &mut |value| {
            if let Value::Text(path) | Value::Binary(path) = value {
                targets.push(paths.get(&path[..]).copied());
            }
        })?;
        columns.read(1, &Value::Null, &mut |value| {
            if let Value::Decimal(position, 0) = value {
                positions.extend(u64::try_from(*position));
            }
        })?;
        if targets.len() != rows || positions.len() != rows {
            return Err("a position delete lacks its 'file_path' or its 'pos'".to_owned());
        }
        for (target, position) in targets.into_iter().zip(positions) {
            if let Some(target) = target {
                by_path.entry(target).or_default().push(position);
            }
        }
        Ok(())
    })?;
    Ok(by_path)
}
