//! How a server that clients call appears in the list of nodes.

use std::net::SocketAddr;

use braid_client::ClusterNode;
use braid_metadata::PeerSettings;
use braid_types::Time;

use crate::config::ServerConfig;

/// Describes this process, which listens at `listener`.
pub(crate) fn describe_own_node(
    config: &ServerConfig,
    listener: SocketAddr,
    peers: Option<&PeerSettings>,
    now: Time,
) -> ClusterNode {
    let role = match (config.grpc, &config.data) {
        (Some(_), Some(_)) => "up",
        (Some(_), None) => "metadata",
        (None, _) => "gateway",
    };
    ClusterNode {
        role: role.to_owned(),
        address: choose_address(listener, peers.and_then(|peers| peers.address.as_deref())),
        host: Some(rustix::system::uname().nodename().to_string_lossy().into_owned()),
        version: Some(env!("CARGO_PKG_VERSION").to_owned()),
        zone: config.zone.clone(),
        started_at: Some(now),
        last_seen_at: None,
        is_lost: false,
    }
}

/// A port on all interfaces is shown with the host at which other nodes reach this one.
fn choose_address(listener: SocketAddr, forwarding: Option<&str>) -> String {
    match forwarding.and_then(|address| address.rsplit_once(':')) {
        Some((host, _)) if listener.ip().is_unspecified() => format!("{host}:{}", listener.port()),
        _ => listener.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_on_all_interfaces_gets_the_host_that_others_reach() {
        for (listener, forwarding, shown) in [
            ("0.0.0.0:8001", Some("10.0.0.7:4000"), "10.0.0.7:8001"),
            ("[::]:8001", Some("[fd00::7]:4000"), "[fd00::7]:8001"),
            ("10.1.0.7:8001", Some("10.0.0.7:4000"), "10.1.0.7:8001"),
            ("0.0.0.0:8001", None, "0.0.0.0:8001"),
        ] {
            assert_eq!(choose_address(listener.parse().unwrap(), forwarding), shown);
        }
    }
}
