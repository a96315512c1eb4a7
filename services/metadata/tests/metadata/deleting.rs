//! Deleting a repository with its data.

use std::collections::BTreeMap;

use braid_client::{
    Client, CreateRepository, DeleteRepository, DeleteRepositoryData, LinkObject, RepositoryDataProgress,
};
use braid_objects::{MAX_PAGE, ObjectStore, PutOptions};
use braid_types::{Code, Error};
use futures::TryStreamExt;

use super::support::*;

async fn delete_data(client: &Client) -> Result<RepositoryDataProgress, Error> {
    let deletion = client.delete_repository_data(DeleteRepositoryData::new(lake()));
    deletion.try_fold(RepositoryDataProgress::default(), async |_, progress| Ok(progress)).await
}

#[tokio::test]
async fn data_and_trees_go_and_what_others_put_there_stays() {
    let (node, client) = Node::with_lake().await;
    let objects = &node.installation.objects;
    let namespace = client.get_repository(&lake()).await.unwrap().storage_namespace;
    let bucket = namespace.strip_prefix("s3://").unwrap();
    let others = ["-b/data/a", "/data/2024/a", "/notes"].map(|key| format!("{bucket}{key}"));
    for key in &others {
        objects.put(key, "x".into(), PutOptions::default()).await.unwrap();
    }
    node.write(&client, &main_branch(), "a", "1").await;
    commit(&client, &main_branch(), "one").await.unwrap();
    node.write(&client, &main_branch(), "b", "22").await;
    let found: Vec<_> = client.measure_repository_data(&lake()).try_collect().await.unwrap();
    let deleted = delete_data(&client).await.unwrap();
    // The data of two objects, a range and a metarange.
    assert_eq!((deleted.objects, Some(&deleted)), (4, found.last()));
    client.delete_repository(DeleteRepository::new(lake())).await.unwrap();
    let left = objects.list("", None, MAX_PAGE).await.unwrap().items;
    assert_eq!(left.into_iter().map(|object| object.key).collect::<Vec<_>>(), others);
}

#[tokio::test]
async fn data_that_another_repository_links_to_is_not_deleted() {
    let (node, client) = Node::with_lake().await;
    let (name, storage_namespace, default_branch) = (repository("second"), None, None);
    client.create_repository(CreateRepository { name, storage_namespace, default_branch }).await.unwrap();
    node.write(&client, &main_branch(), "a", "data").await;
    let link = LinkObject {
        repository: repository("second"),
        branch: main_branch(),
        path: path("theirs"),
        physical_address: entry(&client, "main", "a").await.address,
        checksum: "c".into(),
        size: 4,
        content_type: String::new(),
        metadata: BTreeMap::new(),
        mtime: None,
        if_absent: false,
        if_etag: None,
    };
    client.link_object(link).await.unwrap();
    let error = delete_data(&client).await.unwrap_err();
    assert_eq!(error.code(), Code::PreconditionFailed);
    assert!(error.message().contains("'second'") && error.message().contains("'theirs'"), "{error}");
    assert_eq!(paths(&client, "main").await, ["a"]);
}
