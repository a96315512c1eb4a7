//! A ref that was opened in a local store is not decoded again, and yet every change is seen at once.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Code, Result, TagName};

use crate::catalog::Catalog;
use crate::context::opened_refs::OpenedRefs;
use crate::operation::heads::tags::{create_tag, delete_tag};
use crate::operation::read::stat::stat_object;
use crate::operation::refs::branches::delete_branch;
use crate::operation::refs::repositories::{CreateRepository, create_repository, delete_repository};
use crate::scope::SystemScope;
use crate::testing::backend::Backend;
use crate::testing::lake::*;
use crate::testing::world::World;
use crate::view::Object;

/// A lake whose `main` has committed `a`, and a reader that knows nothing of the lake's writes.
async fn lake_and_reader() -> (Lake, Catalog) {
    let lake = Lake::over(World::on(Backend::Embedded).await).await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    let reader = lake.catalog_with(|parts| parts.kv = Arc::clone(&lake.world.kv));
    (lake, reader)
}

async fn stat(reader: &Catalog, at: &str) -> Result<Object> {
    stat_object(reader, &SystemScope, &repo(), &expr(at), &path("a")).await
}

async fn read(reader: &Catalog, at: &str) -> Result<String, Code> {
    stat(reader, at).await.map(|object| object.entry.checksum).map_err(|error| error.code())
}

/// Returns whether two reads share one decoded repository.
async fn is_kept(reader: &Catalog, at: &str) -> bool {
    let first = stat(reader, at).await.unwrap();
    Arc::ptr_eq(&first.namespace, &stat(reader, at).await.unwrap().namespace)
}

#[tokio::test]
async fn only_a_ref_that_depends_on_nothing_but_its_rows_is_kept() {
    let (lake, reader) = lake_and_reader().await;
    create_tag(&lake.catalog, &SystemScope, &repo(), &TagName::new("v1").unwrap(), &expr("main"), &lake.by())
        .await
        .unwrap();
    let head = lake.branch_head("main").await.to_hex();
    for kept in ["main", "main@", "v1", &head] {
        assert!(is_kept(&reader, kept).await, "{kept}");
    }
    lake.world.clock.advance(Duration::from_secs(3600));
    for other in [&head[..12], "main@{2023-11-14T22:30:00Z}"] {
        assert!(!is_kept(&reader, other).await, "{other}");
    }
}

#[tokio::test]
async fn a_branch_that_awaits_its_fold_is_not_kept() {
    let (lake, reader) = lake_and_reader().await;
    for number in 0..=reader.settings.fold_layers {
        lake.put("main", &format!("{number}"), "1").await;
        lake.seal("main").await;
    }
    assert!(!is_kept(&reader, "main").await);
}

#[tokio::test]
async fn every_change_of_a_branch_is_seen_at_once() {
    let (lake, reader) = lake_and_reader().await;
    lake.branch("side", "main").await;
    assert_eq!(read(&reader, "side").await.unwrap(), "1");
    lake.put("side", "a", "staged").await;
    assert_eq!(read(&reader, "side").await.unwrap(), "staged");
    assert_eq!(read(&reader, "side@").await.unwrap(), "1");
    lake.commit("side").await;
    assert_eq!(read(&reader, "side@").await.unwrap(), "staged");
    lake.put("side", "a", "newer").await;
    assert_eq!(read(&reader, "side").await.unwrap(), "newer");
    delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("side"), &lake.by()).await.unwrap();
    assert_eq!(read(&reader, "side").await, Err(Code::RefNotFound));
    lake.branch("side", "main").await;
    assert_eq!(read(&reader, "side").await.unwrap(), "1");
}

#[tokio::test]
async fn a_tag_that_was_replaced_by_a_branch_is_seen_at_once() {
    let (lake, reader) = lake_and_reader().await;
    let tag = TagName::new("v1").unwrap();
    create_tag(&lake.catalog, &SystemScope, &repo(), &tag, &expr("main"), &lake.by()).await.unwrap();
    assert_eq!(read(&reader, "v1").await.unwrap(), "1");
    delete_tag(&lake.catalog, &SystemScope, &repo(), &tag, &lake.by()).await.unwrap();
    assert_eq!(read(&reader, "v1").await, Err(Code::RefNotFound));
    lake.branch("v1", "main").await;
    lake.put("v1", "a", "2").await;
    assert_eq!(read(&reader, "v1").await.unwrap(), "2");
}

#[tokio::test]
async fn a_repository_that_was_deleted_or_created_again_is_seen_at_once() {
    let (lake, reader) = lake_and_reader().await;
    assert_eq!(read(&reader, "main").await.unwrap(), "1");
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    assert_eq!(read(&reader, "main").await, Err(Code::RepositoryNotFound));
    let again = CreateRepository {
        name: repo(),
        storage_namespace: "mem://again".into(),
        default_branch: branch("main"),
    };
    create_repository(&lake.catalog, again, &lake.by()).await.unwrap();
    assert_eq!(read(&reader, "main").await, Err(Code::ObjectNotFound));
    lake.put("main", "a", "2").await;
    assert_eq!(&*stat(&reader, "main").await.unwrap().namespace, "mem://again");
}

#[tokio::test]
async fn refs_that_share_a_slot_are_not_confused() {
    let (lake, mut reader) = lake_and_reader().await;
    reader.context.opened_refs = Arc::new(OpenedRefs::with_slots(1));
    lake.branch("side", "main").await;
    lake.put("side", "a", "2").await;
    assert_eq!(read(&reader, "side").await.unwrap(), "2");
    assert_eq!(read(&reader, "main").await.unwrap(), "1");
    let elsewhere =
        stat_object(&reader, &SystemScope, &"other".parse().unwrap(), &expr("main"), &path("a")).await;
    assert_eq!(elsewhere.unwrap_err().code(), Code::RepositoryNotFound);
}
