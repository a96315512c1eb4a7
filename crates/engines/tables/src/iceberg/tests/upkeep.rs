//! Merges beside compactions, deletes, expiry and refs.

use std::collections::BTreeSet;

use braid_types::{Code, Time};
use serde_json::json;

use super::{AFTER_PICK, COMBINE, FORKED, Lake, PLAIN, REVERT};
use crate::Stamp;
use crate::iceberg::Metadata;
use crate::iceberg::manifest_list::read_list;

fn current(table: &Metadata) -> i64 {
    table.table().unwrap().current_snapshot_id.unwrap()
}

fn has(table: &Metadata, version: &Metadata) -> bool {
    table.table().unwrap().snapshot(current(version)).is_ok()
}

/// Returns the operations of its history, oldest first.
fn operations(table: &Metadata) -> String {
    Vec::from_iter(table.table().unwrap().history().iter().rev().map(|snapshot| snapshot.operation()))
        .join(" ")
}

impl Lake {
    fn with_files(format: u8, names: &str) -> (Self, Metadata) {
        let (lake, empty) = Self::new(format);
        let table = lake.add(&empty, names);
        (lake, table)
    }

    fn add(&self, table: &Metadata, names: &str) -> Metadata {
        self.change(table, "append", "", names)
    }

    fn tag(&self, table: &Metadata, at: &Metadata) -> Metadata {
        self.update(table, &json!([{"action": "set-snapshot-ref", "ref-name": "audit", "type": "tag", "snapshot-id": current(at)}]))
    }

    #[track_caller]
    fn assert_refused(&self, sides: [&Metadata; 3], reason: &str) {
        let error = self.merge_as(sides, COMBINE).map(drop).expect_err(reason);
        assert!(error.message().contains(reason), "{error} lacks {reason}");
    }
}

#[test]
fn main_keeps_its_snapshots_row_ids_and_loader_position_when_a_job_comes_back() {
    let (lake, base) = Lake::with_files(3, "a0");
    let load = |table: &Metadata, name: &str| {
        let Metadata::Table(mut table) = lake.add(table, name) else { unreachable!() };
        table.snapshots.last_mut().unwrap().summary.insert("batch".to_owned(), name.to_owned());
        Metadata::Table(table)
    };
    let position = |table: &Metadata| {
        table.table().unwrap().history().iter().find_map(|snapshot| snapshot.summary.get("batch").cloned())
    };
    let main = load(&base, "a1");
    let job = lake.merge(&base, &lake.add(&base, "b1"), &main).unwrap();
    let merged = lake.merge_as([&main, &main, &job], PLAIN).unwrap();
    assert!(has(&merged, &main) && lake.numbers(&merged)["a1"] == lake.numbers(&main)["a1"]);
    assert_eq!(
        lake.names(&lake.merge_as([&job, &merged, &lake.add(&job, "b2")], PLAIN).unwrap()),
        ["a0", "a1", "b1", "b2"]
    );
    let later = lake.merge(&main, &load(&main, "a2"), &job).unwrap();
    assert_eq!([position(&job).unwrap(), position(&later).unwrap()], ["a1", "a2"]);
}

#[test]
fn a_source_is_taken_as_it_is_unless_it_rolled_the_destination_back() {
    let (lake, first) = Lake::with_files(2, "a0");
    let base = lake.add(&first, "a1");
    let theirs = lake.expire(&lake.add(&lake.change(&base, "delete", "a0", ""), "a2"));
    assert_eq!(lake.merge(&base, &base, &theirs).unwrap(), theirs);
    let back = json!([{"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": current(&first)}]);
    let merged = lake.merge(&base, &base, &lake.update(&base, &back)).unwrap();
    assert_eq!(operations(&merged), "append append delete");
    assert_eq!(read_list(&lake.list(&merged).unwrap()).unwrap()[0].files, [1, 0, 1]);
}

#[test]
fn a_reverted_column_keeps_its_id_and_no_other_takes_it() {
    let (lake, before) = Lake::with_files(2, "a0");
    let after = lake.add_column(&before, "salary", false);
    let reverted = lake.merge_as([&after, &after, &before], REVERT).unwrap();
    assert_eq!((reverted.columns().len(), reverted.table().unwrap().layout.last_column_id), (1, 2));
    lake.assert_refused([&before, &reverted, &lake.add_column(&before, "age", false)], "column 2 ('age')");
}

