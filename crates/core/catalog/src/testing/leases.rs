//! Background tasks under leases: one node does them, and one that lost its lease does nothing more.

use std::time::Duration;

use crate::context::Settings;

pub fn lifetime() -> Duration {
    Settings::default().lease_lifetime
}
