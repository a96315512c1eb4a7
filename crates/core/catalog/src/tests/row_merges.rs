//! Which files of a merge have their rows merged, for whom, and how often.

mod cell_store;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use braid_policy::{Action, PathFilter};
use braid_tree::{Side, Strategy};
use braid_types::{
    COMBINED_KEY, Code, CommitId, DiffMode, Entry, MODIFIED_KEY, PathPattern, ROW_KEYS_KEY, Result,
    RowConflicts, TABLES_KEY,
};

use self::cell_store::{CellStore, LARGE};
use crate::record::setting::{self, Setting};
use crate::testing::choosing::choices;
use crate::testing::denial::deny;
use crate::testing::lake::*;
use crate::{
    Choices, Condition, DiffQuery, DiffRequest, MergeRequest, RowChoice, Scope, SetAction, SetMember,
    StagedOperation, SystemScope, diff_refs, get_commit_at, get_repository, list_merge_conflicts,
    stat_object, update_repository_metadata,
};

const FILE: &str = "a.csv";
const KEYS: (&str, &str) = (ROW_KEYS_KEY, r#"[{"paths": "**", "columns": ["id"]}]"#);
const COMBINE: (&str, &str) = (TABLES_KEY, "combine");

/// A lake whose branches `main` and `side` have both changed a file.
struct Edits {
    lake: Lake,
    store: Arc<CellStore>,
}

fn build_map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
    pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

fn choose_row(key: &[&str], side: Side) -> Choices {
    let key = key.iter().map(|cell| (*cell).to_owned()).collect();
    let choice = RowChoice { pattern: PathPattern::new("*.csv").unwrap(), key, column: None, side };
    Choices::default().with_rows(vec![choice])
}

impl Edits {
    /// The versions are those of the base, of `main` and of `side`.
    async fn new(versions: [&str; 3]) -> Self {
        Box::pin(Self::of_entries(FILE, versions.map(entry))).await
    }

    async fn of_entries(at: &str, versions: [Entry; 3]) -> Self {
        let (mut lake, store) = (Lake::new().await, Arc::new(CellStore::default()));
        lake.catalog = lake.catalog_with(|parts| parts.tables = Some(store.clone()));
        for (number, (on, entry)) in ["main", "main", "side"].into_iter().zip(versions).enumerate() {
            let put = StagedOperation::Put { path: path(at), entry, condition: Condition::Always };
            lake.stage(on, &[put]).await.unwrap();
            lake.commit(on).await;
            if number == 0 {
                lake.branch("side", "main").await;
            }
        }
        Self { lake, store }
    }

    async fn commit(&self, on: &str, at: &str, content: &str) -> CommitId {
        self.lake.put(on, at, content).await;
        self.lake.commit(on).await
    }

    async fn set_metadata(&self, pairs: &[(&str, &str)]) -> Result<()> {
        update_repository_metadata(&self.lake.catalog, &repo(), &build_map(pairs), &[], &self.lake.by())
            .await
            .map(drop)
    }

    fn build_request(&self, metadata: &[(&str, &str)]) -> MergeRequest {
        let mut request = self.lake.merge_request("side", "main", Strategy::Refuse);
        request.text.metadata = build_map(metadata);
        request
    }

    async fn merge_as(&self, scope: &dyn Scope, request: &MergeRequest) -> Result<CommitId> {
        self.lake.catalog.merge(scope, &repo(), request, &self.lake.by()).await
    }

    async fn merge(&self, request: &MergeRequest) -> Result<CommitId> {
        self.merge_as(&SystemScope, request).await
    }

    /// Returns what the list of conflicts says about the rows of each path.
    async fn list(&self, scope: &dyn Scope, request: &MergeRequest) -> Vec<Option<RowConflicts>> {
        let mut conflicts = list_merge_conflicts(&self.lake.catalog, scope, &repo(), request).await.unwrap();
        let mut rows = Vec::new();
        while let Some(conflict) = conflicts.next().await.unwrap() {
            rows.push(conflict.rows);
        }
        rows
    }

    async fn stat(&self, at: &str) -> Entry {
        stat_object(&self.lake.catalog, &SystemScope, &repo(), &expr(at), &path(FILE)).await.unwrap().entry
    }

    fn list_calls(&self) -> Vec<&'static str> {
        self.store.calls.lock().clone()
    }
}

