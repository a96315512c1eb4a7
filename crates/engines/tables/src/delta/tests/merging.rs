//! The rows of merged tables.

use super::*;

fn batch(table: &Commit, number: u32, name: &str) -> Commit {
    table.commit(&[json!({"txn": {"appId": "job", "version": number}}), file("add", name, true)])
}

#[test]
fn a_job_that_took_in_main_adds_one_version_to_it_without_being_asked_to_combine() {
    let base = Commit::table();
    let (main, job) = (base.append("a1").append("a2").append("a3"), base.append("b1"));
    assert_refused([&base, &job, &main], PLAIN, "--tables combine");
    let job = merge([&base, &job, &main], COMBINE).unwrap();
    let merged = merge([&main, &main.checkpoint(), &job], PLAIN).unwrap();
    assert_eq!((merged.version(), &*merged.names()), (5, "a0 a1 a2 a3 b1"));
    // The logs differ for good, yet main has changed nothing since.
    assert_eq!(merge([&job, &merged, &job.append("b2")], PLAIN).unwrap().names(), "a0 a1 a2 a3 b1 b2");
}

#[test]
fn a_writer_that_has_lost_a_race_lands_with_the_next_number() {
    let base = Commit::table();
    let renumbered = |version| {
        let path = format!("{LOG}{}", file_name(version));
        let first_attempt = base.commit(&[json!({"commitInfo": {"attempt": 1}}), file("add", "b1", true)]);
        first_attempt
            .without(|path| path.ends_with("02.json"))
            .put(&path, file("add", "b1", true).to_string())
            .put("t/b1.parquet", "rows")
    };
    let (once, twice) = (base.append("a1"), base.append("a1").append("a2").checkpoint());
    let merged = merge([&base, &once, &renumbered(3)], PLAIN).unwrap();
    assert_eq!((merged.version(), &*merged.names()), (3, "a0 a1 b1"));
    let merged = merge([&base, &twice, &renumbered(4)], PLAIN).unwrap();
    assert_eq!((merged.version(), &*merged.names()), (4, "a0 a1 a2 b1"));
    assert_refused([&base, &twice, &renumbered(3)], PLAIN, "--tables combine");
    assert_eq!(merge([&base, &twice, &renumbered(3)], COMBINE).unwrap().names(), "a0 a1 a2 b1");
    assert_refused([&base, &once, &renumbered(4)], COMBINE, "lacks");
}

#[test]
fn a_compaction_arrives_without_a_change_of_data() {
    let base = Commit::table().append("a1");
    let (compacted, appended) = (base.append("a2").rewrite("a0 a1 a2", "a3", false), base.append("a4"));
    let merged = merge([&base, &appended, &compacted], COMBINE).unwrap();
    let added = [4, 5].map(|version| merged.actions(&file_name(version)).pop().unwrap());
    assert_eq!(added, [file("add", "a2", true), file("add", "a3", false)]);
    for sides in
        [[&base, &compacted.vacuum().clean(), &appended], [&base, &appended, &compacted.vacuum().clean()]]
    {
        let merged = merge(sides, COMBINE).unwrap();
        assert!(merged.names() == "a3 a4" && !merged.has("a0.parquet"));
    }
}

#[test]
fn a_revert_deletes_no_data_file_and_brings_back_those_that_it_needs() {
    let before = Commit::table();
    let bad = before.rewrite("a0", "a1", true).put("t/b1.parquet", "rows").put("t/README", "x");
    let reverted = merge([&bad, &bad.without(|path| path == "t/a0.parquet"), &before], REVERT).unwrap();
    assert_eq!((reverted.version(), &*reverted.names()), (3, "a0"));
    assert_eq!(["a1.parquet", "b1.parquet", "README"].map(|name| reverted.has(name)), [true, true, false]);
}

#[test]
fn a_revert_keeps_the_files_that_the_log_names_whatever_their_endings() {
    let of_hive = |kind: &str| {
        let mut action = file(kind, "a1", true);
        action[kind]["path"] = json!("000000_0");
        [action]
    };
    let before = Commit::table();
    let uploaded = before.without(|_| false).put("t/000000_0", "rows").put("t/README", "x");
    let mut added = uploaded.commit(&of_hive("add"));
    added.objects.extend(uploaded.objects.clone());
    let removed = added.commit(&of_hive("remove"));
    let forgotten = removed.checkpoint();
    for [bad, main] in [[&added, &added], [&uploaded, &removed], [&removed, &forgotten]] {
        let reverted = merge([bad, main, &before], REVERT).unwrap();
        assert_eq!(reverted.names(), "a0");
        assert_eq!(["000000_0", "README"].map(|name| reverted.has(name)), [true, false]);
    }
}

