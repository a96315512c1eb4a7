//! The change feed of a repository, its named consumers and its webhooks.

use braid_types::{
    Consumer, ConsumerName, DeadLetter, EventFilter, Position, RepositoryName, WatchFrom, Webhook,
    WebhookStatus,
};

use crate::field::{message, record};
use crate::object::Object;
use crate::page::batch;

record! {
    /// Streams events in their order, and a checkpoint every few seconds while there are none.
    Watch = WatchRequest {
        /// The repository.
        repository: RepositoryName,
        /// The event filter; all events if not given.
        filter: Option<EventFilter> as optional,
        /// The starting point: `latest` (the default), `earliest`, `snapshot`, or the position of an event.
        from: WatchFrom,
        /// Begins at this consumer's position instead, if it has one.
        consumer: Option<ConsumerName>,
        /// Ends once the changes before the call have been sent.
        until_now: bool,
    };

    /// Stores a consumer's position, creating the consumer if it is new.
    SetConsumer = SetConsumerRequest {
        /// The repository.
        repository: RepositoryName,
        /// The name.
        name: ConsumerName,
        /// The position of the last event that the consumer has processed.
        position: Position,
    } mutation;

    /// Deletes a consumer.
    DeleteConsumer = DeleteConsumerRequest {
        /// The repository.
        repository: RepositoryName,
        /// The name.
        name: ConsumerName,
    } mutation;

    /// Lists consumers by name.
    ListConsumers = ListConsumersRequest {
        /// The repository.
        repository: RepositoryName,
    };

    /// Creates a webhook. The server must allow its host.
    CreateWebhook = CreateWebhookRequest {
        /// The repository.
        repository: RepositoryName,
        /// The webhook.
        webhook: Webhook as required,
        /// The starting point: `latest` (the default), `earliest`, `snapshot`, or the position of an event.
        from: WatchFrom,
    } mutation;

    /// Returns a webhook's secret, which changes with the master key.
    GetWebhookSecret = GetWebhookSecretRequest {
        /// The repository.
        repository: RepositoryName,
        /// The name.
        name: ConsumerName,
    };

    /// Deletes a webhook and its dead letters.
    DeleteWebhook = DeleteWebhookRequest {
        /// The repository.
        repository: RepositoryName,
        /// The name.
        name: ConsumerName,
    } mutation;

    /// Lists webhooks by name.
    ListWebhooks = ListWebhooksRequest {
        /// The repository.
        repository: RepositoryName,
    };

    /// Streams a webhook's dead letters, oldest first.
    ReadDeadLetters = ReadDeadLettersRequest {
        /// The repository.
        repository: RepositoryName,
        /// The name.
        name: ConsumerName,
        /// Resends each dead letter, and removes those that are delivered.
        redeliver: bool,
        /// Removes each dead letter.
        discard: bool,
    };

    /// A webhook's signing key.
    WebhookSecret = WebhookSecret {
        /// The secret in the Standard Webhooks format: `whsec_` followed by Base64.
        secret: String,
    };
}

batch!(Event = WatchResponse.items);
batch!(Consumer = ListConsumersResponse.items);
batch!(WebhookStatus = ListWebhooksResponse.items);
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

/// An event whose objects have whole addresses.
pub type Event = braid_types::Event<Object>;
