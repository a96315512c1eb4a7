//! The releases' data on the PostgreSQL in `BRAID_TEST_POSTGRES`, each in a schema of its own. `make test-postgres-releases` starts one.

use std::path::Path;
use std::process::Command;

use super::{binary, opens_whole_after_kills, restores_whole, unpack};

fn database() -> String {
    std::env::var("BRAID_TEST_POSTGRES").expect("BRAID_TEST_POSTGRES")
}

fn url_of_schema(name: &str) -> String {
    format!("{}?schema={}", database(), name.replace(['-', '.'], "_"))
}

/// A move keeps the data format, so the upgrade takes place on PostgreSQL.
async fn folder_and_backup_open_whole(name: &str, format: u32) {
    let (unpacked, url) = (unpack(name), url_of_schema(name));
    binary::run(&["kv", "move", "--from", unpacked.path().join("data").to_str().unwrap(), "--to", &url], &[])
        .ok();
    opens_whole_after_kills(unpacked.path(), format, &["--kv", &url]).await;
    if format >= 3 {
        restores_whole(name, format, Some(&url_of_schema(&format!("{name}_backup")))).await;
    }
}

macro_rules! on_postgres {
    ($($test:ident: $name:literal, $format:literal;)*) => {$(
        #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
        #[ignore = "needs PostgreSQL: make test-postgres-releases"]
        async fn $test() {
            Box::pin(folder_and_backup_open_whole($name, $format)).await;
        }
    )*};
}

on_postgres! {
    format_1_opens_whole: "format-1", 1;
    format_2_opens_whole: "format-2", 2;
    format_3_opens_whole: "format-3", 3;
    format_4_opens_whole: "format-4", 4;
    format_5_opens_whole: "format-5", 5;
    release_0_6_opens_whole: "release-0.6", 5;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test-postgres-releases"]
async fn schema_1_of_release_0_6_and_its_backup_open_whole() {
    let name = "release-0.6-postgres";
    let (unpacked, url) = (unpack(name), database());
    let psql = Path::new(&std::env::var("POSTGRES_BIN").expect("POSTGRES_BIN")).join("psql");
    let dump = unpacked.path().join("postgres.sql");
    let loaded =
        Command::new(&psql).args(["-Xq", "-v", "ON_ERROR_STOP=1", &url, "--file"]).arg(dump).output().unwrap();
    assert!(loaded.status.success(), "{loaded:?}");
    Box::pin(opens_whole_after_kills(unpacked.path(), 5, &["--kv", &url])).await;
    let version = Command::new(&psql).args(["-XAt", &url, "--command", "select version from braid.head"]).output().unwrap();
    assert_eq!(version.stdout, b"2\n");
    Box::pin(restores_whole(name, 5, Some(&url_of_schema(name)))).await;
}
