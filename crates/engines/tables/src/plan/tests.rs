//! Plans against a model of rows. The name of a file is its partition, a number, and its rows.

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

    fn origin<'f>(&self, file: &'f str) -> Option<&'f str> {
        Some(file.split_once('=')?.1)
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

    fn names(&self) -> String {
        Vec::from_iter(self.files.iter().map(|file| &**file)).join(" ")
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
        Divergence { files, own, of_base, is_complete: self.cleaned <= shared }
    }
}

fn merge(sides: [&Table; 3], is_vacuumed: bool) -> Result<Table> {
    merge_as(sides, None, Isolation::Serializable, is_vacuumed)
}

fn merge_as(
    [base, ours, theirs]: [&Table; 3],
    shares_changes: Option<bool>,
    isolation: Isolation,
    is_vacuumed: bool,
) -> Result<Table> {
    let sides = [ours.since(base), theirs.since(base)];
    let options = MergeOptions { may_combine: true, is_undoing: false, shares_changes };
    let plan = Plan::new(sides.each_ref(), &ByName, options, isolation)?;
    let missing: HashSet<_> = plan.passing_files().into_iter().filter(|_| is_vacuumed).collect();
    let steps = plan.steps(&missing).into_iter().map(|step| Operation { is_merged: true, ..step });
    Ok(steps.fold(ours.clone(), Table::after))
}

