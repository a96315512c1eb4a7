//! Traces of this process, sent to an OpenTelemetry collector if the environment names one.
//!
//! The OpenTelemetry library reads its standard variables for the endpoint, protocol and sampling.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use opentelemetry::trace::TracerProvider;
use opentelemetry::{KeyValue, global};
use opentelemetry_otlp::tonic_types::transport::{Certificate, ClientTlsConfig};
use opentelemetry_otlp::{OTEL_EXPORTER_OTLP_TIMEOUT_DEFAULT, SpanExporter, WithHttpConfig, WithTonicConfig};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::{OTelSdkError, OTelSdkResult};
use opentelemetry_sdk::propagation::TraceContextPropagator;
use opentelemetry_sdk::trace::{self, SdkTracerProvider, SpanData};
use tokio::runtime::Handle;
use tracing::{Level, Metadata, Span, Subscriber, info_span};
use tracing_subscriber::Layer;
use tracing_subscriber::filter::{LevelFilter, filter_fn};
use tracing_subscriber::registry::LookupSpan;

/// Timeout for flushing the last spans to the collector at exit.
const LAST_SPANS: Duration = Duration::from_secs(3);

const CA_VARIABLE: &str = "OTEL_EXPORTER_OTLP_CERTIFICATE";

static PROVIDER: OnceLock<SdkTracerProvider> = OnceLock::new();

