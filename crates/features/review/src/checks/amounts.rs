//! The checks that count: `max_deleted` and `quota`. An Iceberg table is one object, so its rows and files are counted beside the tree's.

use std::collections::{BTreeMap, BTreeSet};

use braid_catalog::Object;
use braid_catalog::extend::CommitDiff;
use braid_checks::Outcome;
use braid_feature_tables::{get_table_files, is_table};
use braid_tables::ENTRIES;
use braid_tables::delta::{LOG, LogFile};
use braid_tables::iceberg::Size;
use braid_types::{Code, Error, Result};

use super::changed_files::ChangedFiles;
use super::delta::list_enclosing_directories;
use super::delta_rows::DeltaRows;
use super::required::describe_object_change;
use super::run::RunningChecks;
use super::violations::Violations;

const UNJUDGED: &str = "the check cannot count what is in these tables";

/// The Iceberg catalog's tables under a prefix, before and after. `_tables/sales/orders/` also selects the table `sales.orders`.
struct Tables<'a> {
    prefix: &'a str,
    /// `None` if no table can be under the prefix.
    diff: Option<CommitDiff>,
}

impl<'a> Tables<'a> {
    fn new(prefix: &'a str, open: impl FnOnce(&str) -> CommitDiff) -> Self {
        let start = match prefix {
            _ if ENTRIES.starts_with(prefix) => Some(ENTRIES),
            _ if prefix.starts_with(ENTRIES) => Some(prefix.strip_suffix('/').unwrap_or(prefix)),
            _ => None,
        };
        Self { prefix, diff: start.map(open) }
    }

    fn changed(trees: &ChangedFiles, prefix: &'a str) -> Self {
        Self::new(prefix, |start| trees.before.diff(&trees.after, start))
    }

    /// Returns the next path that is a table on at least one side. Any other object counts as none.
    async fn next(&mut self) -> Result<Option<[Option<Object>; 2]>> {
        let (prefix, Some(diff)) = (self.prefix, &mut self.diff) else { return Ok(None) };
        while let Some(sides) = diff.next().await? {
            let tables = sides.map(|side| side.filter(|object| is_table(object) && is_under(object, prefix)));
            if tables.iter().any(Option::is_some) {
                return Ok(Some(tables));
            }
        }
        Ok(None)
    }
}

fn is_under(table: &Object, prefix: &str) -> bool {
    let path = table.path.as_str();
    path.starts_with(prefix) || prefix.strip_suffix('/') == Some(path)
}

pub(super) fn is_above(part: u64, all: u64, percent: f64) -> bool {
    part as f64 * 100.0 > percent * all as f64
}

fn under(prefix: &str) -> String {
    if prefix.is_empty() { String::new() } else { format!(" under '{prefix}'") }
}

