use braid_policy::PathFilter;
use braid_types::{Code, CommitId, RefExpression, RepositoryName, TagName};

use crate::model::request_context::RequestContext;
use crate::operation::heads::tags::{create_tag, delete_tag};
use crate::operation::history::log::{LogRequest, open_log};
use crate::operation::read::diff::diff_branch;
use crate::operation::read::differences::{DiffCursorItem, DiffQuery};
use crate::operation::read::list_objects::{ListRequest, Listing, list_objects};
use crate::operation::read::stat::{get_commit_at, resolve_ref, stat_object};
use crate::operation::refs::branches::{create_branch, delete_branch, get_branch, list_branches};
use crate::operation::refs::repositories::{
    CreateRepository, create_repository, delete_repository, get_repository, list_repositories,
};
use crate::record;
use crate::record::repository::RepositoryRecord;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::transaction::page::{Page, PageRequest};

fn tag(name: &str) -> TagName {
    TagName::new(name).unwrap()
}

#[tokio::test]
async fn a_new_repository_has_an_empty_first_commit() {
    let lake = Lake::new().await;
    let (id, commit) = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
    assert_eq!((commit.generation, commit.parents.len(), commit.metarange), (1, 0, None));
    assert_eq!(commit.message, "Repository created");
    assert_eq!(commit.id(), id);
    assert!(lake.content("main").await.is_empty());
}

#[tokio::test]
async fn repositories_are_listed_in_pages_of_one_state_and_deleted() {
    let lake = Lake::new().await;
    for name in ["aaa", "bbb", "ccc"] {
        let create = CreateRepository {
            name: RepositoryName::new(name).unwrap(),
            storage_namespace: format!("mem://{name}"),
            default_branch: branch("trunk"),
        };
        create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
    }
    let names = |page: &Page<RepositoryRecord>| {
        page.items.iter().map(|item| item.name.to_string()).collect::<Vec<_>>()
    };
    let request = PageRequest { token: String::new(), size: 2, unpinned: false };
    let first = list_repositories(&lake.catalog, "", &request).await.unwrap();
    assert_eq!(names(&first), ["aaa", "bbb"]);
    delete_repository(&lake.catalog, &RepositoryName::new("ccc").unwrap(), &lake.by()).await.unwrap();

    let request = PageRequest { token: first.next_token.clone(), size: 2, unpinned: false };
    let second = list_repositories(&lake.catalog, "", &request).await.unwrap();
    assert_eq!(names(&second), ["ccc", "lake"], "the second page shows the state of the first");
    assert_eq!(second.next_token, "");
    let now = list_repositories(&lake.catalog, "", &PageRequest::default()).await.unwrap();
    assert_eq!(names(&now), ["aaa", "bbb", "lake"]);

    let error = list_repositories(&lake.catalog, "a", &request).await.unwrap_err();
    assert_eq!(error.code(), Code::InvalidPageToken);
}

#[tokio::test]
async fn a_page_token_of_a_state_no_longer_held_is_named() {
    let lake = Lake::new().await;
    for name in ["a", "b", "c"] {
        lake.branch(name, "main").await;
    }
    let request = PageRequest { token: String::new(), size: 1, unpinned: false };
    let first = list_branches(&lake.catalog, &repo(), "", &request).await.unwrap();
    lake.branch("d", "main").await;
    lake.world.clock.advance(std::time::Duration::from_secs(3600));
    let request = PageRequest { token: first.next_token, size: 1, unpinned: false };
    let error = list_branches(&lake.catalog, &repo(), "", &request).await.unwrap_err();
    assert_eq!(error.code(), Code::SnapshotExpired);
}

/// Deletes the repository and creates another of the same name elsewhere.
async fn make_anew(lake: &Lake) {
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    let create = CreateRepository {
        name: repo(),
        storage_namespace: "mem://elsewhere".into(),
        default_branch: branch("main"),
    };
    create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
}

#[tokio::test]
async fn objects_tell_the_namespace_of_the_state_that_they_are_read_from() {
    let lake = Lake::new().await;
    lake.stage("main", &[put("a", "1"), put("b", "2")]).await.unwrap();
    let list = ListRequest::default();
    let page = async |token: String| {
        let request = PageRequest { token, size: 1, unpinned: false };
        let page = list_objects(
            &lake.catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repo(),
            &expr("main"),
            &list,
            &request,
        )
        .await
        .unwrap();
        let Some(Listing::Object(object)) = page.items.into_iter().next() else { panic!("no object") };
        (object.path.to_string(), object.namespace.to_string(), page.next_token)
    };
    let (_, namespace, token) = page(String::new()).await;
    assert_eq!(namespace, "mem://lake");
    let mut uncommitted = diff_branch(
        &lake.catalog,
        &SystemScope,
        &PathFilter::ALL,
        &repo(),
        &branch("main"),
        &DiffQuery::default(),
    )
    .await
    .unwrap();
    make_anew(&lake).await;
    lake.put("main", "b", "other").await;
    let (second, namespace, _) = page(token).await;
    assert_eq!((second.as_str(), namespace.as_str()), ("b", "mem://lake"));
    let Some(DiffCursorItem::Path(side)) = uncommitted.next().await.unwrap() else { panic!("no path") };
    assert_eq!(&*side.right.unwrap().namespace, "mem://lake");
    let now = stat_object(&lake.catalog, &SystemScope, &repo(), &expr("main"), &path("b")).await.unwrap();
    assert_eq!(&*now.namespace, "mem://elsewhere");
}

