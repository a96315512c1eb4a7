//! Row ids, with a writer that keeps them as Spark does.

use std::sync::Mutex;

use super::*;

/// A row of a data file, with the id that the file stores for it.
type StoredRow = (String, Option<i64>);

/// The rows of each data file.
#[derive(Default)]
struct Engine(Mutex<BTreeMap<String, Vec<StoredRow>>>);

fn tracked_table() -> Commit {
    let properties =
        json!({"delta.enableRowTracking": "true", "delta.rowTracking.materializedRowIdColumnName": "_id"});
    Commit::default().commit(&[
        protocol(&["deletionVectors", "domainMetadata", "rowTracking"]),
        metadata(&[], &properties),
    ])
}

fn mark(table: &Commit) -> i64 {
    let domain = table.state().domains.remove("delta.rowTracking");
    domain.map_or(-1, |domain| {
        serde_json::from_str::<Value>(domain["configuration"].as_str().unwrap()).unwrap()["rowIdHighWaterMark"].as_i64().unwrap()
    })
}

fn live_files(table: &Commit) -> Vec<Value> {
    table.state().files.values().map(super::super::FileAction::fields).collect()
}

impl Engine {
    /// Returns the rows of a file with their ids. A deletion vector is the names of the rows that it hides.
    fn rows_of(&self, file: &Value) -> Vec<(String, i64)> {
        let hidden = file["deletionVector"]["pathOrInlineDv"].as_str().unwrap_or_default();
        let stored = self.0.lock().unwrap()[file["path"].as_str().unwrap()].clone();
        let rows = (file["baseRowId"].as_i64().unwrap()..).zip(stored);
        let rows = rows.filter(|(_, (row, _))| !hidden.split(' ').any(|name| name == row));
        rows.map(|(fresh, (row, id))| (row, id.unwrap_or(fresh))).collect()
    }

    /// Returns the id of each row, and checks that no row and no id is there twice or can be given out again.
    #[track_caller]
    fn ids(&self, table: &Commit) -> BTreeMap<String, i64> {
        let files = live_files(table);
        let rows = Vec::from_iter(files.iter().flat_map(|file| self.rows_of(file)));
        let ids = BTreeMap::from_iter(rows.clone());
        assert_eq!([ids.len(), BTreeSet::from_iter(ids.values()).len()], [rows.len(); 2], "{rows:?}");
        let fresh = Vec::from_iter(files.iter().flat_map(|file| {
            let rows = self.0.lock().unwrap()[file["path"].as_str().unwrap()].len();
            (file["baseRowId"].as_i64().unwrap()..).take(rows)
        }));
        assert_eq!(BTreeSet::from_iter(&fresh).len(), fresh.len(), "{files:?}");
        assert!(ids.values().chain(&fresh).all(|id| *id <= mark(table)));
        assert!(
            files.iter().all(|file| file["defaultRowCommitVersion"].as_u64().unwrap() <= table.version())
        );
        ids
    }

    fn write(
        &self,
        table: &Commit,
        operation: &str,
        mut actions: Vec<Value>,
        rows: Vec<StoredRow>,
    ) -> Commit {
        let mut next = table.without(|_| false);
        if let Some((first, _)) = rows.first() {
            let mut files = self.0.lock().unwrap();
            let name = format!("{}{}", &first[..1], files.len());
            let mut add = file("add", &name, operation != "OPTIMIZE");
            add["add"]["stats"] = json!({"numRecords": rows.len()}).to_string().into();
            add["add"]["baseRowId"] = (mark(table) + 1).into();
            add["add"]["defaultRowCommitVersion"] = (table.version() + 1).into();
            let configuration = json!({"rowIdHighWaterMark": mark(table) + rows.len() as i64}).to_string();
            actions.extend([
                add,
                json!({"domainMetadata": {"domain": "delta.rowTracking", "configuration": configuration}}),
            ]);
            files.insert(format!("{name}.parquet"), rows);
            next = next.put(&format!("t/{name}.parquet"), "rows");
        }
        actions.push(
            json!({"commitInfo": {"operation": operation, "tags": {"delta.rowTracking.preserved": "true"}}}),
        );
        let lines: String = actions.iter().map(|action| format!("{action}\n")).collect();
        next.put(&format!("{LOG}{}", file_name(table.version() + 1)), lines)
    }

