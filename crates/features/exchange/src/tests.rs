//! The tests of imports, dumps and restores, and of how other parts behave after them.

mod checks;
mod commit_trees;
mod feed;
mod imports;
mod known_copies;
mod read_leases;
mod reflog;
mod refs_dump;
