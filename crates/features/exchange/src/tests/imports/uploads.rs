//! An uncommitted import discards no uncommitted upload.

use std::sync::Arc;

use braid_catalog::testing::lake::*;
use braid_catalog::{Condition, StagedOperation, SystemScope, stat_object};
use braid_types::{Code, Entry};

use super::again::{interrupt_after, without_heartbeats};
use crate::import::ImportRequest;
use crate::import::record::ImportState;
use crate::tests::imports::{Bucket, LakeWithImports, directory, import_of, imported, object};

fn uncommitted() -> ImportRequest {
    import_of(vec![directory("s3://bucket/in/", "raw/"), object("s3://bucket/in/00/000", "single")], false)
}

fn assert_refused(ended: &ImportState, at: &str) {
    let ImportState::Failed(error) = ended else { panic!("'{at}' was discarded: {ended:?}") };
    assert_eq!(error.code(), Code::DirtyBranch);
    assert!(error.message().contains(&format!("would discard '{at}'")), "{error}");
}

#[tokio::test]
async fn an_import_over_an_uncommitted_upload_fails_until_that_is_committed() {
    let bucket = Arc::new(Bucket::filled(1, 2));
    for at in ["raw/mine", "raw/00/000", "single"] {
        let lake = Lake::with_layers().await;
        lake.put("main", at, "mine").await;
        assert_refused(&lake.done(&uncommitted(), &bucket).await, at);
        lake.seal("main").await;
        assert_refused(&lake.done(&uncommitted(), &bucket).await, at);
        assert_eq!(lake.content("main").await, content([(at, "mine")]));
        lake.commit("main").await;
        lake.done(&uncommitted(), &bucket).await;
        assert_eq!(lake.content("main").await, imported(&Content::new(), &uncommitted().sources, &bucket));
    }
}

#[tokio::test]
async fn an_upload_is_found_in_a_moved_directory_and_on_top_of_an_earlier_import() {
    let (lake, bucket) = (Lake::with_layers().await, Arc::new(Bucket::filled(1, 2)));
    lake.put("main", "new/mine", "mine").await;
    lake.rename("main", "new/", "raw/").await;
    assert_refused(&lake.done(&uncommitted(), &bucket).await, "raw/mine");
    lake.delete("main", "raw/mine").await;
    lake.done(&uncommitted(), &bucket).await;
    lake.put("main", "raw/later", "mine").await;
    assert_refused(&lake.done(&uncommitted(), &bucket).await, "raw/later");
}

#[tokio::test]
async fn uncommitted_changes_whose_data_stays_do_not_stop_an_import() {
    let lake = Lake::with_layers().await;
    lake.done(&uncommitted(), &Arc::new(Bucket::filled(1, 1))).await;
    lake.put("main", "raw/deleted", "1").await;
    lake.put("main", "raw/labelled", "1").await;
    lake.commit("main").await;
    lake.delete("main", "raw/deleted").await;
    let committed = stat_object(&lake.catalog, &SystemScope, &repo(), &expr("main"), &path("raw/labelled"))
        .await
        .unwrap()
        .entry;
    let labelled = Entry { metadata: [("label".into(), "cat".into())].into(), ..committed };
    // Release 0.6 did not record where a checksum came from.
    let of_old_import = Entry { address: "s3://bucket/in/00/001".to_owned(), ..entry("0-1") };
    let marker = Entry { size: 0, ..entry("marker") };
    for (at, entry) in [("raw/labelled", labelled), ("raw/00/001", of_old_import), ("raw/", marker)] {
        let put = StagedOperation::Put { path: path(at), entry, condition: Condition::Always };
        lake.stage("main", &[put]).await.unwrap();
    }
    for beside in ["raw", "raw0", "single2"] {
        lake.put("main", beside, "1").await;
    }
    for count in [3, 2] {
        let (before, bucket) = (lake.content("main").await, Arc::new(Bucket::filled(1, count)));
        lake.done(&uncommitted(), &bucket).await;
        assert_eq!(lake.content("main").await, imported(&before, &uncommitted().sources, &bucket));
    }
}

#[tokio::test]
async fn an_upload_that_arrives_before_the_import_is_published_stays() {
    for skipped in 0.. {
        let (lake, bucket) = (without_heartbeats().await, Arc::new(Bucket::filled(1, 2)));
        let id = lake.start(&uncommitted(), &bucket).await.unwrap();
        let other = lake.restarted();
        let (uploaded, mut was_uploaded) = futures::channel::oneshot::channel();
        let upload = async move {
            other.put("main", "raw/mine", "mine").await;
            uploaded.send(()).unwrap();
        };
        interrupt_after(&lake, skipped, Box::pin(upload));
        lake.run(id, &bucket).await.unwrap();
        if was_uploaded.try_recv().unwrap().is_none() {
            assert!(skipped > 1);
            break;
        }
        assert_eq!(
            lake.get("main", "raw/mine").await.as_deref(),
            Some("mine"),
            "after {skipped} transactions"
        );
    }
}
