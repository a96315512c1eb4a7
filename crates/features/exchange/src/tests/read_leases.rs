//! Reads under a lease while their repository is deleted or restored.

use braid_catalog::testing::lake::*;
use braid_catalog::testing::read_leases::{LEASE, committed, leasing, read, rewrite_row};
use braid_catalog::{delete_repository, get_repository};
use braid_types::Code;
use tokio::time::sleep;

use crate::testing::refs_dump::{dumped, made_again, request, restored};

#[tokio::test(start_paused = true)]
async fn no_process_reads_a_deleted_repository_even_if_its_suspension_was_lost() {
    for is_lost in [false, true] {
        let (lake, id) = committed().await;
        let (reader, refs) = (leasing(&lake), ["main", "v1", &id]);
        let reads = async {
            sleep(LEASE * 9 / 10).await;
            if is_lost {
                rewrite_row(&reader, |row| row.lease_suspension = None).await;
            }
            for at in refs {
                read(&reader, at).await.unwrap();
            }
        };
        tokio::join!(made_again(&lake), reads);
        for (at, code) in refs.into_iter().zip([Code::ObjectNotFound, Code::RefNotFound, Code::RefNotFound]) {
            assert_eq!(read(&reader, at).await, Err(code), "{at}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_deletion_that_waits_spares_a_new_repository_with_the_name() {
    let (lake, _) = committed().await;
    let late = async {
        sleep(LEASE / 2).await;
        delete_repository(&leasing(&lake).catalog, &repo(), &lake.by()).await
    };
    assert_eq!(tokio::join!(made_again(&lake), late).1.unwrap_err().code(), Code::RepositoryNotFound);
    assert_eq!(get_repository(&lake.catalog, &repo()).await.unwrap().lease_suspension, None);
}

#[tokio::test(start_paused = true)]
async fn a_restore_into_an_empty_repository_is_seen_at_once() {
    let (lake, _) = committed().await;
    dumped(&lake).await;
    made_again(&lake).await;
    let (reader, first) = (leasing(&lake), lake.branch_head("main").await.to_hex());
    for at in ["main", &first] {
        assert_eq!(read(&reader, at).await, Err(Code::ObjectNotFound));
    }
    restored(&lake, request(None)).await.unwrap();
    assert_eq!([read(&reader, "main").await, read(&reader, &first).await], [Ok(()), Err(Code::RefNotFound)]);
}
