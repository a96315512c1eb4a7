//! The names of conflicts, and their decisions.

use MergeSide::{Destination, Source};

use super::*;
use crate::{RowConflictKind, RowDecision};

fn decision(key: &[&str], column: Option<&str>, side: MergeSide) -> RowDecision {
    RowDecision {
        key: key.iter().map(|value| (*value).to_owned()).collect(),
        column: column.map(str::to_owned),
        side,
    }
}

fn describe(conflict: &RowConflict) -> String {
    let RowConflict { kind, key, column, base, destination, source } = conflict;
    let texts = [column, base, destination, source].map(|text| text.as_deref().unwrap_or("-"));
    format!("{kind:?} {key:?} {}", texts.join(" "))
}

const ALL_KINDS: [&str; 3] = [
    "id,a,b\n1,x,x\n2,x,x\n3,x,x\n",
    "id,a\n1,d\n3,x\n4,d\n3,d\n",
    "id,a,b\n1,\"s,\",x\n2,x,s\n3,x,\n4,s,\n",
];

#[test]
fn each_kind_is_named_with_its_cells_in_a_fixed_order() {
    let conflicts = expect_conflicts(merge("a.csv", ALL_KINDS));
    assert_eq!(
        conflicts.iter().map(describe).collect::<Vec<_>>(),
        [
            "DeletedColumn(Destination) [] b id=2, b=x - id=2, b=s",
            "RepeatedKey [\"3\"] - 3,x,x 3,x\n3,d 3,x,",
            "ChangedCell [\"1\"] a x d s,",
            "DeletedRow(Destination) [\"2\"] - 2,x,x - 2,x,s",
            "AddedCell [\"4\"] a - d s",
        ]
    );
    let (short, bytes) = merge_with("a.csv", ALL_KINDS, |job| job.listed_conflicts = 2).unwrap();
    assert_eq!(short.outcome, MergeOutcome::Conflicts { total: 5, first: conflicts[..2].to_vec() });
    assert!(bytes.is_empty());
}

#[test]
fn the_fallback_decides_all_kinds() {
    for (side, expected) in [(Destination, ALL_KINDS[1]), (Source, ALL_KINDS[2])] {
        let (merge, bytes) = merge_with("a.csv", ALL_KINDS, |job| job.fallback = Some(side)).unwrap();
        assert_eq!((merge.decided, String::from_utf8(bytes).unwrap().as_str()), (5, expected));
    }
}

#[test]
fn a_column_that_nobody_edited_stays_deleted_whatever_the_fallback() {
    let versions = ["id,a,b\n1,x,x\n", "id,a\n1,x\n", "id,a,b\n1,s,\"x\"\n2,s,\n"];
    assert_eq!(
        expect_text(merge_with("a.csv", versions, |job| job.fallback = Some(Source))),
        "id,a\n1,s\n2,s\n"
    );
}

#[test]
fn values_in_added_rows_and_columns_are_edits() {
    let kinds = |versions: [&str; 3]| {
        expect_conflicts(merge("a.csv", versions)).iter().map(|conflict| conflict.kind).collect::<Vec<_>>()
    };
    assert_eq!(kinds(["id,a\n1,x\n", "id,a,b\n1,x,y\n", "id,a\n"]), [RowConflictKind::DeletedRow(Source)]);
    assert_eq!(
        kinds(["id,a\n1,x\n", "id,a\n1,x\n2,y\n", "id,A\n1,x\n"]),
        [RowConflictKind::DeletedColumn(Source)]
    );
    assert_eq!(kinds(["id,a\n,x\n,y\n", "id,a\n1,x\n", "id,a\n2,x\n"]), [RowConflictKind::RepeatedKey]);
}

#[test]
fn the_narrowest_decision_counts_and_unused_ones_are_reported() {
    let versions = ["id,a,b\n1,x,x\n2,x,x\n", "id,a,b\n1,d,d\n2,d,d\n", "id,a,b\n1,s,s\n2,s,s\n"];
    let decisions = vec![
        decision(&["1"], Some("b"), Destination),
        decision(&["1"], Some("b"), Source),
        decision(&["1"], None, Destination),
        decision(&["7"], None, Source),
        decision(&[], Some("a"), Source),
        decision(&["2"], Some("c"), Source),
        decision(&[], None, Source),
    ];
    let adjust = |job: &mut MergeJob| (job.decisions, job.fallback) = (decisions, Some(Destination));
    let (merge, bytes) = merge_with("a.csv", versions, adjust).unwrap();
    assert_eq!(bytes, b"id,a,b\n1,d,s\n2,s,d\n");
    assert_eq!((merge.decided, merge.unused_decisions), (4, vec![3, 5, 6]));
}

#[test]
fn any_key_and_column_can_be_named_in_a_decision() {
    let long = "k".repeat(5000);
    let digest = format!("\\xe9…#{:032x}", xxhash_rust::xxh3::xxh3_128(b"\xe9"));
    let [first, second] = ["1", "2"].map(|end| format!("{long}{end}"));
    let keys: [&[u8]; 7] =
        [b"\xe9", b"\\xe9", digest.as_bytes(), first.as_bytes(), second.as_bytes(), b"\"a\nb\"", b""];
    let write = |value_of: &dyn Fn(usize) -> &'static [u8]| {
        let rows = keys.iter().enumerate().map(|(row, key)| [key, &b","[..], value_of(row), b"\n"].concat());
        [b"id,\xff\n".to_vec(), rows.collect::<Vec<_>>().concat()].concat()
    };
    let versions = [write(&|_| b"x"), write(&|_| b"d"), write(&|_| b"s")];
    let conflicts = expect_conflicts(merge("a.csv", versions.clone()));
    assert_eq!(conflicts.len(), keys.len());
    let decide = |decision: RowDecision| {
        let adjust = |job: &mut MergeJob| (job.decisions, job.fallback) = (vec![decision], Some(Destination));
        expect_bytes(merge_with("a.csv", versions.clone(), adjust))
    };
    for (index, RowConflict { key, column, .. }) in conflicts.into_iter().enumerate() {
        assert!(key[0].len() < 200 && !key[0].contains('\n'));
        assert_eq!(
            decide(RowDecision { key, column, side: Source }),
            write(&|row| if row == index { b"s" } else { b"d" })
        );
    }
    assert_eq!(decide(decision(&[&second], None, Source)), write(&|row| if row == 4 { b"s" } else { b"d" }));
}

#[test]
fn the_texts_of_a_conflict_are_bounded() {
    let repeated = format!("id,a\n{}", format!("1,{}\n", "x".repeat(300)).repeat(20));
    let conflicts = expect_conflicts(merge("a.csv", [&repeated; 3]));
    assert_eq!(conflicts[0].source.as_ref().map(|text| text.chars().count()), Some(1025));
}
