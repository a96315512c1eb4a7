//! Logs of this process, on standard error.

mod json;
#[cfg(test)]
mod testing;
mod text;

use std::io::IsTerminal;
use std::str::FromStr;

use tracing::{Dispatch, Level, Metadata, Subscriber};
use tracing_subscriber::filter::{FilterExt, filter_fn};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{EnvFilter, Layer, Registry, fmt, registry};

use crate::traces;

/// Variable that sets the log filter.
const FILTER: &str = "BRAID_LOG";
/// Variable that sets the log format.
const FORMAT: &str = "BRAID_LOG_FORMAT";

/// Format of a log line.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Format {
    #[default]
    Text,
    Json,
}

impl FromStr for Format {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.to_ascii_lowercase().as_str() {
            "text" => Ok(Self::Text),
            "json" => Ok(Self::Json),
            _ => Err("it must be 'text' or 'json'".to_owned()),
        }
    }
}

/// Starts logging at `level` unless `BRAID_LOG` overrides it (such as `info,braid_kv=debug`), and sends
/// traces of `service` if the environment names a collector.
pub(crate) fn start(service: &'static str, level: &str) {
    let (filter, wrong_filter) = setting::<EnvFilter>(FILTER);
    let (format, wrong_format) = setting::<Format>(FORMAT);
    let (traces, wrong_traces) = match traces::layer(service) {
        Ok(traces) => (traces, None),
        Err(reason) => (None, Some(reason)),
    };
    let filter = filter.unwrap_or_else(|| EnvFilter::new(level));
    // If several tests share a process, the first call wins.
    drop(subscriber(filter, format.unwrap_or_default(), traces.map(Layer::boxed)).try_init());
    for reason in [wrong_filter, wrong_format, wrong_traces].into_iter().flatten() {
        tracing::warn!("{reason}");
    }
}

/// The subscriber names its highest level. Otherwise the spans that libraries open for each frame are all created.
fn subscriber(
    filter: EnvFilter,
    format: Format,
    traces: Option<Box<dyn Layer<Registry> + Send + Sync>>,
) -> Dispatch {
    let Some(traces) = traces else { return without_traces(filter, format).into() };
    let filter = filter.and(filter_fn(has_no_secrets).with_max_level_hint(Level::TRACE));
    registry().with(vec![lines(format).with_filter(filter).boxed(), traces]).into()
}

/// Filters the whole subscriber, which costs a span much less than filtering one layer.
fn without_traces(filter: EnvFilter, format: Format) -> impl Subscriber + Send + Sync {
    registry().with(lines(format)).with(filter_fn(has_no_secrets)).with(filter)
}

/// Excludes the levels at which libraries print whole requests, with their credentials.
fn has_no_secrets(line: &Metadata<'_>) -> bool {
    let is_at = |library, level| line.target().starts_with(library) && *line.level() >= level;
    !is_at("s3s", Level::DEBUG) && !is_at("aws_", Level::TRACE)
}

/// Returns the value of a variable, or the reason it is ignored.
fn setting<T: FromStr<Err: std::fmt::Display>>(name: &str) -> (Option<T>, Option<String>) {
    let Ok(text) = std::env::var(name) else { return (None, None) };
    match text.trim().parse() {
        _ if text.trim().is_empty() => (None, None),
        Ok(value) => (Some(value), None),
        Err(error) => (None, Some(format!("{name}={text} is ignored: {error}"))),
    }
}

fn lines<S>(format: Format) -> Box<dyn Layer<S> + Send + Sync>
where
    S: Subscriber + for<'s> LookupSpan<'s>,
{
    let lines = fmt::layer().with_writer(std::io::stderr);
    match format {
        Format::Text => lines.with_ansi(std::io::stderr().is_terminal()).fmt_fields(text::Fields).boxed(),
        Format::Json => lines.with_ansi(false).fmt_fields(json::Fields).event_format(json::Lines).boxed(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_below_the_level_are_not_created() {
        assert_eq!(
            without_traces(EnvFilter::new("info"), Format::Text).max_level_hint(),
            Some(Level::INFO.into())
        );
    }

    #[test]
    fn no_level_shows_the_requests_that_libraries_print() {
        tracing::subscriber::with_default(without_traces(EnvFilter::new("trace"), Format::Text), || {
            assert!(tracing::enabled!(target: "s3s::ops", Level::INFO));
            assert!(!tracing::enabled!(target: "s3s::ops", Level::DEBUG));
            assert!(!tracing::enabled!(target: "aws_sigv4", Level::TRACE));
        });
    }
}
