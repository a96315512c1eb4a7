//! Usage and diffs, in total and by directory, against plain maps.

use braid_policy::PathFilter;
use braid_tree::Usage;
use braid_types::{Code, DiffMode, PathPrefix};
use proptest::prelude::*;

use crate::catalog::Catalog;
use crate::operation::heads::commit::CommitRequest;
use crate::operation::read::diff::{DiffRequest, diff_branch, diff_refs, list_diff};
use crate::operation::read::differences::DiffQuery;
use crate::operation::read::du::{measure_usage, measure_usage_by_directory};
use crate::scope::SystemScope;
use crate::testing::backend::Backend;
use crate::testing::lake::*;
use crate::transaction::page::PageRequest;

const PATHS: [&str; 12] =
    ["a", "a.b", "a/b/c", "a/b/d", "a/c", "a/c/", "b/a", "b/a/a", "b/b", "c", "c/c/c/c", "d/é"];
const PREFIXES: [&str; 8] = ["", "a", "a/", "a/b/", "b", "c/c", "d/é", "e"];

/// A put of this many bytes, or a delete.
type Change = (usize, Option<usize>);

fn changes() -> impl Strategy<Value = Vec<Change>> {
    proptest::collection::vec((0..PATHS.len(), proptest::option::weighted(0.7, 1..4usize)), 0..12)
}

/// The merge base of `left` and `main`, the head of `left`, the head of `main`, and `main` with two layers of
/// staged changes.
struct States {
    lake: Lake,
    base: Content,
    left: Content,
    head: Content,
    working: Content,
}

impl States {
    async fn make(phases: [Vec<Change>; 5]) -> Self {
        let lake = Lake::new().await;
        let mut now = Content::new();
        let [first, other, second, sealed, open] = phases;
        stage(&lake, "main", &mut now, &first).await;
        commit(&lake, "main").await;
        lake.branch("left", "main").await;
        let (base, mut left) = (now.clone(), now.clone());
        stage(&lake, "left", &mut left, &other).await;
        commit(&lake, "left").await;
        stage(&lake, "main", &mut now, &second).await;
        commit(&lake, "main").await;
        let head = now.clone();
        stage(&lake, "main", &mut now, &sealed).await;
        lake.seal("main").await;
        if sealed.len().is_multiple_of(2) {
            lake.compact("main").await;
        }
        stage(&lake, "main", &mut now, &open).await;
        Self { lake, base, left, head, working: now }
    }
}

async fn stage(lake: &Lake, on: &str, now: &mut Content, changes: &[Change]) {
    for (at, size) in changes {
        // Equal content at two paths could look like a move, whose conflicts the plain maps do not know.
        let (digit, at) = (format!("{at:x}"), PATHS[*at]);
        match size {
            Some(size) => {
                lake.put(on, at, &digit.repeat(*size)).await;
                now.insert(at.to_owned(), digit.repeat(*size));
            }
            None => {
                lake.delete(on, at).await;
                now.remove(at);
            }
        }
    }
}

async fn commit(lake: &Lake, on: &str) {
    let request = CommitRequest { allow_empty: true, ..lake.commit_request(on, "m") };
    lake.catalog.commit(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
}

fn prefix(text: &str) -> PathPrefix {
    PathPrefix::new(text).unwrap()
}

fn sum(content: &Content, prefix: &str) -> Usage {
    let under = content.iter().filter(|(path, _)| path.starts_with(prefix));
    let one = |(_, value): (&String, &String)| Usage { entries: 1, data_bytes: value.len() as u64 };
    under.map(one).fold(Usage::default(), Usage::plus)
}

/// Returns the item that a path is listed as.
fn rolled<'a>(path: &'a str, prefix: &str, delimiter: &str) -> &'a str {
    match path[prefix.len()..].find(delimiter) {
        Some(at) if !delimiter.is_empty() => &path[..prefix.len() + at + delimiter.len()],
        _ => path,
    }
}