#[test]
fn versions_that_the_destination_has_come_again_only_if_it_reverted_them() {
    let before = Commit::table();
    let after = before.append("a1");
    let reverted = merge([&after, &after, &before], REVERT).unwrap();
    assert_eq!(merge([&before, &reverted, &after], PLAIN).unwrap().names(), "a0 a1");
    assert_eq!(merge([&before, &after.rewrite("a1", "a2", true), &after], PLAIN).unwrap().names(), "a0 a2");
    let deleted = after.rewrite("a1", "", true);
    let restored = merge([&deleted, &deleted, &after], REVERT).unwrap();
    assert_eq!(merge([&after, &restored, &deleted], PLAIN).unwrap().names(), "a0");
}

#[test]
fn a_file_that_the_source_never_had_stays_for_older_versions() {
    let start = Commit::table();
    let (ours, theirs) = (start.append("a1").rewrite("a0 a1", "a2", false), start.append("b1"));
    let ours = ours.put("t/unfinished.parquet", "rows");
    let merged = merge([&ours, &ours, &theirs], PLAIN).unwrap();
    assert!(merged.names() == "a0 b1" && merged.has("a1.parquet") && merged.has("a2.parquet"));
    assert!(merged.has("unfinished.parquet"));
    assert!(
        !merge([&ours, &ours, &theirs.rewrite("a0", "", true).vacuum()], PLAIN).unwrap().has("a0.parquet")
    );
}

#[test]
fn a_vacuum_spares_the_file_of_a_write_that_the_other_side_has_finished() {
    let base = Commit::table().put("t/a1.parquet", "rows");
    let finished = base.clone().put(&format!("{LOG}{}", file_name(2)), file("add", "a1", true).to_string());
    for sides in [[&base, &finished, &base.vacuum()], [&base, &base.vacuum(), &finished]] {
        assert_eq!(merge(sides, PLAIN).unwrap().names(), "a0 a1");
    }
}

#[test]
fn what_is_not_safe_is_a_conflict_with_its_reason() {
    let base = Commit::table();
    let (appended, did) = (base.append("a1"), |action| base.commit(&[action, file("add", "a2", true)]));
    let info = |info| did(json!({"commitInfo": info}));
    let mut odd = file("add", "b1", true);
    odd["add"]["future"] = 1.into();
    for (ours, theirs, reason) in [
        (&appended, &base.rewrite("a0", "", true), "the source deleted"),
        (&base.rewrite("a0", "", true), &appended, "the destination deleted"),
        (&appended, &did(odd), "unknown field 'future'"),
        (&appended, &did(json!({"future": {}})), "unknown action 'future'"),
        (&appended, &did(json!(1)), "no action"),
        (&appended, &info(json!({"operation": "MERGE"})), "overwrote"),
        (
            &appended,
            &info(json!({"operation": "WRITE", "operationParameters": {"mode": "Overwrite"}})),
            "overwrote",
        ),
        (&appended, &info(json!({"operation": "WRITE", "isBlindAppend": false})), "overwrote"),
        (&appended, &base.append("s3://elsewhere/c"), "not in the table's directory"),
        (&appended.clone().put("t/b1.parquet", "other"), &base.append("b1"), "another file at"),
        (&appended, &base.without(|_| true), "the source dropped"),
        (&base.without(|_| true), &appended, "the destination dropped"),
        (&base, &appended.without(|path| path == "t/a1.parquet"), "needs 'a1.parquet'"),
        (&base, &appended.without(|path| path == "t/a0.parquet"), "needs 'a0.parquet'"),
        (&base, &base.clone().put("t/a0.parquet", "other rows"), "needs 'a0.parquet'"),
        (&base, &appended.clone().put(&format!("{LOG}{}", file_name(0)), "{}"), "has edited"),
    ] {
        assert_refused([&base, ours, theirs], COMBINE, reason);
    }
}

#[test]
fn overwrites_of_different_partitions_are_combined_with_their_writers_notes() {
    let base = Commit::table().append("b0");
    let note = json!({"commitInfo": {"operation": "WRITE", "run": 7}});
    let theirs = base.commit(&[note, file("remove", "b0", true), file("add", "b1", true)]);
    let merged = merge([&base, &base.rewrite("a0", "a1", true), &theirs], COMBINE).unwrap();
    assert_eq!(
        (&*merged.names(), &merged.actions(&file_name(4))[0]["commitInfo"]["run"]),
        ("a1 b1", &json!(7))
    );
}

#[test]
fn a_stream_is_squashed_again_and_again() {
    let base = Commit::table();
    let first = batch(&base, 1, "b1");
    let merged = merge([&base, &base.append("a1"), &first], COMBINE).unwrap();
    assert_eq!(merge([&base, &merged, &first], COMBINE).unwrap().objects, merged.objects);
    let merged = merge([&base, &merged, &batch(&first, 2, "b2")], COMBINE).unwrap();
    assert_eq!(
        (&*merged.names(), &merged.state().transactions["job"]["version"]),
        ("a0 a1 b1 b2", &json!(2))
    );
}

#[test]
fn two_runs_of_one_batch_are_not_both_kept() {
    let base = Commit::table();
    let merged = merge([&base, &base.append("a1"), &batch(&base, 1, "b1")], COMBINE).unwrap();
    for ours in [&merged, &merged.rewrite("b1", "b3", false)] {
        assert_refused([&base, ours, &batch(&base, 1, "b2")], COMBINE, "'job' wrote to both");
    }
}

