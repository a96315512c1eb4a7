//! Administering the installation and its repositories.

pub(crate) mod access;
pub(crate) mod audit;
pub(crate) mod collection;
pub(crate) mod deletion;
mod dropped_rules;
mod effective;
pub(crate) mod erasures;
pub(crate) mod feed;
pub(crate) mod grants;
pub(crate) mod groups;
pub(crate) mod jobs;
pub(crate) mod nodes;
pub(crate) mod policies;
mod rights_change;
pub(crate) mod secrets;
pub(crate) mod settings;
pub(crate) mod space;
mod tokens;
pub(crate) mod users;
pub(crate) mod workers;
