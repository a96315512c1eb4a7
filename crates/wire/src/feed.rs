//! The change feed of a repository, its named consumers and its webhooks.

use braid_types::{
    Consumer, ConsumerName, DeadLetter, EventFilter, Position, RepositoryName, WatchFrom, Webhook,
    WebhookStatus,
};

use crate::field::message;
use crate::object::Object;
use crate::page::batch;

/// Streams events in their order, and a checkpoint every few seconds while there are none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Watch {
    /// The repository.
    pub repository: RepositoryName,
    /// The event filter; all events if not given.
    pub filter: Option<EventFilter>,
    /// The starting point: `latest` (the default), `earliest`, `snapshot`, or the position of an event.
    pub from: WatchFrom,
    /// Begins at this consumer's position instead, if it has one.
    pub consumer: Option<ConsumerName>,
    /// Ends once the changes before the call have been sent.
    pub until_now: bool,
}

/// Stores a consumer's position, creating the consumer if it is new.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetConsumer {
    /// The repository.
    pub repository: RepositoryName,
    /// The name.
    pub name: ConsumerName,
    /// The position of the last event that the consumer has processed.
    pub position: Position,
}

/// Deletes a consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteConsumer {
    /// The repository.
    pub repository: RepositoryName,
    /// The name.
    pub name: ConsumerName,
}

/// Lists consumers by name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListConsumers {
    /// The repository.
    pub repository: RepositoryName,
}

/// Creates a webhook. The server must allow its host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateWebhook {
    /// The repository.
    pub repository: RepositoryName,
    /// The webhook.
    pub webhook: Webhook,
    /// The starting point: `latest` (the default), `earliest`, `snapshot`, or the position of an event.
    pub from: WatchFrom,
}

/// Returns a webhook's secret, which changes with the master key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetWebhookSecret {
    /// The repository.
    pub repository: RepositoryName,
    /// The name.
    pub name: ConsumerName,
}

/// Deletes a webhook and its dead letters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteWebhook {
    /// The repository.
    pub repository: RepositoryName,
    /// The name.
    pub name: ConsumerName,
}

/// Lists webhooks by name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListWebhooks {
    /// The repository.
    pub repository: RepositoryName,
}

/// Streams a webhook's dead letters, oldest first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadDeadLetters {
    /// The repository.
    pub repository: RepositoryName,
    /// The name.
    pub name: ConsumerName,
    /// Resends each dead letter, and removes those that are delivered.
    pub redeliver: bool,
    /// Removes each dead letter.
    pub discard: bool,
}

/// A webhook's signing key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebhookSecret {
    /// The secret in the Standard Webhooks format: `whsec_` followed by Base64.
    pub secret: String,
}

message!(Watch = WatchRequest { repository, filter: optional, from, consumer, until_now });
batch!(Event = WatchResponse.items);
message!(SetConsumer = SetConsumerRequest { repository, name, position } mutation);
message!(DeleteConsumer = DeleteConsumerRequest { repository, name } mutation);
message!(ListConsumers = ListConsumersRequest { repository });
batch!(Consumer = ListConsumersResponse.items);
message!(CreateWebhook = CreateWebhookRequest { repository, webhook: required, from } mutation);
message!(GetWebhookSecret = GetWebhookSecretRequest { repository, name });
message!(DeleteWebhook = DeleteWebhookRequest { repository, name } mutation);
message!(ListWebhooks = ListWebhooksRequest { repository });
batch!(WebhookStatus = ListWebhooksResponse.items);
message!(ReadDeadLetters = ReadDeadLettersRequest { repository, name, redeliver, discard });
batch!(DeadLetter = ReadDeadLettersResponse.items);
message!(
    Event = Event {
        position,
        kind,
        time: required,
        user,
        request_id,
        reference,
        path,
        source,
        old: optional,
        new: optional,
        old_commit,
        commit,
        message,
        layer,
        tree,
        attributes,
    }
);
message!(EventFilter = EventFilter { refs, prefix, list_branches });
message!(Consumer = Consumer { name, position, lag });
message!(Webhook = Webhook { name, url, filter: required, attempts });
message!(WebhookStatus = WebhookStatus { webhook: required, lag, dead_letters, error });
message!(DeadLetter = DeadLetter { id, time: required, error, body });
message!(WebhookSecret = WebhookSecret { secret });

/// An event whose objects have whole addresses.
pub type Event = braid_types::Event<Object>;
