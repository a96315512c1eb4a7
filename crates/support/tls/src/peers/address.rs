//! Addresses that processes advertise to each other: `HOST:PORT`.

use std::time::Duration;

use braid_types::flow_control::{CONNECTION_WINDOW, STREAM_WINDOW};
use tonic::transport::Endpoint;

/// A hung process is detected after this interval plus the probe timeout.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Both of those for a process that is easily replaced.
const SHORT_PROBE: Duration = Duration::from_secs(1);

/// The error for an invalid process address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("'{address}' is not the address of a {process}: expected HOST:PORT")]
pub struct InvalidAddress {
    /// The kind of process, such as `worker`.
    pub process: &'static str,
    /// The address.
    pub address: String,
}

/// Validates the address of a process of the given kind.
///
/// # Errors
/// If it is not `HOST:PORT`.
pub fn check_address(process: &'static str, address: &str) -> Result<(), InvalidAddress> {
    endpoint(process, address).map(|_| ())
}

pub(crate) fn endpoint(process: &'static str, address: &str) -> Result<Endpoint, InvalidAddress> {
    let invalid = || InvalidAddress { process, address: address.to_owned() };
    let has_port =
        address.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok());
    if !has_port || address.contains('/') {
        return Err(invalid());
    }
    let endpoint = Endpoint::from_shared(format!("http://{address}")).map_err(|_| invalid())?;
    Ok(endpoint
        .http2_keep_alive_interval(PROBE_INTERVAL)
        .keep_alive_timeout(PROBE_TIMEOUT)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW))
}

/// Adapts an endpoint to a process that is easily replaced.
pub(crate) fn closely_watched(endpoint: Endpoint) -> Endpoint {
    endpoint.http2_keep_alive_interval(SHORT_PROBE).keep_alive_timeout(SHORT_PROBE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_a_host_and_a_port() {
        for address in ["worker:8002", "10.0.0.1:8002", "[::1]:8002"] {
            assert!(check_address("worker", address).is_ok(), "{address}");
        }
        for address in ["worker", ":8002", "http://worker:8002", "worker:port", "worker:8002/x", "a b:1", ""]
        {
            let refused = check_address("worker", address).unwrap_err();
            assert_eq!(
                refused.to_string(),
                format!("'{address}' is not the address of a worker: expected HOST:PORT")
            );
        }
    }
}
