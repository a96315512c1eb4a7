//! A ledger in the layout of releases 0.2 to 0.4.

use std::collections::{BTreeMap, BTreeSet};

use braid_files::{Part, PartsWriter};
use braid_tree::PageFormat;
use prost::Message;

use super::lake::{Lake, address};
use crate::Manifest;
use crate::file_table::FileRow;
use crate::object_rows::ObjectRow;

#[derive(PartialEq, Message)]
struct OldManifest {
    #[prost(message, optional, tag = "1")]
    files: Option<OldShard>,
    #[prost(btree_map = "uint32, message", tag = "2")]
    objects: BTreeMap<u32, OldShard>,
}

#[derive(PartialEq, Message)]
struct OldShard {
    #[prost(message, required, tag = "1")]
    part: Part,
    #[prost(uint64, tag = "2")]
    condemned: u64,
    #[prost(int64, optional, tag = "4")]
    oldest: Option<i64>,
}

#[derive(Message)]
struct OldRows {
    #[prost(bytes = "vec", repeated, tag = "1")]
    rows: Vec<Vec<u8>>,
}

#[tokio::test]
async fn an_earlier_ledger_keeps_its_counts_and_its_quarantine() {
    let mut lake = Lake::new(4, PageFormat::TINY);
    let live = lake.tree(&[1, 1]).await;
    let dead = lake.files_of(&[lake.tree(&[2]).await]).await;
    let files = (&lake.files_of(&[live]).await | &dead).into_iter().map(|file| {
        let mut row = FileRow::new(file, i64::from(!dead.contains(&file)));
        row.condemned = dead.contains(&file).then_some(500);
        row.encode_to_vec()
    });
    // One is live, two are condemned, and one is pinned.
    let objects = [(1, 2, None), (2, 0, Some(500)), (3, 0, Some(700)), (4, 0, None)].map(
        |(number, references, condemned)| {
            let mut row = ObjectRow::new(&address(number).to_string(), 0, &[String::new()]).unwrap();
            row.references = references;
            row.condemned = condemned;
            row.encode_to_vec()
        },
    );
    let mut file = PartsWriter::new("0123456789abcdef-1");
    let mut shard = |rows| OldShard { part: file.add(&OldRows { rows }), condemned: 2, oldest: Some(500) };
    let old = OldManifest {
        files: Some(shard(files.collect())),
        objects: [(address(1).shard(), shard(objects.into()))].into(),
    };
    file.finish(&*lake.folder).await.unwrap();
    lake.ledger.manifest = Manifest::decode(&old.encode_to_vec()[..]).unwrap();
    assert!(!lake.ledger.manifest.is_new());
    let quarantined = lake.ledger.manifest.condemned();
    assert_eq!(OldManifest::decode(&lake.ledger.manifest.encode_to_vec()[..]).unwrap(), old);
    lake.delete_unused_files().await;

    lake.update(&[live], &[4]).await.unwrap();
    lake.delete_unused_files().await;
    assert!(!lake.folder.files.lock().contains_key("0123456789abcdef-1.zst"));
    assert_eq!(lake.ledger.manifest.condemned(), quarantined);
    assert_eq!(lake.due(499).await, BTreeSet::new());
    assert_eq!(lake.due(500).await, [address(2)].into());
    assert_eq!(lake.due(i64::MAX).await, [2, 3].map(address).into());
    assert_eq!(lake.due_files(500).await, dead);
    let seen_by_old = OldManifest::decode(&lake.ledger.manifest.encode_to_vec()[..]).unwrap();
    assert_eq!(seen_by_old, OldManifest::default(), "an earlier release counts everything again");

    lake.update(&[], &[]).await.unwrap();
    assert_eq!(lake.due(lake.now).await, [1, 2, 3, 4].map(address).into());
}
