//! The values and rules that all operations share. Nothing here reads the key-value store.

pub(crate) mod branch_address;
pub(crate) mod branch_expiry;
pub(crate) mod choices;
pub(crate) mod commit_text;
pub(crate) mod creator;
pub(crate) mod expected;
pub(crate) mod file_rules;
pub(crate) mod import_source;
pub(crate) mod local_result;
pub(crate) mod pack_rows;
pub(crate) mod path_set;
pub(crate) mod progress;
pub(crate) mod protection;
pub mod refs_dump;
pub(crate) mod request_context;
pub(crate) mod restriction;
pub(crate) mod table;
pub(crate) mod unit;
pub(crate) mod writers;