#[tokio::test]
async fn entries_of_one_repository_are_not_staged_in_another_of_its_name() {
    let lake = Lake::new().await;
    let before = get_repository(&lake.catalog, &repo()).await.unwrap();
    let stage = async |into: &RepositoryRecord, by: &RequestContext| {
        lake.catalog.stage_in(&SystemScope, into, &branch("main"), &[put("a", "1")], by).await
    };
    let first = lake.by();
    stage(&before, &first).await.unwrap();
    make_anew(&lake).await;
    let refused = stage(&before, &lake.by()).await.unwrap_err();
    assert_eq!((refused.code(), refused.subject()), (Code::RepositoryNotFound, "lake"));
    assert!(lake.content("main").await.is_empty());
    stage(&before, &first).await.expect("what was done before is not done again");
    assert!(lake.content("main").await.is_empty());
    stage(&get_repository(&lake.catalog, &repo()).await.unwrap(), &lake.by()).await.unwrap();
    assert_eq!(lake.get("main", "a").await.as_deref(), Some("1"));
}

#[tokio::test]
async fn branches_and_tags_do_not_take_each_others_names() {
    let lake = Lake::new().await;
    lake.branch("b", "main").await;
    create_tag(&lake.catalog, &SystemScope, &repo(), &tag("t"), &expr("main"), &lake.by()).await.unwrap();
    let create = async |name: &str, source: &str| {
        create_branch(&lake.catalog, &SystemScope, &repo(), &branch(name), &expr(source), &lake.by())
            .await
            .unwrap_err()
            .code()
    };
    assert_eq!(create("b", "main").await, Code::BranchExists);
    assert_eq!(create("t", "main").await, Code::RefNameTaken);
    assert_eq!(create("x", "nothing").await, Code::RefNotFound);
    assert_eq!(create("x", "main$").await, Code::InvalidArgument);
    let head = get_branch(&lake.catalog, &repo(), &branch("main")).await.unwrap().head;
    for length in [64, 13, 12] {
        assert_eq!(create(&head.to_hex()[..length], "main").await, Code::RefNameTaken);
    }
    lake.branch(&head.to_hex()[..11], "main").await;
    let create = async |name: &str, target: &str| {
        create_tag(&lake.catalog, &SystemScope, &repo(), &tag(name), &expr(target), &lake.by())
            .await
            .unwrap_err()
            .code()
    };
    assert_eq!(create("t", "main").await, Code::TagExists);
    assert_eq!(create("b", "main").await, Code::RefNameTaken);
    assert_eq!(create("x", "main$").await, Code::InvalidArgument);

    let deleted = delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("main"), &lake.by()).await;
    assert_eq!(deleted.unwrap_err().code(), Code::DefaultBranch);
    delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("b"), &lake.by()).await.unwrap();
    let again = delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("b"), &lake.by()).await;
    assert_eq!(again.unwrap_err().code(), Code::BranchNotFound);
    delete_tag(&lake.catalog, &SystemScope, &repo(), &tag("t"), &lake.by()).await.unwrap();
    let again = delete_tag(&lake.catalog, &SystemScope, &repo(), &tag("t"), &lake.by()).await;
    assert_eq!(again.unwrap_err().code(), Code::TagNotFound);
}

#[tokio::test]
async fn ref_expressions_name_what_they_say() {
    // 0 ── 1 ── 2 ──── 4   main
    //       └── 3 ────┘    side
    let lake = Lake::new().await;
    let zero = get_branch(&lake.catalog, &repo(), &branch("main")).await.unwrap().head;
    lake.put("main", "a", "1").await;
    let one = lake.commit("main").await;
    lake.branch("side", "main").await;
    lake.put("main", "b", "1").await;
    let two = lake.commit("main").await;
    lake.put("side", "c", "1").await;
    let three = lake.commit("side").await;
    let four = lake.merge("side", "main").await;
    create_tag(&lake.catalog, &SystemScope, &repo(), &tag("v1~2"), &expr("main~"), &lake.by()).await.unwrap();

    let resolve = async |text: &str| resolve_ref(&lake.catalog, &SystemScope, &repo(), &expr(text)).await;
    for (text, expected) in [
        ("main", four),
        ("main@", four),
        ("main$", four),
        ("main~", two),
        ("main^2", three),
        ("main^2~", one),
        ("main~3", zero),
        ("main^0", four),
        ("v1~2", two),
        (&one.to_hex(), one),
        (&one.to_hex()[..12], one),
        (&format!("{}~1", &one.to_hex()[..12]), zero),
    ] {
        assert_eq!(resolve(text).await.unwrap().commit, expected, "{text}");
    }
    for (text, code) in [
        ("main~4", Code::RefNotFound),
        ("main^3", Code::InvalidArgument),
        ("nothing", Code::RefNotFound),
        (&format!("{}@", one.to_hex()), Code::InvalidArgument),
    ] {
        assert_eq!(resolve(text).await.unwrap_err().code(), code, "{text}");
    }
}

