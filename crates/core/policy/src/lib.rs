//! Who may do what: lakeFS's policies, Braid's roles, and the one evaluator of both. Nothing here does I/O.

mod action;
mod built_in;
mod condition;
mod document;
mod glob;
mod grant;
mod path_filter;
mod ref_facts;
mod resource;
mod rights;
mod rule;

#[cfg(test)]
mod tests;

pub use action::{Action, Impact};
pub use built_in::{BUILT_IN_GROUPS, built_in_policies, built_in_policy};
pub use document::{DOCUMENT_BYTES, Document};
pub use glob::Coverage;
pub use grant::{Grant, Role};
pub use path_filter::{PathFilter, PathScan, Verdict};
pub use ref_facts::{RefFact, Relation};
pub use resource::{EVERY_REF, OwnedPermission, Permission, Resource};
pub use rights::{Match, Rights};
pub use rule::Rules;
