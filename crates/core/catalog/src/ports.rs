//! The interfaces through which the catalog reaches object stores, workers, checks and tables.

pub(crate) mod callers;
pub(crate) mod checker;
pub(crate) mod data_store;
pub(crate) mod import_store;
pub(crate) mod observer;
pub(crate) mod owner_file;
pub(crate) mod part_workers;
pub(crate) mod peers;
pub(crate) mod repository_access;
pub(crate) mod row_merge;
pub(crate) mod storage;
pub(crate) mod table_merge;
pub(crate) mod table_store;
pub(crate) mod token_files;
