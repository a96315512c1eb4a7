//! A node whose clock is a year ahead deletes nothing, and holds up no other node.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Code, ManualClock, Result};

use super::lake::Lake;
use crate::catalog::Catalog;

pub const YEAR: Duration = Duration::from_secs(365 * 24 * 3600);

pub fn ahead(lake: &Lake) -> Catalog {
    lake.catalog_with(|parts| {
        parts.kv = lake.world.kv_with(Arc::new(ManualClock::at(lake.catalog.now().plus(YEAR))));
    })
}

#[track_caller]
pub fn assert_refused<T>(result: Result<T>) {
    let error = result.map(drop).unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::PreconditionFailed, "clock"), "{error}");
}
