//! `braid health`: a health check for container images that have no other HTTP client.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, bail};
use axum::http::uri::Authority;
use clap::Args;
use reqwest::redirect::Policy;
use reqwest::{Client, StatusCode};
use tokio::time::timeout;

use crate::server::reachable;

/// Timeout for the server's response.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The response is read no further once it has this many bytes.
const ANSWER_BYTES: usize = 64 * 1024;

/// Checks whether a server is running.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  braid health\n  braid health --ready --http 127.0.0.1:9000\n\n\
                        The exit code is 0 if the answer is yes, else 1.")]
pub struct Health {
    /// HTTP port of the server
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:8000", env = "BRAID_HTTP")]
    http: String,

    /// Also check readiness: whether a load balancer should send it requests
    #[arg(long)]
    ready: bool,

    /// Use TLS, without checking the certificate [default: if BRAID_HTTP_TLS_CERT is set]
    #[arg(long)]
    tls: bool,
}

impl Health {
    /// Runs the command.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let path = if self.ready { crate::http::READY_PATH } else { crate::http::HEALTH_PATH };
        // The variable may hold the wildcard address that the server listens on.
        let address =
            self.http.parse().map_or(self.http, |address: SocketAddr| reachable(address).to_string());
        let is_encrypted =
            self.tls || std::env::var_os("BRAID_HTTP_TLS_CERT").is_some_and(|file| !file.is_empty());
        if !address.parse().is_ok_and(|authority: Authority| authority.port().is_some()) {
            bail!("--http takes HOST:PORT, such as 127.0.0.1:8000, not '{address}'");
        }
        let scheme = if is_encrypted { "https" } else { "http" };
        let answer = timeout(TIMEOUT, ask(&format!("{scheme}://{address}{path}"))).await;
        let answer = answer.with_context(|| format!("the server at {address} does not answer"))?;
        let (status, body) = answer.with_context(|| format!("no server can be reached at {address}"))?;
        if status != StatusCode::OK {
            bail!("the server at {address} is not {}: {body}", if self.ready { "ready" } else { "healthy" });
        }
        println!("{}", body.trim_end());
        Ok(())
    }
}

/// Returns the status and the beginning of the body.
async fn ask(url: &str) -> reqwest::Result<(StatusCode, String)> {
    braid_trust::install_crypto_provider();
    // The probe sends no secret. Checking no certificate, it also needs none of the system's, which an image may lack.
    let client = Client::builder().no_proxy().redirect(Policy::none()).tls_danger_accept_invalid_certs(true);
    let mut response = client.build()?.get(url).send().await?;
    let mut body = Vec::new();
    while body.len() < ANSWER_BYTES
        && let Some(chunk) = response.chunk().await?
    {
        body.extend_from_slice(&chunk);
    }
    Ok((response.status(), String::from_utf8_lossy(&body).into_owned()))
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::http::StatusCode;
    use axum::routing::get;
    use tokio_util::sync::CancellationToken;

    use super::*;
    use crate::config::HttpConfig;
    use crate::dispatch::Dispatch;
    use crate::http;

    /// Starts a server that is healthy but not ready, and returns its port.
    async fn server(stop: &CancellationToken) -> u16 {
        let ports = http::Ports::bind("127.0.0.1:0".parse().unwrap(), &HttpConfig::default()).await.unwrap();
        let port = ports.addresses.main.port();
        let unready = get(|| async { (StatusCode::SERVICE_UNAVAILABLE, "no store") });
        let router = http::health().merge(Router::new().route("/readyz", unready));
        tokio::spawn(ports.serve(Dispatch::new(router, None, None), stop.clone()));
        port
    }

    #[tokio::test]
    async fn a_server_that_runs_may_not_be_ready() {
        let stop = CancellationToken::new();
        let port = server(&stop).await;
        let ask = |host: &str, ready| Health { http: format!("{host}:{port}"), ready, tls: false }.run();
        for host in ["127.0.0.1", "localhost", "0.0.0.0"] {
            ask(host, false).await.unwrap();
        }
        let error = ask("127.0.0.1", true).await.unwrap_err();
        assert!(error.to_string().ends_with("is not ready: no store"), "{error}");
    }

    #[tokio::test]
    async fn no_port_is_guessed() {
        for address in ["localhost", "http://localhost:8000", "localhost/a:8000", ""] {
            let error =
                Health { http: address.to_owned(), ready: false, tls: false }.run().await.unwrap_err();
            assert!(error.to_string().starts_with("--http takes HOST:PORT"), "{address}: {error}");
        }
    }

    #[tokio::test]
    async fn nobody_there_is_not_healthy() {
        let unused = http::bind("127.0.0.1:0".parse().unwrap(), "HTTP").await.unwrap().local_addr().unwrap();
        let error = Health { http: unused.to_string(), ready: false, tls: false }.run().await.unwrap_err();
        assert!(error.to_string().contains("no server can be reached at"), "{error}");
    }
}
