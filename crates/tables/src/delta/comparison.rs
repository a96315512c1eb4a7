//! Deciding what a destination gets from a source whose log does not continue its own.

use std::collections::HashSet;

use braid_types::Result;
use serde_json::{Value, json};

use super::divergence::{KnownFiles, SideChanges, progress};
use super::draft::Draft;
use super::file_action::FileAction;
use super::new_versions::VersionWriter;
use super::protocol;
use super::sides::SideLog;
use super::state::Definition;
use crate::error::conflict;
use crate::plan::{FileId, Operation, OperationKind, Plan, added, merge_maps};
use crate::stamp::Stamp;

/// What both sides did to a table. Arrays are in the order base, destination, source.
pub(super) struct Comparison<'a, 'l> {
    logs: [&'a SideLog<'l>; 3],
    definitions: [Definition; 3],
    ours: SideChanges,
    theirs: SideChanges,
    known: KnownFiles,
}

impl<'a, 'l> Comparison<'a, 'l> {
    pub(super) async fn new(logs: [&'a SideLog<'l>; 3]) -> Result<Self> {
        let of_ours = logs[1].log.definition().await?;
        let mut known = KnownFiles::new(of_ours.partition_columns());
        let ours = SideChanges::read(logs[0], logs[1], &mut known).await?;
        let theirs = SideChanges::read(logs[0], logs[2], &mut known).await?;
        let of_base = if ours.redefines { logs[0].log.definition().await? } else { of_ours.clone() };
        let of_theirs = if theirs.redefines { logs[2].log.definition().await? } else { of_base.clone() };
        Ok(Self { logs, definitions: [of_base, of_ours, of_theirs], ours, theirs, known })
    }

    /// Returns whether a side has other files or another definition than the base.
    pub(super) async fn differ(base: &'a SideLog<'l>, side: &'a SideLog<'l>) -> Result<bool> {
        if base.log.last == side.log.last && base.last_shared(side).await? == Some(base.log.last) {
            return Ok(false);
        }
        Ok(Self::new([base, side, base]).await?.changed()[0])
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
        removed.flat_map(|file| self.known.action(file).paths()).flatten().collect()
    }

    /// Returns the actions of the files that were added in the compared versions.
    pub(super) fn into_added_files(self) -> Vec<FileAction> {
        self.known.adds.into_values().collect()
    }

    /// Returns whether the source has put another table in its place.
    pub(super) fn replaces_table(&self) -> Result<bool> {
        let [base, ours, theirs] = &self.definitions;
        if self.has_changes_on_both_sides() && !(base.is_same_table(ours) && base.is_same_table(theirs)) {
            return Err(conflict("one side replaced it with another table"));
        }
        Ok(!base.is_same_table(theirs))
    }

    /// Writes the versions that bring the source's changes. `is_own_past` says that the source is an earlier version of the
    /// destination's log.
    pub(super) async fn write_versions(
        &self,
        draft: &mut Draft<'_>,
        is_own_past: bool,
        stamp: &Stamp,
    ) -> Result<()> {
        let plan = Plan::new(&self.ours.rows, &self.theirs.rows, &self.known)?;
        let definition = self.merged_definition(&plan)?;
        let mut others = self.transactions(&plan)?;
        others.extend(self.domains().await?);
        let steps = self.steps(&plan, draft).await?;
        if steps.is_empty() && others.is_empty() && definition == self.definitions[1] {
            return Ok(());
        }
        protocol::check(&definition.protocol)?;
        let removes_rows =
            steps.iter().any(|step| step.kind != OperationKind::Compaction && !step.removed.is_empty());
        if removes_rows
            && [&definition, &self.definitions[1]].iter().all(|side| side.is_enabled("delta.appendOnly"))
        {
            return Err(conflict("rows would be removed, and it has the property 'delta.appendOnly'"));
        }
        let writer =
            VersionWriter::new(self.logs[1], [self.definitions[1].clone(), definition], is_own_past, stamp)
                .await?;
        writer.write(draft, steps, others, &self.known)
    }

    fn merged_definition(&self, plan: &Plan<'_>) -> Result<Definition> {
        let (merged, [kept, carried]) = (Definition::merged(self.definitions.each_ref())?, plan.new_rows());
        if !kept.is_empty() && !carried.is_empty() && merged.has_identity_column() {
            return Err(conflict(
                "both sides added rows, which may have the same values in its identity column",
            ));
        }
        let brings_files = |side: &SideChanges, other: &SideChanges| {
            added(&side.rows.files).any(|file| !other.rows.files.contains_key(file))
        };
        if brings_files(&self.ours, &self.theirs) {
            merged.check_rows_of(&self.definitions[1], "the destination")?;
        }
        if brings_files(&self.theirs, &self.ours) {
            merged.check_rows_of(&self.definitions[2], "the source")?;
        }
        Ok(merged)
    }

    async fn steps(&self, plan: &Plan<'_>, draft: &mut Draft<'_>) -> Result<Vec<Operation>> {
        let mut missing = HashSet::new();
        for file in plan.passing_files() {
            match self.known.adds.get(file) {
                Some(action) if draft.provide(action).await? => {}
                _ => drop(missing.insert(file)),
            }
        }
        if self.has_changes_on_both_sides()
            && let Some(uri) =
                added(&plan.result).flat_map(|file| self.known.action(file).paths()).find_map(Result::err)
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
        let states = [self.logs[0].state().await?, self.logs[1].state().await?, self.logs[2].state().await?];
        let sides = states.map(super::State::own_domains);
        let (merged, ours) = (merge_maps(sides.each_ref(), "domain")?, &sides[1]);
        let set = merged.iter().filter(|(domain, value)| ours.get(*domain) != Some(value));
        let changes = set.chain(ours.iter().filter(|(domain, _)| !merged.contains_key(*domain)));
        let action = |(domain, value): (&String, &Value)| json!({"domainMetadata": {"domain": domain, "configuration": value, "removed": !merged.contains_key(domain)}});
        Ok(changes.map(action).collect())
    }
}
