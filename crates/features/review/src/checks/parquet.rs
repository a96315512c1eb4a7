//! The check that Parquet files fit their table. A table is a directory, with the partitions (`key=value/`) below it.

use std::collections::HashMap;

use braid_catalog::Object;
use braid_catalog::extend::CommitFiles;
use braid_checks::{AddedColumns, Outcome, Paths, Schema};
use braid_preview::{FOOTER_END_BYTES, footer_bytes};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use futures::future::join_all;

use super::changed_files::ChangedFiles;
use super::run::RunningChecks;
use super::violations::Violations;

/// Number of files whose footers are read at once.
const AT_ONCE: usize = 16;
/// Number of bytes that are read first of a file's end, and the most that are read of a footer's start, where the schema is.
const TAIL_BYTES: u64 = 64 << 10;
const SCHEMA_BYTES: u64 = 4 << 20;
/// Number of entries among which a table's first file is looked for.
const LOOKS: usize = 10_000;
/// Number of tables whose schemas are kept.
const TABLES: usize = 256;

/// The file that a table's others must fit, with its schema, and the columns that the change adds.
type References = HashMap<String, ((String, Schema), AddedColumns)>;

impl RunningChecks<'_> {
    pub(super) async fn parquet_schemas(&self, trees: &ChangedFiles, paths: &Paths) -> Result<Outcome> {
        let (mut violations, mut references) = (self.violations(), References::new());
        for prefix in paths.prefixes() {
            let (mut diff, mut written, mut has_ended) =
                (trees.before.diff(&trees.after, prefix), Vec::new(), false);
            while !has_ended && !violations.is_full() {
                match diff.next().await? {
                    Some([old, Some(new)]) if is_data(new.path.as_str(), paths) => written.push((old, new)),
                    Some(_) => {}
                    None => has_ended = true,
                }
                if has_ended || written.len() == AT_ONCE {
                    self.compare(
                        trees,
                        paths,
                        &std::mem::take(&mut written),
                        &mut references,
                        &mut violations,
                    )
                    .await?;
                }
            }
        }
        Ok(violations.outcome("Parquet schemas must stay compatible"))
    }

    async fn compare(
        &self,
        trees: &ChangedFiles,
        paths: &Paths,
        written: &[(Option<Object>, Object)],
        references: &mut References,
        violations: &mut Violations,
    ) -> Result<()> {
        let footers =
            join_all(written.iter().map(|(_, new)| self.read_footer(new)).collect::<Vec<_>>()).await;
        for ((old, new), footer) in written.iter().zip(footers) {
            let (path, table) = (new.path.as_str(), table_of(new.path.as_str()));
            let schema = match self.decode_schema(footer).await? {
                Ok(schema) => schema,
                Err(fault) => {
                    violations.add_content(path, None, &fault);
                    continue;
                }
            };
            if !references.contains_key(table) {
                if references.len() == TABLES {
                    references.clear();
                }
                let first = match self.first_schema(&trees.before, table, paths).await? {
                    None => self.first_schema(&trees.after, table, paths).await?,
                    found => found,
                };
                let first = first.unwrap_or_else(|| (path.to_owned(), schema.clone()));
                references.insert(table.to_owned(), (first, AddedColumns::default()));
            }
            let ((first, of_table), added) = references.get_mut(table).expect("it was just looked up");
            let fault = schema.breaks(of_table).or_else(|| added.note(&schema, of_table));
            let mut fault = fault.map(|fault| (first.as_str(), fault));
            if let (None, Some(old)) = (&fault, old) {
                fault =
                    self.schema(old).await?.ok().and_then(|earlier| Some((path, schema.breaks(&earlier)?)));
            }
            fault.into_iter().for_each(|(other, fault)| violations.add_content(path, Some(other), &fault));
        }
        Ok(())
    }

    /// Returns the first file of a table that has a schema.
    async fn first_schema(
        &self,
        files: &CommitFiles,
        table: &str,
        paths: &Paths,
    ) -> Result<Option<(String, Schema)>> {
        let mut listing = files.list(table);
        for _ in 0..LOOKS {
            let Some([_, Some(object)]) = listing.next().await? else { break };
            let path = object.path.as_str();
            if table_of(path) != table {
                let directory = path[table.len()..].split_inclusive('/').next().unwrap_or_default();
                listing.skip(&[table, directory].concat());
            } else if is_data(path, paths)
                && let Ok(schema) = self.schema(&object).await?
            {
                return Ok(Some((path.to_owned(), schema)));
            }
        }
        Ok(None)
    }

    /// Returns a file's schema, or why it has none.
    async fn schema(&self, object: &Object) -> Result<Result<Schema, String>> {
        self.decode_schema(self.read_footer(object).await).await
    }

    /// Returns the start of a file's footer.
    async fn read_footer(&self, object: &Object) -> Result<Bytes> {
        let size = object.entry.size;
        let tail = self.read(object, size.saturating_sub(TAIL_BYTES)..size).await?;
        let length = footer_bytes(&tail, size)
            .map_err(|fault| Error::new(Code::InvalidArgument, object.path.as_str(), fault))?;
        let start = size - FOOTER_END_BYTES - length;
        match (tail.len() as u64).checked_sub(size - start) {
            Some(before) => Ok(tail.slice(before as usize..)),
            None => self.read(object, start..size.min(start + SCHEMA_BYTES)).await,
        }
    }

    /// Footers are decoded one after the other, so that one process takes them all.
    async fn decode_schema(&self, footer: Result<Bytes>) -> Result<Result<Schema, String>> {
        match async { self.service.namespaces.decoders.read_schema(footer?).await }.await {
            Ok(elements) => Ok(Schema::new(elements)),
            Err(error) if error.is_retryable() => Err(error),
            Err(error) => Ok(Err(error.to_string())),
        }
    }
}

/// Directories that begin with `_` or `.`, such as Delta's log, hold no data.
fn is_data(path: &str, paths: &Paths) -> bool {
    let is_hidden =
        path.split('/').rev().skip(1).any(|name| name.starts_with(['_', '.']) && !name.contains('='));
    let ending = path.rsplit_once('.').map_or("", |(_, ending)| ending);
    ending.eq_ignore_ascii_case("parquet") && !is_hidden && paths.contains(path)
}

fn table_of(path: &str) -> &str {
    let directories = path.split_inclusive('/').take_while(|name| name.ends_with('/') && !name.contains('='));
    &path[..directories.map(str::len).sum()]
}
