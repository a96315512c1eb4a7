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
        "subject": printable(&format!("{}{separator}{}", event.reference, event.path)),
        "time": event.time.to_string(),
        "datacontenttype": "application/json",
        "data": without_empty(data),
    }))
}

/// Percent-encodes what CloudEvents forbids in an attribute: control characters, and Unicode's noncharacters.
fn printable(text: &str) -> String {
    let is_noncharacter = |c: char| matches!(c, '\u{fdd0}'..='\u{fdef}') || u32::from(c) & 0xfffe == 0xfffe;
    let mut printable = String::with_capacity(text.len());
    for c in text.chars() {
        match c.is_control() || is_noncharacter(c) {
            true => printable.extend(c.to_string().bytes().map(|byte| format!("%{byte:02X}"))),
            false => printable.push(c),
        }
    }
    printable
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subject_has_no_character_that_cloud_events_forbids() {
        assert_eq!(
            printable("main/a\n\u{7f}\u{85}\u{fdd0}\u{1ffff}"),
            "main/a%0A%7F%C2%85%EF%B7%90%F0%9F%BF%BF"
        );
        assert_eq!(printable("main/é 100%"), "main/é 100%");
    }
}
