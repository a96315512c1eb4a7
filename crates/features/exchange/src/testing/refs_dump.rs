//! Helpers that dump a repository's refs and restore them.

pub mod of_lakefs;

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_catalog::extend::{
    BRANCHES, COMMITS, TAGS, encode_branch_record, encode_commit_record, encode_tag_record,
};
use braid_catalog::testing::lake::*;
use braid_catalog::{
    BranchInfo, CreateRepository, LogRequest, PageRequest, RefsManifest, RequestContext, SystemScope,
    TagInfo, create_repository, create_tag, delete_repository, list_branches, list_tags, open_log,
};
use braid_kv::{KeyRange, ScanOptions};
use braid_tree::{LabelledWriter, Labels, Record, TreeFormat};
use braid_types::{Commit, CommitId, Result, TagName, Time};

use crate::dump::{DumpEvent, Dumped, start_dump};
use crate::restore::{RestoreEvent, RestoreRequest, Restored, start_restore};

pub async fn dumped(lake: &Lake) -> Dumped {
    try_dump(lake).await.unwrap()
}

pub async fn try_dump(lake: &Lake) -> Result<Dumped> {
    let mut dump = start_dump(&lake.catalog, &repo()).await?;
    while let Some(event) = dump.next().await? {
        if let DumpEvent::Done(dumped) = event {
            assert!(dump.next().await?.is_none());
            return Ok(dumped);
        }
    }
    panic!("a dump ends with what was dumped");
}

pub fn request(manifest: Option<RefsManifest>) -> RestoreRequest {
    RestoreRequest { repository: repo(), manifest, create: None }
}

pub async fn restored(lake: &Lake, request: RestoreRequest) -> Result<Restored> {
    restored_by(lake, request, &lake.by()).await
}

pub async fn restored_by(lake: &Lake, request: RestoreRequest, by: &RequestContext) -> Result<Restored> {
    let mut restore = start_restore(&lake.catalog, request, by).await?;
    while let Some(event) = restore.next().await? {
        if let RestoreEvent::Done(restored) = event {
            assert!(restore.next().await?.is_none());
            return Ok(*restored);
        }
    }
    panic!("a restore ends with what was restored");
}

/// Deletes the repository, and creates an empty one in its place.
pub async fn made_again(lake: &Lake) {
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    let create = CreateRepository {
        name: repo(),
        storage_namespace: "mem://lake".into(),
        default_branch: branch("main"),
    };
    create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
}

/// `main` with a merge, `side`, the tag `v1` and a commit with metadata.
///
/// ```text
/// created ── a (v1) ── b ── merge   main
///             └────── c ────┘       side
/// ```
pub async fn lake() -> Lake {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    create_tag(&lake.catalog, &SystemScope, &repo(), &TagName::new("v1").unwrap(), &expr("main"), &lake.by())
        .await
        .unwrap();
    lake.branch("side", "main").await;
    lake.put("main", "b", "1").await;
    let mut request = lake.commit_request("main", "with metadata");
    request.text.metadata = [("z".into(), "1".into()), ("k".into(), "ü".into())].into();
    lake.catalog.commit(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
    lake.put("side", "c", "1").await;
    lake.commit("side").await;
    lake.merge("side", "main").await;
    lake
}

/// Returns a repository's whole visible history.
pub async fn seen(lake: &Lake) -> (Vec<BranchInfo>, Vec<TagInfo>, Vec<(CommitId, Commit)>) {
    let page = PageRequest::default();
    let branches = list_branches(&lake.catalog, &repo(), "", &page).await.unwrap().items;
    let tags = list_tags(&lake.catalog, &repo(), "", &page).await.unwrap().items;
    let log = LogRequest {
        start: expr("main"),
        first_parent: false,
        after: None,
        since: None,
        stop_at: None,
        paths: Vec::new(),
        prefixes: Vec::new(),
    };
    let mut history = open_log(&lake.catalog, &SystemScope, &repo(), log).await.unwrap();
    let mut commits = Vec::new();
    while let Some((id, commit)) = history.next().await.unwrap() {
        commits.push((id, (*commit).clone()));
    }
    (branches, tags, commits)
}

pub async fn rows(lake: &Lake) -> usize {
    let everything = KeyRange::new(bytes::Bytes::from_static(b"\0"), bytes::Bytes::from_static(b"\xff"));
    let snapshot = lake.world.kv.snapshot().await.unwrap();
    let rows = snapshot.scan(&everything, ScanOptions::first(1_000_000).keys_only()).await.unwrap();
    // Results of requests stay for a day, fence stripes and dropped tokens for a while, leases forever.
    let stays = |key: &[u8]| {
        b"qfsl".contains(&key[0]) || [b"it", b"iT", b"iF"].iter().any(|kind| key.starts_with(*kind))
    };
    rows.iter().filter(|(key, _)| !stays(key)).count()
}

pub fn first_commit() -> Commit {
    Commit {
        parents: Vec::new(),
        metarange: None,
        committer: "lakeFS".into(),
        message: "Repository created".into(),
        metadata: BTreeMap::new(),
        // lakeFS keeps the fraction, which is in no hash.
        time: Time { seconds: 1_600_000_000, nanos: 123_456_789 },
        generation: 1,
        version: 1,
    }
}

pub fn child(of: &Commit, message: &str) -> Commit {
    Commit { parents: vec![of.id()], message: message.into(), generation: of.generation + 1, ..of.clone() }
}

pub async fn written(lake: &Lake, labels: Labels, mut records: Vec<Record>) -> braid_types::MetarangeId {
    records.sort_by(|one, other| one.key.cmp(&other.key));
    let format = TreeFormat { min_bytes: 20_000, max_bytes: 60_000, ..TreeFormat::version(1).unwrap() };
    let store: Arc<dyn braid_tree::RangeStore> = lake.world.ranges.clone();
    let mut writer = LabelledWriter::new(store, format, labels);
    for record in &records {
        writer.add(record).await.unwrap();
    }
    writer.finish().await.unwrap()
}

pub async fn crafted(
    lake: &Lake,
    commits: &[Commit],
    branches: &[(&str, CommitId)],
    tags: &[(&str, CommitId)],
) -> RefsManifest {
    let commits = commits.iter().map(|commit| encode_commit_record(&commit.id(), commit).unwrap()).collect();
    let branches = branches.iter().map(|(name, head)| encode_branch_record(&branch(name), head)).collect();
    let tags = tags.iter().map(|(name, id)| encode_tag_record(&TagName::new(*name).unwrap(), id)).collect();
    RefsManifest {
        commits: written(lake, COMMITS, commits).await,
        branches: written(lake, BRANCHES, branches).await,
        tags: written(lake, TAGS, tags).await,
    }
}
