//! Plans against a model of rows. The name of a file is its partition, a number, and its rows.

use std::collections::HashSet;

use proptest::prelude::*;

use super::OperationKind::{Append, Compaction, Overwrite};
use super::*;

struct ByName;

impl Describe for ByName {
    fn partition(&self, file: &str) -> Partition {
        Partition { spec: 0, values: file[..1].to_owned() }
    }

    fn is_delete_file(&self, file: &str) -> bool {
        file.ends_with('!')
    }
}

#[derive(Debug, Clone, Default)]
struct Table {
    files: BTreeSet<FileId>,
    log: Vec<Arc<Operation>>,
    /// The number of operations that were cleaned away.
    cleaned: usize,
}

fn rows<'a>(files: impl IntoIterator<Item = &'a FileId>) -> BTreeSet<String> {
    let mut rows = BTreeSet::new();
    for row in files.into_iter().flat_map(|file| file.split(',').skip(1)) {
        assert!(rows.insert(row.to_owned()), "row {row} is there twice");
    }
    rows
}

impl Table {
    fn after(mut self, operation: Operation) -> Self {
        assert!(operation.removed.iter().all(|file| self.files.remove(file)));
        assert!(operation.added.iter().all(|file| self.files.insert(file.clone())));
        self.log.push(Arc::new(operation));
        self
    }

    fn with(&self, kind: OperationKind, removed: &str, added: &str) -> Self {
        let [removed, added] =
            [removed, added].map(|names| names.split_whitespace().map(Into::into).collect());
        self.clone().after(Operation { kind, added, removed, ..Operation::default() })
    }

    fn since(&self, base: &Self) -> Divergence {
        let shared =
            self.log.iter().zip(&base.log).take_while(|(left, right)| Arc::ptr_eq(left, right)).count();
        let [own, of_base] = [self, base].map(|table| {
            table.log[shared.max(table.cleaned)..].iter().map(|step| (**step).clone()).collect()
        });
        let mut files = FileChanges::new();
        add_to(&mut files, &self.files, 1);
        add_to(&mut files, &base.files, -1);
        Divergence { files, own, of_base }
    }
}

fn merge([base, ours, theirs]: [&Table; 3], is_vacuumed: bool) -> Result<Table> {
    let sides = (ours.since(base), theirs.since(base));
    let plan = Plan::new(&sides.0, &sides.1, &ByName)?;
    let missing: HashSet<_> = plan.passing_files().into_iter().filter(|_| is_vacuumed).collect();
    Ok(plan.steps(&missing).into_iter().fold(ours.clone(), Table::after))
}

#[test]
fn rows_that_the_source_deleted_after_they_were_picked_are_a_conflict() {
    let base = Table::default().with(Append, "", "a0,0");
    let ours = base.with(Append, "", "b1,1").with(Append, "", "c2,2");
    let theirs = base.with(Append, "", "b1,1").with(Overwrite, "b1,1", "");
    for ours in [ours.with(Compaction, "b1,1", "b3,1"), ours] {
        let error = merge([&base, &ours, &theirs], false).unwrap_err();
        assert!(error.message().contains("the source has deleted the rows of 'b1,1'"), "{error}");
    }
}

fn kinds([base, ours, theirs]: [&Table; 3], is_vacuumed: bool) -> Vec<OperationKind> {
    let merged = merge([base, ours, theirs], is_vacuumed).unwrap();
    merged.log[ours.log.len()..].iter().map(|step| step.kind).collect()
}

#[test]
fn new_rows_arrive_before_their_compaction_unless_their_files_are_gone() {
    let base = Table::default().with(Append, "", "a1");
    let (ours, theirs) =
        (base.with(Append, "", "a2"), base.with(Append, "", "a3").with(Compaction, "a1 a3", "a4"));
    assert_eq!(kinds([&base, &ours, &theirs], false), [Append, Compaction]);
    assert_eq!(kinds([&base, &ours, &theirs], true), [Overwrite]);
    let twice = base.with(Compaction, "a1", "a5").with(Compaction, "a5", "a6");
    assert_eq!(kinds([&base, &ours, &twice], true), [Compaction]);
}

#[test]
fn rows_that_were_squashed_and_compacted_are_not_added_again() {
    let base = Table::default().with(Append, "", "a1");
    let theirs = base.with(Append, "", "a2");
    let ours = merge([&base, &base, &theirs], false).unwrap().with(Compaction, "a1 a2", "a3");
    assert_eq!(kinds([&base, &ours, &theirs], false), []);
    let error = merge([&base, &Table { cleaned: 3, ..ours }, &theirs], false).unwrap_err();
    assert!(error.message().contains("the history of the destination"), "{error}");
}

