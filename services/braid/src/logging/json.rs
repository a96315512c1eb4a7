//! Machine-readable logs: one JSON object per line.

use std::fmt;

use serde::Serialize;
use serde_json::{Map, Value};
use tracing::{Event, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime, SystemTime};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields, FormattedFields};
use tracing_subscriber::registry::{LookupSpan, Scope};

use super::text::is_of_traces;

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
        fields.retain(|name, _| {
            !is_of_traces(name) && !["timestamp", "level", "target", "span"].contains(&&**name)
        });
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

/// Parses the fields stored with a span.
fn object(text: &str) -> Map<String, Value> {
    serde_json::from_str(text).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::io::{self, Write};
    use std::sync::Arc;

    use parking_lot::Mutex;
    use tracing::field::Empty;
    use tracing::{info_span, warn};
    use tracing_subscriber::fmt::format::JsonFields;
    use tracing_subscriber::layer::SubscriberExt;
    use tracing_subscriber::{fmt, registry};

    use super::*;

    #[derive(Clone, Default)]
    struct Log(Arc<Mutex<Vec<u8>>>);

    impl Write for Log {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().write(bytes)
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_line_has_the_ids_of_its_spans() {
        let log = Log::default();
        let writer = log.clone();
        let lines = fmt::layer()
            .fmt_fields(JsonFields::new())
            .event_format(Lines)
            .with_writer(move || writer.clone());
        tracing::subscriber::with_default(registry().with(lines), || {
            let http = info_span!("http", http_request_id = "h1", trace_id = "t1", otel.kind = "server");
            http.in_scope(|| {
                let call = info_span!("call", request_id = Empty);
                call.record("request_id", "r\"1");
                call.in_scope(|| warn!(count = 3, "no\nroom"));
            });
            warn!("alone");
        });
        let text = String::from_utf8(log.0.lock().clone()).unwrap();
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
