//! Large tables under a small budget.

use super::*;
use crate::is_out_of_memory;

const FILES: usize = 4_000;

/// Returns a table whose actions are more than twice as large as the memory for listings.
fn large_table() -> Commit {
    let budget = Box::leak(Box::new(Budget::new(12 << 20, None)));
    assert!((FILES * 400) as u64 > 2 * budget.streams.usage().limit);
    let table = Commit { budget: Some(budget), ..Commit::table() };
    table.commit(&Vec::from_iter((0..FILES).map(|number| with_statistics(&format!("b{number}")))))
}

fn with_statistics(name: &str) -> Value {
    let mut action = file("add", name, true);
    action["add"]["stats"] =
        json!({"numRecords": 10, "minValues": {"x": "x".repeat(300)}}).to_string().into();
    action
}

fn files(table: &Commit) -> BTreeSet<String> {
    Commit { budget: None, ..table.clone() }.files()
}

#[test]
fn a_merge_holds_only_the_files_that_change() {
    let base = large_table();
    let bare = base.commit(&[json!({"remove": {"path": "b7.parquet", "dataChange": true}})]);
    let merged = merge([&base, &base.append("a1"), &bare], COMBINE).unwrap();
    assert!(files(&merged).len() == FILES + 1 && !files(&merged).contains("b7"));
    let reverted = merge([&merged, &merged, &base.append("a1")], REVERT).unwrap();
    assert_eq!(reverted.actions(&file_name(reverted.version()))[1], with_statistics("b7"));
    assert_eq!(base.budget().streams.usage().used, 0);
    assert!(is_out_of_memory(&now(base.log().unwrap().state()).unwrap_err()));
}

#[test]
fn two_versions_are_compared_without_holding_their_shared_files() {
    let old = large_table();
    let new = old.rewrite("b7", "b7a", true);
    let found =
        now(old.log().unwrap().difference(&new.log().unwrap(), &|path| path == "b9.parquet")).unwrap();
    let names = found.states.each_ref().map(|state| Vec::from_iter(state.files.keys().cloned()).join(" "));
    assert_eq!(names, ["b7.parquet b9.parquet", "b7a.parquet b9.parquet"]);
    assert_eq!(found.shared_files, FILES as u64 - 1);
    drop(found);
    assert_eq!(now(new.log().unwrap().rows_under("b")).unwrap(), Some(FILES as u64 * 10));
}

#[test]
fn a_change_that_is_too_large_for_the_budget_is_refused_and_is_no_conflict() {
    let large = large_table();
    let base = large.parent.as_deref().unwrap();
    let error = merge_paths([base, &base.append("a1"), &large], COMBINE).map(drop).unwrap_err();
    assert!(error.message().contains("--memory-budget") && !is_in_files(&error), "{error}");
    assert_eq!(merge_paths([base, base, &large], PLAIN).unwrap().objects, large.objects);
}
