//! Dumps of references, and restoring them.

mod costs;
mod dying;
mod of_lakefs;
mod refusing;

use std::collections::BTreeMap;

use braid_catalog::extend::{encode_branch_record, encode_commit_record, encode_tag_record};
use braid_catalog::testing::lake::*;
use braid_catalog::{RefsManifest, SystemScope, get_branch, get_commit_at, get_repository};
use braid_types::{Code, Commit, CommitId, RepositoryName, TagName};

use crate::dump::{DumpEvent, start_dump};
use crate::restore::{CreateOver, RestoreEvent, RestoreRequest, start_restore};
use crate::testing::refs_dump::{
    child, crafted, dumped, first_commit, lake, made_again, request, restored, seen,
};

fn creating(manifest: RefsManifest, name: &str, default_branch: Option<&str>) -> RestoreRequest {
    let create = CreateOver {
        storage_namespace: format!("mem://{name}"),
        default_branch: default_branch.map(branch),
        take_over: false,
    };
    RestoreRequest {
        repository: RepositoryName::new(name).unwrap(),
        manifest: Some(manifest),
        create: Some(create),
    }
}

#[tokio::test]
async fn a_repository_is_made_over_the_namespace_of_a_dump() {
    let lake = lake().await;
    let dump = dumped(&lake).await;
    let made = restored(&lake, creating(dump.manifest, "made", None)).await.unwrap();
    assert_eq!(
        (made.repository.default_branch.as_str(), &*made.repository.storage_namespace),
        ("main", "mem://made")
    );
    let name = RepositoryName::new("made").unwrap();
    assert_eq!(get_repository(&lake.catalog, &name).await.unwrap(), made.repository);
    let head = get_branch(&lake.catalog, &name, &branch("main")).await.unwrap().head;
    assert_eq!(head, lake.branch_head("main").await);
    let side = restored(&lake, creating(dump.manifest, "side", Some("side"))).await.unwrap();
    assert_eq!(side.repository.default_branch, branch("side"));

    let code = async |request| restored(&lake, request).await.unwrap_err().code();
    assert_eq!(code(creating(dump.manifest, "made", None)).await, Code::RepositoryExists);
    assert_eq!(code(creating(dump.manifest, "other", Some("gone"))).await, Code::InvalidDump);
    let mut taken = creating(dump.manifest, "other", None);
    taken.create.as_mut().unwrap().storage_namespace = "mem://made".into();
    assert_eq!(code(taken).await, Code::NamespaceInUse);
    let other = RepositoryName::new("other").unwrap();
    assert_eq!(get_repository(&lake.catalog, &other).await.unwrap_err().code(), Code::RepositoryNotFound);
}

#[tokio::test]
async fn the_only_branch_is_the_default_one_where_nothing_else_is_said() {
    let lake = Lake::new().await;
    let first = first_commit();
    let head = first.id();
    let dump = crafted(&lake, &[first], &[("trunk", head)], &[]).await;
    let made = restored(&lake, creating(dump, "one", None)).await.unwrap();
    assert_eq!(made.repository.default_branch, branch("trunk"));
    let dump = crafted(&lake, &[first_commit()], &[("trunk", head), ("x", head)], &[]).await;
    let error = restored(&lake, creating(dump, "two", None)).await.unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::InvalidDump, "main"));
}

#[tokio::test]
async fn what_is_staged_is_in_no_dump_and_its_branches_are_named() {
    let lake = lake().await;
    lake.put("side", "staged", "1").await;
    lake.branch("sealed", "main").await;
    lake.put("sealed", "x", "1").await;
    lake.seal("sealed").await;
    let dump = dumped(&lake).await;
    assert_eq!((dump.uncommitted, dump.uncommitted_branches), (2, vec![branch("sealed"), branch("side")]));
    made_again(&lake).await;
    restored(&lake, request(None)).await.unwrap();
    assert_eq!(lake.get("side", "staged").await, None);
    for number in 0..12 {
        lake.branch(&format!("b{number:02}"), "main").await;
        lake.put(&format!("b{number:02}"), "x", "1").await;
    }
    let dump = dumped(&lake).await;
    assert_eq!((dump.uncommitted, dump.uncommitted_branches.len()), (12, 10));
}

