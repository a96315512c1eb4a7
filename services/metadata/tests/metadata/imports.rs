//! Imports of objects that are in the bucket already, through gRPC.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::SystemScope;
use braid_client::{
    Client, Grant, Import, ImportCommit, ImportSource, ImportSourceKind, ImportStatus, StartImport,
    StartInventoryImport,
};
use braid_feature_exchange::insert_import;
use braid_metadata::Settings;
use braid_objects::{InternalKey, LocalBuckets, LocalStore, PutOptions, SingleStore, StorageUri, StoreSet};
use braid_types::{Code, ImportId, SystemClock};
use futures::TryStreamExt;

use super::held_store::{Held, Seen};
use super::rights::bo;
use super::support::*;

fn source(kind: ImportSourceKind, uri: &str, destination: &str) -> ImportSource {
    ImportSource { kind, uri: uri.to_owned(), destination: destination.to_owned() }
}

pub(super) fn prefix_of(uri: &str, destination: &str) -> ImportSource {
    source(ImportSourceKind::Prefix, uri, destination)
}

fn import(sources: Vec<ImportSource>, message: Option<&str>) -> StartImport {
    let commit =
        message.map(|message| ImportCommit { message: message.to_owned(), ..ImportCommit::default() });
    StartImport { repository: lake(), branch: main_branch(), sources, commit, allow_empty: false }
}

/// Objects `raw/0` and so on in the bucket `theirs`.
async fn fill(node: &Node, count: usize) {
    let bucket: StorageUri = "s3://theirs".parse().unwrap();
    let store = node.installation.stores.open(&bucket).unwrap();
    for at in 0..count {
        let body = format!("data {at}");
        store.put(&format!("raw/{at}"), body.into(), PutOptions::default()).await.unwrap();
    }
}

pub(super) async fn ended(client: &Client, mut import: Import) -> Import {
    while import.status == ImportStatus::Running {
        tokio::task::yield_now().await;
        import = client.get_import(&lake(), import.id).await.unwrap();
    }
    import
}

#[tokio::test]
async fn objects_of_another_bucket_are_read_where_they_are() {
    let (node, client) = Node::with_lake().await;
    fill(&node, 30).await;
    let sources = vec![
        prefix_of("s3://theirs/raw/1", "ones/"),
        source(ImportSourceKind::Object, "s3://theirs/raw/7", "seven"),
    ];
    let started = client.start_import(import(sources, Some("imported"))).await.unwrap();
    let import = ended(&client, started).await;
    assert_eq!((import.status, import.objects), (ImportStatus::Finished, 12), "{import:?}");
    let commit = client.get_commit(&lake(), &reference("main")).await.unwrap();
    assert_eq!((Some(commit.id), commit.commit.message.as_str()), (import.commit_id, "imported"));
    let found = client.stat_object(&lake(), &reference("main"), &path("ones/13")).await.unwrap();
    assert_eq!((found.entry.address.as_str(), found.entry.size), ("s3://theirs/raw/13", 7));
    assert!(client.stat_object(&lake(), &reference("main"), &path("seven")).await.is_ok());
    let listed: Vec<_> = client.imports(&lake()).try_collect().await.unwrap();
    assert_eq!(listed, std::slice::from_ref(&import));
    assert_eq!(code(client.cancel_import(&lake(), import.id).await), Code::ImportOver);
    let other = ImportId::from_bytes([7; 16]);
    assert_eq!(code(client.get_import(&lake(), other).await), Code::ImportNotFound);
}