#[test]
fn an_expired_compaction_is_seen_through_while_its_manifests_are_kept() {
    let (lake, base) = Lake::with_files(2, "a0");
    let squashed = lake.add(&base, "a1");
    let compacted = lake.change(&lake.add(&squashed, "a2"), "replace", "a0 a1 a2", "a3");
    let (main, job) = (lake.expire(&lake.add(&compacted, "a4")), lake.add(&squashed, "a5"));
    assert_eq!(lake.names(&lake.merge(&base, &main, &job).unwrap()), ["a3", "a4", "a5"]);
    assert!(operations(&lake.merge(&base, &job, &compacted).unwrap()).ends_with("append replace"));
    assert!(operations(&lake.merge(&base, &job, &main).unwrap()).ends_with("overwrite append"));

    let kept = |days: i64| {
        Vec::from_iter(
            main.table()
                .unwrap()
                .compacted_manifest_lists(&Stamp::new(Time::from_seconds(days * 86_400), &lake.random)),
        )
    };
    assert_eq!([kept(29).len(), kept(31).len()], [2, 0]);
    lake.files.lock().unwrap().insert(kept(0).remove(0), Vec::new());
    lake.assert_refused([&base, &main, &job], "history of the destination");
}

#[test]
fn an_expiry_is_carried_over_but_not_past_a_tag() {
    let (lake, old) = Lake::with_files(2, "a0 b0");
    let base = lake.change(&old, "delete", "a0", "");
    for theirs in [lake.expire(&base), lake.expire(&lake.add(&lake.add(&base, "c1"), "c2"))] {
        assert!(!has(&lake.merge(&base, &lake.add(&base, "b1"), &theirs).unwrap(), &old));
        lake.assert_refused([&base, &lake.tag(&base, &old), &theirs], "'audit'");
    }
    let late = json!({"updates": [{"action": "remove-snapshots", "snapshot-ids": [current(&old)]}]});
    for table in [&old, &lake.tag(&base, &old)] {
        assert_eq!(lake.commit(table, late.clone()).unwrap_err().code(), Code::PreconditionFailed);
    }
}

#[test]
fn tags_statistics_and_staged_snapshots_come_along_unless_their_row_ids_would_clash() {
    for format in [2, 3] {
        let (lake, base) = Lake::with_files(format, "a0");
        let (ours, new) = (lake.add(&base, "b1"), lake.add(&base, "a1"));
        let statistics = json!({"snapshot-id": current(&new), "statistics-path": "s3://b/t/s"});
        let analyzed = lake.update(&new, &json!([{"action": "set-statistics", "statistics": statistics}]));
        let staged = lake.update(
            &base,
            &json!([{"action": "add-snapshot", "snapshot": new.table().unwrap().current_snapshot()}]),
        );
        for theirs in [lake.tag(&new, &new), analyzed, staged] {
            if format == 3 {
                lake.assert_refused([&base, &ours, &theirs], "row ids");
                continue;
            }
            let merged = lake.merge(&base, &ours, &theirs).unwrap();
            let [table, source] = [&merged, &theirs].map(|version| version.table().unwrap());
            assert!(
                has(&merged, &new)
                    && table.snapshots.is_sorted_by(|old, new| old.sequence_number < new.sequence_number)
            );
            assert_eq!(
                (table.refs.get("audit"), &table.statistics),
                (source.refs.get("audit"), &source.statistics)
            );
            assert!(has(&lake.merge(&theirs, &theirs, &merged).unwrap(), &new));
        }
    }
}

#[test]
fn in_format_3_a_compaction_comes_along_only_with_the_destinations_row_ids() {
    let (lake, base) = Lake::with_files(3, "a0 a1");
    let ours = lake.add(&base, "a2");
    assert_eq!(
        lake.names(&lake.merge(&base, &ours, &lake.change(&base, "replace", "a0 a1", "a3")).unwrap()),
        ["a2", "a3"]
    );
    lake.assert_refused(
        [&base, &ours, &lake.change(&lake.add(&base, "a3"), "replace", "a0 a3", "a4")],
        "row ids",
    );
    let deleted = lake.change(&base, "delete", "a1", "");
    let restored = lake.merge_as([&deleted, &deleted, &base], REVERT).unwrap();
    assert_eq!(lake.numbers(&restored)["a1"].first_row_id, lake.numbers(&base)["a1"].first_row_id);
}

