//! A branch as a file system, through gRPC, and what its data costs.

use std::sync::Arc;

use braid_client::{
    CountFiles, CreateFile, DeletePath, FileCounts, GetFileStatus, Link, ListDirectory, MakeDirectory,
    PrepareAppend, PrepareCopy, PresignFile, RenamePath,
};
use braid_metadata::{
    Caller, FileAddress, FilesRequests, Rewrite, Settings, WriteFile, rewrite_file, write_file,
};
use braid_objects::{Counted, SingleStore};
use braid_types::{Code, FilePath, Reason, RenameMode};
use bytes::Bytes;
use futures::TryStreamExt;

use super::support::*;

fn file(text: &str) -> FilePath {
    FilePath::new(text).unwrap()
}

#[tokio::test]
async fn files_and_directories_are_made_listed_renamed_and_deleted() {
    let (node, client) = Node::with_lake().await;
    let create = async |at: &str, parents| {
        let link = Link { if_absent: true, ..node.uploaded(&client, &main_branch(), at, "data").await };
        client.create_file(CreateFile::new(lake(), main_branch(), link, parents)).await
    };
    assert_eq!(code(create("a/f", false).await), Code::ObjectNotFound);
    create("a/f", true).await.unwrap();
    assert_eq!(code(create("a/f", true).await), Code::DestinationExists);
    assert_eq!(code(create("a/g/", true).await), Code::UploadMismatch);
    assert_eq!(create("a/f/g", true).await.unwrap_err().reason(), Some(Reason::ParentNotDirectory));
    client.make_directory(MakeDirectory::new(lake(), main_branch(), file("b/c"))).await.unwrap();
    client
        .rename_path(RenamePath::new(lake(), main_branch(), file("a"), file("b"), RenameMode::IntoDirectory))
        .await
        .unwrap();

    let listed = client.list_directory(ListDirectory::new(lake(), reference("main"), file("b"), ""));
    assert_eq!(listed.map_ok(|entry| entry.path).try_collect::<Vec<_>>().await.unwrap(), ["b/a", "b/c"]);
    let counts = client.count_files(CountFiles::new(lake(), reference("main"), file("b"))).await.unwrap();
    assert_eq!(counts, FileCounts::new(1_u64, 3_u64, 4_u64));
    for existed in [true, false] {
        assert_eq!(
            client.delete_path(DeletePath::new(lake(), main_branch(), file("b/a/f"), false)).await,
            Ok(existed)
        );
    }
    assert!(
        client
            .get_file_status(GetFileStatus::new(lake(), reference("main"), file("b/a")))
            .await
            .unwrap()
            .directory
    );
}

#[tokio::test]
async fn a_directory_is_listed_up_to_a_limit_and_with_the_objects_of_its_files() {
    let (node, client) = Node::with_lake().await;
    for at in ["a/", "a.txt", "b"] {
        node.write(&client, &main_branch(), at, "data").await;
    }
    let object = client.stat_object(&lake(), &reference("main"), &path("a.txt")).await.unwrap();
    for with_objects in [false, true] {
        let mut request = ListDirectory::new(lake(), reference("main"), file(""), "");
        (request.limit, request.with_objects) = (2, with_objects);
        let listed: Vec<_> =
            client.list_directory(request).map_ok(|entry| entry.object).try_collect().await.unwrap();
        assert_eq!(listed, [None, with_objects.then(|| object.clone())]);
    }
}

#[tokio::test]
async fn an_unstaged_upload_is_read_only_under_its_own_path() {
    let (node, client) = Node::with_lake().await;
    let link = node.uploaded(&client, &main_branch(), "secret", "data").await;
    let presign = |at, seconds| {
        let mut request = PresignFile::new(lake(), reference("main"), path(at));
        (request.upload, request.lifetime_seconds) = (Some(link.clone()), Some(seconds));
        client.presign_file(request)
    };
    assert_eq!(presign("secret", 900).await.unwrap().object.entry.size, 4);
    assert_eq!(code(presign("secret", 901).await), Code::LimitExceeded);
    assert_eq!(code(presign("public", 900).await), Code::InvalidIntent);
}

