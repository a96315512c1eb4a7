//! The service as callers see it: in this process, on a port of its own, over a store in memory.

mod access;
mod applying;
mod background;
mod collection_model;
mod collections;
mod commit_sets;
mod concurrency;
mod deleting;
mod foreign_links;
mod history;
mod imports;
mod inline;
mod lifecycle;
mod link_each;
mod list_options;
mod main_path;
mod manual;
mod message_sizes;
mod multipart;
mod namespaces;
mod over_disk;
mod parts;
mod permissions;
mod pulls;
mod refs_dump;
mod refusals;
mod requests;
mod settings;
mod storage;
mod structure;
mod support;
mod uploads;
mod users;

pub(crate) use support::{Installation, metadata};