fn naive_usages(content: &Content, prefix: &str, delimiter: &str) -> Vec<(String, Usage)> {
    let under = content.keys().filter(|path| path.starts_with(prefix));
    let mut names: Vec<&str> = under
        .map(|path| (path, rolled(path, prefix, delimiter)))
        .filter(|(path, name)| {
            path != name || (!delimiter.is_empty() && name[prefix.len()..].ends_with(delimiter))
        })
        .map(|(_, name)| name)
        .collect();
    names.dedup();
    names.push(prefix);
    names.into_iter().map(|name| (name.to_owned(), sum(content, name))).collect()
}

/// Returns the paths in doubt because only a merge would give a name to both a file and a directory, however it resolves its conflicts.
fn naive_doubts(base: &Content, left: &Content, right: &Content) -> Vec<String> {
    let hides = |content: &Content, name: &str| {
        content.contains_key(name) && content.keys().any(|path| path.starts_with(&format!("{name}/")))
    };
    let mut merged: Content = left.clone().into_iter().chain(right.clone()).collect();
    merged.retain(|path, _| {
        [left, right].iter().all(|side| side.contains_key(path) || !base.contains_key(path))
    });
    let names =
        merged.keys().filter(|name| hides(&merged, name) && !hides(left, name) && !hides(right, name));
    let names: Vec<_> = names.collect();
    let differing = left.keys().chain(right.keys()).filter(|path| left.get(*path) != right.get(*path));
    differing
        .filter(|path| names.iter().any(|name| path == name || path.starts_with(&format!("{name}/"))))
        .cloned()
        .collect()
}

/// The differences from `left` to `right` that concern a merge; with `left` as the base, all of them.
fn naive_diff(
    base: &Content,
    left: &Content,
    right: &Content,
    doubts: &[String],
    query: &DiffQuery,
) -> Vec<String> {
    let (prefix, delimiter) = (query.prefix.as_str(), query.delimiter.as_str());
    let paths: std::collections::BTreeSet<_> = left.keys().chain(right.keys()).collect();
    let mut items: Vec<(String, bool, [u64; 4])> = Vec::new();
    for path in paths.into_iter().filter(|path| path.starts_with(prefix)) {
        let kind = match (left.get(path), right.get(path)) {
            (None, _) => 0,
            (_, None) => 1,
            (one, other) if one != other => 2,
            _ => continue,
        };
        let is_in_doubt = doubts.contains(path);
        if right.get(path) == base.get(path) && !is_in_doubt {
            continue;
        }
        let name = rolled(path, prefix, delimiter);
        if !query.after.is_empty() && name <= query.after.as_str() {
            continue;
        }
        let is_prefix = name != path || (!delimiter.is_empty() && name[prefix.len()..].ends_with(delimiter));
        if items.last().is_none_or(|(last, ..)| last != name) {
            items.push((name.to_owned(), is_prefix, [0; 4]));
        }
        let counts = &mut items.last_mut().unwrap().2;
        counts[kind] += 1;
        counts[3] += u64::from(left.get(path) != base.get(path) || is_in_doubt);
    }
    let shown =
        |(name, is_prefix, [added, removed, changed, conflicts]): (String, bool, [u64; 4])| match is_prefix {
            true => format!("{name} +{added} -{removed} ~{changed} !{conflicts}"),
            false => {
                let kind = [conflicts, added, removed, changed].iter().position(|&count| count > 0).unwrap();
                format!("{}{name}", ["!", "+", "-", "~"][kind])
            }
        };
    items.into_iter().map(shown).collect()
}

async fn usages_agree(states: &States) {
    let catalog = &states.lake.catalog;
    for (at, content) in [("main", &states.working), ("main@", &states.head), ("left", &states.left)] {
        for text in PREFIXES {
            let found =
                measure_usage(catalog, &SystemScope, &PathFilter::ALL, &repo(), &expr(at), &prefix(text))
                    .await
                    .unwrap();
            assert_eq!(found, sum(content, text), "{at} {text}");
            for delimiter in ["/", "", "/c"] {
                let mut usages = measure_usage_by_directory(
                    catalog,
                    &SystemScope,
                    &PathFilter::ALL,
                    &repo(),
                    &expr(at),
                    &prefix(text),
                    delimiter,
                )
                .await
                .unwrap();
                let mut found = Vec::new();
                loop {
                    let items = usages.next_items().await.unwrap();
                    if items.is_empty() {
                        break;
                    }
                    found.extend(items.into_iter().map(|of| (of.prefix.to_string(), of.usage)));
                }
                assert_eq!(found, naive_usages(content, text, delimiter), "{at} {text} {delimiter}");
            }
        }
    }
}

