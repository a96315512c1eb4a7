//! Access to the storage namespaces of repositories.

pub(crate) mod address;
pub(crate) mod audit_files;
mod backups;
pub(crate) mod behaviour;
pub(crate) mod deletion;
mod deletion_notice;
pub(crate) mod folder_files;
pub(crate) mod importable;
pub(crate) mod inline_copies;
pub(crate) mod inventories;
pub(crate) mod namespaces;
pub(crate) mod own_objects;
mod owners;
pub(crate) mod refs_manifest;
pub(crate) mod store_error;
pub(crate) mod store_time;