#[test]
fn delete_files_apply_to_the_same_files_as_in_the_source() {
    let (lake, base) = Lake::with_files(2, "a0");
    let upserted = lake.change(
        &lake.add(&lake.change(&base, "overwrite", "", "a1.eq a1"), "a2"),
        "overwrite",
        "",
        "a3.eq a3",
    );
    let ours = (0..5).fold(base.clone(), |table, number| lake.add(&table, &format!("b{number}")));
    let numbers = lake.numbers(&lake.merge(&base, &ours, &upserted).unwrap());
    assert_eq!(
        ["a0", "a1.eq", "a1", "a2", "a3.eq", "a3"].map(|name| numbers[name].sequence),
        [1, 8, 8, 8, 9, 9]
    );

    let deleted = lake.change(&base, "delete", "", "a0.pos");
    let compacted = lake.change(&deleted, "replace", "a0", "a1");
    let numbers = lake.numbers(&lake.merge_as([&compacted, &compacted, &deleted], REVERT).unwrap());
    assert!(numbers["a0"].sequence <= numbers["a0.pos"].sequence);
    lake.assert_refused(
        [&base, &deleted, &lake.change(&base, "replace", "a0", "a1")],
        "deleted or overwrote",
    );

    let compacted = lake.change(&upserted, "replace", "a0 a1.eq", "a4");
    lake.assert_refused([&compacted, &compacted, &upserted], "equality deletes");
}

#[test]
fn a_rewrite_of_manifests_is_carried_over() {
    let (lake, empty) = Lake::new(2);
    let base = ["a", "b", "c"].iter().fold(empty, |table, name| lake.append(&table, &[name]));
    let ours = lake.append(&base, &["d"]);
    let merged = lake.merge(&base, &ours, &lake.change(&base, "replace", "", "")).unwrap();
    assert_eq!(
        (read_list(&lake.list(&merged).unwrap()).unwrap().len(), lake.numbers(&merged)),
        (2, lake.numbers(&ours))
    );
}

#[test]
fn new_rows_of_both_sides_are_not_combined_under_identifier_fields() {
    let (lake, empty) = Lake::new(2);
    let schema = json!({"type": "struct", "identifier-field-ids": [1], "fields": [{"id": 1, "name": "n", "required": true, "type": "long"}]});
    let base = lake.update(&empty, &json!([{"action": "add-schema", "schema": schema}, {"action": "set-current-schema", "schema-id": -1}]));
    lake.assert_refused([&base, &lake.add(&base, "a1"), &lake.add(&base, "b1")], "identifier fields");
}

#[test]
fn a_picked_row_that_the_source_moves_is_there_once_and_one_that_it_reverts_is_a_conflict() {
    let (lake, base) = Lake::with_files(2, "a0");
    let job = lake.add(&base, "b1");
    let main = lake.merge(&base, &lake.add(&base, "c1"), &job).unwrap();
    let moved = lake.change(&job, "overwrite", "b1", "d1");
    assert_eq!(lake.names(&lake.merge_as([&base, &main, &moved], AFTER_PICK).unwrap()), ["a0", "c1", "d1"]);
    let reverted = lake.merge_as([&job, &job, &base], REVERT).unwrap();
    let error = lake.merge_as([&base, &main, &reverted], AFTER_PICK).unwrap_err();
    assert!(error.message().contains("the source has deleted the rows"), "{error}");
    lake.files
        .lock()
        .unwrap()
        .insert(job.table().unwrap().current_manifest_list().unwrap().to_owned(), Vec::new());
    let error = lake.merge_as([&base, &main, &lake.expire(&moved)], AFTER_PICK).unwrap_err();
    assert!(error.message().contains("no longer shows"), "{error}");
}

#[test]
fn in_format_1_an_expiry_may_take_the_destination_s_last_snapshot() {
    let (lake, first) = Lake::with_files(1, "a0");
    let ours = lake.add(&first, "a1");
    let mut theirs = lake.expire(&lake.add(&lake.add(&lake.add(&first, "b1"), "b2"), "b3"));
    let Metadata::Table(table) = &mut theirs else { unreachable!() };
    table.braid.expired_ms = Some(i64::MAX);
    let merged = lake.merge(&ours, &ours, &theirs).unwrap();
    assert!(lake.names(&merged) == ["a0", "b1", "b2", "b3"] && !has(&merged, &ours));
}

#[test]
fn new_rows_that_the_source_may_have_deleted_again_do_not_arrive_as_an_append() {
    let (lake, base) = Lake::with_files(2, "a0");
    let theirs = lake.add(&lake.change(&lake.add(&base, "a1 b1"), "delete", "", "a1.pos"), "a2");
    let merged = lake.merge(&base, &lake.add(&base, "c1"), &theirs).unwrap();
    let numbers = lake.numbers(&merged);
    assert!(operations(&merged).ends_with("overwrite append"));
    let is_appended = ["a1", "a1.pos", "a2", "b1"].map(|name| numbers[name].snapshot == current(&merged));
    assert_eq!(is_appended, [false, false, true, true]);
}

