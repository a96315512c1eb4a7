//! The service as callers see it: in this process, on a port of its own, over a store in memory.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod access;
mod applying;
mod audit;
mod background;
mod collection_model;
mod collections;
mod commit_sets;
mod concurrency;
mod contract;
mod deleting;
mod files;
mod foreign_links;
mod held_store;
mod hidden_paths;
mod history;
mod imports;
mod inline;
mod installation;
mod inventories;
mod jobs;
mod lifecycle;
mod link_each;
mod list_options;
mod lookups;
mod main_path;
mod manual;
mod merge_costs;
mod message_sizes;
mod multipart;
mod namespaces;
mod over_disk;
mod parts;
mod permissions;
mod promotion;
mod publishing;
mod pull_reviews;
mod pulls;
mod ref_guards;
mod reflog;
mod refs_dump;
mod refusals;
mod requests;
mod rights;
mod rollback;
mod settings;
mod sign_in;
mod storage;
mod structure;
mod support;
mod unwritable;
mod uploads;
mod users;

use braid_metadata::{Metadata, Parts, Settings};
