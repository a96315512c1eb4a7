//! The change feed: one ordered stream of events for each repository.
//!
//! Writers queue each change in its own transaction, and never wait for each other to get a number. Any node *sequences*: one transaction takes
//! changes out of the queues and appends them to the feed. The holder of a lease *seals* older events into segments in the object store.

pub(crate) mod consumers;
mod details;
pub(crate) mod dropped_tokens;
mod epochs;
mod events;
mod layer_ends;
mod queues;
pub(crate) mod read;
pub(crate) mod renames;
pub(crate) mod replacements;
pub(crate) mod restores;
pub(crate) mod seal;
pub(crate) mod segment_intent;
pub(crate) mod sequence;
mod snapshot;
pub(crate) mod watch;
mod watched_lanes;
pub(crate) mod webhooks;
mod working_copies;
