//! The watch for copies, at the moments that a test with real processes cannot choose.

use std::time::Duration;

use braid_kv::{KeyRange, Mode, Outcome, ScanOptions};
use braid_types::Result;
use bytes::Bytes;

use super::backend::Backend;
use super::lake::Lake;
use super::world::World;
use crate::catalog::Catalog;
use crate::context::Settings;
use crate::guards::copies::watch_copies;
use crate::guards::deletion::{FileUsage, guard_namespace};
use crate::guards::ownership::read_role;
use crate::primary::role_lease::InstallationRole;

pub const LEASE: Duration = Duration::from_secs(5);
pub const STORAGE: &str = "mem://storage";
pub const TOKEN: &str = "mem://storage/_braid/copies/test/0000000000000000/token";

/// Returns a new process that has not looked at the bucket yet.
pub fn process(world: &World, storage: &str) -> Lake {
    let plain = world.catalog();
    let settings = Settings {
        owner_location: Some(storage.to_owned()),
        owner_lease: LEASE,
        ..(*plain.settings).clone()
    };
    Lake { catalog: Catalog::new(plain.parts.clone(), settings), world: world.clone() }
}

pub async fn start(world: &World) -> Lake {
    let lake = process(world, STORAGE);
    watch_copies(&lake.catalog).await.unwrap();
    lake
}

pub async fn original() -> Lake {
    start(&Lake::over(World::on(Backend::Memory).await).await.world).await
}

/// Returns a copy of the rows, over the same files.
pub async fn copy_of(lake: &Lake) -> World {
    let mut copy = lake.world.clone();
    copy.kv = Backend::Memory.open(copy.clock.clone()).await;
    let snapshot = lake.world.kv.snapshot().await.unwrap();
    let mut txn = copy.kv.begin(Mode::Optimistic).await.unwrap();
    for (key, value) in snapshot.scan(&KeyRange::prefix(b""), ScanOptions::first(10_000)).await.unwrap() {
        txn.put(key, value);
    }
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    copy
}

pub async fn delete(lake: &Lake) -> Result<()> {
    guard_namespace(&lake.catalog, "mem://lake").permit(FileUsage::Unreferenced).await.map(drop)
}

pub async fn assert_waits(lake: &Lake) {
    let refusal = delete(lake).await.unwrap_err();
    assert!(refusal.message().contains("braid backup take-over"), "{refusal}");
    assert_eq!(read_role(&lake.catalog,).await, Ok(InstallationRole::Copied));
    lake.put("main", "writes", "go on").await;
}

pub fn set_token(lake: &Lake, content: Bytes) {
    lake.world.ranges.owners.files.lock().insert(TOKEN.to_owned(), content);
}