#[test]
fn overwrites_combine_only_with_changes_of_other_partitions() {
    let base = Table::default().with(Append, "", "a1 b1 b2!");
    let did = |kind, removed, added| base.with(kind, removed, added);
    assert_eq!(kinds([&base, &did(Overwrite, "a1", "a2"), &did(Overwrite, "b1", "b3")], false), [Overwrite]);
    for (ours, theirs, reason) in [
        (did(Append, "", "a2"), did(Overwrite, "a1", ""), "the source deleted"),
        (did(Overwrite, "a1", "a3"), did(Append, "", "a2"), "the destination deleted"),
        (did(Overwrite, "", "c1"), did(Overwrite, "", "c2"), "the source deleted"),
        (did(Overwrite, "a1", ""), did(Overwrite, "a1", "a2"), "the source deleted"),
        (did(Overwrite, "a1", "c1"), did(Overwrite, "a1", "d1"), "both sides deleted"),
        (did(Overwrite, "a1", ""), did(Overwrite, "a1", "").with(Append, "", "a2"), "both sides deleted"),
        (did(Append, "", "a2").with(Overwrite, "a2", ""), did(Append, "", "a2"), "deleted its rows"),
        (did(Compaction, "a1", "a2"), did(Compaction, "a1", "a3"), "has compacted or removed"),
        (did(Compaction, "a1", "a2"), did(Overwrite, "a1", ""), "has compacted or removed"),
        (did(Overwrite, "", "a2!"), did(Compaction, "a1", "a3"), "deleted or overwrote"),
        (did(Compaction, "b1", "b3"), did(Compaction, "b2!", ""), "both sides compacted"),
    ] {
        let error = merge([&base, &ours, &theirs], false).unwrap_err();
        assert!(error.message().contains(reason), "{error} lacks {reason}");
    }
}

#[test]
fn a_reverted_overwrite_can_be_picked_again() {
    let before = Table::default().with(Append, "", "a1");
    let after = before.with(Overwrite, "a1", "a2");
    let reverted = merge([&after, &after, &before], false).unwrap();
    assert_eq!(merge([&before, &reverted, &after], false).unwrap().files, after.files);
}

#[test]
fn the_position_of_a_loader_is_carried_over_in_a_bounded_number_of_steps() {
    let base = Table::default();
    let theirs = (0..150).fold(base.clone(), |table, batch| {
        let properties = [("batch".to_owned(), batch.into())].into_iter().collect();
        table.after(Operation { added: vec![format!("a{batch}").into()], properties, ..Operation::default() })
    });
    let merged = merge([&base, &base, &theirs], false).unwrap();
    assert!(merged.log.iter().map(|step| step.properties["batch"].as_i64().unwrap()).eq(50..150));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    /// Any three tables stand for every merge, squash, revert and cherry-pick.
    #[test]
    fn a_merge_has_the_rows_of_both_sides_once_or_is_refused(steps: [(u8, bool, [u8; 3]); 32]) {
        let mut tables = vec![Table::default()];
        for (number, (kind, flag, picks)) in steps.into_iter().enumerate() {
            let [base, ours, theirs] = picks.map(|pick| &tables[tables.len() - 1 - usize::from(pick % 7) % tables.len()]);
            let partition = if flag { "a" } else { "b" };
            let old: Vec<_> = ours.files.iter().filter(|file| file.starts_with(partition)).take(2).cloned().collect();
            let rewritten = |skipped| {
                let rows = Vec::from_iter(rows(&old).into_iter().skip(skipped));
                if rows.is_empty() { String::new() } else { format!("{partition}{number},{}", rows.join(",")) }
            };
            let next = match kind % 12 {
                0..3 => ours.with(Append, "", &format!("{partition}{number},{number}")),
                3..5 => ours.with(Compaction, &old.join(" "), &rewritten(0)),
                5 => ours.with(Overwrite, &old.join(" "), &rewritten(1)),
                6 => Table { cleaned: ours.log.len(), ..ours.clone() },
                _ => {
                    assert_eq!(merge([ours, ours, theirs], flag).unwrap().files, theirs.files);
                    let Ok(merged) = merge([base, ours, theirs], flag) else { continue };
                    for step in merged.log[ours.log.len()..].iter().filter(|step| step.kind == Compaction) {
                        assert_eq!(rows(&step.added), rows(&step.removed));
                    }
                    let sides = [ours.since(base), theirs.since(base)];
                    let [base, ours, theirs] = [base, ours, theirs].map(|table| rows(&table.files));
                    assert_eq!(rows(&merged.files), &(&ours | &(&theirs - &base)) - &(&base - &theirs), "{sides:?}");
                    merged
                }
            };
            tables.push(next);
        }
    }
}
