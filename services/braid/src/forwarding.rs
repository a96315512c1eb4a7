//! The port on which nodes and gateways forward changes of a busy branch to each other, and its address.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use braid_auth::MasterKey;
use braid_metadata::PeerSettings;
use clap::Args;
use tokio::net::{TcpListener, UdpSocket, lookup_host};

use crate::config::{KvConfig, ServerConfig};
use crate::http;
use crate::kv_uri::KvUri;
use crate::ring::installation_key;

/// The purpose for deriving the key of these calls from the master key.
const PEERS: &str = "peers";

/// Where the other nodes and gateways of a cluster reach this one.
#[derive(Debug, Clone, Default, Args)]
pub struct ForwardingConfig {
    /// Address at which other nodes and gateways of the cluster forward changes of a busy branch [default: a free port, at the IP
    /// address of --grpc or else of --http]
    #[arg(long, value_name = "ADDR", env = "BRAID_FORWARD_LISTEN")]
    pub forward_listen: Option<SocketAddr>,

    /// Address at which other nodes and gateways reach --forward-listen, if it differs [default: --forward-listen, with 0.0.0.0
    /// replaced by the IP address that this process uses to reach the key-value store]
    #[arg(long, value_name = "HOST:PORT", env = "BRAID_FORWARD_ADVERTISE", requires = "forward_listen", value_parser = address)]
    pub forward_advertise: Option<String>,
}

fn address(text: &str) -> Result<String, braid_tls::peers::InvalidAddress> {
    braid_tls::peers::check_address("node", text).map(|()| text.to_owned())
}

/// Returns the settings for forwarding, and the port if others can reach this process.
pub(crate) async fn open(
    config: &ServerConfig,
    master: &MasterKey,
) -> anyhow::Result<(Option<PeerSettings>, Option<TcpListener>)> {
    let KvConfig::Cluster(kv) = &config.kv else {
        anyhow::ensure!(
            config.forwarding.forward_listen.is_none(),
            "--forward-listen needs --kv: a server with the embedded store has no other nodes"
        );
        return Ok((None, None));
    };
    let key = installation_key(master, PEERS);
    let ForwardingConfig { forward_listen, forward_advertise } = &config.forwarding;
    let wanted =
        forward_listen.unwrap_or_else(|| SocketAddr::new(config.grpc.unwrap_or(config.http).ip(), 0));
    let ip = match forward_listen {
        Some(given) if !given.ip().is_unspecified() => Some(given.ip()),
        _ => reachable_ip(wanted.ip(), ip_towards(kv, wanted.ip()).await),
    };
    let listener = match forward_listen.or(ip.map(|ip| SocketAddr::new(ip, 0))) {
        Some(address) => Some(http::bind_as(address, "forwarded changes", "forward-listen").await?),
        None => None,
    };
    let port = listener.as_ref().map(TcpListener::local_addr).transpose()?.map(|bound| bound.port());
    let address = forward_advertise.clone().or(ip.zip(port).map(|at| SocketAddr::from(at).to_string()));
    match &address {
        Some(address) => tracing::info!(address, "other nodes can forward changes of busy branches here"),
        None => {
            tracing::info!("other nodes cannot forward changes of busy branches here: see --forward-listen");
        }
    }
    Ok((Some(PeerSettings { key, address }), listener))
}

/// Returns the address at which a cluster reaches a listener, given the one from which this machine reaches the cluster.
fn reachable_ip(listener: IpAddr, towards_cluster: Option<IpAddr>) -> Option<IpAddr> {
    match listener {
        _ if listener.is_unspecified() => towards_cluster,
        // On another machine, this address would lead to some other program.
        _ if listener.is_loopback() => towards_cluster.filter(IpAddr::is_loopback).map(|_| listener),
        _ => Some(listener),
    }
}

/// Returns the address from which this machine reaches the key-value store, and on which `listener` can listen. It is a loopback address only if all
/// its servers are on this machine.
async fn ip_towards(kv: &KvUri, listener: IpAddr) -> Option<IpAddr> {
    let mut found = Vec::new();
    for endpoint in kv.endpoints() {
        let members = lookup_host(endpoint.as_str()).await.into_iter().flatten();
        for member in members.filter(|member| listener.is_ipv6() || member.is_ipv4()).collect::<Vec<_>>() {
            found.extend(source_for(member).await.ok());
        }
    }
    found.into_iter().min_by_key(IpAddr::is_loopback)
}

/// Asks the routing table. Connecting a UDP socket sends nothing.
async fn source_for(destination: SocketAddr) -> std::io::Result<IpAddr> {
    let any: IpAddr =
        if destination.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(destination).await?;
    Ok(socket.local_addr()?.ip())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loopback_address_is_published_only_to_a_cluster_on_this_machine() {
        let ip = |text: &str| text.parse::<IpAddr>().ok();
        for (listener, towards_cluster, published) in [
            ("0.0.0.0", "10.0.0.7", "10.0.0.7"),
            ("0.0.0.0", "", ""),
            ("10.1.0.7", "10.0.0.7", "10.1.0.7"),
            ("127.0.0.2", "127.0.0.1", "127.0.0.2"),
            ("127.0.0.1", "10.0.0.7", ""),
        ] {
            assert_eq!(reachable_ip(ip(listener).unwrap(), ip(towards_cluster)), ip(published), "{listener}");
        }
    }
}
