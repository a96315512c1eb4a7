//! Events as CloudEvents 1.0 in JSON: one form for the command line, server-sent events and webhooks.

use braid_types::{EventKind, IdentityHasher, RepositoryName};
use serde_json::{Value, json};

use crate::{Event, Object};

/// Returns an id that is unique among the repository's events. A redelivered event has the same id, unless it
/// belongs to a new snapshot.
pub fn event_id(event: &Event) -> String {
    match &event.position {
        Some(position) if event.kind == EventKind::FeedCheckpoint => format!("{position}-checkpoint"),
        Some(position) if event.kind != EventKind::SnapshotFinished => position.to_string(),
        _ => hex::encode(
            IdentityHasher::new()
                .strings(&[&event.request_id, event.kind.name(), &event.reference, &event.path])
                .finish(),
        ),
    }
}

/// Returns an event as a CloudEvent.
pub fn cloud_event(repository: &RepositoryName, event: &Event) -> Value {
    let has_attributes =
        matches!(event.kind, EventKind::BranchAttributesChanged | EventKind::CommitAttributesChanged);
    let data = json!({
        "position": event.position.as_ref().map(ToString::to_string),
        "user": event.user,
        "request_id": event.request_id,
        "ref": event.reference,
        "path": event.path,
        "source": event.source,
        "old": event.old.as_ref().map(object),
        "new": event.new.as_ref().map(object),
        "old_commit": event.old_commit.map(|id| id.to_hex()),
        "commit": event.commit.map(|id| id.to_hex()),
        "message": event.message,
        "layer": event.layer,
        "attributes": has_attributes.then_some(&event.attributes),
    });
    let separator = if event.path.is_empty() { "" } else { "/" };
    without_empty(json!({
        "specversion": "1.0",
        "id": event_id(event),
        "source": format!("braid://{repository}"),
        "type": format!("braid.{}", event.kind.name()),
        "subject": format!("{}{separator}{}", event.reference, event.path),
        "time": event.time.to_string(),
        "datacontenttype": "application/json",
        "data": without_empty(data),
    }))
}

fn object(Object { entry, generation, .. }: &Object) -> Value {
    json!({
        "physical_address": entry.address,
        "size": entry.size,
        "checksum": entry.checksum,
        "content_type": entry.content_type,
        "metadata": entry.metadata,
        "mtime": entry.mtime.to_string(),
        "generation": generation.to_string(),
    })
}

fn without_empty(mut value: Value) -> Value {
    if let Value::Object(members) = &mut value {
        members.retain(|_, member| !member.is_null() && member != "");
    }
    value
}
