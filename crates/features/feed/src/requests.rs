//! The table of requests: the handler of each, and how it is run.

use braid_service::{Batches, call, requests};
use braid_wire as wire;

use crate::handlers;

requests! {
    trait FeedRequests;

    watch(request: wire::Watch) -> Batches<wire::Event> = handlers::watch,
        stream(call!(WATCH, request.repository).following());
    set_consumer(request: wire::SetConsumer) -> () = handlers::set_consumer,
        write(call!(SET_CONSUMER, request.repository).about(format!("consumer '{}'", request.name)));
    delete_consumer(request: wire::DeleteConsumer) -> () = handlers::delete_consumer,
        write(call!(DELETE_CONSUMER, request.repository).about(format!("consumer '{}'", request.name)));
    list_consumers(request: wire::ListConsumers) -> Batches<braid_types::Consumer> = handlers::list_consumers,
        stream(call!(LIST_CONSUMERS, request.repository));
    create_webhook(request: wire::CreateWebhook) -> wire::WebhookSecret = handlers::create_webhook,
        write(call!(CREATE_WEBHOOK, request.repository).about(format!("webhook '{}'", request.webhook.name)));
    get_webhook_secret(request: wire::GetWebhookSecret) -> wire::WebhookSecret = handlers::get_webhook_secret,
        read(call!(GET_WEBHOOK_SECRET, request.repository).about(format!("webhook '{}'", request.name)));
    delete_webhook(request: wire::DeleteWebhook) -> () = handlers::delete_webhook,
        write(call!(DELETE_WEBHOOK, request.repository).about(format!("webhook '{}'", request.name)));
    list_webhooks(request: wire::ListWebhooks) -> Batches<braid_types::WebhookStatus> = handlers::list_webhooks,
        stream(call!(LIST_WEBHOOKS, request.repository));
    read_dead_letters(request: wire::ReadDeadLetters) -> Batches<braid_types::DeadLetter> = handlers::read_dead_letters,
        stream(call!(READ_DEAD_LETTERS, request.repository).about(format!("webhook '{}'", request.name)));
}