async fn diffs_agree(states: &States, after: &str, size: usize) {
    let catalog = &states.lake.catalog;
    for text in PREFIXES {
        for delimiter in ["/", "", "/c"] {
            let query = DiffQuery { prefix: prefix(text), delimiter: delimiter.into(), after: after.into() };
            let uncommitted =
                diff_branch(catalog, &SystemScope, &PathFilter::ALL, &repo(), &branch("main"), &query)
                    .await
                    .unwrap();
            let expected = naive_diff(&states.head, &states.head, &states.working, &[], &query);
            assert_eq!(lines(uncommitted).await, expected, "uncommitted: {query:?}");
            let States { base, left: other, head, working, .. } = states;
            for (left, right, mode, base, before, now) in [
                ("left", "main", DiffMode::TwoDot, other, other, head),
                ("main", "left", DiffMode::TwoDot, head, head, other),
                ("left", "main$", DiffMode::TwoDot, other, other, working),
                ("main@", "main$", DiffMode::TwoDot, head, head, working),
                ("left", "main", DiffMode::ThreeDot, base, other, head),
                ("main", "left", DiffMode::ThreeDot, base, head, other),
                ("left", "main$", DiffMode::ThreeDot, base, other, working),
            ] {
                let request =
                    DiffRequest { left: expr(left), right: expr(right), mode, query: query.clone() };
                // A merge takes no staged changes.
                let doubts = naive_doubts(base, before, if right == "main$" { head } else { now });
                let expected = naive_diff(base, before, now, &doubts, &query);
                let all =
                    diff_refs(catalog, &SystemScope, &PathFilter::ALL, &repo(), &request).await.unwrap();
                assert_eq!(lines(all).await, expected, "{left} {right} {mode:?} {query:?}");
                assert_eq!(
                    in_pages(catalog, &request, size).await,
                    expected,
                    "{left} {right} {mode:?} {query:?}"
                );
            }
        }
    }
}

async fn in_pages(catalog: &Catalog, request: &DiffRequest, size: usize) -> Vec<String> {
    let (mut found, mut token) = (Vec::new(), String::new());
    loop {
        let page = list_diff(
            catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repo(),
            request,
            &PageRequest { token, size, unpinned: false },
        )
        .await
        .unwrap()
        .0;
        assert!(page.items.len() <= size && (page.next_token.is_empty() || page.items.len() == size));
        found.extend(page.items.iter().map(line));
        if page.next_token.is_empty() {
            return found;
        }
        token = page.next_token;
    }
}

#[tokio::test]
async fn sums_and_differences_of_large_moved_deleted_and_grafted_directories_agree_with_plain_maps() {
    let lake = Lake::with_layers().await;
    for (directory, count) in [("a/b/", 150), ("b/a/", 3), ("c/c/", 20), ("d/", 20)] {
        lake.fill("main", directory, count).await;
    }
    lake.put("main", "b/a/b/70", "1").await;
    lake.commit("main").await;
    let base = lake.content("main").await;
    lake.branch("left", "main").await;
    let changes =
        [put("a/b/07", "22"), put("b/a/b/60", "22"), delete("b/a/b/70"), delete("c/c/03"), put("d/04", "22")];
    lake.stage("left", &changes).await.unwrap();
    lake.commit("left").await;
    lake.stage("main", &[put("a/b/40", "333"), delete("a/b/41"), delete("d/01")]).await.unwrap();
    lake.compact("main").await;
    lake.erase("main", "b/a/").await;
    lake.rename("main", "a/", "b/a/").await;
    lake.erase("main", "c/c/0").await;
    lake.reset("main", crate::ResetScope::Prefix(prefix("d/"))).await;
    let changes =
        [put("a/b/07", "1"), put("a/b/08", "333"), put("a/c", "1"), delete("b/a/b/50"), put("d/04", "333")];
    lake.stage("main", &changes).await.unwrap();
    let (left, working) = (lake.content("left").await, lake.content("main").await);
    let states = States { lake, head: base.clone(), base, left, working };
    usages_agree(&states).await;
    for after in ["", "b/a/b/55"] {
        diffs_agree(&states, after, 100).await;
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: braid_test_inputs::short_or_full(3, Backend::cases(24)), ..ProptestConfig::default() })]

    #[test]
    fn sums_and_differences_agree_with_plain_maps(
        phases in [changes(), changes(), changes(), changes(), changes()],
        after in proptest::sample::select(&["", "a", "a/", "a/b/c", "b/a", "c/", "z"]),
        size in 1..4usize,
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let states = States::make(phases).await;
            usages_agree(&states).await;
            diffs_agree(&states, after, size).await;
        });
    }
}