#[tokio::test]
async fn a_dump_shows_one_state() {
    let lake = lake().await;
    let expected = dumped(&lake).await.manifest;
    let mut dump = start_dump(&lake.catalog, &repo()).await.unwrap();
    lake.put("main", "late", "1").await;
    lake.commit("main").await;
    lake.branch("late", "main").await;
    while let Some(event) = dump.next().await.unwrap() {
        if let DumpEvent::Done(dumped) = event {
            assert_eq!(dumped.manifest, expected);
        }
    }
    assert_ne!(dumped(&lake).await.manifest, expected);
}

#[tokio::test]
async fn more_references_than_a_transaction_takes_are_restored_in_batches() {
    let lake = Lake::new().await;
    let mut commits = vec![first_commit()];
    for number in 1..1300 {
        commits.push(child(&commits[number - 1], &format!("commit {number}")));
    }
    let ids: Vec<CommitId> = commits.iter().map(Commit::id).collect();
    let names: Vec<String> = (0..1100).map(|number| format!("t{number:04}")).collect();
    let tags: Vec<_> = names.iter().zip(&ids).map(|(name, id)| (name.as_str(), *id)).collect();
    let dump = crafted(&lake, &commits, &[("main", ids[1299]), ("other", ids[3])], &tags).await;
    let mut restore = start_restore(&lake.catalog, request(Some(dump)), &lake.by()).await.unwrap();
    let mut words = Vec::new();
    while let Some(event) = restore.next().await.unwrap() {
        if let RestoreEvent::Progress(progress) = event {
            words.push((progress.commits, progress.checked, progress.tags));
        }
    }
    assert!(
        words.is_sorted() && words.contains(&(500, 0, 0)) && words.contains(&(1300, 500, 1100)),
        "{words:?}"
    );
    assert_eq!(seen(&lake).await.2.len(), 1300);
    assert_eq!(lake.branch_head("main").await, ids[1299]);
    let found = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("t0000")).await.unwrap();
    assert_eq!((found.0, &*found.1), (ids[0], &commits[0]), "the fraction of the time is kept");
    let again = dumped(&lake).await.manifest;
    let other = Lake { catalog: lake.catalog.clone(), world: lake.world.clone() };
    made_again(&other).await;
    restored(&other, request(Some(again))).await.unwrap();
    assert_eq!(dumped(&other).await.manifest, again);
}

#[test]
fn records_are_byte_for_byte_those_of_lakefs() {
    let parent = CommitId::from_bytes([0xab; 32]);
    let commit = Commit {
        parents: vec![parent, CommitId::from_bytes([0xcd; 32])],
        metarange: Some(braid_types::MetarangeId::from_bytes([0xee; 32])),
        metadata: BTreeMap::from([("k".into(), "v".into()), ("a".into(), String::new())]),
        generation: 3,
        ..first_commit()
    };
    let text = |id: &str| [&[0x40], id.as_bytes()].concat();
    let id = commit.id().to_hex();
    let expected = [
        &[0x0a][..],
        &text(&id),
        b"\x12\x06lakeFS\x1a\x12Repository created",
        // 1,600,000,000 s and 123,456,789 ns.
        b"\x22\x0b\x08\x80\xa0\xf8\xfa\x05\x10\x95\x9a\xef\x3a",
        b"\x2a",
        &text(&"ee".repeat(32)),
        // prost omits empty fields of a map entry; lakeFS reads either form.
        b"\x32\x03\x0a\x01a\x32\x06\x0a\x01k\x12\x01v",
        b"\x3a",
        &text(&parent.to_hex()),
        b"\x3a",
        &text(&"cd".repeat(32)),
        b"\x40\x01\x48\x03",
    ]
    .concat();
    let record = encode_commit_record(&commit.id(), &commit).unwrap();
    assert_eq!(record.value.data(), expected);
    assert_eq!((&record.key[..], record.identity()), (id.as_bytes(), id.as_bytes()));
    let tag = encode_tag_record(&TagName::new("v1.0").unwrap(), &parent);
    assert_eq!(tag.value.data(), [b"\x0a\x04v1.0\x12".as_slice(), &text(&parent.to_hex())].concat());
    assert_eq!((&tag.key[..], tag.identity()), (&b"v1.0"[..], parent.to_hex().as_bytes()));
    let main = encode_branch_record(&branch("main"), &parent);
    assert_eq!(main.value.data(), [b"\x0a\x04main\x12".as_slice(), &text(&parent.to_hex())].concat());
}