fn after_pick(sides: [&Table; 3]) -> Result<String> {
    merge_as(sides, Some(true), Isolation::Serializable, false).map(|table| table.names())
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(result: Result<T>, reason: &str) {
    let error = result.expect_err(reason);
    assert!(error.message().contains(reason), "{error} lacks {reason}");
}

#[test]
fn rows_that_the_source_changed_after_they_were_picked_change_in_the_destination() {
    let base = Table::default().with(Append, "", "a0");
    let picked = base.with(Append, "", "b1 b2");
    let ours = base.with(Append, "", "c1").with(Append, "", "b1 b2");
    let moved = picked.with(Overwrite, "b1", "d1");
    assert_eq!(after_pick([&base, &ours, &picked.with(Overwrite, "b1", "")]).unwrap(), "a0 b2 c1");
    assert_eq!(after_pick([&base, &ours, &moved]).unwrap(), "a0 b2 c1 d1");
    assert_eq!(after_pick([&base, &ours.with(Compaction, "b1 b2", "b3"), &moved]).unwrap(), "a0 b2 c1 d1");
    let compacted = picked.with(Compaction, "b1 b2", "b3").with(Overwrite, "b3", "b4");
    assert_eq!(after_pick([&base, &ours, &compacted]).unwrap(), "a0 b4 c1");
    let updated = |table: &Table| table.with(Overwrite, "a0", "a1");
    assert_eq!(
        after_pick([&base, &updated(&ours), &updated(&base).with(Overwrite, "a1", "a2")]).unwrap(),
        "a2 b1 b2 c1"
    );

    assert_refused(
        after_pick([&base, &ours.with(Append, "", "b5"), &moved]),
        "the source deleted or overwrote",
    );
    assert_refused(merge([&base, &ours, &moved], false), "the source has deleted the rows of 'b1'");
}

#[test]
fn a_picked_change_that_the_source_reverted_or_cannot_tell_of_is_a_conflict() {
    let base = Table::default().with(Append, "", "a0");
    for (kind, removed) in [(Append, ""), (Overwrite, ""), (Overwrite, "a0")] {
        let [ours, picked] = [0, 1].map(|_| base.with(kind, removed, "a1"));
        let reverted = merge([&picked, &picked, &base], false).unwrap();
        assert_refused(after_pick([&base, &ours, &reverted]), "the source has deleted the rows of 'a1'");
    }
    let [ours, theirs] = [0, 1].map(|_| base.with(Overwrite, "a0", "a1"));
    assert_refused(after_pick([&base, &ours, &theirs.with(Overwrite, "a1", "a0")]), "the source has deleted");
    let picked = base.with(Append, "", "b1");
    let forgetful = Table { cleaned: 3, ..base.with(Append, "", "b1").with(Overwrite, "b1", "c1") };
    assert_refused(after_pick([&base, &picked, &forgetful]), "history of the source no longer shows");
    assert_refused(after_pick([&base, &forgetful, &picked]), "history of the destination no longer shows");
}

#[test]
fn rows_of_an_undone_compaction_are_not_taken_for_new_ones() {
    let before = Table::default().with(Append, "", "a1,1");
    let appended = before.with(Append, "", "a2,2");
    let base = merge([&before, &before, &appended.with(Compaction, "a1,1 a2,2", "a3,1,2")], true).unwrap();
    for sides in [[&base, &before, &appended], [&base, &appended, &before]] {
        assert_refused(merge(sides, false), "both sides deleted or overwrote");
    }
}

#[test]
fn a_picked_file_that_both_sides_changed_is_a_conflict() {
    let base = Table::default().with(Append, "", "a0");
    let [one, other] = [0, 1].map(|_| base.with(Append, "", "b1"));
    let (updated, deleted) = (one.with(Overwrite, "b1", "b2"), other.with(Overwrite, "b1", ""));
    assert_refused(after_pick([&base, &updated, &deleted]), "the source has deleted the rows of 'b1'");
    assert_refused(after_pick([&base, &deleted, &updated]), "has had 'b1'");
    let summed_up = merge([&base, &base, &updated], false).unwrap();
    assert_refused(after_pick([&base, &summed_up, &deleted]), "'b2' may have rows");
    assert_refused(after_pick([&base, &deleted, &summed_up]), "'b2' may have rows");
    let further = other.with(Overwrite, "b1", "b2").with(Overwrite, "b2", "b3");
    assert_eq!(after_pick([&base, &updated, &further]).unwrap(), "a0 b3");
}

#[test]
fn copies_of_one_object_count_as_one_file() {
    let base = Table::default().with(Append, "", "a0");
    let [ours, theirs] = ["b1=x", "b2=x"].map(|copy| base.with(Append, "", copy));
    assert_eq!(
        merge([&base, &ours, &theirs.with(Append, "", "b3=y")], false).unwrap().names(),
        "a0 b1=x b3=y"
    );
    assert_eq!(
        merge([&base, &ours.with(Compaction, "b1=x", "b4"), &theirs], false).unwrap().names(),
        "a0 b4"
    );
    assert_refused(
        merge([&base, &ours, &theirs.with(Compaction, "b2=x", "b4")], false),
        "removes or rewrites",
    );
    let deleted = theirs.with(Overwrite, "b2=x", "");
    assert_refused(merge([&base, &ours, &deleted], false), "the source has deleted the rows of 'b1=x'");
    assert_refused(merge([&base, &deleted, &ours], false), "has had 'b1=x'");
}

#[test]
fn a_compaction_gives_way_to_a_change_of_its_rows() {
    let loaded = Table::default().with(Append, "", "a1 b1").with(Append, "", "a2");
    let ours =
        loaded.with(Compaction, "a1 a2", "a3").with(Compaction, "a3", "a4").with(Compaction, "b1", "b2");
    let theirs = loaded.with(Overwrite, "a1", "a5");
    assert_eq!(merge([&loaded, &ours, &theirs], false).unwrap().names(), "a2 a5 b2");
    assert_eq!(kinds([&loaded, &ours, &theirs], false), [Compaction, Compaction, Overwrite]);
    let before =
        Table { files: ["a1".into(), "b1".into()].into(), log: loaded.log[..1].to_vec(), cleaned: 0 };
    let ours = loaded.with(Append, "", "a6").with(Compaction, "a1 a2 a6", "a7");
    assert_eq!(merge([&loaded, &ours, &before], false).unwrap().names(), "a1 a6 b1");
}

#[test]
fn an_overwrite_tolerates_appends_only_if_the_table_says_so_and_nothing_was_picked() {
    let base = Table::default().with(Append, "", "a1 a2");
    let (appended, updated) = (base.with(Append, "", "a3"), base.with(Overwrite, "a1", "a4"));
    let tolerant = |sides, shares| merge_as(sides, shares, Isolation::WriteSerializable, false);
    for sides in [[&base, &appended, &updated], [&base, &updated, &appended]] {
        assert_eq!(tolerant(sides, Some(false)).unwrap().names(), "a2 a3 a4");
        assert_refused(tolerant(sides, None), "deleted or overwrote");
        assert_refused(merge_as(sides, Some(false), Isolation::Serializable, false), "deleted or overwrote");
    }
    let (other, unknown) = (base.with(Overwrite, "a2", ""), Table { cleaned: 2, ..updated.clone() });
    assert_refused(tolerant([&base, &other, &updated], Some(false)), "deleted or overwrote");
    assert_refused(tolerant([&base, &appended, &unknown], Some(false)), "does not show");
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
        (did(Overwrite, "a1", ""), did(Compaction, "a1", "a2"), "has compacted or removed"),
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
    fn a_merge_has_the_rows_of_both_sides_once_or_is_refused(shares_changes: bool, steps: [(u8, bool, [u8; 3]); 32]) {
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
                    let shares_changes = shares_changes.then_some(true);
                    let Ok(merged) = merge_as([base, ours, theirs], shares_changes, Isolation::Serializable, flag) else { continue };
                    for step in merged.log[ours.log.len()..].iter().filter(|step| step.kind == Compaction) {
                        assert_eq!(rows(&step.added), rows(&step.removed));
                    }
                    let sides = [ours.since(base), theirs.since(base)];
                    let [had, had_before] = [&sides[1].own, &sides[1].of_base].map(|operations| -> BTreeSet<_> {
                        operations.iter().flat_map(Operation::files).flat_map(|file| rows([file])).collect()
                    });
                    let [base, ours, theirs] = [base, ours, theirs].map(|table| rows(&table.files));
                    let mut expected = &(&ours | &(&theirs - &base)) - &(&base - &theirs);
                    let mut found = rows(&merged.files);
                    if shares_changes.is_some() {
                        // Rows that came and went in the source go. If the base has seen them come and go too, they may stay.
                        let withdrawn = &(&had - &theirs) - &base;
                        expected.retain(|row| !withdrawn.contains(row));
                        found.retain(|row| !(withdrawn.contains(row) && had_before.contains(row)));
                    }
                    assert_eq!(found, expected, "{sides:?}");
                    merged
                }
            };
            tables.push(next);
        }
    }
}