#[tokio::test]
async fn pages_of_a_diff_show_one_state_and_tokens_belong_to_it() {
    let lake = Lake::new().await;
    lake.stage("main", &[put("a/1", "1"), put("a/2", "1"), put("b", "1"), put("c/1", "1")]).await.unwrap();
    let query = DiffQuery { delimiter: "/".into(), ..DiffQuery::default() };
    let request = DiffRequest { left: expr("main@"), right: expr("main$"), mode: DiffMode::TwoDot, query };
    let page = async |request: &DiffRequest, token: &str| {
        let page = PageRequest { token: token.to_owned(), size: 1, unpinned: false };
        list_diff(&lake.catalog, &SystemScope, &PathFilter::ALL, &repo(), request, &page)
            .await
            .map(|(page, _)| page)
    };
    let first = page(&request, "").await.unwrap();
    assert_eq!(line(&first.items[0]), "a/ +2 -0 ~0 !0");
    lake.stage("main", &[delete("b"), put("c/2", "1")]).await.unwrap();
    lake.commit("main").await;
    let second = page(&request, &first.next_token).await.unwrap();
    let third = page(&request, &second.next_token).await.unwrap();
    assert_eq!([line(&second.items[0]), line(&third.items[0])], ["+b", "c/ +1 -0 ~0 !0"]);
    let last = page(&request, &third.next_token).await.unwrap();
    assert_eq!((last.items.len(), last.next_token.as_str()), (0, ""));
    let other = DiffQuery { delimiter: "|".into(), ..request.query.clone() };
    for foreign in [
        DiffRequest { query: other, ..request.clone() },
        DiffRequest { mode: DiffMode::ThreeDot, ..request.clone() },
        DiffRequest { left: expr("main"), ..request.clone() },
    ] {
        let refused = page(&foreign, &first.next_token).await.unwrap_err();
        assert_eq!(refused.code(), Code::InvalidPageToken);
    }
}

#[tokio::test]
async fn wrong_places_are_refused() {
    let lake = Lake::new().await;
    let none = prefix("");
    let usage = async |at: &str| {
        measure_usage(&lake.catalog, &SystemScope, &PathFilter::ALL, &repo(), &expr(at), &none).await
    };
    assert_eq!(usage("main").await.unwrap(), Usage::default());
    assert_eq!(usage("nothing").await.unwrap_err().code(), Code::RefNotFound);
    assert_eq!(usage("main~1").await.unwrap_err().code(), Code::RefNotFound);
    let other = braid_types::RepositoryName::new("other").unwrap();
    let missing = measure_usage(&lake.catalog, &SystemScope, &PathFilter::ALL, &other, &expr("main"), &none)
        .await
        .unwrap_err();
    assert_eq!(missing.code(), Code::RepositoryNotFound);
    let missing = measure_usage_by_directory(
        &lake.catalog,
        &SystemScope,
        &PathFilter::ALL,
        &repo(),
        &expr("nothing"),
        &none,
        "/",
    )
    .await
    .err()
    .unwrap();
    assert_eq!(missing.code(), Code::RefNotFound);
}

mod long {
    braid_test_inputs::full_runs!(sums_and_differences_agree_with_plain_maps);
}
