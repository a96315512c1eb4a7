//! Machine-readable logs: one JSON object per line.

use std::fmt::{self, Debug};

use serde::Serialize;
use serde_json::{Map, Value};
use tracing::field::{Field, Visit};
use tracing::span::Record;
use tracing::{Event, Subscriber};
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime, SystemTime};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields, FormattedFields};
use tracing_subscriber::registry::{LookupSpan, Scope};

use super::text::{SPAN_BYTES, is_of_traces};

/// Fields as the members of a JSON object, each after a comma. More are added without parsing the others.
pub(super) struct Fields;

impl<'w> FormatFields<'w> for Fields {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'w>, fields: R) -> fmt::Result {
        writer.write_str(&members(fields))
    }

    fn add_fields(&self, current: &'w mut FormattedFields<Self>, fields: &Record<'_>) -> fmt::Result {
        current.fields.push_str(&members(fields));
        Ok(())
    }
}

fn members(fields: impl RecordFields) -> String {
    let mut members = Members(Vec::with_capacity(SPAN_BYTES));
    fields.record(&mut members);
    String::from_utf8(members.0).expect("JSON is UTF-8")
}

struct Members(Vec<u8>);

impl Members {
    fn add(&mut self, field: &Field, value: impl Serialize) {
        if !is_of_traces(field.name()) {
            self.write(b',', field.name().trim_start_matches("r#"));
            self.write(b':', value);
        }
    }

    fn write(&mut self, separator: u8, value: impl Serialize) {
        self.0.push(separator);
        serde_json::to_writer(&mut self.0, &value).expect("texts and numbers are JSON");
    }
}

impl Visit for Members {
    fn record_f64(&mut self, field: &Field, value: f64) {
        self.add(field, value);
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.add(field, value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.add(field, value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.add(field, value);
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.add(field, value);
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        // Records of the `log` crate repeat their metadata in such fields.
        if !field.name().starts_with("log.") {
            self.add(field, format!("{value:?}"));
        }
    }
}

/// Writes an event with its own fields and those of its spans. If names collide, the innermost field wins.
pub(super) struct Lines;

#[derive(Serialize)]
struct Line<'l> {
    timestamp: String,
    level: &'l str,
    target: &'l str,
    /// The innermost span.
    #[serde(skip_serializing_if = "Option::is_none")]
    span: Option<&'l str>,
    #[serde(flatten)]
    fields: Map<String, Value>,
}

impl<S, F> FormatEvent<S, F> for Lines
where
    S: Subscriber + for<'s> LookupSpan<'s>,
    F: for<'w> FormatFields<'w> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, F>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut fields = Map::new();
        for span in context.event_scope().into_iter().flat_map(Scope::from_root) {
            if let Some(formatted) = span.extensions().get::<FormattedFields<F>>() {
                fields.extend(object(&formatted.fields));
            }
        }
        let mut own = String::new();
        context.format_fields(Writer::new(&mut own), event)?;
        fields.extend(object(&own));
        fields.retain(|name, _| !["timestamp", "level", "target", "span"].contains(&&**name));
        let mut timestamp = String::new();
        SystemTime.format_time(&mut Writer::new(&mut timestamp))?;
        let metadata = event.metadata();
        let span = context.lookup_current().map(|span| span.name());
        let line =
            Line { timestamp, level: metadata.level().as_str(), target: metadata.target(), span, fields };
        let line = serde_json::to_string(&line).map_err(|_| fmt::Error)?;
        writeln!(writer, "{line}")
    }
}

/// Parses what [`Fields`] wrote.
fn object(members: &str) -> Map<String, Value> {
    serde_json::from_str(&format!("{{{}}}", members.trim_start_matches(','))).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use tracing::field::Empty;
    use tracing::{info_span, warn};

    use super::super::testing::logged;
    use super::*;

    #[test]
    fn a_line_has_the_ids_of_its_spans() {
        let log = || {
            let http = info_span!("http", http_request_id = "h1", trace_id = "t1", otel.kind = "server");
            http.in_scope(|| {
                let call = info_span!("call", request_id = Empty);
                call.record("request_id", "replaced").record("request_id", "r\"1");
                call.in_scope(|| warn!(count = 3, "no\nroom"));
            });
            warn!("alone");
        };
        let text = logged(|layer| layer.fmt_fields(Fields).event_format(Lines), log);
        let lines: Vec<Map<String, Value>> =
            text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let told: Vec<String> =
            ["level", "message", "count", "span", "http_request_id", "trace_id", "request_id"]
                .map(|name| lines[0][name].to_string())
                .into();
        assert_eq!(told, ["\"WARN\"", "\"no\\nroom\"", "3", "\"call\"", "\"h1\"", "\"t1\"", "\"r\\\"1\""]);
        assert!(!lines[0].contains_key("otel.kind"));
        assert!(lines[0]["timestamp"].as_str().unwrap().ends_with('Z'));
        assert_eq!((lines.len(), lines[1].contains_key("trace_id")), (2, false));
    }
}
