//! The change feed: one ordered stream of events for each repository, with its named consumers and its webhooks.
//!
//! Writers queue each change in its own transaction, and never wait for each other to get a number. Any node *sequences*: one transaction takes
//! changes out of the queues and appends them to the feed. The holder of a lease *seals* older events into segments in the object store.
//!
//! * **Rows:** `queues.rs` reads the queued changes, and `read.rs` the stored events. `consumers.rs` and `webhooks/record.rs` have
//!   the rows of consumers and webhooks.
//! * **Requests:** `requests.rs` names their handlers, which are in `handlers.rs` and `webhooks/handlers.rs`. `watch.rs` streams
//!   events to a reader.
//! * **Rules:** `sequence.rs` decides the order of events, `events.rs` and `details.rs` their content, and `epochs.rs` which
//!   positions stay valid after a restore.
//! * **Jobs:** `seal.rs` writes and expires segments, and `webhooks/delivery.rs` delivers a webhook.
//! * **Tests** are in `tests/`, and the fixtures that other crates share in `testing/`.
//!
//! The core never calls this crate: it only writes the queued changes.

pub(crate) mod consumers;
mod details;
pub(crate) mod dropped_tokens;
mod epochs;
mod events;
mod handlers;
mod layer_ends;
mod queues;
pub(crate) mod read;
pub(crate) mod renames;
pub(crate) mod replacements;
mod requests;
pub(crate) mod restores;
pub(crate) mod seal;
pub(crate) mod segment_intent;
pub(crate) mod sequence;
mod snapshot;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
pub(crate) mod watch;
mod watched_lanes;
pub mod webhooks;
mod working_copies;

pub use dropped_tokens::sequence_dropped;
pub use read::{find_earliest_offset, read_events};
pub use renames::find_renamed_path;
pub use replacements::has_had_only;
pub use requests::FeedRequests;
pub use restores::{adopt_feed, begin_feed_epoch, queue_restore_event, retire_foreign_segments};
pub use seal::seal_feeds;
pub use sequence::catch_up_feed;
pub use watch::WatchRequest;
pub use webhooks::handlers::resume_webhooks;
pub use webhooks::record::{self, WebhookRecord};
pub use webhooks::sender::{WebhookSender, explain_failed_request, get_webhook_sender};
pub use webhooks::{find_idle_webhooks, get_webhook, insert_webhook};