const APART: [&str; 3] = ["a-a", "b-a", "a-c"];
const OVERLAPPING: [&str; 3] = ["a-a-a", "b-ours-a", "a-theirs-c"];

#[tokio::test]
async fn without_the_request_nothing_is_read_and_the_conflict_names_the_option() {
    let edits = Edits::new(APART).await;
    for metadata in [&[][..], &[COMBINE][..]] {
        let error = edits.merge(&edits.build_request(metadata)).await.unwrap_err();
        assert!(error.code() == Code::MergeConflict && error.message().contains("--key"), "{error}");
    }
    edits.set_metadata(&[KEYS]).await.unwrap();
    let error = edits.lake.assert_conflicts("side", "main", &[FILE]).await;
    assert!(error.message().contains("`--tables combine`"), "{error}");
    edits.set_metadata(&[COMBINE]).await.unwrap();
    let listed = edits.list(&SystemScope, &edits.build_request(&[(TABLES_KEY, "refuse")])).await;
    assert_eq!(listed[0].as_ref().unwrap().key_columns, ["id"]);
    assert!(edits.list_calls().is_empty());
}

#[tokio::test]
async fn keys_that_cannot_apply_are_refused() {
    let edits = Edits::new(APART).await;
    let malformed = [(ROW_KEYS_KEY, "id")];
    for metadata in [&malformed[..], &[KEYS, (TABLES_KEY, "refuse")][..]] {
        assert_eq!(edits.merge(&edits.build_request(metadata)).await.unwrap_err().subject(), ROW_KEYS_KEY);
    }
    assert_eq!(edits.set_metadata(&malformed).await.unwrap_err().subject(), ROW_KEYS_KEY);
}

#[tokio::test]
async fn malformed_keys_of_the_repository_stop_only_a_merge_that_would_use_them() {
    let edits = Edits::new(APART).await;
    let id = get_repository(&edits.lake.catalog, &repo()).await.unwrap().id;
    let mut txn = edits.lake.world.kv.begin(braid_kv::Mode::Optimistic).await.unwrap();
    txn.put(
        setting::key(&id, Setting::Metadata),
        setting::encode_metadata(&build_map(&[(ROW_KEYS_KEY, "id")])),
    );
    assert!(matches!(txn.commit().await, braid_kv::Outcome::Committed(_)));
    let error = edits.merge(&edits.build_request(&[COMBINE])).await.unwrap_err();
    assert!(error.subject() == ROW_KEYS_KEY && error.message().contains("repository's"), "{error}");
    edits.lake.try_merge("side", "main", Strategy::SourceWins).await.unwrap();
}

