//! Trace propagation between processes, using W3C Trace Context headers.
//!
//! Spans are those of `tracing`. A process that exports no traces propagates none, but its logs include the
//! caller's trace id.

use std::borrow::Cow;

use http::{HeaderMap, HeaderName};
use opentelemetry::trace::{TraceContextExt, TraceId};
use opentelemetry::{Context, global};
use opentelemetry_http::{HeaderExtractor, HeaderInjector};
use tracing::level_filters::LevelFilter;
use tracing::{Span, field};
use tracing_opentelemetry::OpenTelemetrySpanExt;

const TRACE_PARENT: HeaderName = HeaderName::from_static("traceparent");

/// Writes the current span's context into the headers of a request.
pub fn inject(headers: &mut HeaderMap) {
    let context = Span::current().context();
    if context.span().span_context().is_valid() {
        global::get_text_map_propagator(|propagator| {
            propagator.inject_context(&context, &mut HeaderInjector(headers));
        });
    }
}

/// Returns whether a server reports requests that succeed, in traces or in its log. Both need the level `DEBUG`. Otherwise a span
/// needs only the fields that a line which is logged during the request shows.
pub fn is_success_reported() -> bool {
    LevelFilter::current() >= LevelFilter::DEBUG
}

/// Renames the current span in traces. The field `otel.name` has an effect only until the span is entered.
pub fn rename(name: impl Into<Cow<'static, str>>) {
    if is_success_reported() {
        Span::current().context().span().update_name(name);
    }
}

/// Attaches `span` to the trace named in the request headers, if any, and records its `trace_id`. Call this
/// before the span is entered.
pub fn extract(span: &Span, headers: &HeaderMap) {
    if span.is_disabled() {
        return;
    }
    let mut trace = TraceId::INVALID;
    if let Some(caller) = caller(headers) {
        trace = caller.span().span_context().trace_id();
        // This fails if no traces are exported.
        let _ = span.set_parent(caller);
    }
    if is_success_reported() {
        let own = span.context().span().span_context().trace_id();
        trace = if own == TraceId::INVALID { trace } else { own };
    }
    if trace != TraceId::INVALID {
        span.record("trace_id", field::display(trace));
    }
}

/// Returns the context that the headers name, if they name a valid one.
fn caller(headers: &HeaderMap) -> Option<Context> {
    if !headers.contains_key(TRACE_PARENT) {
        return None;
    }
    let caller = global::get_text_map_propagator(|propagator| {
        propagator.extract_with_context(&Context::new(), &HeaderExtractor(headers))
    });
    let is_valid = caller.span().span_context().trace_id() != TraceId::INVALID;
    is_valid.then_some(caller)
}

#[cfg(test)]
mod tests {
    use opentelemetry::trace::TracerProvider;
    use opentelemetry_sdk::propagation::TraceContextPropagator;
    use opentelemetry_sdk::trace::SdkTracerProvider;
    use tracing::info_span;
    use tracing_subscriber::layer::SubscriberExt;
    use tracing_subscriber::registry;

    use super::*;

    const PARENT: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    fn called() -> HeaderMap {
        HeaderMap::from_iter([("traceparent".parse().unwrap(), PARENT.parse().unwrap())])
    }

    fn passed_on(span: &Span) -> Option<String> {
        let mut headers = HeaderMap::new();
        span.in_scope(|| inject(&mut headers));
        Some(headers.get("traceparent")?.to_str().unwrap().to_owned())
    }

    #[test]
    fn a_trace_goes_on_from_the_caller_to_whom_is_called() {
        global::set_text_map_propagator(TraceContextPropagator::new());
        let tracer = SdkTracerProvider::builder().build().tracer("test");
        let subscriber = registry().with(tracing_opentelemetry::layer().with_tracer(tracer));
        tracing::subscriber::with_default(subscriber, || {
            let span = info_span!("call", trace_id = field::Empty);
            extract(&span, &called());
            let sent = passed_on(&span).unwrap();
            assert_eq!(sent[..36], PARENT[..36], "the same trace");
            assert_ne!(sent, PARENT, "from another span");

            let first = info_span!("call", trace_id = field::Empty);
            extract(&first, &HeaderMap::new());
            assert_ne!(passed_on(&first).unwrap()[..36], PARENT[..36], "a call without a trace begins one");
        });
    }

    #[test]
    fn nothing_is_passed_on_where_no_traces_are_sent() {
        global::set_text_map_propagator(TraceContextPropagator::new());
        tracing::subscriber::with_default(registry(), || {
            let span = info_span!("call", trace_id = field::Empty);
            extract(&span, &called());
            assert_eq!(passed_on(&span), None);
        });
    }
}
