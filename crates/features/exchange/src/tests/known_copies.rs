//! The record of copies, which erasures follow, after a restore.

use braid_catalog::extend::{ErasedKey, copy_relatives};
use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::testing::world::World;
use braid_catalog::{get_repository, note_copies};
use braid_types::AddressType;
use braid_types::erasure::DataRef;

use crate::restore::from_backup::restore_from_backup;

#[tokio::test]
async fn a_restored_repository_brings_the_copies_that_the_installation_does_not_know() {
    let (lake, older) = (Lake::new().await, World::new().await.catalog());
    let data = |address| DataRef {
        namespace: "mem://lake",
        address_type: AddressType::Relative,
        address,
        size: 1,
        checksum: address,
    };
    note_copies(&lake.catalog, &[data("data/a")], data("data/b")).await.unwrap();
    let original = get_repository(&lake.catalog, &repo()).await.unwrap();

    restore_from_backup(&older, &lake.catalog, &original, repo()).await.unwrap();

    let (source, copy) = (data("data/a").id(), data("data/b").id());
    for (kind, own, other) in [(ErasedKey::Copy, source, copy), (ErasedKey::Original, copy, source)] {
        let found = copy_relatives(&older, kind, &[own].into()).await.unwrap();
        assert_eq!(found.iter().map(|(_, id, _)| *id).collect::<Vec<_>>(), [other]);
    }
}
