//! The key-value port over PostgreSQL. Any number of processes can share the store.
//!
//! Snapshots travel between processes as numbers and last for minutes, so PostgreSQL's own cannot serve. The store keeps versions
//! in its tables, and every call is one statement on any connection. Nothing that other writers wait for stays open across the
//! network, so a lost process holds nobody up, and a pooler in transaction mode can stand in between.
//! `schema/schema.sql` has the protocol.

mod batch;
mod connection;
mod database;
mod failure;
mod foreign;
mod history;
mod keys;
mod large;
mod log_in;
mod reads;
mod schema;
mod settings;
mod snapshot;
mod store;
#[cfg(test)]
mod tests;
mod tls;
mod transaction;
mod upkeep;
mod uri;
mod writer;

pub use foreign::read_foreign_rows;
pub use settings::PostgresSettings;
pub use store::Postgres;
pub use uri::{InvalidPostgresUri, PostgresUri};
