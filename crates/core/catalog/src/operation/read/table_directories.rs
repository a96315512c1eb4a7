//! Finding the tables around some paths of a ref, and listing their files.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_tree::{Cursor, Wanted};
use braid_types::{Entry, ObjectPath, Result};
use bytes::Bytes;

use super::stat::ObjectLookup;
use crate::model::table::DELTA_LOG;
use crate::model::unit::{Log, UNIT_FORMATS, directories_around};

/// Number of directories whose logs are sought together, which bounds memory.
const BATCH: usize = 4096;
/// Number of paths that are passed before a seek, which costs a request if the ref has staged changes.
const STEPS: usize = 8;
/// A directory that begins with this many files of no table is not a log, whatever its name.
const STRANGERS: usize = 256;
/// The endings of the files that a log has beside its versions.
const BESIDE_VERSIONS: [&str; 4] = [".avro", ".crc", ".puffin", ".stats"];

/// The format of a table that is a directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DirectoryFormat {
    /// Delta Lake.
    Delta,
    /// The name of a format that Braid does not read.
    Other(&'static str),
}

/// Finds first paths, with few seeks if it is asked in order.
struct Seeker {
    cursor: Box<dyn Cursor>,
    /// The last question, and its answer.
    last: Option<(String, Option<String>)>,
}

#[boxed]
impl Seeker {
    async fn step(&mut self) -> Result<Option<String>> {
        Ok(self.cursor.next().await?.map(|record| String::from_utf8_lossy(&record.key).into_owned()))
    }

    /// Returns the first path that is not less than `from`.
    async fn first_from(&mut self, from: String) -> Result<Option<String>> {
        if let Some((_, mut found)) = self.last.take().filter(|(asked, _)| *asked <= from) {
            for _ in 0..STEPS {
                if found.as_ref().is_none_or(|path| *path >= from) {
                    self.last = Some((from, found.clone()));
                    return Ok(found);
                }
                found = self.step().await?;
            }
        }
        self.cursor.seek(from.as_bytes()).await?;
        let found = self.step().await?;
        self.last = Some((from, found.clone()));
        Ok(found)
    }

    /// Returns whether there is a log at `prefix`: that of a unit, or else Delta's.
    async fn has_log(&mut self, prefix: &str, log: Option<&Log>) -> Result<bool> {
        let mut after = prefix.to_owned();
        let mut strangers = 0;
        while strangers < STRANGERS {
            let next = self.first_from(after + "\0").await?;
            let Some(path) = next.filter(|path| path.starts_with(prefix)) else { break };
            if log.is_none_or(|log| log.has(&path[prefix.len() - log.prefix.len()..])) {
                return Ok(true);
            }
            strangers += usize::from(!BESIDE_VERSIONS.iter().any(|ending| path.ends_with(ending)));
            after = path;
        }
        Ok(false)
    }
}

/// Returns the places where directories may have logs, in order.
fn probes(directories: &[&str]) -> Vec<(String, Option<&'static Log>)> {
    let mut probes = Vec::new();
    for directory in directories {
        probes.push((format!("{directory}{DELTA_LOG}"), None));
        let logs = UNIT_FORMATS.iter().flat_map(|format| format.logs);
        probes.extend(logs.map(|log| (format!("{directory}{}", log.prefix), Some(log))));
    }
    probes.sort_by(|left, right| left.0.cmp(&right.0));
    probes
}

/// Returns the tables in a directory, given the logs that were found.
fn tables_in(directory: &str, logs: &BTreeSet<String>) -> Vec<(String, DirectoryFormat)> {
    let has = |log: &str| logs.contains(&[directory, log].concat());
    let mut tables = Vec::from_iter(has(DELTA_LOG).then(|| (directory.to_owned(), DirectoryFormat::Delta)));
    let others = UNIT_FORMATS.iter().filter(|format| format.logs.iter().all(|log| has(log.prefix)));
    tables.extend(others.map(|format| (directory.to_owned(), DirectoryFormat::Other(format.name))));
    tables
}

/// Returns the directories around `paths` that are tables. One may have several formats: nothing tells a mirror of a Delta table
/// from a table that has replaced it.
#[boxed]
pub(super) async fn tables_around(
    cursor: Box<dyn Cursor>,
    paths: &[&str],
) -> Result<Vec<(String, DirectoryFormat)>> {
    let directories: BTreeSet<&str> = paths.iter().copied().flat_map(directories_around).collect();
    let directories = Vec::from_iter(directories);
    let (mut seeker, mut tables) = (Seeker { cursor, last: None }, Vec::new());
    for batch in directories.chunks(BATCH) {
        let mut logs = BTreeSet::new();
        for (prefix, log) in probes(batch) {
            if seeker.has_log(&prefix, log).await? {
                logs.insert(prefix);
            }
        }
        tables.extend(batch.iter().flat_map(|directory| tables_in(directory, &logs)));
    }
    Ok(tables)
}

#[boxed]
impl ObjectLookup {
    /// Returns the directories around `paths` that are tables, once for each format that they have.
    pub async fn tables_around(&self, paths: &[&str]) -> Result<Vec<(String, DirectoryFormat)>> {
        tables_around(self.open.view.cursor(&self.open.snapshot), paths).await
    }

    /// Returns, in order, up to `limit` objects whose paths are at least `from` and less than `until`.
    pub async fn entries_between(
        &self,
        from: &str,
        until: &str,
        limit: usize,
    ) -> Result<Vec<(String, Entry)>> {
        let shared = directories_around(from).take_while(|directory| until.starts_with(directory)).last();
        let mut cursor =
            self.open.view.cursor_under(&self.open.snapshot, shared.unwrap_or_default().as_bytes());
        let end = Bytes::copy_from_slice(until.as_bytes());
        cursor.expect(Wanted { end: Some(end.clone()), most: Some(limit as u64), ..Wanted::default() });
        cursor.seek(from.as_bytes()).await?;
        let mut entries = Vec::new();
        while entries.len() < limit
            && let Some(record) = cursor.next().await?
            && record.key < end
        {
            entries.push((ObjectPath::text_of_key(&record.key).into_owned(), record.entry()?));
        }
        Ok(entries)
    }
}