#[tokio::test]
async fn the_name_of_a_directory_is_refused_if_it_also_matches_a_neighbour() {
    for neighbour in ["raw-private/people", "raw.csv", "raw0", "raws/1"] {
        let (node, client) = Node::with_lake().await;
        fill(&node, 2).await;
        let store = node.installation.stores.open(&"s3://theirs".parse().unwrap()).unwrap();
        let start = |uri| client.start_import(import(vec![prefix_of(uri, "a/")], None));
        store.put("raw", "its own name".into(), PutOptions::default()).await.unwrap();
        assert_eq!(ended(&client, start("s3://theirs/raw").await.unwrap()).await.objects, 3);

        store.put(neighbour, "other".into(), PutOptions::default()).await.unwrap();
        let refused = start("s3://theirs/raw").await.unwrap_err();
        assert_eq!(refused.code(), Code::InvalidArgument);
        assert!(refused.message().contains(&format!("also 's3://theirs/{neighbour}'")), "{refused}");
        let source = prefix_of("s3://theirs/raw", "a/");
        let by_inventory =
            StartInventoryImport::new(lake(), main_branch(), "s3://reports/manifest.json".into(), source);
        assert_eq!(
            client.start_inventory_import(by_inventory).await.unwrap_err().message(),
            refused.message()
        );
        for (uri, objects) in [("s3://theirs/raw/", 2), ("s3://theirs/ra", 4)] {
            assert_eq!(ended(&client, start(uri).await.unwrap()).await.objects, objects, "{uri}");
        }
    }
}

#[tokio::test]
async fn sources_that_cannot_be_imported_are_refused_by_name() {
    let (_node, client) = Node::with_lake().await;
    let own = client.get_repository(&lake()).await.unwrap().storage_namespace;
    let own = own.trim_end_matches('/');
    for (uri, rule) in [
        (format!("{own}/data/"), "own storage namespace"),
        (own.rsplit_once('/').unwrap().0.to_owned() + "/", "own storage namespace"),
        ("gs://theirs/raw/".to_owned(), "not in a storage that this server reaches"),
        ("s3://a/raw/".to_owned(), "3 to 63"),
    ] {
        let refused = client.start_import(import(vec![prefix_of(&uri, "a/")], None)).await.unwrap_err();
        assert_eq!(refused.code(), Code::InvalidArgument);
        assert!(refused.message().contains(&uri) && refused.message().contains(rule), "{refused}");
    }
    let object = source(ImportSourceKind::Object, "s3://theirs/", "a");
    let refused = client.start_import(import(vec![object], None)).await.unwrap_err();
    assert!(refused.message().contains("names no object"), "{refused}");
}

#[tokio::test]
async fn a_prefix_without_objects_is_named_and_empties_a_directory_only_if_that_is_allowed() {
    let (node, client) = Node::with_lake().await;
    fill(&node, 3).await;
    node.write(&client, &main_branch(), "a/old", "x").await;
    commit(&client, &main_branch(), "old").await.unwrap();
    let misspelt = import(vec![prefix_of("s3://theirs/wra/", "a/")], None);
    let failed = ended(&client, client.start_import(misspelt.clone()).await.unwrap()).await;
    let why = (failed.error_code.as_deref(), failed.error_message.as_deref());
    let message = "no object has the prefix 's3://theirs/wra/': nothing was changed";
    assert_eq!(why, (Some("nothing_to_import"), Some(message)));
    assert!(client.stat_object(&lake(), &reference("main"), &path("a/old")).await.is_ok());

    let allowed = client.start_import(StartImport { allow_empty: true, ..misspelt }).await.unwrap();
    let emptied = ended(&client, allowed).await;
    assert_eq!((emptied.objects, emptied.replaced_objects), (0, Some(1)), "{emptied:?}");
    let stat = client.stat_object(&lake(), &reference("main"), &path("a/old")).await;
    assert_eq!(code(stat), Code::ObjectNotFound);
    // A bare bucket name means the whole bucket.
    let whole = client.start_import(import(vec![prefix_of("s3://theirs", "a/")], None)).await.unwrap();
    let whole = ended(&client, whole).await;
    assert_eq!((whole.objects, whole.replaced_objects), (3, Some(0)), "{whole:?}");
}

