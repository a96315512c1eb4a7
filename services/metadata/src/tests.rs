//! Tests that need the whole service and its private items.

mod audit_segments;
mod backups;
mod call;
mod call_audit;
mod nodes;
mod slow_requests;
mod tokens;