#[tokio::test]
async fn the_request_or_the_repository_asks_and_the_commit_names_the_file() {
    for (of_repository, of_request) in
        [(vec![], vec![KEYS]), (vec![KEYS], vec![COMBINE]), (vec![KEYS, COMBINE], vec![])]
    {
        let edits = Edits::new(APART).await;
        edits.set_metadata(&of_repository).await.unwrap();
        edits.merge(&edits.build_request(&of_request)).await.unwrap();
        assert_eq!(edits.stat("main").await.checksum, "b-c");
        let (_, commit) =
            get_commit_at(&edits.lake.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
        assert_eq!(commit.metadata[COMBINED_KEY], r#"["a.csv"]"#);
    }
}

#[tokio::test]
async fn a_cherry_pick_and_a_revert_merge_rows() {
    let edits = Edits::new(APART).await;
    let (catalog, repository) = (&edits.lake.catalog, repo());
    let build_pick = |commit: &str| {
        let mut pick = edits.lake.pick_request("main", commit);
        pick.text.metadata = build_map(&[KEYS]);
        pick
    };
    catalog.cherry_pick(&SystemScope, &repository, &build_pick("side"), &edits.lake.by()).await.unwrap();
    assert_eq!(edits.stat("main").await.checksum, "b-c");
    catalog.revert(&SystemScope, &repository, &build_pick("main~1"), &edits.lake.by()).await.unwrap();
    assert_eq!(edits.stat("main").await.checksum, "a-c");
}

#[tokio::test]
async fn only_the_list_has_the_cells_of_a_conflict_and_a_choice_must_match_one() {
    let edits = Edits::new(OVERLAPPING).await;
    let request = edits.build_request(&[KEYS]);
    let error = edits.merge(&request).await.unwrap_err();
    assert!(error.message().contains("have 1 conflict") && !error.message().contains("theirs"), "{error}");
    let rows = edits.list(&SystemScope, &request).await.remove(0).unwrap();
    assert_eq!((rows.total, rows.conflicts[0].source.as_deref()), (1, Some("theirs")));

    let misspelt = MergeRequest { choices: choose_row(&["secret"], Side::Source), ..request.clone() };
    let unasked = MergeRequest { choices: choose_row(&["1"], Side::Source), ..edits.build_request(&[]) };
    for request in [misspelt, unasked] {
        let error = edits.merge(&MergeRequest { strategy: Strategy::DestWins, ..request }).await.unwrap_err();
        assert!(error.code() == Code::InvalidArgument && !error.message().contains("secret"), "{error}");
    }
}

#[tokio::test]
async fn choices_and_strategies_keep_the_other_changes_unless_they_name_the_whole_file() {
    for (strategy, choices, expected) in [
        (Strategy::DestWins, choose_row(&["1"], Side::Source), "b-theirs-c"),
        (Strategy::SourceWins, choose_row(&[], Side::Dest), "b-ours-c"),
        (Strategy::SourceWins, Choices::default(), "b-theirs-c"),
        (Strategy::Refuse, choices(&[(FILE, Side::Source)]), "a-theirs-c"),
    ] {
        let edits = Edits::new(OVERLAPPING).await;
        let request = MergeRequest { strategy, choices, ..edits.build_request(&[KEYS]) };
        assert!(edits.list(&SystemScope, &request).await.is_empty());
        edits.merge(&request).await.unwrap();
        assert_eq!(edits.stat("main").await.checksum, expected);
    }
}

#[tokio::test]
async fn a_strategy_takes_no_file_whose_rows_cannot_be_merged() {
    let edits = Edits::new(["a-a", "b-a", "a;c"]).await;
    for strategy in [Strategy::Refuse, Strategy::SourceWins] {
        let request = MergeRequest { strategy, ..edits.build_request(&[KEYS]) };
        let error = edits.merge(&request).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, FILE));
        assert!(error.message().contains("no key column") && !error.message().contains("secret"), "{error}");
        let listed = edits.list(&SystemScope, &request).await;
        assert!(listed.len() == 1 && listed[0].as_ref().unwrap().reason.contains("secret"), "{listed:?}");
    }
}

