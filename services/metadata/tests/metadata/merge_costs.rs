//! The requests that a merge sends to the object store.

use std::sync::Arc;

use braid_client::{Merge, MergeStrategy};
use braid_metadata::Settings;
use braid_objects::{Counted, ObjectStore, SingleStore};
use braid_tree::TreeFormat;

use super::support::*;

#[tokio::test]
async fn a_new_node_reads_each_file_of_a_merge_once() {
    let installation = Installation::new();
    let store = Counted::new(installation.objects.clone());
    let counters = store.counters();
    let installation = installation.with_stores(Arc::new(SingleStore::new(Arc::new(store))));
    let mut settings = Settings::default();
    settings.catalog.tree_format =
        Some(TreeFormat { min_bytes: 250, max_bytes: 250, ..TreeFormat::version(1).unwrap() });
    let node = installation.start(settings.clone()).await;
    let client = node.client();
    create_lake(&client).await;
    let change = async |on: &str, names: &[&str], body: &str| {
        for directory in 0..10 {
            for name in names {
                node.write(&client, &branch(on), &format!("{directory}/{name}.parquet"), body).await;
            }
        }
        commit(&client, &branch(on), body).await.unwrap();
    };
    change("main", &["a", "b"], "old").await;
    branch_from(&client, "source", "main").await;
    change("main", &["a"], "new").await;
    change("source", &["b"], "new").await;
    let stored = installation.objects.list_all("").await.unwrap();
    let files = stored.iter().filter(|object| object.key.contains("/_lakefs/")).count() as u64;

    let cold = installation.start(settings).await;
    let before = counters.counts();
    let merge = Merge {
        repository: lake(),
        source: reference("source"),
        destination: main_branch(),
        strategy: MergeStrategy::Refuse,
        message: None,
        metadata: [].into(),
        squash: false,
        allow_empty: false,
        choices: Vec::new(),
    };
    cold.client().merge(merge).await.unwrap();
    let gets = counters.counts().since(&before).gets;
    assert!((30..=files).contains(&gets), "{gets} requests for {files} files");
}
