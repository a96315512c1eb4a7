//! What the keys of a user reach who may not read the whole repository, and which names a writer can use.

use std::time::Duration;

use aws_sdk_s3::Client;
use braid_auth::{AccessChange, Subject};
use braid_policy::Document;
use braid_tables::Stamp;
use braid_tables::testing::write;
use braid_types::Clock;
use serde_json::Value::Null;
use serde_json::{Value, json};

use super::access::status;
use super::{Lake, key};
use crate::installation::restrict;

const COMMIT: &str = "POST main/namespaces/db/tables/t";

fn in_bucket(uri: &str) -> String {
    uri.replace("s3://braid.local/", "")
}

impl Lake {
    /// Takes away the right to read `secret.parquet`.
    pub(super) async fn limit(&self) {
        let keys = &self.installed.keys;
        restrict(keys, &["*".to_owned()], &[]).await;
        let resource = "arn:lakefs:fs:::repository/name/object/secret.parquet";
        let deny =
            json!({"statement": [{"effect": "deny", "action": ["fs:ReadObject"], "resource": resource}]});
        let document = Document::parse(&deny.to_string()).unwrap();
        keys.change_access(&AccessChange::CreatePolicy("limit".into(), document)).await.unwrap();
        keys.change_access(&AccessChange::Attach(Subject::User("ada".into()), "limit".into())).await.unwrap();
    }

    /// Writes a snapshot for `main` with new keys. It has these data files, and the manifests of the ref `kept`.
    pub(super) async fn naming(&self, names: &[&str], kept: &str) -> Value {
        let (s3, _, _server) = self.s3(&self.load("main").await).await;
        let (table, list) = (self.table("main").await.0, self.table(kept).await.1);
        let stamp = Stamp::new(self.installed.clock.now(), &self.random);
        let (commit, files) = write(&table, list.as_deref(), "append", names, &stamp);
        for (uri, file) in files {
            assert_eq!(status!(s3.put_object().body(file.into()), in_bucket(&uri)), 200);
        }
        commit
    }

    #[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
    pub(super) async fn lose(&self, uri: &str) {
        self.installed.objects.delete(key(uri)).await.unwrap();
    }
}

/// Returns those of the data files `a` to `e` that keys reach, on which GET, HEAD and a listing must agree.
async fn reached(s3: &Client, folder: &str) -> String {
    let (prefix, mut read, mut listed) = (format!("{folder}/data/"), String::new(), String::new());
    for name in 'a'..='e' {
        let found = status!(s3.get_object(), format!("{prefix}{name}"));
        assert_eq!(status!(s3.head_object(), format!("{prefix}{name}")), found);
        assert!([200, 403, 404].contains(&found), "{name}: {found}");
        read.extend((found == 200).then_some(name));
    }
    let mut pages =
        s3.list_objects_v2().bucket("braid.local").prefix(&prefix).max_keys(1).into_paginator().send();
    while let Some(page) = pages.try_next().await.unwrap() {
        assert!(page.contents().len() == 1 || page.next_continuation_token().is_none());
        listed.extend(page.contents().iter().map(|file| &file.key().unwrap()[prefix.len()..]));
    }
    assert_eq!(listed, read);
    read
}

#[tokio::test]
async fn keys_follow_their_table_but_not_its_other_branches_or_its_original() {
    let lake = Lake::new().await;
    lake.branch("job").await;
    lake.ok(
        "POST /branches/main/objects/copy?dest_path=_tables/db/copy",
        json!({"src_path": "_tables/db/t"}),
    )
    .await;
    let (main, folder, _first) = lake.s3(&lake.load("main").await).await;
    let (copy, _, _second) = lake.s3(&lake.ok("GET main/namespaces/db/tables/copy", Null).await).await;
    lake.append("job", "b").await;
    lake.append("main", "c").await;
    for number in 0..2 * braid_objects::MAX_PAGE {
        lake.put(&format!("s3://braid.local/{folder}/data/b{number}"), Vec::new()).await;
    }
    lake.limit().await;
    assert_eq!([reached(&main, &folder).await, reached(&copy, &folder).await], ["ac", "a"]);
    let job = lake.load("job").await;
    for uri in [&job["metadata-location"], &job["metadata"]["snapshots"][1]["manifest-list"]] {
        assert_eq!(status!(main.get_object(), in_bucket(uri.as_str().unwrap())), 403);
    }
}

#[tokio::test]
async fn removed_rows_stay_in_reach_only_of_keys_that_were_issued_for_them() {
    let lake = Lake::new().await;
    lake.stage("main", "overwrite", "b").await;
    lake.limit().await;
    let before = lake.load("main").await;
    let (first, (open, folder, _first)) = (&before["metadata"]["snapshots"][0], lake.s3(&before).await);
    let expiry = json!({"updates": [{"action": "remove-snapshots", "snapshot-ids": [first["snapshot-id"]]}]});
    lake.ok(COMMIT, expiry).await;
    lake.commit("main").await;
    lake.branch("job").await;
    let (main, _, _second) = lake.s3(&lake.load("main").await).await;
    let (job, _, _third) = lake.s3(&lake.load("job").await).await;
    assert_eq!([reached(&open, &folder).await, reached(&main, &folder).await], ["ab", "b"]);
    let list = in_bucket(first["manifest-list"].as_str().unwrap());
    assert_eq!([status!(main.get_object(), &list), status!(job.get_object(), &list)], [200, 403]);
    assert_eq!(lake.status(COMMIT, lake.naming(&["a"], "main").await).await, 403);
}