/// Returns the layer that exports the spans of `service`, or `None` if the environment does not enable
/// tracing.
///
/// # Errors
/// If the settings are invalid.
pub(crate) fn layer<S>(service: &'static str) -> Result<Option<impl Layer<S> + Send + Sync>, String>
where
    S: Subscriber + for<'s> LookupSpan<'s> + Send + Sync,
{
    global::set_text_map_propagator(TraceContextPropagator::new());
    let variable = |name: &str| std::env::var(name).ok().filter(|value| !value.trim().is_empty());
    if !are_wanted(variable)? {
        return Ok(None);
    }
    braid_trust::install_crypto_provider();
    let exporter = exporter(variable).map_err(|error| format!("no traces are sent: {error}"))?;
    let exporter = Exporter {
        inner: Arc::new(exporter),
        runtime: Handle::current(),
        is_failing: AtomicBool::new(false),
    };
    let provider = SdkTracerProvider::builder()
        .with_resource(resource(service, variable))
        .with_batch_exporter(exporter)
        .build();
    let tracer = provider.tracer("braid");
    let is_first = PROVIDER.set(provider).is_ok();
    let layer = tracing_opentelemetry::layer().with_tracer(tracer).with_location(false).with_threads(false);
    Ok(is_first.then(|| layer.with_filter(filter_fn(is_sent).with_max_level_hint(LevelFilter::DEBUG))))
}

/// Builds the exporter. Over gRPC the library trusts no authority by itself.
fn exporter(variable: impl Fn(&str) -> Option<String>) -> Result<SpanExporter, String> {
    let setting = |name: &str| {
        variable(&format!("OTEL_EXPORTER_OTLP_TRACES_{name}"))
            .or_else(|| variable(&format!("OTEL_EXPORTER_OTLP_{name}")))
    };
    let read = |file: String| {
        std::fs::read(&file).map_err(|error| format!("cannot read '{file}' of {CA_VARIABLE}: {error}"))
    };
    let read_authorities = || setting("CERTIFICATE").map(read).transpose();
    let built = if !is_set_to(setting("PROTOCOL"), "grpc") {
        let client = build_http_client(setting("TIMEOUT"), &read_authorities()?.unwrap_or_default())?;
        SpanExporter::builder().with_http().with_http_client(client).build()
    } else if has_tls_over_grpc(setting) {
        let tls = match read_authorities()? {
            None => {
                ClientTlsConfig::new().trust_anchors(braid_trust::collect_authorities(None, CA_VARIABLE)?)
            }
            Some(pem) => ClientTlsConfig::new().ca_certificate(Certificate::from_pem(pem)),
        };
        SpanExporter::builder().with_tonic().with_tls_config(tls).build()
    } else {
        SpanExporter::builder().build()
    };
    built.map_err(|error| error.to_string())
}

/// The library's own client needs authorities of the system even for plain HTTP, and takes no others.
fn build_http_client(milliseconds: Option<String>, authorities: &[u8]) -> Result<reqwest::Client, String> {
    let timeout = milliseconds.and_then(|text| text.parse().ok());
    let timeout = timeout.map_or(OTEL_EXPORTER_OTLP_TIMEOUT_DEFAULT, Duration::from_millis);
    reqwest::Certificate::from_pem_bundle(authorities)
        .and_then(|given| {
            braid_trust::build_http_client(|| reqwest::Client::builder().timeout(timeout), &given)
        })
        .map_err(|error| format!("the file in {CA_VARIABLE} cannot be used: {error}"))
}

/// An endpoint without a scheme uses TLS, unless it is declared insecure.
fn has_tls_over_grpc(setting: impl Fn(&str) -> Option<String>) -> bool {
    setting("ENDPOINT").is_some_and(|endpoint| match endpoint.split_once("://") {
        Some((scheme, _)) => scheme.eq_ignore_ascii_case("https"),
        None => !is_set_to(setting("INSECURE"), "true"),
    })
}

fn is_set_to(setting: Option<String>, value: &str) -> bool {
    setting.is_some_and(|set| set.trim().eq_ignore_ascii_case(value))
}

/// Flushes the last spans before the process exits.
pub(crate) async fn finish() {
    if let Some(provider) = PROVIDER.get() {
        let ended = tokio::task::spawn_blocking(|| provider.shutdown_with_timeout(LAST_SPANS)).await;
        if let Ok(Err(OTelSdkError::Timeout(_))) = ended {
            tracing::warn!(
                "traces may be lost: the collector did not accept the last ones within {LAST_SPANS:?}"
            );
        }
    }
}

/// Returns the span of a command, in the trace that `TRACEPARENT` names, if it is set.
pub(crate) fn command(name: &str) -> Span {
    let span = info_span!("command", otel.name = name, otel.status_code = tracing::field::Empty);
    let variables = ["traceparent", "tracestate"].into_iter().filter_map(|name| {
        let value = std::env::var(name.to_uppercase()).ok()?;
        Some((name.parse().ok()?, value.parse().ok()?))
    });
    braid_trace_context::extract(&span, &variables.collect());
    span
}

/// Returns whether to send traces: an endpoint is configured and tracing is not disabled.
fn are_wanted(variable: impl Fn(&str) -> Option<String>) -> Result<bool, String> {
    if variable("OTEL_SDK_DISABLED").is_some_and(|value| value.eq_ignore_ascii_case("true")) {
        return Ok(false);
    }
    let has_place = ["OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"]
        .into_iter()
        .any(|name| variable(name).is_some());
    match variable("OTEL_TRACES_EXPORTER").as_deref() {
        None => Ok(has_place),
        Some("otlp") => Ok(true),
        Some("none") => Ok(false),
        Some(other) => {
            Err(format!("no traces are sent: OTEL_TRACES_EXPORTER must be 'otlp' or 'none', not '{other}'"))
        }
    }
}

/// Selects Braid's own spans and the S3 client's request spans.
fn is_sent(metadata: &Metadata<'_>) -> bool {
    let is_ours = metadata.target().starts_with("braid");
    if metadata.is_span() {
        is_ours || metadata.target().starts_with("aws_sdk_s3::operation")
    } else {
        is_ours && *metadata.level() <= Level::INFO
    }
}

fn resource(service: &'static str, variable: impl Fn(&str) -> Option<String>) -> Resource {
    let resource =
        Resource::builder().with_attribute(KeyValue::new("service.version", env!("CARGO_PKG_VERSION")));
    let attributes = variable("OTEL_RESOURCE_ATTRIBUTES").unwrap_or_default();
    // In Kubernetes, the name of the pod.
    let instance = variable("HOSTNAME").filter(|_| !attributes.contains("service.instance.id="));
    let resource = resource.with_attributes(instance.map(|host| KeyValue::new("service.instance.id", host)));
    let is_named = variable("OTEL_SERVICE_NAME").is_some()
        || attributes.split(',').any(|attribute| attribute.trim().starts_with("service.name="));
    if is_named { resource.build() } else { resource.with_service_name(service).build() }
}

/// Exports spans on the runtime, which connections to a collector need, and logs when exports begin to fail.
#[derive(Debug)]
struct Exporter {
    inner: Arc<SpanExporter>,
    runtime: Handle,
    is_failing: AtomicBool,
}

impl trace::SpanExporter for Exporter {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let inner = Arc::clone(&self.inner);
        let sent = self.runtime.spawn(async move { inner.export(batch).await }).await;
        let sent = sent.unwrap_or_else(|error| Err(OTelSdkError::InternalFailure(error.to_string())));
        if let Err(error) = &sent
            && !self.is_failing.swap(true, Ordering::Relaxed)
        {
            tracing::warn!(
                "traces are lost: the collector in OTEL_EXPORTER_OTLP_ENDPOINT does not accept them: {error}"
            );
        }
        if sent.is_ok() {
            self.is_failing.store(false, Ordering::Relaxed);
        }
        sent
    }

    fn set_resource(&mut self, resource: &Resource) {
        let inner = Arc::get_mut(&mut self.inner).expect("the resource is set before spans are sent");
        inner.set_resource(resource);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wanted(variables: &[(&str, &str)]) -> Result<bool, String> {
        are_wanted(|name| {
            let value = variables.iter().find(|(variable, _)| *variable == name)?.1;
            Some(value.to_owned())
        })
    }

    #[test]
    fn traces_are_sent_where_there_is_a_place_for_them() {
        let endpoint = ("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:4318");
        assert_eq!(wanted(&[]), Ok(false));
        assert_eq!(wanted(&[endpoint]), Ok(true));
        assert_eq!(wanted(&[("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", endpoint.1)]), Ok(true));
        assert_eq!(wanted(&[("OTEL_TRACES_EXPORTER", "otlp")]), Ok(true), "to the default place");
        assert_eq!(wanted(&[endpoint, ("OTEL_TRACES_EXPORTER", "none")]), Ok(false));
        assert_eq!(wanted(&[endpoint, ("OTEL_SDK_DISABLED", "TRUE")]), Ok(false));
        assert!(wanted(&[endpoint, ("OTEL_TRACES_EXPORTER", "zipkin")]).unwrap_err().contains("'zipkin'"));
    }

    #[test]
    fn the_environment_names_the_service_first() {
        let named = |variables: &'static [(&str, &str)]| {
            let resource = resource("braid-worker", |name| {
                Some(variables.iter().find(|(variable, _)| *variable == name)?.1.to_owned())
            });
            resource.get(&"service.name".into()).unwrap().to_string()
        };
        assert_eq!(named(&[]), "braid-worker");
        assert_ne!(named(&[("OTEL_SERVICE_NAME", "lake")]), "braid-worker");
        assert_ne!(named(&[("OTEL_RESOURCE_ATTRIBUTES", "a=b, service.name=lake")]), "braid-worker");
    }
}