#[tokio::test]
async fn a_prepared_append_replaces_only_the_version_that_it_extends() {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "log", "old").await;
    let tail = node.uploaded(&client, &main_branch(), "log", "er").await;
    let prepare = |link: Link| client.prepare_append(PrepareAppend::new(lake(), main_branch(), link));
    assert_eq!(
        code(prepare(Link { if_generation: Some(1), ..tail.clone() }).await),
        Code::PreconditionFailed
    );
    let (first, second) = (prepare(tail.clone()).await.unwrap(), prepare(tail).await.unwrap());
    let stage = |link| client.create_file(CreateFile::new(lake(), main_branch(), link, true));
    assert_eq!(stage(first).await.unwrap().entry.size, 5);
    assert_eq!(code(stage(second).await), Code::PreconditionFailed);
}

#[tokio::test]
async fn a_prepared_copy_has_an_address_of_its_own_and_is_for_one_path() {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "original", &"data".repeat(10_000)).await;
    let prepare = |source: &str| {
        client.prepare_copy(PrepareCopy::new(
            lake(),
            reference("main"),
            path(source),
            main_branch(),
            path("copy"),
        ))
    };
    assert_eq!(code(prepare("absent").await), Code::ObjectNotFound);
    let link = prepare("original").await.unwrap();
    let stat = async |at: &str| client.stat_object(&lake(), &reference("main"), &path(at)).await;
    assert_eq!(code(stat("copy").await), Code::ObjectNotFound);
    let elsewhere = Link { path: path("other"), ..link.clone() };
    assert_eq!(code(client.link_upload(&lake(), &main_branch(), elsewhere).await), Code::InvalidIntent);
    let copy = client.link_upload(&lake(), &main_branch(), link).await.unwrap().entry;
    let original = stat("original").await.unwrap().entry;
    assert_eq!((copy.size, copy.checksum), (original.size, original.checksum));
    assert_ne!(copy.address, original.address);
}

#[tokio::test]
async fn only_the_new_bytes_of_a_large_file_pass_through_and_markers_share_one_write() {
    let installation = Installation::new();
    let store = Counted::new(installation.objects.clone());
    let counters = store.counters();
    let installation = installation.with_stores(Arc::new(SingleStore::new(Arc::new(store))));
    let node = installation.start(Settings::default()).await;
    create_lake(&node.client()).await;
    let (service, caller) =
        (metadata(&installation, Settings::default()).await.service(), Caller::new(ada()));
    let at = FileAddress { repository: lake(), branch: main_branch(), path: file("f") };
    let request = WriteFile { at: at.clone(), overwrite: false, parents: false, attributes: [].into() };
    write_file(&service, &caller, request, Bytes::from(vec![1; 5 << 20]).into()).await.unwrap();

    let before = counters.counts();
    rewrite_file(&service, &caller, at, Rewrite::Append(Bytes::from("new").into()), "").await.unwrap();
    let cost = counters.counts().since(&before);
    assert_eq!((cost.read, cost.written), (0, 3));

    let before = counters.counts();
    for name in ["a", "b", "c"] {
        service.make_directory(&caller, MakeDirectory::new(lake(), main_branch(), file(name))).await.unwrap();
    }
    assert_eq!(counters.counts().since(&before).requests(), 0);
}

#[tokio::test]
async fn a_parent_of_ones_own_path_gives_the_same_answers_whatever_is_hidden_in_it() {
    let (node, client) = Node::with_lake().await;
    let bo = super::ref_guards::user(&node, "bo", &[["writer", "", "teams/ml/"]]).await;
    for hidden in ["elsewhere", "teams/hr/a", "teams"] {
        node.write(&client, &main_branch(), hidden, "data").await;
        let make = |path| bo.make_directory(MakeDirectory::new(lake(), main_branch(), file(path)));
        make("teams").await.unwrap();
        let rename =
            RenamePath::new(lake(), main_branch(), file("teams"), file("teams/ml/a"), RenameMode::Replace);
        let codes = [
            code(make("teams/hr").await),
            code(bo.delete_path(DeletePath::new(lake(), main_branch(), file("teams"), true)).await),
            code(bo.rename_path(rename).await),
        ];
        assert_eq!(codes, [Code::PermissionDenied; 3], "{hidden}");
    }
}