    fn insert(&self, table: &Commit, rows: &str) -> Commit {
        self.write(table, "WRITE", Vec::new(), rows.split(' ').map(|row| (row.to_owned(), None)).collect())
    }

    /// Hides a row. With `new`, another file gets that row in its place, with its id.
    fn change(&self, table: &Commit, row: &str, new: Option<&str>) -> Commit {
        let old = live_files(table)
            .into_iter()
            .find(|file| self.rows_of(file).iter().any(|found| found.0 == row))
            .unwrap();
        let hidden =
            format!("{} {row}", old["deletionVector"]["pathOrInlineDv"].as_str().unwrap_or_default());
        let mut actions = vec![json!({"remove": old}), json!({"add": old})];
        actions[0]["remove"]["dataChange"] = true.into();
        actions[1]["add"]["dataChange"] = true.into();
        actions[1]["add"]["deletionVector"] = json!({"storageType": "i", "pathOrInlineDv": hidden});
        let copied = Vec::from_iter(new.map(|new| (new.to_owned(), Some(self.ids(table)[row]))));
        self.write(table, if new.is_some() { "UPDATE" } else { "DELETE" }, actions, copied)
    }

    fn compact(&self, table: &Commit, partition: &str) -> Commit {
        let mut files = live_files(table);
        files.retain(|file| file["partitionValues"]["day"] == partition && !self.rows_of(file).is_empty());
        let rows =
            files.iter().flat_map(|file| self.rows_of(file)).map(|(row, id)| (row, Some(id))).collect();
        files.iter_mut().for_each(|file| file["dataChange"] = false.into());
        self.write(table, "OPTIMIZE", files.iter().map(|file| json!({"remove": file})).collect(), rows)
    }

    #[track_caller]
    fn assert_ids(&self, table: &Commit, expected: &str) {
        let ids = Vec::from_iter(self.ids(table).iter().map(|(row, id)| format!("{row}={id}")));
        assert_eq!(ids.join(" "), expected);
    }
}

#[test]
fn jobs_delete_update_and_compact_while_main_appends_and_rows_keep_their_ids() {
    let engine = Engine::default();
    let base = ["a1 a2", "b1 b2", "c1", "c2"]
        .iter()
        .fold(tracked_table(), |table, rows| engine.insert(&table, rows));
    let updated = engine.change(&engine.change(&base, "b1", Some("b3")), "b3", Some("b4"));
    let jobs = [engine.change(&base, "a1", None), updated.clone(), engine.compact(&base, "c")];
    let mut main = base.clone();
    for (number, job) in jobs.iter().enumerate() {
        main = merge([&base, &engine.insert(&main, &format!("d{number}")), job], FORKED).unwrap();
    }
    engine.assert_ids(&main, "a2=1 b2=3 b4=2 c1=4 c2=5 d0=6 d1=7 d2=10");
    let again = merge([&updated, &main, &engine.change(&updated, "b4", Some("b5"))], FORKED).unwrap();
    assert_eq!(engine.ids(&again)["b5"], 2);
    assert_eq!(
        again.actions(&file_name(again.version()))[0]["commitInfo"]["tags"]["delta.rowTracking.preserved"],
        "true"
    );
    assert_eq!(engine.ids(&merge([&again, &again, &main], REVERT).unwrap()), engine.ids(&main));
}

