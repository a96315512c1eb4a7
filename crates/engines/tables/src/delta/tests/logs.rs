//! Checkpoints, cleaned logs and damaged ones.

use super::*;
use crate::delta::{FileAction, FileUse};

#[test]
fn a_source_that_continues_the_log_is_taken_with_its_upkeep() {
    let base = Commit::table();
    let theirs = base.append("a1").append("a2").clean().append("a3");
    assert_eq!(merge([&base, &base.checkpoint(), &theirs], PLAIN).unwrap().objects, theirs.objects);
}

#[test]
fn a_checkpoint_of_another_version_is_replaced_with_one_of_the_result() {
    let base = Commit::table();
    let theirs = base.append("b1").checkpoint().put(&format!("{LOG}{:020}.crc", 2), "{}");
    let merged = merge([&base, &base.append("a1"), &theirs], COMBINE).unwrap();
    assert_eq!(merged.log_names(), "0.json 1.json 2.json 3.checkpoint.parquet 3.json _last_checkpoint");
    assert_eq!(merged.names(), "a0 a1 b1");
}

#[test]
fn a_checkpoint_and_a_cleanup_of_shared_versions_are_carried_over() {
    let base = Commit::table();
    let merged = merge([&base, &base.append("a1"), &base.clean().append("b1")], COMBINE).unwrap();
    assert_eq!(merged.log_names(), "1.checkpoint.parquet 1.json 2.json 3.json _last_checkpoint");
}

#[test]
fn a_branch_that_gets_only_merges_is_checkpointed_and_they_read_no_more_as_it_grows() {
    let (mut main, mut reads) = (Commit::table(), Vec::new());
    for number in 0..25 {
        let sides = [&main, &main.append(&format!("b{number}")), &main.append(&format!("c{number}"))];
        main.reads.store(0, Ordering::Relaxed);
        main = merge_paths(sides, COMBINE).unwrap();
        reads.push(main.reads.load(Ordering::Relaxed));
    }
    assert_eq!((main.log_names().matches("checkpoint.parquet").count(), main.files().len()), (5, 51));
    assert_eq!(reads[5..10], reads[20..25]);
}

#[test]
fn cleaned_versions_are_found_in_earlier_commits() {
    let base = Commit::table();
    let job = base.append("a1");
    let main = job.rewrite("a0 a1", "a2", false).append("a3").clean();
    let main = (4..9).fold(main, |main, number| main.append(&format!("b{number}")).clean());
    assert_eq!(merge([&base, &main, &job.append("a9")], COMBINE).unwrap().names(), "a2 a3 a9 b4 b5 b6 b7 b8");
    assert_refused([&base, &Commit { parent: None, ..main }, &job], COMBINE, "history of the destination");
}

#[test]
fn a_log_with_a_gap_is_a_conflict_and_a_revert_repairs_it() {
    let base = Commit::table();
    let whole = base.append("a1").append("a2");
    let damaged = whole.without(|path| path.ends_with("02.json"));
    for ours in [&base, &base.append("b1")] {
        assert_refused([&base, ours, &damaged], COMBINE, "lacks 't/_delta_log/00000000000000000002.json'");
    }
    for damaged in [damaged, whole.commit(&[json!("no action")])] {
        assert_eq!(merge_paths([&damaged, &damaged, &whole], REVERT).unwrap().objects, whole.objects);
    }
}

#[test]
fn a_log_without_a_protocol_is_a_conflict() {
    let empty = Commit::default();
    let ours = empty.clone().put("t/notes.txt", "text");
    assert_refused([&empty, &ours, &empty.append("a1")], COMBINE, "no protocol");
}

#[test]
fn undoing_a_cleanup_brings_versions_back_only_if_that_leaves_no_gap() {
    let good = Commit::table();
    let whole = good.append("a1").append("a2");
    let cleaned = whole.clean();
    let first_version = |sides: [&Commit; 3]| merge(sides, REVERT).unwrap().log().unwrap().first;
    assert_eq!(first_version([&cleaned, &cleaned, &whole]), 0);
    assert_eq!(first_version([&cleaned, &cleaned, &good]), cleaned.version());
    let cleaned_again = cleaned.append("a3").clean();
    assert_eq!(first_version([&cleaned, &cleaned_again, &whole]), cleaned_again.version());
}

#[test]
fn a_table_beyond_the_limits_is_merged_only_if_it_continues_the_destination() {
    let base = Commit::table();
    let mut theirs = base.append("a1");
    theirs.objects.get_mut(&format!("{LOG}{}", file_name(2))).unwrap().size = 1 << 30;
    assert_eq!(merge([&base, &base, &theirs], PLAIN).unwrap().objects, theirs.objects);
    assert_refused([&base, &base.append("b1"), &theirs], COMBINE, "too large");
    assert_refused([&theirs, &theirs, &base], REVERT, "too large");
}