#[tokio::test]
async fn a_strategy_takes_no_file_of_rows_that_the_keys_of_the_request_miss() {
    let edits = Edits::new(APART).await;
    let mistyped = edits.build_request(&[(ROW_KEYS_KEY, r#"[{"paths": "A.csv", "columns": ["id"]}]"#)]);
    for strategy in [Strategy::SourceWins, Strategy::DestWins] {
        let request = MergeRequest { strategy, ..mistyped.clone() };
        let error = edits.merge(&request).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, FILE));
        assert!(error.message().contains("no key matches 'a.csv'"), "{error}");
        let reason = edits.list(&SystemScope, &request).await.remove(0).unwrap().reason;
        assert!(reason.starts_with("no key matches this file: ") && reason.ends_with("`--take`"), "{reason}");
    }
    edits.commit("main", "b.txt", "ours").await;
    edits.commit("side", "b.txt", "theirs").await;
    let choices = choices(&[(FILE, Side::Dest)]);
    edits.merge(&MergeRequest { strategy: Strategy::SourceWins, choices, ..mistyped }).await.unwrap();
    assert_eq!(edits.lake.content("main").await, content([(FILE, "b-a"), ("b.txt", "theirs")]));
}

#[tokio::test]
async fn a_strategy_takes_a_file_that_only_the_keys_of_the_repository_miss() {
    let edits = Edits::new(APART).await;
    edits
        .set_metadata(&[(ROW_KEYS_KEY, r#"[{"paths": "b.csv", "columns": ["id"]}]"#), COMBINE])
        .await
        .unwrap();
    edits.lake.try_merge("side", "main", Strategy::SourceWins).await.unwrap();
    assert_eq!(edits.stat("main").await.checksum, "a-c");
}

#[tokio::test]
async fn a_version_without_data_leaves_a_conflict_that_can_be_listed() {
    let edits = Edits::new(["missing", "b-a", "a-c"]).await;
    let request = edits.build_request(&[KEYS]);
    assert_eq!(edits.merge(&request).await.unwrap_err().code(), Code::MergeConflict);
    let rows = edits.list(&SystemScope, &request).await.remove(0).unwrap();
    assert_eq!(
        rows.reason,
        "this file cannot be merged by rows: the data of one of its versions is missing or damaged"
    );
    assert_eq!(edits.list_calls().last(), Some(&"try"), "the loss is not remembered");
}

#[tokio::test]
async fn files_of_other_formats_and_in_tables_and_units_are_left_alone() {
    for at in ["a.png", "unit/a.csv", "delta/a.csv"] {
        let edits = Edits::of_entries(at, APART.map(entry)).await;
        edits.lake.name_units(r#"["unit"]"#).await.unwrap();
        edits.commit("side", "delta/_delta_log/0.json", "log").await;
        let request = edits.build_request(&[KEYS]);
        assert_eq!(edits.merge(&request).await.unwrap_err().code(), Code::MergeConflict, "{at}");
        edits.merge(&MergeRequest { strategy: Strategy::SourceWins, ..request }).await.unwrap();
        assert_eq!(edits.lake.get("main", at).await.unwrap(), "a-c");
        assert!(edits.list_calls().is_empty(), "{at}");
    }
}

#[tokio::test]
async fn a_marker_with_the_content_type_of_rows_settles_no_conflict_in_its_directory() {
    let versions = APART.map(|content| Entry { content_type: "text/csv".to_owned(), ..entry(content) });
    let edits = Edits::of_entries("dir/", versions).await;
    edits.commit("main", "dir/b.txt", "ours").await;
    edits.commit("side", "dir/b.txt", "theirs").await;
    let request = edits.build_request(&[KEYS]);
    assert_eq!(edits.merge(&request).await.unwrap_err().code(), Code::MergeConflict);
    edits.merge(&MergeRequest { strategy: Strategy::SourceWins, ..request }).await.unwrap();
    assert_eq!(edits.lake.get("main", "dir/b.txt").await.unwrap(), "theirs");
}

#[tokio::test]
async fn content_types_and_attributes_are_merged_too() {
    let with = |content, content_type: &str, attributes: &[(&str, &str)]| Entry {
        content_type: content_type.to_owned(),
        metadata: build_map(attributes),
        ..entry(content)
    };
    let ours = with("b-a", "text/csv", &[("by", "ours"), ("checked", "yes")]);
    let edits = Edits::of_entries(FILE, [entry("a-a"), ours, with("a-c", "", &[("by", "theirs")])]).await;
    let request = edits.build_request(&[KEYS]);
    assert!(edits.merge(&request).await.unwrap_err().message().contains("attributes"));
    edits.merge(&MergeRequest { choices: choose_row(&[], Side::Source), ..request }).await.unwrap();
    let expected = with("b-c", "text/csv", &[("by", "theirs"), ("checked", "yes")]);
    assert_eq!(edits.stat("main").await.identity(), expected.identity());
}

#[tokio::test]
async fn different_times_of_modification_are_no_conflict() {
    let at = |content, seconds| Entry { metadata: build_map(&[(MODIFIED_KEY, seconds)]), ..entry(content) };
    let edits = Edits::of_entries(FILE, [at("a-a", "1"), at("b-a", "2"), at("a-c", "3")]).await;
    edits.merge(&edits.build_request(&[KEYS])).await.unwrap();
    assert_eq!(edits.stat("main").await.identity(), entry("b-c").identity());
}

#[tokio::test]
async fn trials_and_merges_that_fail_anyway_write_nothing() {
    let edits = Edits::new(APART).await;
    edits.set_metadata(&[KEYS, COMBINE]).await.unwrap();
    edits.commit("main", "b.txt", "ours").await;
    edits.commit("side", "b.txt", "theirs").await;
    edits.lake.assert_conflicts("side", "main", &["b.txt"]).await;
    assert_eq!(edits.list_calls(), ["try"]);
    edits.lake.try_merge("side", "main", Strategy::DestWins).await.unwrap();
    assert_eq!(edits.stat("main").await.checksum, "b-c");
}

#[tokio::test]
async fn the_object_of_a_preview_lands_unless_gc_may_soon_take_it() {
    for (minutes, is_reused) in [(59, true), (61, false)] {
        let edits = Edits::new(APART).await;
        let (request, repository, by) = (edits.build_request(&[KEYS]), repo(), edits.lake.by());
        let preview =
            edits.lake.catalog.heads.preview(&SystemScope, &repository, Box::new(request.clone()), &by);
        let shown = edits.stat(&Box::pin(preview).await.unwrap().to_hex()).await;
        edits.lake.world.clock.advance(Duration::from_secs(60 * minutes));
        edits.commit("main", "other", "moves the head").await;
        edits.merge(&request).await.unwrap();
        assert_eq!(edits.stat("main").await == shown, is_reused);
    }
}

#[tokio::test]
async fn others_change_the_branch_while_many_rows_are_merged() {
    for is_set in [false, true] {
        let edits =
            Edits::of_entries(FILE, APART.map(|content| Entry { size: LARGE, ..entry(content) })).await;
        let request = edits.build_request(&[KEYS]);
        let members = [SetMember { repository: repo(), action: SetAction::Merge(request.clone()) }];
        let slow = async {
            match is_set {
                true => {
                    edits.lake.catalog.commit_set(&SystemScope, &members, &edits.lake.by()).await.map(drop)
                }
                false => edits.merge(&request).await.map(drop),
            }
        };
        let meanwhile = async {
            edits.store.has_begun.notified().await;
            edits.commit("main", "other", "meanwhile").await;
            edits.store.may_go_on.notify_one();
        };
        Box::pin(futures::future::join(slow, meanwhile)).await.0.unwrap();
        assert_eq!(edits.lake.content("main").await, content([(FILE, "b-c"), ("other", "meanwhile")]));
        assert_eq!(edits.list_calls(), ["write"]);
    }
}

#[tokio::test]
async fn branches_that_have_merged_each_other_go_on_from_the_rows_of_both_bases() {
    let edits = Edits::new(["a-a-a", "b-a-a", "a-b-a"]).await;
    edits.set_metadata(&[KEYS, COMBINE]).await.unwrap();
    edits.lake.branch("before", "main").await;
    edits.lake.merge("side", "main").await;
    edits.lake.merge("before", "side").await;
    edits.commit("main", FILE, "c-b-a").await;
    edits.commit("side", FILE, "b-d-a").await;
    assert!(edits.lake.conflicting_paths("side", "main").await.is_empty());
    edits.lake.merge("side", "main").await;
    assert_eq!(edits.stat("main").await.checksum, "c-d-a");
}

#[tokio::test]
async fn rows_are_merged_only_for_a_caller_who_may_read_and_write_the_file() {
    let edits = Edits::new(OVERLAPPING).await;
    let request = edits.build_request(&[KEYS]);
    let forced = MergeRequest { strategy: Strategy::DestWins, ..request.clone() };
    for action in [Action::ReadObject, Action::WriteObject] {
        for request in [&request, &forced] {
            assert_eq!(
                edits.merge_as(&deny(action, FILE), request).await.unwrap_err().code(),
                Code::PermissionDenied
            );
        }
    }
    assert!(edits.list_calls().is_empty());
    // What another caller has made known is not shown either.
    assert_eq!(edits.list(&SystemScope, &request).await[0].as_ref().unwrap().total, 1);
    for request in [&request, &forced] {
        let rows = edits.list(&deny(Action::ReadObject, FILE), request).await.remove(0).unwrap();
        assert!(
            rows.reason.contains("may not read") && rows.total == 0 && rows.conflicts.is_empty(),
            "{rows:?}"
        );
    }
    edits.merge_as(&deny(Action::ReadObject, "other.csv"), &forced).await.unwrap();
}

#[tokio::test]
async fn no_page_of_a_diff_tells_whether_unreadable_rows_conflict() {
    let edits = Edits::new(APART).await;
    edits.set_metadata(&[KEYS, COMBINE]).await.unwrap();
    let callers =
        [(deny(Action::ReadObject, "other.csv"), false), (deny(Action::ListObjects, "other.csv"), false)];
    for (scope, conflicts) in callers.into_iter().chain([(deny(Action::ReadObject, FILE), true)]) {
        let query = DiffQuery { after: "0".to_owned(), ..DiffQuery::default() };
        let request =
            DiffRequest { left: expr("main"), right: expr("side"), mode: DiffMode::ThreeDot, query };
        let diff = diff_refs(&edits.lake.catalog, &scope, &PathFilter::ALL, &repo(), &request).await.unwrap();
        assert_eq!(lines(diff).await[0].starts_with('!'), conflicts);
    }
}
