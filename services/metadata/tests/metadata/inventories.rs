//! Imports from an S3 Inventory, through gRPC.

use std::io::Write;
use std::sync::Arc;

use braid_client::{AttachPolicy, Client, CreatePolicy, Import, ImportStatus, StartInventoryImport, Subject};
use braid_objects::{ObjectStore, PutOptions, StorageUri};
use braid_types::Code;
use flate2::write::GzEncoder;
use md5::{Digest, Md5};
use serde_json::{Value, json};

use super::imports::{ended, prefix_of};
use super::rights::bo_denied;
use super::support::*;

const MANIFEST: &str = "s3://reports/daily/today/manifest.json";

fn row(key: &str) -> String {
    format!("\"theirs\",\"{key}\",\"1\",\"2026-01-01T00:00:00.000Z\",\"e\"\n")
}

fn md5(content: &[u8]) -> String {
    hex::encode(Md5::digest(content))
}

/// The bucket with the inventory.
struct Reports(Arc<dyn ObjectStore>);

impl Reports {
    fn of(node: &Node) -> Self {
        Self(node.installation.stores.open(&"s3://reports".parse::<StorageUri>().unwrap()).unwrap())
    }

    async fn put(&self, key: &str, content: Vec<u8>) {
        self.0.put(key, content.into(), PutOptions::default()).await.unwrap();
    }

    /// Writes a file, and returns a manifest for it.
    async fn write_rows(&self, key: &str, rows: &str) -> Value {
        let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
        encoder.write_all(rows.as_bytes()).unwrap();
        let content = encoder.finish().unwrap();
        let file = json!({"key": key, "size": content.len(), "MD5checksum": md5(&content)});
        self.put(key, content).await;
        json!({
            "sourceBucket": "theirs", "version": "2016-11-30", "fileFormat": "CSV", "files": [file],
            "fileSchema": "Bucket, Key, Size, LastModifiedDate, ETag",
        })
    }

    async fn publish(&self, manifest: &Value) {
        let json = manifest.to_string().into_bytes();
        self.put("daily/today/manifest.checksum", md5(&json).into_bytes()).await;
        self.put("daily/today/manifest.json", json).await;
    }
}

fn request(manifest: &str) -> StartInventoryImport {
    StartInventoryImport::new(lake(), main_branch(), manifest.to_owned(), prefix_of("s3://theirs/raw/", "a/"))
}

async fn import(client: &Client) -> Import {
    ended(client, client.start_inventory_import(request(MANIFEST)).await.unwrap()).await
}

#[tokio::test]
async fn only_the_rows_that_a_listing_would_show_are_imported() {
    let (node, client) = Node::with_lake().await;
    let reports = Reports::of(&node);
    let rows = ["raw/z", "secret/a", "raw/", "raw/_braid_audit/1", "raw/a+b"].map(row).concat();
    reports.publish(&reports.write_rows("daily/data/1.csv.gz", &rows).await).await;
    let import = import(&client).await;
    assert_eq!((import.status, import.objects), (ImportStatus::Finished, 2), "{import:?}");
    let found = client.stat_object(&lake(), &reference("main"), &path("a/a b")).await.unwrap();
    assert_eq!(found.entry.address, "s3://theirs/raw/a b");
}

