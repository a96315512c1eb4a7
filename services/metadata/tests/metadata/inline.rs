//! Validation of inline objects, and their copies in the object store.

use braid_catalog::{Folder, get_repository};
use braid_client::{Apply, ApplyOperation, DumpRefs, Link, Operation, UpdateOptions, UploadTarget, Warnings};
use braid_metadata::{Caller, Settings};
use braid_objects::MAX_PRESIGN_TTL;
use braid_types::{Code, RepositoryOptions, RequestId, inline};
use braid_wire::LinkUpload;
use futures::TryStreamExt;

use super::support::{Node, ada, code, lake, link, main_branch, metadata, path, reference, target};

const MD5_OF_A: &str = "0cc175b9c0f1b6a831c399e269772661";

#[tokio::test]
async fn inline_data_is_checked_and_its_copies_outlive_their_urls() {
    let (node, client) = Node::with_lake().await;
    let set_limit = |bytes| {
        client.update_options(UpdateOptions {
            repository: lake(),
            options: RepositoryOptions { inline_limit: Some(bytes), event_retention_days: None },
        })
    };
    let put = async |data: &str| {
        let upload = client
            .create_upload(&lake(), &main_branch(), UploadTarget { size: Some(1), ..target("a") })
            .await
            .unwrap();
        assert!(!upload.url.is_empty(), "who does not ask for inline objects gets a URL");
        client
            .link_upload(
                &lake(),
                &main_branch(),
                Link { intent: inline::address(data.as_bytes()), ..link(upload, MD5_OF_A, data) },
            )
            .await
    };
    assert_eq!([code(put("a").await), code(set_limit(1 << 20).await)], [Code::LimitExceeded; 2]);
    set_limit(1).await.unwrap();
    assert_eq!([code(put("ab").await), code(put("b").await)], [Code::LimitExceeded, Code::UploadMismatch]);
    put("a").await.unwrap();

    client.get_download_url(&lake(), &reference("main"), &path("a")).await.unwrap();
    let core = metadata(&node.installation, Settings::default()).await;
    let repository = get_repository(core.catalog(), &lake()).await.unwrap();
    for left in [1, 0] {
        node.installation.clock.advance(MAX_PRESIGN_TTL);
        core.delete_expired_inline_copies(&repository).await.unwrap();
        assert_eq!(
            core.storage()
                .files(&repository.storage_namespace, Folder::Inline)
                .unwrap()
                .list()
                .await
                .unwrap()
                .len(),
            left
        );
    }
}

#[tokio::test]
async fn the_retry_of_an_inline_link_succeeds_after_the_limit_was_lowered() {
    let (node, client) = Node::with_lake().await;
    let set_limit = |bytes| {
        let options = RepositoryOptions { inline_limit: Some(bytes), event_retention_days: None };
        client.update_options(UpdateOptions { repository: lake(), options })
    };
    set_limit(1).await.unwrap();
    let upload = client.create_upload(&lake(), &main_branch(), target("a")).await.unwrap();
    let link = Link { intent: inline::address(b"a"), ..link(upload, MD5_OF_A, "a") };
    let send = async |id: &str, is_apply: bool| {
        // A new process has not cached the former limit.
        let process = metadata(&node.installation, Settings::default()).await;
        let service = process.service();
        let mut caller = Caller::new(ada());
        caller.request_id = Some(RequestId::new(id).unwrap());
        let (repository, branch, link) = (lake(), main_branch(), link.clone());
        if is_apply {
            let operations = vec![ApplyOperation { repository, branch, operation: Operation::Put(link) }];
            service.apply(&caller, Apply { preconditions: Vec::new(), operations }).await.map(drop)
        } else {
            service.link_upload(&caller, LinkUpload { repository, branch, link }).await.map(drop)
        }
    };
    let requests = [("link", false), ("apply", true)];
    for (id, is_apply) in requests {
        send(id, is_apply).await.unwrap();
    }
    set_limit(0).await.unwrap();
    for (id, is_apply) in requests {
        send(id, is_apply).await.unwrap();
        assert_eq!(code(send("another", is_apply).await), Code::LimitExceeded);
    }
}

#[tokio::test]
async fn a_dump_warns_if_lakefs_may_meet_inline_objects() {
    let (_node, client) = Node::with_lake().await;
    let warnings = Warnings::default();
    let client = client.collecting_warnings(&warnings);
    for expected in [0, 1] {
        client.dump_refs(DumpRefs::new(lake())).try_collect::<Vec<_>>().await.unwrap();
        assert_eq!(warnings.take().len(), expected);
        let options = RepositoryOptions { inline_limit: Some(1), event_retention_days: None };
        client.update_options(UpdateOptions { repository: lake(), options }).await.unwrap();
    }
}
