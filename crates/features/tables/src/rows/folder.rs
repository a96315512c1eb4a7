//! Which objects of a folder hold its rows, by the conventions of Hive and Spark.

use std::sync::Arc;

use braid_catalog::Object;
use braid_preview::api::{check_for_parquet, format_of};
use braid_preview::{Compression, Format, Kind, Literal};
use braid_tables::delta::{LOG, LogFile};
use braid_types::Result;
use braid_wire::ReadOptions;
use percent_encoding::percent_decode_str;

use super::blobs::Reader;
use super::invalid;
use super::side::{Input, Layout, Objects, RowFile, Side};

/// The partition value that stands for null.
const NULL: &str = "__HIVE_DEFAULT_PARTITION__";
/// The files that writers leave beside their data, and those whose names end in the number of a transaction.
const MARKERS: [&str; 3] = ["_SUCCESS", "_metadata", "_common_metadata"];
const NUMBERED_MARKERS: [&str; 3] = ["_started_", "_committed_", "_committed_vacuum"];
/// Number of files without an ending that are opened to tell whether a folder with text files holds Parquet.
const PROBED_FILES: usize = 8;

/// Returns the folder above the Hive partitions that a folder's path ends in; `None` if it ends in none.
pub(super) fn above_partitions(folder: &str) -> Option<&str> {
    let partitions = folder.split_inclusive('/').rev().take_while(|name| name.contains('='));
    let length: usize = partitions.map(str::len).sum();
    (length > 0).then(|| &folder[..folder.len() - length])
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

/// An object that is neither hidden nor empty, and what its name says.
struct Candidate<'a> {
    object: &'a Arc<Object>,
    kind: Kind,
}

impl Candidate<'_> {
    fn has_no_ending(&self) -> bool {
        self.kind == Kind::Other && !file_name(self.object.path.as_str()).contains('.')
    }

    /// A file whose name does not say that it is text is read as text only if the caller names the format.
    fn holds(&self, format: &Format, is_format_given: bool) -> bool {
        let name = Compression::split(file_name(self.object.path.as_str())).0;
        let is_unnamed = self.kind == Kind::Other && !name.contains('.');
        match format {
            Format::Parquet => self.kind == Kind::Parquet || self.has_no_ending(),
            Format::Csv(_) => self.kind == Kind::Csv || is_format_given && is_unnamed,
            Format::JsonLines(_) => {
                let is_json = Kind::of(name, "") == Kind::Json;
                self.kind == Kind::JsonLines || is_format_given && (is_unnamed || is_json)
            }
        }
    }
}

/// Returns the side of a folder that is not a table. All its data files have one format.
pub(super) async fn plain_folder(
    reader: &Reader,
    folder: &str,
    objects: Objects,
    options: &ReadOptions,
) -> Result<Side> {
    let candidates = candidates(folder, &objects)?;
    let format = match format_of(folder, main_kind(reader, &candidates).await?, options)? {
        Some(format) => format,
        None if candidates.is_empty() => Format::Parquet,
        None => check_for_parquet(folder, options).map(|()| Format::Parquet)?,
    };
    let data = candidates.iter().filter(|file| file.holds(&format, options.format.is_some()));
    let files = data.map(|file| RowFile {
        partition: partition(&file.object.path.as_str()[folder.len()..]),
        is_doubtful: format == Format::Parquet && file.has_no_ending(),
        ..RowFile::of(file.object)
    });
    let files = files.collect();
    let layout = if objects.is_empty() { Layout::Absent } else { Layout::Folder };
    Ok(Side { layout, format, files, objects, ..Side::default() })
}

fn candidates<'a>(folder: &str, objects: &'a Objects) -> Result<Vec<Candidate<'a>>> {
    let mut candidates = Vec::new();
    for (path, object) in objects {
        if let Some(log) = LogFile::at(path).filter(|log| log.table.len() > folder.len()) {
            let message =
                format!("the folder has the Delta table '{}' in it: give the path of one table", log.table);
            return Err(invalid(folder, message));
        }
        let mut names = path[folder.len()..].split('/');
        let is_hidden = names.any(|name| name.starts_with(['_', '.']) && !name.contains('='));
        if !is_hidden && object.entry.size > 0 {
            let kind = Kind::of_part(path).unwrap_or_else(|| Kind::of(path, &object.entry.content_type));
            candidates.push(Candidate { object, kind });
        }
    }
    Ok(candidates)
}

/// Parquet comes before text, which beside it is seldom the data.
async fn main_kind(reader: &Reader, candidates: &[Candidate<'_>]) -> Result<Kind> {
    let is_present = |kind: &Kind| candidates.iter().any(|file| file.kind == *kind);
    let named = [Kind::Parquet, Kind::Csv, Kind::JsonLines].into_iter().find(is_present);
    if matches!(named, Some(Kind::Csv | Kind::JsonLines)) {
        let unnamed: Vec<_> =
            candidates.iter().filter(|file| file.has_no_ending()).take(PROBED_FILES).collect();
        for file in unnamed {
            if reader.is_parquet(&Input::of(file.object)).await? {
                return Ok(Kind::Parquet);
            }
        }
    }
    Ok(named.unwrap_or(Kind::Other))
}

fn partition(path: &str) -> Vec<(String, Literal)> {
    let decoded =
        |text: &str| percent_decode_str(text).decode_utf8().map_or_else(|_| text.to_owned(), String::from);
    let (directories, _) = path.rsplit_once('/').unwrap_or_default();
    let pairs = directories.split('/').filter_map(|name| name.split_once('='));
    let literal = |value: &str| if value == NULL { Literal::Null } else { Literal::Text(decoded(value)) };
    pairs.map(|(name, value)| (decoded(name), literal(value))).collect()
}

fn is_marker(name: &str) -> bool {
    let mut numbers = NUMBERED_MARKERS.iter().filter_map(|marker| name.strip_prefix(marker));
    MARKERS.contains(&name) || name.ends_with(".crc") || numbers.any(|number| number.parse::<u64>().is_ok())
}

/// Returns whether an object that is not among a side's data files is only a writer's record, or data of an earlier version.
pub(super) fn is_bookkeeping(layout: Layout, object: &Object) -> bool {
    let (path, name) = (object.path.as_str(), file_name(object.path.as_str()));
    let is_of_delta =
        path.contains(LOG) || name.ends_with(".parquet") || name.starts_with("deletion_vector_");
    name.is_empty() || is_marker(name) || layout == Layout::Iceberg || layout == Layout::Delta && is_of_delta
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_only_begins_like_a_marker_is_none() {
        for name in ["_SUCCESS", "_metadata", "._SUCCESS.crc", "_started_123", "_committed_vacuum45"] {
            assert!(is_marker(name), "{name}");
        }
        for name in ["_metadata_notes.csv", "_SUCCESS_RATES.csv", "_committed_orders.csv", "_started_"] {
            assert!(!is_marker(name), "{name}");
        }
    }
}