#[tokio::test]
async fn a_damaged_or_incomplete_inventory_is_refused_and_changes_nothing() {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "a/old", "x").await;
    let reports = Reports::of(&node);
    let refused = async |reason: &str| {
        let import = import(&client).await;
        assert_eq!(import.error_code.as_deref(), Some("invalid_argument"), "{reason}: {import:?}");
        assert!(import.error_message.as_ref().unwrap().contains(reason), "{reason}: {import:?}");
        assert!(client.stat_object(&lake(), &reference("main"), &path("a/old")).await.is_ok());
    };
    refused("manifest.json' is refused").await;
    let intact = reports.write_rows("daily/data/1.csv.gz", &row("raw/a")).await;
    reports.put("daily/today/manifest.json", intact.to_string().into_bytes()).await;
    refused("manifest.checksum' is refused").await;
    reports.put("daily/today/manifest.checksum", md5(b"").into_bytes()).await;
    refused("not the one in manifest.checksum").await;
    reports.write_rows("other/1.csv.gz", &row("raw/a")).await;
    for (field, value, reason) in [
        ("/fileFormat", json!("ORC"), "'ORC'"),
        ("/sourceBucket", json!("others"), "'others'"),
        ("/files/0/key", json!("daily/data/2.csv.gz"), "incomplete"),
        ("/files/0/key", json!("other/1.csv.gz"), "not one of"),
        ("/files/0/key", json!("daily/../other/1.csv.gz"), "not one of"),
        ("/files/0/key", json!("daily/_braid_audit/1"), "not one of"),
        ("/files/0/size", json!(5), "says 5"),
        ("/files/0/MD5checksum", json!(md5(b"")), "MD5"),
    ] {
        let mut manifest = intact.clone();
        *manifest.pointer_mut(field).unwrap() = value;
        reports.publish(&manifest).await;
        refused(reason).await;
    }
    for (last, reason) in [
        (row("raw/%2E%2E/secret"), "segment"),
        (row("raw/b").replace("theirs", "others"), "'others'"),
        ("\"theirs\",\"raw/".to_owned(), "line 2"),
    ] {
        reports.publish(&reports.write_rows("daily/data/1.csv.gz", &(row("raw/a") + &last)).await).await;
        refused(reason).await;
    }
}

#[tokio::test]
async fn an_inventory_may_lack_only_objects_that_are_newer_than_it() {
    let (node, client) = Node::with_lake().await;
    let theirs = node.installation.stores.open(&"s3://theirs".parse::<StorageUri>().unwrap()).unwrap();
    theirs.put("raw/other", "x".into(), PutOptions::default()).await.unwrap();
    let written = theirs.head("raw/other").await.unwrap().last_modified;
    let reports = Reports::of(&node);
    let mut manifest = reports.write_rows("daily/data/1.csv.gz", &row("raw/filtered/a")).await;
    for (created, is_refused) in
        [(None, true), (Some(written / 1000), true), (Some(written + 1), true), (Some(written), false)]
    {
        manifest["creationTimestamp"] = json!(created.map(|seconds| format!("{seconds}000")));
        reports.publish(&manifest).await;
        let error = import(&client).await.error_message;
        assert_eq!(error.map(|error| error.contains("'s3://theirs/raw/other'")), is_refused.then_some(true));
    }
}

#[tokio::test]
async fn an_inventory_must_be_where_an_import_may_read() {
    let (_node, client) = Node::with_lake().await;
    let own = client.get_repository(&lake()).await.unwrap().storage_namespace;
    for (manifest, rule) in [
        (format!("{own}/a/b/manifest.json").as_str(), "own storage namespace"),
        ("s3://reports/_braid_audit/manifest.json", "audit log"),
        ("gs://reports/a/b/manifest.json", "not in a storage"),
        ("s3://reports/a/../manifest.json", "give the address"),
        ("s3://reports/daily/", "give the address"),
    ] {
        let refused = client.start_inventory_import(request(manifest)).await.unwrap_err();
        assert!(refused.message().contains(rule), "{refused}");
    }
}

#[tokio::test]
async fn the_caller_must_be_allowed_to_import_the_inventory_and_the_source() {
    for (denied, expected) in [
        ("s3://reports/daily/data/*", Some(Code::PermissionDenied)),
        ("s3://theirs/raw/secret", Some(Code::PermissionDenied)),
        ("s3://reports/other/*", None),
    ] {
        let (node, client) = Node::with_lake().await;
        let bo =
            bo_denied(&node, "fs:ImportFromStorage", &format!("arn:lakefs:fs:::namespace/{denied}")).await;
        let allow =
            json!({"statement": [super::contract::statement("allow", &["fs:ImportFromStorage"], "*")]});
        client.create_policy(CreatePolicy::new("import", allow.to_string())).await.unwrap();
        client.attach_policy(AttachPolicy::new(Subject::User("bo".into()), "import")).await.unwrap();
        let refusal = bo.start_inventory_import(request(MANIFEST)).await.err();
        assert_eq!(refusal.map(|error| error.code()), expected, "{denied}");
    }
}