#[tokio::test]
async fn a_server_with_its_data_in_a_folder_says_what_it_needs_to_import_from_a_bucket() {
    let folder = tempfile::tempdir().unwrap();
    let store = LocalStore::open(folder.path(), Arc::new(SystemClock)).unwrap();
    let key = InternalKey { access_key_id: "internal".to_owned(), secret: "secret".to_owned() };
    let own = Arc::new(LocalBuckets::new(store, "http://127.0.0.1:1", &key));
    let installation = Installation::new().with_stores(Arc::new(StoreSet::new(Some(own), None)));
    let node = installation.start(Settings::default()).await;
    let client = node.client();
    create_lake(&client).await;
    let refused = client.start_import(import(vec![prefix_of("s3://theirs/raw/", "a/")], None)).await;
    let message = refused.unwrap_err().message().to_owned();
    assert!(message.contains("'s3://theirs': start it with --storage"), "{message}");
}

#[tokio::test]
async fn an_import_that_fails_says_why_and_the_branch_stays() {
    let (node, client) = Node::with_lake().await;
    fill(&node, 3).await;
    node.write(&client, &main_branch(), "staged", "x").await;
    let started = client.start_import(import(vec![prefix_of("s3://theirs/raw/", "a/")], Some("m"))).await;
    let failed = ended(&client, started.unwrap()).await;
    assert_eq!((failed.status, failed.error_code.as_deref()), (ImportStatus::Failed, Some("dirty_branch")));
    assert!(failed.error_message.unwrap().contains("'main' has uncommitted changes"));
    let stat = client.stat_object(&lake(), &reference("main"), &path("a/1")).await;
    assert_eq!(code(stat), Code::ObjectNotFound);
    // Without a commit, the import is added next to the existing objects.
    let started = client.start_import(import(vec![prefix_of("s3://theirs/raw/", "a/")], None)).await;
    assert_eq!(ended(&client, started.unwrap()).await.status, ImportStatus::Finished);
    assert!(client.stat_object(&lake(), &reference("main"), &path("a/1")).await.is_ok());
}

/// A node resumes an import that a lost node began.
#[tokio::test]
async fn a_node_takes_over_what_nobody_does() {
    let (node, client) = Node::with_lake().await;
    fill(&node, 3).await;
    let catalog = metadata(&node.installation, Settings::default()).await;
    let source =
        braid_catalog::ImportSource::Prefix { uri: "s3://theirs/raw/".into(), destination: prefix("a/") };
    let request = braid_feature_exchange::ImportRequest {
        branch: main_branch(),
        sources: vec![source],
        commit: None,
        allow_empty: false,
        inventory: None,
    };
    let by = braid_catalog::RequestContext {
        principal: "ada".to_owned(),
        request: braid_types::RequestId::new("r1").unwrap(),
        user_id: None,
        id_use: None,
    };
    let store = catalog.import_store();
    let id = insert_import(catalog.catalog(), &SystemScope, &lake(), &request, store, &by).await.unwrap();
    let settings = Settings { import_interval: Duration::from_millis(10), ..Settings::default() };
    let _other = node.installation.start(settings).await;
    let import = client.get_import(&lake(), id).await.unwrap();
    assert_eq!(ended(&client, import).await.status, ImportStatus::Finished);
}

#[tokio::test]
async fn the_slow_imports_of_one_user_leave_a_place_to_another() {
    let installation = Installation::new();
    let (held, mut seen) = Held::new(installation.objects.clone());
    let node =
        installation.with_stores(Arc::new(SingleStore::new(held.clone()))).start(Settings::default()).await;
    let client = node.client();
    create_lake(&client).await;
    fill(&node, 1).await;
    let bo = bo(&node, Grant::new("admin", "", "", "")).await;
    held.heads.close();
    for _ in 0..5 {
        let slow = source(ImportSourceKind::Object, "s3://theirs/raw/0", "slow");
        bo.start_import(import(vec![slow], None)).await.unwrap();
    }
    for _ in 0..4 {
        assert_eq!(seen.recv().await, Some(Seen::Asked));
    }
    assert!(seen.is_empty(), "the fifth waits");
    let other = source(ImportSourceKind::Object, "s3://theirs/raw/0", "other");
    client.start_import(import(vec![other], None)).await.unwrap();
    assert_eq!(tokio::time::timeout(Duration::from_secs(60), seen.recv()).await, Ok(Some(Seen::Asked)));
}
