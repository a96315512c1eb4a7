//! Validation of inline objects, and their copies in the object store.

use braid_catalog::Folder;
use braid_client::{Link, UpdateOptions, UploadTarget};
use braid_objects::MAX_PRESIGN_TTL;
use braid_types::{Code, RepositoryOptions, inline};

use super::support::{Node, code, lake, link, main_branch, metadata, path, reference, target};
use braid_metadata::Settings;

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
    let repository = core.catalog().repository(&lake()).await.unwrap();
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
