//! Required checks and lakeFS's actions: what their files say, and running their hooks.
//!
//! Errors are sentences for the author of a file. Hooks reach the world only through a [`Host`].

mod action;
mod aws;
mod child_memory;
mod condition;
mod event;
mod glue;
mod hook;
mod host;
mod http;
mod log;
mod parquet;
mod required;
mod runner;
mod s3;
mod script;
mod secrets;
#[cfg(test)]
mod tests;
mod variables;
mod web;
mod yaml;

pub use action::{ACTION_BYTES, ACTIONS_DIRECTORY, Action, ActionHook, BranchPattern, refuse_repeated_names};
pub use child_memory::{ChildMemory, Outgrown};
pub use event::Event;
pub use hook::{Hook, Source};
pub use host::{Host, Request, Response};
pub use log::Log;
pub use parquet::{AddedColumns, Schema};
pub use required::{
    Approvers, CheckListing, DOCUMENT_BYTES, ListedCheck, Paths, Required, RequiredCheck, Rule,
    is_required_document, parse_required, parse_stored_required,
};
pub use runner::{HookSettings, Outcome, Runner, VARIABLE_PREFIX};
pub use script::{Dialect, SCRIPT_ARGUMENT, script_warnings, serve_script, validate_script};