#[test]
fn the_ends_of_a_log_are_found_among_other_files() {
    for (first, last) in [(0, 0), (0, 15), (0, 16), (7, 1_500), (1 << 40, (1 << 40) + 70)] {
        let names =
            (first..=last).flat_map(|version| [file_name(version), format!("{:020}.crc", version + 40)]);
        let commit = names.fold(Commit::default(), |commit, name| commit.put(&format!("{LOG}{name}"), ""));
        assert_eq!(commit.log().map(|log| (log.first, log.last)), Some((first, last)));
    }
}

#[test]
fn a_checkpoint_is_read_with_its_sidecars_and_not_if_a_part_is_missing() {
    let files =
        |name| write_checkpoint(&mut [("add", file("add", name, false)["add"].take())].into_iter()).unwrap();
    let top = [protocol(&[]), metadata(&[], &json!({})), json!({"sidecar": {"path": "s.parquet"}})]
        .map(|line| line.to_string());
    let table = Commit::table()
        .append("a1")
        .without(|path| path.ends_with("0.json") || path.ends_with("1.json"))
        .put(&format!("{LOG}{:020}.checkpoint.id.json", 1), top.join("\n"))
        .put(&format!("{LOG}_sidecars/s.parquet"), files("a0"))
        .put(&format!("{LOG}{:020}.checkpoint.0000000001.0000000002.parquet", 2), files("a1"));
    assert_eq!(table.names(), "a0 a1");
}

#[test]
fn a_deletion_vector_is_a_file_that_the_log_needs() {
    let vector = json!({"storageType": "u", "pathOrInlineDv": "ab^-aqEH.-t@S}K{vb[*k^"});
    let (_, action) = FileAction::new(&json!({"path": "a%20b", "deletionVector": vector})).unwrap();
    let paths = ["a b", "ab/deletion_vector_d2c639aa-8816-431a-aaf6-d3fe2512ff61.bin"];
    assert_eq!(action.paths(), paths.map(|path| Ok(path.to_owned())));
}

#[test]
fn a_checkpoint_has_no_statistics_of_removed_files_and_is_left_to_writers_that_want_columns() {
    let merged = |properties| {
        let base = Commit::table().commit(&[metadata(&[], &properties)]);
        merge([&base, &base.append("b1"), &base.rewrite("a0", "a1", true).checkpoint()], COMBINE).unwrap()
    };
    let table = merged(json!({}));
    let file = now(table.read("", &table.objects[&format!("{LOG}{:020}.checkpoint.parquet", 4)])).unwrap();
    let actions = crate::delta::checkpoint::tests::read_rows(file, &["add", "remove"]).unwrap();
    let found = Vec::from_iter(actions.iter().map(|(name, action)| (*name, action["stats"].is_string())));
    assert_eq!(found, [("add", true), ("add", true), ("remove", false)]);
    assert!(
        !merged(json!({"delta.checkpoint.writeStatsAsStruct": "true"})).log_names().contains("checkpoint")
    );
}

#[test]
fn a_file_with_hidden_rows_is_needed_with_its_deletion_vector() {
    let mut hidden = file("add", "a1", true);
    hidden["add"]["deletionVector"] = json!({"storageType": "u", "pathOrInlineDv": "0".repeat(20)});
    let table = Commit::table().append("a1 a%202").checkpoint().rewrite("a0", "s3a://lake/main/t/a3", true);
    let table = table.commit(&[file("remove", "a1", true), hidden]);
    let mut needed = BTreeSet::new();
    now(table.log().unwrap().for_each_file(&mut |path, usage| {
        needed.extend((usage >= FileUse::Needed).then(|| path.to_owned()));
    }))
    .unwrap();
    let vector = "t/deletion_vector_00000000-0000-0000-0000-000000000000.bin";
    assert_eq!(Vec::from_iter(needed), ["t/a 2.parquet", "t/a1.parquet", "t/a3.parquet", vector]);
}

#[test]
fn the_files_of_a_table_with_an_unknown_feature_are_not_guessed() {
    let protocol = json!({"protocol": {"minReaderVersion": 3, "readerFeatures": ["future"]}});
    let table = Commit::table().commit(&[protocol]);
    let error = now(table.log().unwrap().for_each_file(&mut |_, _| {})).unwrap_err();
    assert!(error.message().contains("'future'"), "{error}");
}

#[test]
fn two_sides_read_their_common_checkpoint_once() {
    use crate::delta::replay::NO_FILE;
    use crate::delta::sides::SideLog;

    let base = Commit::table().append("a1 a2").checkpoint();
    let changed = base.rewrite("a0", "b0", true);
    for side in [changed.checkpoint(), changed] {
        let trees = Merge([&base, &base, &side]);
        let [earlier, later] =
            [&base, &side].map(|commit| SideLog::new(&trees, Side::Base, commit.log().unwrap()));
        base.reads.store(0, Ordering::Relaxed);
        let states = now(earlier.states_with(&later, &|file| !file.contains("a2"), NO_FILE)).unwrap();
        assert_eq!(base.reads.load(Ordering::Relaxed), 2);
        for (state, commit) in states.iter().zip([&base, &side]) {
            let mut expected = commit.state().files;
            expected.retain(|file, _| !file.contains("a2"));
            assert_eq!((&state.files, expected.len()), (&expected, 2));
        }
    }
}
