//! Fixtures for tests of checks and hooks.

pub mod hooks;
pub mod judge;
