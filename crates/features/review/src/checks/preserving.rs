//! The checks that keep what is there: `frozen` and `append_only`.

use std::collections::BTreeSet;

use braid_catalog::Object;
use braid_checks::{Outcome, Paths};
use braid_feature_tables::{get_table_files, is_table};
use braid_tables::delta::{LOG, LogFile};
use braid_types::Result;

use super::changed_files::ChangedFiles;
use super::delta::list_enclosing_directories;
use super::required::describe_object_change;
use super::run::RunningChecks;
use super::violations::Violations;

impl RunningChecks<'_> {
    /// Judges a change by the rule that paths may not change, or with `may_grow` that they may only be added to.
    pub(super) async fn preserved(
        &self,
        trees: &ChangedFiles,
        paths: &Paths,
        may_grow: bool,
    ) -> Result<Outcome> {
        let (mut violations, prefixes) = (self.violations(), paths.prefixes());
        let around: BTreeSet<String> =
            prefixes.iter().copied().flat_map(list_enclosing_directories).collect();
        let mut delta_tables = around.clone();
        for prefix in prefixes {
            let mut diff = trees.before.diff(&trees.after, prefix);
            while !violations.is_full()
                && let Some([old, new]) = diff.next().await?
            {
                let (old, new) = (old.as_ref(), new.as_ref());
                let path = new.or(old).map_or("", |object| object.path.as_str());
                let in_log = LogFile::at(path);
                delta_tables.extend(in_log.map(|file| file.table.to_owned()));
                if !paths.contains(path)
                    || (may_grow && (old.is_none() || in_log.is_some_and(LogFile::is_hint)))
                {
                    continue;
                }
                match (old, new) {
                    (Some(old), Some(new)) if may_grow && is_table(old) && is_table(new) => {
                        self.only_appended(old, new, &mut violations).await?;
                    }
                    _ => violations.add(path, &describe_object_change(old, new)),
                }
            }
        }
        for table in &delta_tables {
            if !violations.is_full() {
                Box::pin(self.kept_by_log(
                    trees,
                    (table.as_str(), around.contains(table)),
                    paths,
                    &mut violations,
                ))
                .await?;
            }
        }
        let rule = if may_grow { "these paths may only be added to" } else { "these paths may not change" };
        Ok(violations.outcome(rule))
    }

    async fn only_appended(&self, old: &Object, new: &Object, violations: &mut Violations) -> Result<()> {
        let (path, difference) =
            (new.path.as_str(), get_table_files(self.service).difference(old, new).await);
        if let Some(loss) = violations.unless_unjudged(path, difference)?.and_then(|found| found.loss) {
            violations.add(path, loss);
        }
        Ok(())
    }

    /// A table that `encloses` the paths must keep its versions and columns, even if its log is not among the paths.
    async fn kept_by_log(
        &self,
        trees: &ChangedFiles,
        (table, encloses): (&str, bool),
        paths: &Paths,
        violations: &mut Violations,
    ) -> Result<()> {
        let (log, selects) = (format!("{table}{LOG}"), |path: &str| paths.contains(path));
        let change = self.delta_change(trees, table, &selects).await;
        let Some(change) = violations.unless_unjudged(&log, change)? else { return Ok(()) };
        change.lost.iter().for_each(|path| violations.add(path, "was removed from its Delta table"));
        if change.drops_columns && (encloses || paths.contains(&log)) {
            violations.add(&log, "drops a column");
        }
        if let Some(version) = change.rewritten.filter(|version| encloses && !paths.contains(version)) {
            violations.add(&version, "was changed or deleted");
        }
        Ok(())
    }
}