#[test]
fn a_picked_row_that_the_source_moves_is_there_once() {
    let base = Commit::table();
    let (job, main) = (base.append("b1"), base.append("c1"));
    let main = merge([&base, &main, &job], COMBINE).unwrap();
    assert_eq!(
        merge([&base, &main, &job.rewrite("b1", "d1", true)], AFTER_PICK).unwrap().names(),
        "a0 c1 d1"
    );
    let deleted = job.rewrite("b1", "", true);
    assert_eq!(merge([&base, &main, &deleted], AFTER_PICK).unwrap().names(), "a0 c1");
    assert_refused(
        [&base, &main, &deleted],
        MergeOptions { may_combine: false, ..AFTER_PICK },
        "--tables combine",
    );
    let forgetful = Commit { parent: None, ..deleted.append("d1").clean() };
    assert_refused([&base, &main, &forgetful], AFTER_PICK, "no longer shows");
}

#[test]
fn a_load_is_reverted_after_its_compaction_if_the_other_inputs_exist() {
    let before = Commit::table();
    let loaded = before.append("a1");
    let compacted = loaded.append("a2").rewrite("a0 a1 a2", "a3", false);
    let reverted =
        merge([&loaded, &compacted.without(|path| path == "t/a0.parquet"), &before], REVERT).unwrap();
    assert_eq!(reverted.names(), "a0 a2");
    assert!(reverted.actions(&file_name(5)).contains(&file("add", "a2", false)));
    assert_refused([&loaded, &compacted.vacuum(), &before], REVERT, "'a2.parquet' has been vacuumed");
}

#[test]
fn an_upsert_is_combined_with_an_append_if_the_isolation_level_allows_it() {
    let base =
        Commit::table().commit(&[metadata(&[], &json!({"delta.isolationLevel": "WriteSerializable"}))]);
    assert_eq!(
        merge([&base, &base.append("a1"), &base.rewrite("a0", "a2", true)], FORKED).unwrap().names(),
        "a1 a2"
    );
}

proptest::proptest! {
    #![proptest_config(proptest::prelude::ProptestConfig::with_cases(braid_test_inputs::short_or_full(10, 96)))]

    /// Any three commits stand for every merge, revert and cherry-pick. The name of a file lists its rows.
    #[test]
    fn logs_merge_as_sets_of_rows(compacts: bool, steps: [(u8, [u8; 3]); 24]) {
        let rows = |commit: &Commit| {
            let all = Vec::from_iter(commit.files().iter().flat_map(|name| name.split('-').skip(1).map(str::to_owned)));
            assert_eq!(all.len(), BTreeSet::from_iter(&all).len());
            BTreeSet::from_iter(all)
        };
        let last = |commit: &Commit| commit.objects[&commit.log().unwrap().path(commit.version())].clone();
        let mut commits = vec![Commit::table()];
        for (index, (kind, picks)) in steps.into_iter().enumerate() {
            let [base, ours, theirs] = picks.map(|pick| &commits[commits.len() - 1 - usize::from(pick % 6) % commits.len()]);
            let next = match kind % 12 {
                0 => ours.checkpoint(),
                1 => ours.vacuum(),
                2 if compacts => ours.clean(),
                3 if compacts => {
                    let name = rows(ours).iter().fold(format!("a{}", index + 1), |name, row| format!("{name}-{row}"));
                    ours.rewrite(&ours.names(), &name, false)
                }
                2..7 => ours.append(&format!("a-{index}")),
                _ => match merge([base, ours, theirs], if kind % 2 == 0 { COMBINE } else { REVERT }) {
                    Err(_) if compacts && base.objects != ours.objects => continue,
                    // A source that has gone on from the destination's last version has seen all of its changes.
                    Ok(merged) if merged.version() > ours.version() && last(&merged) == last(theirs) => merged,
                    merged => {
                        let (merged, [base, ours, theirs]) = (merged.unwrap(), [base, ours, theirs].map(rows));
                        assert_eq!(rows(&merged), &(&ours | &(&theirs - &base)) - &(&base - &theirs));
                        merged
                    }
                },
            };
            commits.push(next);
        }
    }
}

mod long {
    use super::*;

    braid_test_inputs::full_runs!(logs_merge_as_sets_of_rows);

    #[test]
    fn versions_that_are_too_large_together_are_a_conflict() {
        let (base, stats) = (Commit::table(), "1".repeat(crate::FILE_BYTES as usize / 32));
        let theirs = (0..32).fold(base.clone(), |tree, number: u32| {
            let action = format!(r#"{{"add": {{"path": "{number}", "stats": "{stats}"}}}}"#);
            tree.put(&format!("{LOG}{}", file_name((number + 2).into())), action)
        });
        assert_refused([&base, &base.append("a1"), &theirs], COMBINE, "for one version");
    }
}
