//! A merged file is erased with the versions whose rows it has, and erased rows are not merged.

use braid_types::{Code, Reason};

use super::Lake;
use crate::lake::{create_branch, lake as repository, path, reference};
use crate::process::merged_files::{FILE, diverge, merge_by_id, stat_file};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_merged_file_goes_with_a_side_and_is_not_made_again() {
    let lake = Lake::start().await;
    let client = &lake.grpc;
    diverge(client, "side", ["id,note\n1,first\n", "id,note\n1,first one\n", "id,note\n1,first\n2,hush\n"])
        .await;
    create_branch(client, "again", "main").await;
    merge_by_id(client, "side", "main").await.unwrap();
    let leak = stat_file(client, "side").await.checksum;
    let ended = lake.run(&format!("erase lake --checksum {leak} --reason leak --yes"));

    let error = client.get_download_url(&repository(), &reference("main"), &path(FILE)).await.unwrap_err();
    assert_eq!(error.reason(), Some(Reason::Erased), "{error} {ended:?}");
    let error = merge_by_id(client, "side", "again").await.unwrap_err();
    assert!(error.code() == Code::MergeConflict && error.message().contains("was erased"), "{error}");
}
