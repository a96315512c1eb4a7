//! The releases' data on the PostgreSQL in `BRAID_TEST_POSTGRES`, each in a schema of its own. `make test-postgres-releases` starts one.

use std::path::Path;
use std::process::Command;

use super::{
    Upgraded, all_works, answers_as_before, binary, opens_whole_after_kills, restores_whole, unpack,
};

fn database() -> String {
    std::env::var("BRAID_TEST_POSTGRES").expect("BRAID_TEST_POSTGRES")
}

fn url_of_schema(name: &str) -> String {
    format!("{}?schema={}", database(), name.replace(['-', '.'], "_"))
}

fn psql(options: &[&str]) -> String {
    let program = Path::new(&std::env::var("POSTGRES_BIN").expect("POSTGRES_BIN")).join("psql");
    let ended = Command::new(program)
        .args(["-XqAt", "-v", "ON_ERROR_STOP=1", &database()])
        .args(options)
        .output()
        .unwrap();
    assert!(ended.status.success(), "{ended:?}");
    String::from_utf8(ended.stdout).unwrap()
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
    psql(&["--file", unpacked.path().join("postgres.sql").to_str().unwrap()]);
    Box::pin(opens_whole_after_kills(unpacked.path(), 5, &["--kv", &url])).await;
    assert_eq!(psql(&["--command", "select version from braid.head"]), "2\n");
    Box::pin(restores_whole(name, 5, Some(&url_of_schema(name)))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test-postgres-releases"]
async fn schema_2_opens_whole() {
    let (unpacked, schema) = (unpack("format-6-postgres"), "schema_2");
    let dump = unpacked.path().join("postgres.sql");
    std::fs::write(&dump, std::fs::read_to_string(&dump).unwrap().replace("braid", schema)).unwrap();
    psql(&["--file", dump.to_str().unwrap()]);
    let current = Upgraded::open_with(unpacked.path(), &["--kv", &url_of_schema(schema)]).await;
    Box::pin(answers_as_before(&current)).await;
    // A loaded dump is a copy.
    current.run("backup take-over --yes").ok();
    Box::pin(all_works(&current, 6)).await;
}
