//! Pull requests and their numbers are removed with their repository.

use braid_catalog::extend::Table;
use braid_catalog::extend::record::key::key;
use braid_catalog::testing::lake::*;
use braid_catalog::{SystemScope, create_tag, delete_branch, delete_repository, get_repository};
use braid_feature_review::testing::pulls::{create_without_numbers, merge, proposed};
use braid_feature_review::{complete_pull_numbers, get_pull, record};
use braid_kv::{KeyRange, ScanOptions};
use braid_types::{Code, TagName};

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn a_pull_request_outlives_its_branches_and_goes_with_its_repository() {
    let (lake, made) = proposed().await;
    delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("side"), &lake.by()).await.unwrap();
    assert_eq!(get_pull(&lake.catalog, &repo(), made.id).await.unwrap(), made);
    let tag = TagName::new("side").unwrap();
    create_tag(&lake.catalog, &SystemScope, &repo(), &tag, &expr("main"), &lake.by()).await.unwrap();
    let error = merge(&lake, made.id).await.unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::BranchNotFound, "side"));

    let id = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    let count = async || {
        let snapshot = lake.catalog.snapshot().await.unwrap();
        snapshot.scan(&record::range(&id, ""), ScanOptions::first(10)).await.unwrap().len()
    };
    assert_eq!(count().await, 1);
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    let error = get_pull(&lake.catalog, &repo(), made.id).await.unwrap_err();
    assert_eq!(error.code(), Code::RepositoryNotFound);
    lake.clean_up().await;
    assert_eq!(count().await, 0);
}

#[tokio::test]
async fn no_number_outlives_its_repository() {
    let (lake, first) = proposed().await;
    let mut old = create_without_numbers(&lake, &first, 1).await;
    let id = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        delete_repository(&other.catalog, &repo(), &other.by()).await.unwrap();
        other.clean_up().await;
    });
    complete_pull_numbers(&lake.catalog, &repo(), &mut old).await;
    let snapshot = lake.catalog.snapshot().await.unwrap();
    let rows = KeyRange::prefix(&key(Table::Check, &[id.as_bytes()]));
    assert_eq!(snapshot.scan(&rows, ScanOptions::first(1)).await.unwrap(), []);
    assert_eq!(old[0].number, None);
}