impl RunningChecks<'_> {
    /// The share holds for the objects, for the rows of all Delta tables together, and for those of all Iceberg tables.
    pub(super) async fn max_deleted(
        &self,
        trees: &ChangedFiles,
        prefix: &str,
        percent: f64,
    ) -> Result<Outcome> {
        let mut unjudged = self.violations();
        let mut outcome = Box::pin(self.deleted_objects(trees, (prefix, percent), &mut unjudged)).await?;
        if outcome.failure.is_none() {
            outcome = Box::pin(self.deleted_rows(trees, (prefix, percent), &mut unjudged)).await?;
        }
        Ok(if unjudged.is_empty() { outcome } else { unjudged.outcome(UNJUDGED) })
    }

    async fn deleted_objects(
        &self,
        trees: &ChangedFiles,
        (prefix, percent): (&str, f64),
        unjudged: &mut Violations,
    ) -> Result<Outcome> {
        let (mut violations, mut deleted, mut delta_tables) =
            (self.violations(), 0_u64, list_enclosing_directories(prefix));
        let mut diff = trees.before.diff(&trees.after, prefix);
        while let Some([old, new]) = diff.next().await? {
            let path = new.as_ref().or(old.as_ref()).map_or("", |object| object.path.as_str());
            delta_tables.extend(LogFile::at(path).map(|file| file.table.to_owned()));
            if new.is_none() {
                deleted += 1;
                violations.add(path, "was deleted");
            }
        }
        let (files, by_rows) = Box::pin(self.deleted_from_logs(
            trees,
            &delta_tables,
            (prefix, percent),
            &mut violations,
            unjudged,
        ))
        .await?;
        deleted += files;
        let all = if deleted > 0 { trees.before.usage(prefix).await?.entries } else { 0 };
        if !is_above(deleted, all, percent) {
            return Ok(by_rows);
        }
        Ok(violations.failure(&format!(
            "{deleted} of {all} objects{} are deleted, more than {percent} %",
            under(prefix)
        )))
    }

    /// Judges Delta tables by their rows. Of those whose logs do not count rows, it returns the number of lost files, and names them
    /// in `objects`.
    async fn deleted_from_logs(
        &self,
        trees: &ChangedFiles,
        tables: &BTreeSet<String>,
        (prefix, percent): (&str, f64),
        objects: &mut Violations,
        unjudged: &mut Violations,
    ) -> Result<(u64, Outcome)> {
        let (mut files, mut rows, mut shrunk) = (0, DeltaRows::default(), self.violations());
        let selects = |path: &str| path.starts_with(prefix);
        for table in tables {
            let (log, change) = (format!("{table}{LOG}"), self.delta_change(trees, table, &selects).await);
            let change = unjudged.unless_unjudged(&log, change)?;
            let Some(change) = change.filter(|change| change.removes_files || change.rewritten.is_some())
            else {
                continue;
            };
            let lost = self.count_changed_delta_table(trees, table, prefix, &mut rows).await;
            let violations = match unjudged.unless_unjudged(&log, lost)?.flatten() {
                Some(1..) => {
                    shrunk.add(&log, "has fewer rows");
                    &mut shrunk
                }
                None if change.fewer_files > 0 => {
                    files += change.fewer_files;
                    &mut *objects
                }
                _ => continue,
            };
            change.lost.iter().for_each(|path| violations.add(path, "was removed from its Delta table"));
        }
        self.count_other_delta_tables(trees, (prefix, percent), &mut rows).await?;
        let DeltaRows { deleted, all, .. } = rows;
        if !is_above(deleted, all, percent) {
            return Ok((files, Outcome::default()));
        }
        let rule = format!(
            "{deleted} of {all} rows of the Delta tables{} are deleted, more than {percent} %",
            under(prefix)
        );
        Ok((files, shrunk.failure(&rule)))
    }

    async fn deleted_rows(
        &self,
        trees: &ChangedFiles,
        (prefix, percent): (&str, f64),
        unjudged: &mut Violations,
    ) -> Result<Outcome> {
        let (mut violations, mut changed) = (self.violations(), Tables::changed(trees, prefix));
        let (mut deleted, mut shrunk) = (0_u64, BTreeMap::new());
        while let Some([old, new]) = changed.next().await? {
            let Some(old) = old else { continue };
            let lost = self.lost_rows(&old, new.as_ref()).await;
            if let Some(lost @ 1..) = unjudged.unless_unjudged(old.path.as_str(), lost)? {
                deleted = deleted.saturating_add(lost);
                violations.add(old.path.as_str(), "has fewer rows");
                shrunk.insert(old.path.clone(), old);
            }
        }
        let mut all = 0_u64;
        for table in shrunk.values() {
            all = all.saturating_add(self.rows(table, unjudged).await?);
        }
        // The other tables are counted only until they have enough rows.
        let mut others = Tables::new(prefix, |start| trees.before.list(start));
        while is_above(deleted, all, percent) {
            let Some([_, Some(table)]) = others.next().await? else {
                return Ok(violations.failure(&format!(
                    "{deleted} of {all} rows of the tables{} are deleted, more than {percent} %",
                    under(prefix)
                )));
            };
            if !shrunk.contains_key(&table.path) {
                all = all.saturating_add(self.rows(&table, unjudged).await?);
            }
        }
        Ok(Outcome::default())
    }

    async fn lost_rows(&self, old: &Object, new: Option<&Object>) -> Result<u64> {
        let Some(new) = new else { return get_table_files(self.service).rows(old).await };
        get_table_files(self.service).difference(old, new).await?.lost_rows.ok_or_else(|| {
            Error::new(
                Code::InvalidArgument,
                "table",
                "equality deletes do not tell how many rows they delete",
            )
        })
    }

    async fn rows(&self, table: &Object, unjudged: &mut Violations) -> Result<u64> {
        let rows = get_table_files(self.service).rows(table).await;
        Ok(unjudged.unless_unjudged(table.path.as_str(), rows)?.unwrap_or(0))
    }

    /// What is above its quota may still shrink. The tables that do not change are looked at only if something grows.
    pub(super) async fn quota(
        &self,
        trees: &ChangedFiles,
        prefix: &str,
        [objects, bytes]: [Option<u64>; 2],
    ) -> Result<Outcome> {
        let (before, after) = (trees.before.usage(prefix).await?, trees.after.usage(prefix).await?);
        let [before, after] =
            [before, after].map(|usage| Size { files: usage.entries, bytes: usage.data_bytes });
        let mut unjudged = self.violations();
        let [old, new] = Box::pin(self.changed_sizes(trees, prefix, &mut unjudged)).await?;
        let growth = after.plus(new).minus(before.plus(old));
        let (objects, bytes) = (objects.filter(|_| growth.files > 0), bytes.filter(|_| growth.bytes > 0));
        let mut total = after;
        if unjudged.is_empty() && objects.or(bytes).is_some() {
            let mut tables = Tables::new(prefix, |start| trees.after.list(start));
            while let Some([_, Some(table)]) = tables.next().await? {
                let size = get_table_files(self.service).size(&table).await;
                total = total.plus(unjudged.unless_unjudged(table.path.as_str(), size)?.unwrap_or_default());
            }
        }
        if !unjudged.is_empty() {
            return Ok(unjudged.outcome(UNJUDGED));
        }
        for (unit, total, limit) in [("objects", total.files, objects), ("bytes", total.bytes, bytes)] {
            if let Some(limit) = limit.filter(|limit| total > *limit) {
                let rule =
                    format!("there would be {total} {unit}{}, above the quota of {limit}", under(prefix));
                return Box::pin(self.name_growth(trees, prefix, &rule)).await;
            }
        }
        Ok(Outcome::default())
    }

    /// Returns the size of the tables that change, before and after.
    async fn changed_sizes(
        &self,
        trees: &ChangedFiles,
        prefix: &str,
        unjudged: &mut Violations,
    ) -> Result<[Size; 2]> {
        let (files, mut changed) = (get_table_files(self.service), Tables::changed(trees, prefix));
        let (mut before, mut after) = (Size::default(), Size::default());
        while let Some([old, new]) = changed.next().await? {
            if let Some(old) = &old {
                match files.size(old).await {
                    Ok(size) => before = before.plus(size),
                    Err(error) if error.is_retryable() => return Err(error),
                    // A damaged table can still be dropped.
                    Err(_) => {}
                }
            }
            if let Some(new) = &new {
                let size = files.size_after(old.as_ref(), new).await;
                after = after.plus(unjudged.unless_unjudged(new.path.as_str(), size)?.unwrap_or_default());
            }
        }
        Ok([before, after])
    }

    async fn name_growth(&self, trees: &ChangedFiles, prefix: &str, rule: &str) -> Result<Outcome> {
        let (mut violations, mut diff) = (self.violations(), trees.before.diff(&trees.after, prefix));
        while !violations.is_full()
            && let Some([old, new]) = diff.next().await?
        {
            if let Some(grown) =
                new.as_ref().filter(|new| old.as_ref().is_none_or(|old| old.entry.size < new.entry.size))
            {
                violations.add(grown.path.as_str(), &describe_object_change(old.as_ref(), new.as_ref()));
            }
        }
        Ok(violations.failure(rule))
    }
}
