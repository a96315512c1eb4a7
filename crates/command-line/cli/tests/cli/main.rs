//! End-to-end tests of the command line against an in-process server: they check output and exit codes.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod administering;
mod applying;
mod arguments;
mod blanks;
mod continuing;
mod deleting;
mod erasing;
mod expecting;
mod fetching;
mod importing;
mod jobs;
mod lake;
mod listing;
mod load;
mod moving;
mod output;
mod pacing;
mod pulling;
mod receipts;
mod refs_dump;
mod refusing;
mod replacing;
mod resuming;
mod reusing;
mod running;
mod sending;
mod settings;
mod storage;
mod terminal;
mod undoing;
mod unmatched;
mod users;
