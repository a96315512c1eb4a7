//! Repositories, branches, settings and uploads.

pub(crate) mod attributes;
pub(crate) mod branches;
pub(crate) mod default_branch;
pub(crate) mod reflog;
pub(crate) mod repositories;
pub(crate) mod settings;
pub(crate) mod uploads;