#[test]
fn a_file_that_was_renumbered_keeps_its_new_ids_when_the_source_hides_a_row() {
    let (engine, base) = (Engine::default(), tracked_table());
    let job = engine.insert(&base, "a1 a2");
    let main = merge([&base, &engine.insert(&base, "b1"), &job], FORKED).unwrap();
    engine.assert_ids(&merge([&job, &main, &engine.change(&job, "a1", None)], FORKED).unwrap(), "a2=3 b1=0");
    assert_refused([&job, &main, &engine.change(&job, "a1", Some("a3"))], FORKED, "row ids");
}

#[test]
fn ids_that_the_source_gave_out_come_along_only_if_the_destination_has_not_used_them() {
    let engine = Engine::default();
    let base = engine.insert(&tracked_table(), "a1 a2");
    let job = engine.change(&engine.insert(&base, "b1 b2"), "b1", Some("b3"));
    assert_refused([&base, &engine.insert(&base, "c1"), &job], FORKED, "row ids");
    engine.assert_ids(
        &merge([&base, &engine.change(&base, "a1", None), &job], FORKED).unwrap(),
        "a2=1 b2=3 b3=2",
    );
}

#[test]
fn a_compaction_of_the_source_s_new_rows_stays_in_the_source() {
    let engine = Engine::default();
    let base = engine.insert(&tracked_table(), "a1");
    let (main, job) = (engine.insert(&base, "b1"), engine.compact(&engine.insert(&base, "a2"), "a"));
    engine.assert_ids(&merge([&base, &main, &job], FORKED).unwrap(), "a1=0 a2=4 b1=1");
    assert_refused([&base, &main, &job.without(|path| path == "t/a2.parquet")], FORKED, "vacuumed");
    // Merged back, the side that lacks it does not undo it.
    let back = merge([&job, &job, &merge([&base, &main, &job], FORKED).unwrap()], FORKED).unwrap();
    engine.assert_ids(&back, "a1=0 a2=1 b1=5");
}

#[test]
fn an_undone_compaction_gives_its_inputs_their_ids_back() {
    let engine = Engine::default();
    let base = engine.insert(&engine.insert(&tracked_table(), "a1 a2"), "a3");
    let merged =
        merge([&base, &engine.compact(&base, "a"), &engine.change(&base, "a1", Some("a4"))], FORKED).unwrap();
    engine.assert_ids(&merged, "a2=1 a3=2 a4=0");
}

proptest::proptest! {
    #![proptest_config(proptest::prelude::ProptestConfig::with_cases(braid_test_inputs::short_or_full(4, 32)))]

    /// Any three commits stand for every merge, revert and cherry-pick.
    #[test]
    fn row_ids_stay_unique(steps: [(u8, u8, [u8; 3]); 20]) {
        let engine = Engine::default();
        let mut commits = vec![engine.insert(&engine.insert(&tracked_table(), "a-1 a-2"), "b-1 b-2")];
        for (index, (kind, choice, picks)) in steps.into_iter().enumerate() {
            let [base, ours, theirs] = picks.map(|pick| &commits[commits.len() - 1 - usize::from(pick % 6) % commits.len()]);
            let partition = ["a", "b", "c"][usize::from(choice % 3)];
            let rows = Vec::from_iter(engine.ids(ours).into_keys());
            let row = rows.get(usize::from(choice) % rows.len().max(1));
            let next = match (kind % 10, row) {
                (0, Some(row)) => engine.change(ours, row, None),
                (1..3, Some(row)) => engine.change(ours, row, Some(&format!("{}{index}", &row[..1]))),
                (3, _) => engine.compact(ours, partition),
                (..6, _) => engine.insert(ours, &format!("{partition}{index} {partition}{index}x")),
                _ => match merge([base, ours, theirs], if kind % 10 == 9 { REVERT } else { COMBINE }) {
                    Ok(merged) => merged,
                    Err(_) => continue,
                },
            };
            engine.ids(&next);
            commits.push(next);
        }
    }
}

mod long {
    braid_test_inputs::full_runs!(row_ids_stay_unique);
}