#[test]
fn an_object_that_both_sides_added_arrives_once() {
    let (lake, base) = Lake::with_files(2, "a0");
    let [ours, theirs] = ["braid-1/x", "braid-2/x"].map(|copy| lake.append(&base, &[copy]));
    assert_eq!(lake.names(&lake.merge(&base, &ours, &theirs).unwrap()), ["a0", "x"]);
    let [ours, theirs] = ["braid-a=1/x", "braid-a=2/x"].map(|copy| lake.append(&base, &[copy]));
    assert_eq!(lake.names(&lake.merge(&base, &ours, &theirs).unwrap()), ["a0", "x", "x"]);
}

#[test]
fn a_load_is_reverted_after_its_compaction_if_the_other_inputs_exist() {
    let (lake, before) = Lake::with_files(3, "a0");
    let loaded = lake.add(&before, "a1");
    let later = lake.add(&loaded, "a2");
    let compacted = lake.change(&later, "replace", "a0 a1 a2", "a3");
    let numbers = lake.numbers(&lake.merge_as([&loaded, &compacted, &before], REVERT).unwrap());
    let ids = Vec::from_iter(numbers.iter().map(|(name, numbers)| (name.as_str(), numbers.first_row_id)));
    assert_eq!(ids, ["a0", "a2"].map(|name| (name, lake.numbers(&later)[name].first_row_id)));
    lake.assert_refused([&loaded, &lake.expire(&compacted), &before], "has expired since");
    lake.assert_refused(
        [&loaded, &lake.change(&compacted, "delete", "", "b0.pos"), &before],
        "has delete files",
    );
}

#[test]
fn an_upsert_is_combined_with_an_append_under_snapshot_isolation() {
    let (lake, plain) = Lake::with_files(2, "a0");
    let levels = ["delete", "merge", "update"]
        .map(|name| (format!("write.{name}.isolation-level"), json!("snapshot")));
    let base = lake.update(
        &plain,
        &json!([{"action": "set-properties", "updates": serde_json::Map::from_iter(levels)}]),
    );
    let merge = |base| {
        lake.merge_as([base, &lake.add(base, "a1"), &lake.change(base, "overwrite", "a0", "a2")], FORKED)
    };
    assert_eq!(lake.names(&merge(&base).unwrap()), ["a1", "a2"]);
    assert!(merge(&plain).is_err());
}

#[test]
fn the_values_of_a_dropped_column_do_not_come_back_with_another_of_its_name() {
    let (lake, base) = Lake::with_files(2, "a0");
    let filled = lake.add(&lake.add_column(&base, "x", false), "a1");
    let dropped = lake.update(&filled, &json!([{"action": "set-current-schema", "schema-id": 0}]));
    lake.assert_refused([&base, &dropped, &lake.add_column(&base, "x", false)], "would come back");
}

proptest::proptest! {
    #![proptest_config(proptest::prelude::ProptestConfig::with_cases(braid_test_inputs::short_or_full(8, 64)))]

    /// Any three versions stand for every merge, revert and cherry-pick. The name of a file lists its rows.
    #[test]
    fn versions_merge_as_sets_of_rows(format in 1..=2_u8, steps: [(u8, [u8; 3]); 24]) {
        let (lake, first) = Lake::with_files(format, "a");
        let rows = |table: &Metadata| {
            let all = Vec::from_iter(lake.names(table).iter().flat_map(|name| name.split('-').skip(1).map(str::to_owned)));
            assert_eq!(all.len(), BTreeSet::from_iter(&all).len());
            BTreeSet::from_iter(all)
        };
        let mut versions = vec![first];
        for (index, (kind, picks)) in steps.into_iter().enumerate() {
            let [base, ours, theirs] = picks.map(|pick| &versions[versions.len() - 1 - usize::from(pick % 6) % versions.len()]);
            let rewrite = |operation, skipped| {
                let name = rows(ours).iter().skip(skipped).fold(format!("a{index}"), |name, row| format!("{name}-{row}"));
                lake.change(ours, operation, &lake.names(ours).join(" "), &name)
            };
            let next = match kind % 13 {
                0 => lake.expire(ours),
                1 => rewrite("overwrite", 1),
                2..4 => rewrite("replace", 0),
                4..8 => lake.add(ours, &format!("a-{index}")),
                _ => match lake.merge_as([base, ours, theirs], if kind % 2 == 0 { COMBINE } else { REVERT }) {
                    Err(_) if base != ours => continue,
                    merged => {
                        let (merged, [base, ours, theirs]) = (merged.unwrap(), [base, ours, theirs].map(rows));
                        assert_eq!(rows(&merged), &(&ours | &(&theirs - &base)) - &(&base - &theirs));
                        merged
                    }
                },
            };
            versions.push(next);
        }
    }
}

mod long {
    braid_test_inputs::full_runs!(versions_merge_as_sets_of_rows);
}
