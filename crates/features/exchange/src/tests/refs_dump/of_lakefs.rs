//! Opening a repository that lakeFS has dumped.

use std::collections::BTreeMap;

use braid_catalog::testing::lake::*;
use braid_catalog::{SystemScope, stat_object};
use braid_types::AddressType;

use crate::testing::refs_dump::of_lakefs::opened;
use crate::testing::refs_dump::seen;

const CREATED: &str = "8647a6f0a68e650dce8a0648d48b8bebeaaa5a9bf50a3406d4f15a1b8f318abb";
const FIRST: &str = "a045d2b290385006eb162f796424f7281e7f7625ac24c12b0de14595ea0ea2d0";
const SIDE: &str = "ea50e8c5aa3e38a0c24ef1ec92f2b1b5529a82be464c57dfa82c52c856cf730f";
const MERGE: &str = "727678f0e3ec04c91d5a0073d435643fe25e8905827b2d8ebe0687e49940a991";

#[tokio::test]
async fn a_repository_of_lakefs_is_opened_as_it_was() {
    let lake = opened().await;
    let (branches, tags, commits) = seen(&lake).await;
    let branches: Vec<_> =
        branches.iter().map(|branch| (branch.name.as_str(), branch.head.to_hex())).collect();
    assert_eq!(branches, [("main", MERGE.to_owned()), ("side", SIDE.to_owned())]);
    assert_eq!((tags[0].name.as_str(), tags[0].commit.to_hex()), ("v1", MERGE.to_owned()));
    let ids: Vec<_> = commits.iter().map(|(id, _)| id.to_hex()).collect();
    assert_eq!(ids, [MERGE, SIDE, FIRST, CREATED]);
    let first = &commits[2].1;
    assert_eq!(
        (first.committer.as_str(), first.message.as_str(), first.time.seconds),
        ("admin", "First", 1_700_000_000)
    );
    assert_eq!(first.metadata, BTreeMap::from([("key".to_owned(), "value".to_owned())]));

    let uploaded =
        stat_object(&lake.catalog, &SystemScope, &repo(), &expr("v1"), &path("a")).await.unwrap().entry;
    assert_eq!((uploaded.size, uploaded.checksum.as_str()), (16, "c4c7e4e25cd911651ee3a25b3fe923b4"));
    assert!(uploaded.address.starts_with("data/"), "{}", uploaded.address);
    let staged =
        stat_object(&lake.catalog, &SystemScope, &repo(), &expr("v1"), &path("b")).await.unwrap().entry;
    assert_eq!(
        (staged.address.as_str(), staged.address_type),
        ("s3://braid.local/outside/1", AddressType::Full)
    );
    assert_eq!((staged.content_type.as_str(), staged.mtime.seconds), ("text/csv", 1_700_000_000));
    let metadata = [("k", "v"), ("empty", "")].map(|(key, value)| (key.to_owned(), value.to_owned()));
    assert_eq!(staged.metadata, BTreeMap::from(metadata));
}
