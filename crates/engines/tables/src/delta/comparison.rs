//! Deciding what a destination gets from a source whose log does not continue its own.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_types::Result;
use serde_json::{Value, json};

use super::definition::NewFiles;
use super::divergence::{Reading, SideChanges, progress};
use super::draft::Draft;
use super::file_action::FileAction;
use super::known_files::{Actions, KnownFiles};
use super::new_versions::VersionWriter;
use super::protocol;
use super::replay::{EVERY_FILE, NO_FILE};
use super::row_ids::{RowIds, Tracking};
use super::sides::SideLog;
use super::state::Definition;
use crate::error::conflict;
use crate::plan::{FileId, MergeOptions, Operation, OperationKind, Plan, added, merge_maps};
use crate::stamp::Stamp;

/// What both sides did to a table. Arrays are in the order base, destination, source.
pub(super) struct Comparison<'a, 'l> {
    logs: [&'a SideLog<'l>; 3],
    definitions: [Definition; 3],
    ours: SideChanges,
    theirs: SideChanges,
    /// The physical names and the types of the destination's partition columns.
    partition_columns: BTreeMap<String, Value>,
    options: MergeOptions,
}

impl<'a, 'l> Comparison<'a, 'l> {
    pub(super) async fn new(logs: [&'a SideLog<'l>; 3], options: MergeOptions) -> Result<Self> {
        let of_ours = logs[1].log.definition().await?;
        let partition_columns = of_ours.partition_columns();
        let reading = Reading {
            with_statistics: NO_FILE,
            needs_all_versions: options.shares_changes == Some(true),
            partition_columns: &partition_columns,
        };
        let ours = SideChanges::read(logs[0], logs[1], reading).await?;
        let theirs =
            SideChanges::read(logs[0], logs[2], Reading { with_statistics: EVERY_FILE, ..reading }).await?;
        let of_base = if ours.redefines { logs[0].log.definition().await? } else { of_ours.clone() };
        let of_theirs = if theirs.redefines { logs[2].log.definition().await? } else { of_base.clone() };
        Ok(Self {
            logs,
            definitions: [of_base, of_ours, of_theirs],
            ours,
            theirs,
            partition_columns,
            options,
        })
    }

    /// Returns whether a side has other files or another definition than the base.
    pub(super) async fn differ(
        base: &'a SideLog<'l>,
        side: &'a SideLog<'l>,
        options: MergeOptions,
    ) -> Result<bool> {
        if base.log.last == side.log.last && base.last_shared(side).await? == Some(base.log.last) {
            return Ok(false);
        }
        Ok(Self::new([base, side, base], options).await?.changed()[0])
    }

