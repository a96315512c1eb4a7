//! Connections to the nodes of a service.

use std::net::IpAddr;
use std::time::Duration;

use braid_types::flow_control::{CONNECTION_WINDOW, STREAM_WINDOW};
use braid_types::{Code, Error, check_server_url};
use braid_wire::proto::MAX_HEADER_BYTES;
use http::Uri;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tonic::transport::{ClientTlsConfig, Endpoint, Identity};
use tower::ServiceExt;

use crate::config::{CA_OPTION, ClientConfig, TlsOptions};
use crate::connecting::options_reason;
use crate::credentials::Credentials;
use crate::liveness::{MonitoredSocket, OpenSockets, PING_INTERVAL};
use crate::nodes::Node;

/// Time that the answer to a ping may wait behind data. A [`MonitoredSocket`] notices a dead server much sooner.
const PING_TIMEOUT: Duration = Duration::from_secs(3600);

/// Maximum size of the frames that the server sends. Larger frames make long streams cheaper on both sides.
const FRAME_BYTES: u32 = 256 * 1024;

/// Tells servers that this client takes answers of more than 4 MiB.
const USER_AGENT: &str = concat!("braid-client/", env!("CARGO_PKG_VERSION"));

/// Returns the nodes, each with a channel that connects on first use and reconnects when the connection is
/// lost.
///
/// # Errors
/// `invalid_argument` if there is no endpoint or one is not a URL, the TLS options are invalid, or
/// credentials would go over the network unencrypted.
pub(crate) fn nodes(config: &ClientConfig) -> Result<Vec<Node>, Error> {
    if config.endpoints.is_empty() {
        return Err(Error::new(Code::InvalidArgument, "endpoints", "no endpoint is given"));
    }
    config.endpoints.iter().map(|endpoint| node(endpoint, config)).collect()
}

/// Refuses an endpoint to which credentials would go over the network unencrypted.
pub(crate) fn check_private(endpoint: &str) -> Result<(), Error> {
    let uri = parse(endpoint)?;
    if uri.scheme() == Some(&http::uri::Scheme::HTTPS) || is_loopback(&uri) {
        return Ok(());
    }
    Err(invalid(
        endpoint,
        "credentials are only sent over https, or to this machine; give an https:// endpoint",
    ))
}

fn node(endpoint: &str, config: &ClientConfig) -> Result<Node, Error> {
    let uri = parse(endpoint)?;
    let encrypted = uri.scheme() == Some(&http::uri::Scheme::HTTPS);
    if config.credentials.is_some() {
        check_private(endpoint)?;
    }
    let certificate = config.credentials.as_ref().and_then(Credentials::peek_certificate);
    let identity = certificate.map(|pem| Identity::from_pem(&pem.certificates, &pem.private_key));
    if identity.is_some() && !encrypted {
        return Err(invalid(endpoint, "a client certificate needs an https:// endpoint"));
    }
    let mut connection = Endpoint::from(uri)
        .user_agent(USER_AGENT)
        .expect("the user agent is a valid header value")
        .http2_keep_alive_interval(PING_INTERVAL)
        .keep_alive_timeout(PING_TIMEOUT)
        // Without pings a live server would seem dead. A connection also counts as idle when it has one call left after a GOAWAY.
        .keep_alive_while_idle(true)
        .max_frame_size(FRAME_BYTES)
        .http2_max_header_list_size(MAX_HEADER_BYTES)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW);
    if encrypted {
        let tls = tls(&config.tls).map_err(|reason| invalid(endpoint, &reason))?;
        connection =
            connection.tls_config(identity.into_iter().fold(tls, ClientTlsConfig::identity)).map_err(
                |error| invalid(endpoint, &format!("invalid TLS options: {}", options_reason(&error))),
            )?;
    }
    let sockets = OpenSockets::default();
    let open = sockets.clone();
    let monitor =
        move |socket: TokioIo<TcpStream>| TokioIo::new(MonitoredSocket::new(socket.into_inner(), open));
    let channel = connection.connect_with_connector_lazy(connector(config).map_response(monitor));
    let probe_timeout = config.timeouts.connect.saturating_add(config.timeouts.call);
    Ok(Node { endpoint: endpoint.to_owned(), channel, sockets, probe_timeout })
}

fn connector(config: &ClientConfig) -> HttpConnector {
    let mut connector = HttpConnector::new();
    // The channel adds TLS.
    connector.enforce_http(false);
    connector.set_nodelay(true);
    connector.set_connect_timeout(Some(config.timeouts.connect));
    connector
}

fn parse(endpoint: &str) -> Result<Uri, Error> {
    check_server_url(endpoint).map_err(|reason| invalid(endpoint, reason))?;
    endpoint.parse().map_err(|error| invalid(endpoint, &format!("{error}")))
}

fn is_loopback(uri: &Uri) -> bool {
    let host = uri.host().unwrap_or_default().trim_start_matches('[').trim_end_matches(']');
    host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

fn tls(options: &TlsOptions) -> Result<ClientTlsConfig, String> {
    let authorities = braid_trust::collect_authorities(options.ca_certificates.as_deref(), CA_OPTION)?;
    let mut tls = ClientTlsConfig::new().trust_anchors(authorities);
    if let Some(name) = &options.domain_name {
        tls = tls.domain_name(name);
    }
    Ok(tls)
}

fn invalid(endpoint: &str, reason: &str) -> Error {
    Error::new(Code::InvalidArgument, endpoint, format!("endpoint '{endpoint}' cannot be used: {reason}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::credentials::Credentials;

    fn with_credentials(endpoint: &str) -> Result<Vec<Node>, Error> {
        let credentials = Some(Credentials::new("id", "secret").unwrap());
        nodes(&ClientConfig { credentials, ..ClientConfig::new(endpoint) })
    }

    #[tokio::test]
    async fn credentials_are_not_sent_in_the_clear() {
        for near in ["http://localhost:1", "http://127.0.0.2:1", "http://[::1]:1"] {
            assert!(with_credentials(near).is_ok(), "{near}");
        }
        let among_near = "http://localhost:1,http://braid:1";
        for far in ["http://braid:1", "http://10.0.0.1:1", "http://localhost.example:1", among_near] {
            let error = with_credentials(far).unwrap_err();
            assert!(error.message().contains("only sent over https"), "{error}");
            assert!(nodes(&ClientConfig::new(far)).is_ok(), "anonymous calls have nothing to hide");
        }
    }

    #[tokio::test]
    async fn endpoints_must_say_how_to_connect() {
        let wrong = [
            "",
            "localhost:8080",
            "ftp://localhost",
            "http://",
            "http://localhost:80001",
            "not a url",
            "http://a:1,",
            "http://a:1,b:1",
        ];
        for wrong in wrong {
            let error = nodes(&ClientConfig::new(wrong)).unwrap_err();
            assert_eq!(error.code(), Code::InvalidArgument, "{wrong}");
        }
    }
}
