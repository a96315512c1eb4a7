//! Human-readable logs.

use std::fmt::{self, Debug};

use tracing::field::{Field, Visit};
use tracing_subscriber::field::{RecordFields, VisitOutput};
use tracing_subscriber::fmt::FormatFields;
use tracing_subscriber::fmt::format::{DefaultVisitor, Writer};

/// Fields of events and spans, without those that only traces need.
pub(super) struct Fields;

impl<'w> FormatFields<'w> for Fields {
    fn format_fields<R: RecordFields>(&self, writer: Writer<'w>, fields: R) -> fmt::Result {
        let mut visitor = WithoutTraces(DefaultVisitor::new(writer, true));
        fields.record(&mut visitor);
        visitor.0.finish()
    }
}

struct WithoutTraces<'w>(DefaultVisitor<'w>);

impl Visit for WithoutTraces<'_> {
    fn record_str(&mut self, field: &Field, value: &str) {
        if !is_of_traces(field.name()) {
            self.0.record_str(field, value);
        }
    }

    fn record_error(&mut self, field: &Field, value: &(dyn std::error::Error + 'static)) {
        self.0.record_error(field, value);
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        if !is_of_traces(field.name()) {
            self.0.record_debug(field, value);
        }
    }
}

/// Returns whether a field only describes a span to OpenTelemetry.
pub(super) fn is_of_traces(name: &str) -> bool {
    name.starts_with("otel.")
}