#[tokio::test]
async fn a_new_file_belongs_to_its_writer_on_its_branch_until_the_grace_time_ends() {
    let lake = Lake::new().await;
    lake.branch("job").await;
    lake.limit().await;
    let (s3, folder, _server) = lake.s3(&lake.load("main").await).await;
    assert_eq!(status!(s3.put_object(), format!("{folder}/data/b")), 200);
    assert_eq!(status!(s3.put_object().body(vec![1; 9 << 20].into()), format!("{folder}/data/c")), 200);
    let with_new_keys = async |branch| {
        let (s3, _, _server) = lake.s3(&lake.load(branch).await).await;
        reached(&s3, &folder).await
    };
    assert_eq!([with_new_keys("main").await, with_new_keys("job").await], ["abc", "a"]);
    lake.ok(COMMIT, lake.naming(&["b"], "main").await).await;
    lake.installed.clock.advance(Duration::from_secs(3600));
    assert_eq!(with_new_keys("main").await, "ab");
}

#[tokio::test]
async fn a_commit_names_no_file_beyond_the_reach_of_its_writer() {
    let lake = Lake::new().await;
    lake.branch("job").await;
    let of_job = lake.prepare("job", "append", "b").await;
    lake.ok("POST job/namespaces/db/tables/t", of_job.clone()).await;
    lake.limit().await;
    let (s3, folder, _server) = lake.s3(&lake.load("main").await).await;
    let hidden = format!("s3a://braid.local/{folder}/data/b");
    assert_eq!(status!(s3.put_object(), format!("{folder}/data/b")), 403);
    let statistics = json!({"snapshot-id": 1, "statistics-path": hidden});
    for (commit, file) in [
        (lake.naming(&["b"], "main").await, "/data/b"),
        (lake.naming(&[&hidden], "main").await, "/data/b"),
        (lake.naming(&["unwritten"], "main").await, "/data/unwritten"),
        (lake.naming(&[], "job").await, "-m0.avro"),
        (of_job, "/snap-"),
        (json!({"updates": [{"action": "set-statistics", "statistics": statistics}]}), "/data/b"),
    ] {
        let (status, answer) = lake.ask(COMMIT, commit).await;
        assert!(status == 403 && answer.to_string().contains(file), "{file}: {answer}");
    }
    let mut unreadable = lake.naming(&[], "main").await;
    unreadable["updates"][0]["snapshot"]["manifest-list"] =
        json!(format!("s3://braid.local/{folder}/data/a"));
    assert_eq!(lake.status(COMMIT, unreadable).await, 400);
    lake.ok(COMMIT, lake.naming(&["a"], "main").await).await;
    assert_eq!(reached(&s3, &folder).await, "a");
}

#[tokio::test]
async fn the_name_of_a_lost_file_is_taken_on_every_branch_and_that_of_a_collected_one_is_free() {
    let lake = Lake::new().await;
    lake.branch("job").await;
    lake.append("main", "unclaimed").await;
    lake.collect(1, 0).await;
    let table = lake.load("main").await;
    let (main, folder, _first) = lake.s3(&table).await;
    let (job, _, _second) = lake.s3(&lake.load("job").await).await;
    let [unclaimed, written] = ["unclaimed", "written"].map(|name| format!("{folder}/data/{name}"));
    assert_eq!(status!(main.put_object(), &written), 200);
    let version = in_bucket(table["metadata-location"].as_str().unwrap());
    for lost in [&unclaimed, &written] {
        lake.lose(&format!("s3://braid.local/{lost}")).await;
        assert_eq!(status!(job.put_object(), lost), 410, "{lost}");
    }
    lake.collect(3600, 0).await;
    let (job, _, _third) = lake.s3(&lake.load("job").await).await;
    assert_eq!([status!(job.put_object(), &unclaimed), status!(job.put_object(), &written)], [410, 200]);
    lake.lose(&format!("s3://braid.local/{version}")).await;
    for reserved in [version, format!("{folder}/metadata/braid-1.avro"), format!("{folder}/data/braid-1/a")] {
        assert_eq!(status!(job.put_object(), &reserved), 403, "{reserved}");
    }
}

mod long {
    use super::*;

    #[tokio::test]
    async fn requests_to_the_store_do_not_grow_with_the_table() {
        for appends in [1, 110] {
            let lake = Lake::new().await;
            for number in 0..appends {
                lake.stage("main", "append", &number.to_string()).await;
            }
            lake.limit().await;
            let (s3, folder, _server) = lake.s3(&lake.load("main").await).await;
            assert_eq!(status!(s3.get_object(), format!("{folder}/data/a")), 200);
            let (counters, new) = (&lake.installed.counters, format!("{folder}/data/new"));
            let before = counters.counts();
            let statuses = [
                status!(s3.get_object(), format!("{folder}/data/0")),
                status!(s3.head_object(), &new),
                status!(s3.put_object(), &new),
                status!(s3.head_object(), &new),
            ];
            assert_eq!((statuses, counters.counts().since(&before).requests()), ([200, 404, 200, 200], 4));
            let commit = lake.naming(&["new"], "main").await;
            let before = counters.counts();
            lake.ok(COMMIT, commit).await;
            assert_eq!(counters.counts().since(&before).requests(), 1, "only the metadata file is written");
        }
    }
}