    fn known(&self) -> KnownFiles<'_> {
        KnownFiles {
            sides: vec![&self.theirs.actions, &self.ours.actions],
            partition_columns: &self.partition_columns,
        }
    }

    fn changed(&self) -> [bool; 2] {
        let [base, ours, theirs] = &self.definitions;
        [(&self.ours, ours), (&self.theirs, theirs)].map(|(side, definition)| {
            !side.rows.files.is_empty() || side.changes_domains || !definition.is_like(base)
        })
    }

    pub(super) fn has_changes_on_both_sides(&self) -> bool {
        self.changed() == [true, true]
    }

    /// Returns the names of the data files that the source's own versions removed.
    pub(super) fn removed_by_source(&self) -> HashSet<String> {
        let removed = self.theirs.rows.own.iter().flat_map(|operation| &operation.removed);
        removed.flat_map(|file| self.known().action(file).paths()).flatten().collect()
    }

    /// Returns the actions of the files that were added in the compared versions.
    pub(super) fn into_added_files(self) -> Vec<FileAction> {
        self.ours.actions.adds.into_values().chain(self.theirs.actions.adds.into_values()).collect()
    }

    /// Returns whether the source has put another table in its place.
    pub(super) fn replaces_table(&self) -> Result<bool> {
        let [base, ours, theirs] = &self.definitions;
        if self.has_changes_on_both_sides() && !(base.is_same_table(ours) && base.is_same_table(theirs)) {
            return Err(conflict("one side replaced it with another table"));
        }
        Ok(!base.is_same_table(theirs))
    }

    /// Writes the versions that bring the source's changes. `shared` is the last version that it has in common with the destination.
    /// Returns whether they are combined with changes of the destination, although the source has the files of the base.
    pub(super) async fn write_versions(
        &self,
        draft: &mut Draft<'_>,
        shared: Option<u64>,
        stamp: &Stamp,
    ) -> Result<bool> {
        let sides = [&self.ours.rows, &self.theirs.rows];
        let mut plan = Plan::new(sides, &self.known(), self.options, self.definitions[1].isolation())?;
        let restored = self.restore(&plan.restored_files()).await?;
        let mut known = self.known();
        known.sides.insert(0, &restored);
        let definition = self.merged_definition(&plan)?;
        let mut others = self.transactions(&plan)?;
        others.extend(self.domains().await?);
        if plan.is_empty() && others.is_empty() && definition == self.definitions[1] {
            return Ok(false);
        }
        protocol::check(&definition.protocol)?;
        let tracking = Tracking {
            logs: [self.logs[1], self.logs[2]],
            definitions: [&self.definitions[1], &self.definitions[2]],
            merged: &definition,
            shared,
            known: &known,
            removed: &self.ours.actions.removes,
        };
        let mut row_ids = RowIds::new(&tracking, &plan).await?;
        let mut clashing = HashSet::new();
        if let Some(row_ids) = &mut row_ids {
            if !self.options.is_undoing {
                plan.keep_compactions_of_base();
            }
            clashing = row_ids.clashing_files(&tracking, &plan).await?;
            plan.leave_out_compactions(&clashing);
        }
        let steps = self.steps(&plan, &known, &clashing, draft).await?;
        let removes_rows =
            steps.iter().any(|step| step.kind != OperationKind::Compaction && !step.removed.is_empty());
        if removes_rows
            && [&definition, &self.definitions[1]].iter().all(|side| side.is_enabled("delta.appendOnly"))
        {
            return Err(conflict("rows would be removed, and it has the property 'delta.appendOnly'"));
        }
        if !steps.is_empty() || !others.is_empty() || definition != self.definitions[1] {
            let definitions = [self.definitions[1].clone(), definition];
            VersionWriter::new(self.logs[1], definitions, row_ids, stamp)
                .await?
                .write(draft, steps, others, &known)?;
        }
        Ok(plan.combines_after_all())
    }

    /// Returns the whole `add` actions of files that the destination has compacted.
    async fn restore(&self, files: &BTreeSet<&FileId>) -> Result<Actions> {
        let mut restored = Actions::default();
        if files.is_empty() {
            return Ok(restored);
        }
        let files: HashSet<_> = files.iter().map(|file| &***file).collect();
        let is_restored = |file: &str| files.contains(file);
        let [base, ours, _] = self.logs;
        let mut found = base.state_of(&is_restored, EVERY_FILE).await?.files;
        if found.len() < files.len() {
            let partition_columns = &self.partition_columns;
            let reading =
                Reading { with_statistics: &is_restored, needs_all_versions: false, partition_columns };
            for (file, action) in SideChanges::read(base, ours, reading).await?.actions.adds {
                if is_restored(&file) {
                    found.entry(file).or_insert(action);
                }
            }
        }
        restored.extend([found.into_iter().collect(), Vec::new()], true, ours.log.tree.budget())?;
        Ok(restored)
    }

    fn merged_definition(&self, plan: &Plan<'_>) -> Result<Definition> {
        let (merged, [kept, carried]) = (Definition::merged(self.definitions.each_ref())?, plan.new_rows());
        if !kept.is_empty() && !carried.is_empty() && merged.has_identity_column() {
            return Err(conflict(
                "both sides added rows, which may have the same values in its identity column",
            ));
        }
        let sides = [
            ("the destination", &self.ours, &self.theirs, &self.definitions[1], kept),
            ("the source", &self.theirs, &self.ours, &self.definitions[2], carried),
        ];
        for (name, side, other, written, new_rows) in sides {
            let own: Vec<_> =
                added(&side.rows.files).filter(|file| !other.rows.files.contains_key(*file)).collect();
            if own.is_empty() || merged == *written {
                continue;
            }
            let has_vector =
                |file: &&FileId| self.known().action(file).fields()["deletionVector"].is_object();
            let files =
                NewFiles { have_new_rows: !new_rows.is_empty(), have_vectors: own.iter().any(has_vector) };
            merged.check_files_of(written, files, name)?;
        }
        Ok(merged)
    }

    /// `clashing` has the files that must not be added, because of the row ids in them.
    async fn steps(
        &self,
        plan: &Plan<'_>,
        known: &KnownFiles<'_>,
        clashing: &HashSet<FileId>,
        draft: &mut Draft<'_>,
    ) -> Result<Vec<Operation>> {
        if let Some(file) = added(&plan.result).find(|file| clashing.contains(*file)) {
            return Err(conflict(format_args!(
                "'{file}' may store row ids that the source gave out, and that mean other rows in the destination: merge new rows \
                 before a job updates them, or repeat the job on a new branch"
            )));
        }
        let revived = added(&plan.result).filter(|file| self.theirs.rows.files.get(*file) != Some(&1));
        let mut missing = HashSet::new();
        for file in plan.passing_files().into_iter().chain(revived) {
            match known.add(file) {
                Some(action) if !clashing.contains(file) && draft.provide(action).await? => {}
                _ if plan.result.contains_key(file) => {
                    return Err(conflict(format_args!(
                        "a compaction would have to be undone, and '{file}' has been vacuumed since"
                    )));
                }
                _ => drop(missing.insert(file)),
            }
        }
        if self.has_changes_on_both_sides()
            && let Some(uri) =
                added(&plan.result).flat_map(|file| known.action(file).paths()).find_map(Result::err)
        {
            return Err(conflict(format_args!(
                "the source's log names '{uri}', which is not in the table's directory"
            )));
        }
        Ok(plan.steps(&missing))
    }

    /// Returns the `txn` actions of the applications that are further in the source.
    fn transactions(&self, plan: &Plan<'_>) -> Result<Vec<Value>> {
        let writers = |side: &SideChanges, files: Vec<&FileId>| -> HashSet<String> {
            let files: HashSet<_> = files.into_iter().collect();
            let writes =
                side.rows.own.iter().filter(|write| write.added.iter().any(|file| files.contains(file)));
            writes.flat_map(|write| write.applications.clone()).collect()
        };
        let ([kept, carried], mut actions) = (plan.new_rows(), Vec::new());
        let on_both_sides = &writers(&self.ours, kept) & &writers(&self.theirs, carried);
        for (application, theirs) in &self.theirs.transactions {
            let ours = self.ours.transactions.get(application).map_or(&[][..], Vec::as_slice);
            let passed = |side: &[Value], other: &[Value]| {
                other.last().is_none_or(|last| side.iter().any(|action| progress(action) == progress(last)))
            };
            // Two runs of one batch record the same, but write different files.
            if on_both_sides.contains(application) || !(passed(ours, theirs) || passed(theirs, ours)) {
                return Err(conflict(format_args!("the application '{application}' wrote to both sides")));
            }
            let last = theirs.last().filter(|last| progress(last) > ours.last().and_then(progress));
            actions.extend(last.map(|last| json!({"txn": last})));
        }
        Ok(actions)
    }

    /// Returns the actions that change domain metadata, such as the clustering columns.
    async fn domains(&self) -> Result<Vec<Value>> {
        if !self.theirs.changes_domains {
            return Ok(Vec::new());
        }
        let [base, ours, theirs] = self.logs;
        let states = [
            base.state_without_files().await?,
            ours.state_without_files().await?,
            theirs.state_without_files().await?,
        ];
        let sides = states.map(super::State::own_domains);
        let (merged, ours) = (merge_maps(sides.each_ref(), "domain")?, &sides[1]);
        let set = merged.iter().filter(|(domain, value)| ours.get(*domain) != Some(value));
        let changes = set.chain(ours.iter().filter(|(domain, _)| !merged.contains_key(*domain)));
        let action = |(domain, value): (&String, &Value)| json!({"domainMetadata": {"domain": domain, "configuration": value, "removed": !merged.contains_key(domain)}});
        Ok(changes.map(action).collect())
    }
}
