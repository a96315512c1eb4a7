//! Human-readable logs.

use std::fmt::{self, Debug, Write};

use tracing::field::{Field, Visit};
use tracing::span::Record;
use tracing_subscriber::field::{RecordFields, VisitOutput};
use tracing_subscriber::fmt::format::{DefaultVisitor, Writer};
use tracing_subscriber::fmt::{FormatFields, FormattedFields};

/// Usual size of the fields of a request's span, in bytes.
pub(super) const SPAN_BYTES: usize = 320;

/// Fields of events and spans, without those that only traces need.
///
/// Every request formats the fields of its spans, whether or not a line is logged, so plain text is copied without the
/// library's formatter.
pub(super) struct Fields;

impl<'w> FormatFields<'w> for Fields {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'w>, fields: R) -> fmt::Result {
        let mut text = String::with_capacity(SPAN_BYTES);
        append(&mut text, fields)?;
        writer.write_str(&text)
    }

    fn add_fields(&self, current: &'w mut FormattedFields<Self>, fields: &Record<'_>) -> fmt::Result {
        current.fields.reserve(SPAN_BYTES.saturating_sub(current.fields.len()));
        append(&mut current.fields, fields)
    }
}

fn append(text: &mut String, fields: impl RecordFields) -> fmt::Result {
    let mut visitor = Visitor { text, result: Ok(()) };
    fields.record(&mut visitor);
    visitor.result
}

struct Visitor<'t> {
    text: &'t mut String,
    result: fmt::Result,
}

impl Visitor<'_> {
    /// Returns the text to append a field to, unless the field is left out.
    fn begin(&mut self, field: &Field) -> Option<&mut String> {
        if is_of_traces(field.name()) {
            return None;
        }
        if !self.text.is_empty() {
            self.text.push(' ');
        }
        Some(self.text)
    }

    /// Appends a field as the library formats it.
    fn by_library(&mut self, field: &Field, record: impl FnOnce(&mut DefaultVisitor<'_>)) {
        if is_of_traces(field.name()) {
            return;
        }
        let is_first = self.text.is_empty();
        let mut visitor = DefaultVisitor::new(Writer::new(self.text), is_first);
        record(&mut visitor);
        let result = visitor.finish();
        self.result = self.result.and(result);
    }
}

impl Visit for Visitor<'_> {
    fn record_str(&mut self, field: &Field, value: &str) {
        if !has_plain_name(field) || !is_plain(value) {
            self.by_library(field, |visitor| visitor.record_str(field, value));
        } else if let Some(text) = self.begin(field) {
            text.extend([field.name(), "=\"", value, "\""]);
        }
    }

    fn record_error(&mut self, field: &Field, value: &(dyn std::error::Error + 'static)) {
        self.by_library(field, |visitor| visitor.record_error(field, value));
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        if !has_plain_name(field) {
            self.by_library(field, |visitor| visitor.record_debug(field, value));
        } else if let Some(text) = self.begin(field) {
            text.extend([field.name(), "="]);
            let result = write!(text, "{value:?}");
            self.result = self.result.and(result);
        }
    }
}

/// Returns whether the library formats a field as `name=value`.
fn has_plain_name(field: &Field) -> bool {
    let name = field.name();
    name != "message" && !name.starts_with("log.") && !name.starts_with("r#")
}

/// Returns whether text needs no escapes between double quotes.
fn is_plain(text: &str) -> bool {
    text.bytes()
        .fold(true, |all, byte| all & (b' '..=b'~').contains(&byte) & (byte != b'"') & (byte != b'\\'))
}

/// Returns whether a field only describes a span to OpenTelemetry.
pub(super) fn is_of_traces(name: &str) -> bool {
    name.starts_with("otel.")
}

#[cfg(test)]
mod tests {
    use tracing::field::Empty;
    use tracing::{info_span, warn};
    use tracing_subscriber::fmt::format::DefaultFields;

    use super::super::testing::logged;
    use super::*;

    fn lines<F: for<'w> FormatFields<'w> + Send + Sync + 'static>(fields: F, log: impl FnOnce()) -> String {
        logged(|layer| layer.without_time().fmt_fields(fields), log)
    }

    #[test]
    fn fields_are_those_of_the_library() {
        let log = || {
            for text in ["plain 'text'", "", "a\"b", "a\\b", "a\nb", "\u{1b}[31m", "\u{7f}", "é\u{301}"] {
                let span =
                    info_span!("call", path = text, r#type = 1, later = Empty, code = Empty, log.line = 7);
                span.record("later", text).record("code", 200);
                let error = std::io::Error::other(text);
                span.in_scope(|| warn!(error = &error as &dyn std::error::Error, debug = ?text, "no {text}"));
            }
        };
        assert_eq!(lines(Fields, log), lines(DefaultFields::new(), log));
    }

    #[test]
    fn fields_of_traces_are_left_out() {
        let log = || {
            let span = info_span!("call", otel.kind = "server", id = 1, otel.status_code = Empty);
            span.record("otel.status_code", 2).in_scope(|| warn!(target: "braid", "slow"));
        };
        assert_eq!(lines(Fields, log), " WARN call{id=1}: braid: slow\n");
    }
}
