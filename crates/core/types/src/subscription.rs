//! Readers of a change feed: filters, named consumers and webhooks.

use std::fmt;
use std::str::FromStr;

use crate::{Code, Error, Event, EventKind, PathPrefix, Position, Time, limits};

/// Selects the events that a reader receives.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EventFilter {
    /// Only those of these branches and tags; all if empty.
    pub refs: Vec<String>,
    /// Limits events of objects and directories to paths with this prefix.
    pub prefix: PathPrefix,
    /// Whether a branch is listed after it was created or reset.
    pub list_branches: bool,
}

impl EventFilter {
    /// Checks the limits.
    pub fn check(&self) -> Result<(), Error> {
        let (count, bytes) = (limits::WATCHED_REFS, limits::REF_NAME_BYTES);
        if self.refs.len() <= count && self.refs.iter().all(|name| (1..=bytes).contains(&name.len())) {
            return Ok(());
        }
        Err(Error::new(
            Code::LimitExceeded,
            "refs",
            format!("up to {count} refs can be watched, with names of 1 to {bytes} bytes"),
        ))
    }

    /// Returns whether events of a ref are wanted.
    pub fn has_ref(&self, name: &str) -> bool {
        self.refs.is_empty() || self.refs.iter().any(|wanted| wanted == name)
    }

    /// Returns whether an event is wanted.
    pub fn matches(&self, event: &Event) -> bool {
        let prefix = self.prefix.as_str();
        let overlaps = |directory: &str| directory.starts_with(prefix) || prefix.starts_with(directory);
        self.has_ref(&event.reference)
            && match event.kind {
                EventKind::DirectoryMoved => overlaps(&event.path) || overlaps(&event.source),
                EventKind::DirectoryDeleted | EventKind::DirectoryReplaced => overlaps(&event.path),
                _ => event.path.is_empty() || event.path.starts_with(prefix),
            }
    }
}

/// The name of a consumer or a webhook.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConsumerName(String);

impl ConsumerName {
    /// Returns the name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for ConsumerName {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let (most, is_plain) =
            (limits::REF_NAME_BYTES, |c: char| c.is_ascii_alphanumeric() || "._-".contains(c));
        if (1..=most).contains(&text.len()) && text.chars().all(is_plain) {
            return Ok(Self(text.to_owned()));
        }
        Err(Error::new(
            Code::InvalidName,
            text,
            format!("name '{text}' must be 1 to {most} letters, digits, '.', '_' or '-'"),
        ))
    }
}

impl fmt::Display for ConsumerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

/// A reader whose position the server stores.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Consumer {
    /// Its name.
    pub name: ConsumerName,
    /// The position that it resumes from.
    pub position: Position,
    /// Number of stored events after that position.
    pub lag: u64,
}

/// An HTTP endpoint that receives events.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Webhook {
    /// Its name.
    pub name: ConsumerName,
    /// The URL that events are posted to.
    pub url: String,
    /// The events to send.
    pub filter: EventFilter,
    /// Number of delivery attempts before an event becomes a dead letter; 84 by default.
    pub attempts: Option<u32>,
}

/// A webhook and its progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebhookStatus {
    /// The webhook.
    pub webhook: Webhook,
    /// Number of stored events that it has not processed.
    pub lag: u64,
    /// Number of events that it could not deliver.
    pub dead_letters: u64,
    /// The error of the last attempt, if it failed.
    pub error: Option<String>,
}

/// An event that a webhook could not deliver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeadLetter {
    /// The event's id.
    pub id: String,
    /// Time at which it became a dead letter.
    pub time: Time,
    /// The error of its last attempt; `None` if it has just been delivered.
    pub error: Option<String>,
    /// The event as CloudEvents JSON.
    pub body: String,
}
