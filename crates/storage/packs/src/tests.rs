//! Tests of files, runs and their cost. The catalog's tests compare query results with a model.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_files::FileStore;
use braid_files::testing::MemoryFiles;
use braid_types::{
    AddressType, ChecksumSource, Code, Commit, Entry, MetarangeId, Result, SeededRandom, Time,
};
use bytes::Bytes;

use crate::{
    Builder, Extent, Fingerprint, Manifest, PackCache, Packs, PathChange, PathSpan, Position, Sizes,
    TreeReader, Trees,
};

const SMALL: Sizes = Sizes { group: 8 << 10, file: 8 << 10, buffer: 64 << 10 };

/// A chain of commits in which commit n writes n bytes to path n modulo 100.
#[derive(Default, Clone)]
struct Chain {
    store: Arc<MemoryFiles>,
    manifest: Manifest,
}

struct NoTrees;

impl Trees for NoTrees {
    fn open(&self, _: MetarangeId, _: Option<Bytes>) -> Box<dyn TreeReader> {
        unreachable!("path rows need no tree")
    }
}

fn entry(size: u32) -> Entry {
    Entry {
        address: format!("data/{size}"),
        address_type: AddressType::Relative,
        size: size.into(),
        checksum: "sum".to_owned(),
        checksum_source: ChecksumSource::Unknown,
        content_type: String::new(),
        metadata: BTreeMap::from([("key".to_owned(), "value".to_owned())]),
        mtime: Time::default(),
    }
}

impl Chain {
    async fn open(&self) -> Result<Packs> {
        PackCache::default().open(self.store.clone(), self.manifest.clone()).await
    }

    async fn extend(&mut self, commits: u32) {
        let packs = self.open().await.unwrap();
        let packed = packs.graph().positions();
        let mut builder = Builder::new(&packs, SMALL, &SeededRandom::new(commits.into()));
        let mut parent = packed.clone().next_back().map(|last| packs.graph().id(last));
        for number in packed.end..packed.end + commits {
            let commit = Commit {
                parents: parent.into_iter().collect(),
                metarange: None,
                committer: "ada".to_owned(),
                message: String::new(),
                metadata: BTreeMap::new(),
                time: Time::default(),
                generation: number + 1,
                version: 1,
            };
            parent = Some(commit.id());
            assert_eq!(builder.add_commit(commit.id(), &commit), Ok(number));
            let (old, new) = (number.checked_sub(100).map(entry), Some(entry(number)));
            let change =
                PathChange { path: format!("{:02}", number % 100).into(), old, new, is_merged: false };
            builder.add_change(number, change).await.unwrap();
        }
        self.manifest = builder.finish().await.unwrap();
    }
}

async fn writers(packs: &Packs, path: &'static str) -> Result<Vec<Position>> {
    let (span, mut found) =
        (PathSpan { start: path.into(), end: Some(format!("{path}\0").into()) }, Vec::new());
    packs.touches(&NoTrees, &span, &|_| Extent::All, |touch| found.push(touch.position)).await?;
    found.sort_unstable();
    Ok(found)
}

#[tokio::test]
async fn many_small_additions_leave_few_runs_and_a_lookup_reads_little_of_each() {
    let mut chain = Chain::default();
    for _ in 0..50 {
        chain.extend(20).await;
    }
    let runs = chain.manifest.paths.len() as u64;
    assert!(runs <= 5 && chain.manifest.graph.len() <= 5, "{runs}");
    assert_eq!((chain.manifest.commits(), chain.manifest.changes()), (1_000, 1_000));
    let packs = chain.open().await.unwrap();
    chain.store.take_reads();
    assert_eq!(writers(&packs, "42").await.unwrap(), (42..1_000).step_by(100).collect::<Vec<_>>());
    assert!(chain.store.take_reads() <= 3 * runs);
    writers(&packs, "42").await.unwrap();
    assert_eq!(chain.store.take_reads(), 0);
    let copies =
        packs.copies(&NoTrees, &Fingerprint { size: 342, checksum: "sum".to_owned() }).await.unwrap();
    assert!((0..1_000).all(|position| copies[position] == i64::from((342..442).contains(&position))));
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
async fn unused_files_are_deleted_but_not_those_of_a_later_builder() {
    let mut chain = Chain::default();
    chain.extend(10).await;
    chain.clone().extend(11).await;
    chain.extend(12).await;
    let mut later = chain.clone();
    later.extend(1).await;
    chain.store.write("paths/9-0-1.parquet", "of an earlier repository".into()).await.unwrap();
    for name in chain.manifest.unused(chain.store.list().await.unwrap()) {
        chain.store.delete(&[name]).await.unwrap();
    }
    later.open().await.unwrap().check().await.unwrap();
    assert_eq!(chain.store.files.lock().len(), later.manifest.files().count());
}

#[tokio::test]
async fn no_damaged_byte_changes_an_answer() {
    let mut chain = Chain::default();
    chain.extend(3).await;
    let answers = async || -> Result<_> {
        let packs = chain.open().await?;
        let ranks: Vec<_> = packs.graph().positions().map(|position| packs.graph().rank(position)).collect();
        let copies = packs.copies(&NoTrees, &Fingerprint { size: 1, checksum: "sum".to_owned() }).await?;
        Ok((ranks, writers(&packs, "01").await?, copies))
    };
    let (expected, files) = (answers().await.unwrap(), chain.store.files.lock().clone());
    for (name, file) in files {
        for at in (0..file.len()).step_by(3) {
            let mut damaged = file.to_vec();
            damaged[at] ^= 1;
            chain.store.files.lock().insert(name.clone(), damaged.into());
            match answers().await {
                Ok(found) => assert_eq!(found, expected, "byte {at} of {name}"),
                Err(error) => assert_eq!((error.code(), error.subject()), (Code::Corrupt, &*name)),
            }
        }
        chain.store.files.lock().remove(&name);
        assert_eq!(answers().await.unwrap_err().code(), Code::Corrupt);
        chain.store.files.lock().insert(name, file);
    }
    chain.store.damage_responses();
    assert_eq!(answers().await.unwrap(), expected, "damage on the way is no damage of the file");
}

#[tokio::test]
async fn rewriting_reads_the_row_groups_of_a_file_together() {
    let mut chain = Chain::default();
    chain.extend(1_000).await;
    let mut builder = Builder::new(&chain.open().await.unwrap(), SMALL, &SeededRandom::new(1));
    let files: usize = chain.manifest.paths.iter().map(|run| run.files.len()).sum();
    chain.store.take_reads();
    builder.forget_collected(|_| false).await.unwrap();
    assert_eq!(chain.store.take_reads(), 2 * files as u64);
    assert_eq!(builder.finish().await.unwrap().changes(), 1_000);
}
