use braid_metadata::{GetNamespace, ListTables, TablesRequests, Warehouse};
use braid_tables::testing::new_table;
use braid_tables::{ENTRIES, Namespace, TableChange};
use braid_types::{DiffMode, PathPrefix, RefExpression};
use braid_wire::DiffItem;
use futures::TryStreamExt;
use serde_json::Value::Null;
use serde_json::json;

use super::Lake;

#[tokio::test]
async fn a_table_is_branched_and_a_tag_can_only_be_read() {
    let lake = Lake::new().await;
    lake.ok("POST /tags", json!({"id": "v1", "ref": "main"})).await;
    lake.branch("job").await;
    lake.append("job", "b").await;
    assert_eq!(
        [lake.files("job").await, lake.files("main").await, lake.files("v1").await],
        ["a b", "a", "a"]
    );
    lake.ok("PUT /settings/branch_protection", json!([{"pattern": "main"}])).await;
    for reference in ["v1", "job~1", "main"] {
        assert_eq!(
            lake.status(&format!("DELETE {reference}/namespaces/db/tables/t"), Null).await,
            403,
            "{reference}"
        );
    }
    let escaped = "/iceberg/v1/name%2Fmain%40/namespaces/db/tables/t";
    assert_eq!(
        crate::installation::send(&lake.routes, &lake.installed.authorization, "HEAD", escaped, "").await.0,
        204
    );
    assert_eq!(lake.status("DELETE missing/namespaces/db/tables/t", Null).await, 404);
}

#[tokio::test]
async fn a_transaction_changes_all_tables_or_none_and_only_one_of_two_writers_wins() {
    let lake = Lake::new().await;
    lake.ok("POST main/namespaces/db/tables", new_table("u", 2)).await;
    let (mut first, second) =
        (lake.prepare("main", "append", "b").await, lake.prepare("main", "append", "c").await);
    first["identifier"] = json!({"namespace": ["db"], "name": "t"});
    let other = json!({"identifier": {"namespace": ["db"], "name": "u"}, "requirements": [{"type": "assert-create"}], "updates": []});
    assert_eq!(
        lake.status("POST main/transactions/commit", json!({"table-changes": [first, other]})).await,
        409
    );
    assert_eq!(
        lake.status("POST main/transactions/commit", json!({"table-changes": [first, first]})).await,
        400
    );
    assert_eq!(lake.files("main").await, "a");
    let line = "POST main/namespaces/db/tables/t";
    let statuses = tokio::join!(lake.status(line, first), lake.status(line, second));
    assert!(
        matches!((statuses, &*lake.files("main").await), ((200, 409), "a b") | ((409, 200), "a c")),
        "{statuses:?}"
    );
}

#[tokio::test]
async fn an_object_of_a_user_is_no_table_and_stays() {
    let lake = Lake::new().await;
    lake.ok("POST /branches/main/objects?path=_tables/db/own", json!("data")).await;
    let listed = lake.ok("GET main/namespaces/db/tables", Null).await;
    assert_eq!(listed["identifiers"], json!([{"namespace": ["db"], "name": "t"}]));
    assert_eq!(lake.status("DELETE main/namespaces/db/tables/own", Null).await, 404);
    assert_eq!(lake.status("POST main/namespaces/db/tables", new_table("own", 2)).await, 409);
    lake.ok("DELETE main/namespaces/db/tables/t", Null).await;
    assert_eq!(lake.status("DELETE main/namespaces/db", Null).await, 409);
}

#[tokio::test]
async fn lists_come_in_pages() {
    let lake = Lake::new().await;
    for name in ["a", "db2", "z"] {
        lake.ok("POST main/namespaces", json!({"namespace": [name, "inner"]})).await;
    }
    let (mut token, mut pages) = (json!(""), Vec::new());
    while let Some(text) = token.as_str().filter(|_| pages.len() < 9) {
        let page = lake.ok(&format!("GET main/namespaces?pageSize=3&pageToken={text}"), Null).await;
        pages.push(page["namespaces"].clone());
        token = page["next-page-token"].clone();
    }
    assert_eq!(pages, [json!([["a"], ["db"], ["db2"]]), json!([["z"]])]);
}

#[tokio::test]
async fn lists_and_diffs_tell_rows_files_and_columns_without_reading_files() {
    let lake = Lake::new().await;
    lake.branch("job").await;
    lake.append("job", "b").await;
    let (service, caller, before) =
        (&lake.installed.service, lake.installed.caller(), lake.installed.counters.counts());
    let [repository, left, right] = ["name", "main", "job"];
    let (repository, [left, right]) =
        (repository.parse().unwrap(), [left, right].map(|name| RefExpression::parse(name).unwrap()));
    let warehouse = Warehouse { repository, reference: right.clone() };
    let at = GetNamespace { warehouse: warehouse.clone(), namespace: Namespace::default() };
    let tables = service
        .list_tables(
            &caller,
            ListTables { at, is_recursive: true, kind: None, after: String::new(), limit: 9 },
        )
        .await
        .unwrap();
    assert_eq!(
        (&*tables[0].name, tables[0].rows, tables[0].files, tables.len()),
        ("db.t", Some(20), Some(2), 1)
    );
    let (mode, prefix) = (DiffMode::ThreeDot, PathPrefix::new(ENTRIES).unwrap());
    let diff = braid_wire::Diff {
        repository: warehouse.repository,
        left,
        right,
        mode,
        prefix,
        delimiter: None,
        after: None,
    };
    let batch = service.diff(&caller, diff).await.unwrap().try_next().await.unwrap().unwrap();
    let item = batch.into_iter().next().unwrap().decode().unwrap();
    let DiffItem::Entry(found) = item else { panic!("a diff without a delimiter has only entries") };
    let [old, new] = [&found.left, &found.right].map(|side| side.as_ref().map(|object| &object.entry));
    let change = TableChange::between(found.path.as_str(), old, new).unwrap();
    assert_eq!(change.to_string(), "table db.t: +10 rows, +1 file");
    assert_eq!(lake.installed.counters.counts().since(&before).requests(), 0);
}

#[tokio::test]
async fn a_load_and_a_commit_make_one_request_to_the_store() {
    let lake = Lake::new().await;
    let (commit, counters) = (lake.naming(&["b"], "main").await, &lake.installed.counters);
    let before = counters.counts();
    lake.load("main").await;
    lake.ok("POST main/namespaces/db/tables/t", commit).await;
    assert_eq!(counters.counts().since(&before).requests(), 1);
}