#[tokio::test]
async fn a_prefix_of_several_commits_is_ambiguous() {
    let lake = Lake::new().await;
    let (id, commit) = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
    let (repository, hex) = (get_repository(&lake.catalog, &repo()).await.unwrap().id, id.to_hex());
    let twin: CommitId = format!("{}{}", &hex[..4], "0".repeat(60)).parse().unwrap();
    let mut txn = lake.world.kv.begin(braid_kv::Mode::Optimistic).await.unwrap();
    txn.put(record::commit::key(&repository, &twin), record::commit::encode(&commit));
    assert!(matches!(txn.commit().await, braid_kv::Outcome::Committed(_)));
    let error = resolve_ref(&lake.catalog, &SystemScope, &repo(), &RefExpression::parse(&hex[..4]).unwrap())
        .await
        .unwrap_err();
    assert_eq!(error.code(), Code::AmbiguousRef);
}

#[tokio::test]
async fn fewer_than_four_digits_name_no_commit() {
    let lake = Lake::new().await;
    let head = lake.branch_head("main").await;
    let hex = head.to_hex();
    let resolve = async |text: &str| resolve_ref(&lake.catalog, &SystemScope, &repo(), &expr(text)).await;
    assert_eq!(resolve(&hex[..4]).await.unwrap().commit, head);
    for text in [&hex[..1], &hex[..3], &format!("{}^0", &hex[..2])] {
        let error = resolve(text).await.unwrap_err();
        assert_eq!(error.code(), Code::RefNotFound, "{text}");
        assert!(error.message().contains("at least 4 digits"), "{error}");
    }
    assert!(!resolve("dev").await.unwrap_err().message().contains("digits"));
    lake.branch(&hex[..2], "main").await;
    assert_eq!(resolve(&hex[..2]).await.unwrap().commit, head);
}

#[tokio::test]
async fn log_shows_what_was_asked_for() {
    let lake = Lake::new().await;
    lake.put("main", "a/1", "1").await;
    let first = lake.commit("main").await;
    lake.branch("side", "main").await;
    lake.put("side", "b/1", "1").await;
    let side = lake.commit("side").await;
    lake.put("main", "a/2", "1").await;
    let second = lake.commit("main").await;
    let merge = lake.merge("side", "main").await;

    let all = LogRequest {
        start: expr("main"),
        first_parent: false,
        after: None,
        since: None,
        stop_at: None,
        paths: vec![],
        prefixes: vec![],
    };
    let log = async |request: LogRequest| {
        let mut history = open_log(&lake.catalog, &SystemScope, &repo(), request).await.unwrap();
        let mut ids = Vec::new();
        while let Some((id, _)) = history.next().await.unwrap() {
            ids.push(id);
        }
        ids
    };
    let everything = log(all.clone()).await;
    assert_eq!(everything.len(), 5);
    assert_eq!((everything[0], everything[3]), (merge, first));
    let root = everything[4];
    assert_eq!(log(LogRequest { first_parent: true, ..all.clone() }).await, [merge, second, first, root]);
    assert_eq!(
        log(LogRequest { stop_at: Some(expr(&first.to_hex())), ..all.clone() }).await.last(),
        Some(&first)
    );
    let prefixes = vec![braid_types::PathPrefix::new("b/").unwrap()];
    assert_eq!(log(LogRequest { prefixes, ..all.clone() }).await, [side]);
    assert_eq!(log(LogRequest { paths: vec![path("a/2")], ..all.clone() }).await, [second]);
    let (_, commit) =
        get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr(&second.to_hex())).await.unwrap();
    assert_eq!(log(LogRequest { since: Some(commit.time), ..all }).await, [merge, second]);
}

#[tokio::test]
async fn no_branch_comes_to_be_in_a_repository_that_is_being_deleted() {
    let lake = Lake::new().await;
    // The creator has passed the fence but not yet committed when the repository is deleted.
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
    let mut txn = lake.catalog.begin().await.unwrap();
    repository.fence().shared(&mut *txn, 0).await.unwrap();
    txn.insert(record::branch::key(&repository.id, &branch("late")), bytes::Bytes::from_static(b"x"));
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    assert!(matches!(txn.commit().await, braid_kv::Outcome::Conflict(_)));
}
