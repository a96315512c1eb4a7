//! Options for sign-in, rights and the audit log.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{anyhow, ensure};
use braid_metadata::AuditSettings;
use braid_oidc::IssuerConfig;
use braid_tls::Clients;
use braid_types::parse_duration;
use clap::Args;
use ipnet::IpNet;

use crate::config::AccessConfig;
use crate::options::listed;
use crate::setup::Setup;
use crate::values::switch;

/// Options of the servers that users call. Give all of them the same.
#[derive(Debug, Args)]
pub(crate) struct AccessOptions {
    /// OIDC issuers whose users may sign in, such as `https://id.example?name=corp&client-id=braid&groups-claim=groups`
    #[arg(long, value_name = "URL,…", env = "BRAID_OIDC_ISSUERS", value_delimiter = ',')]
    oidc_issuers: Vec<String>,

    /// How long a session lasts after a sign-in by OIDC; at most 7d
    #[arg(long, value_name = "DURATION", env = "BRAID_SESSION_LIFETIME", default_value = "12h", value_parser = lifetime)]
    session_lifetime: Duration,

    /// PEM file with the CAs whose client certificates are accepted as identities, on the ports that have TLS
    #[arg(long, value_name = "FILE", env = "BRAID_CLIENT_CA")]
    client_ca: Option<PathBuf>,

    /// PEM file with a current revocation list of each of those CAs
    #[arg(long, value_name = "FILE", env = "BRAID_CLIENT_CRL", requires = "client_ca")]
    client_crl: Option<PathBuf>,

    /// Addresses and networks of the proxies whose X-Forwarded-For and X-Forwarded-Host are believed; none by default
    #[arg(long, value_name = "CIDR,…", env = "BRAID_TRUSTED_PROXIES", value_delimiter = ',')]
    trusted_proxies: Vec<String>,

    /// Record reads in the audit log, too
    #[arg(long, env = "BRAID_AUDIT_READS", value_parser = switch)]
    audit_reads: bool,

    /// Write the audit record of every change before the change, so that a crash loses none; that costs a transaction
    #[arg(long, env = "BRAID_AUDIT_SYNC", value_parser = switch)]
    audit_sync: bool,

    /// Delete audit records after this time, such as 90d; at least 1d [default: keep them]
    #[arg(long, value_name = "DURATION", env = "BRAID_AUDIT_RETENTION", value_parser = retention)]
    audit_retention: Option<Duration>,
}

/// Interval for writing audit records, which a crash can lose.
const AUDIT_INTERVAL: Duration = Duration::from_millis(250);

const DAY: Duration = Duration::from_secs(24 * 3600);

fn lifetime(text: &str) -> Result<Duration, &'static str> {
    let allowed = Duration::from_secs(1)..=7 * DAY;
    parse_duration(text)
        .filter(|lifetime| allowed.contains(lifetime))
        .ok_or("it must be from 1s to 7d, such as 12h")
}

fn retention(text: &str) -> Result<Duration, &'static str> {
    parse_duration(text).filter(|retention| *retention >= DAY).ok_or("it must be at least 1d, such as 90d")
}

impl AccessOptions {
    /// Returns what the ports ask of clients.
    pub(crate) fn clients(&self) -> Clients {
        let optional = |authorities| Clients::Optional { authorities, revocations: self.client_crl.clone() };
        self.client_ca.clone().map_or(Clients::Anonymous, optional)
    }

    /// Returns the settings of a server. `has_tls` tells whether any of its ports for users has TLS.
    pub(crate) fn given(&self, has_tls: bool) -> anyhow::Result<AccessConfig> {
        ensure!(
            has_tls || self.client_ca.is_none(),
            "--client-ca needs a port with TLS: give --tls-cert or --http-tls-cert"
        );
        let issuer = |text: &String| {
            text.parse::<IssuerConfig>().map_err(|reason| anyhow!("invalid --oidc-issuers: {reason}"))
        };
        let network = |text: &String| {
            let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
            network.map_err(|_| {
                anyhow!(
                    "invalid --trusted-proxies: '{text}' is not an address or a network such as 10.0.0.0/8"
                )
            })
        };
        Ok(AccessConfig {
            setup: Setup::new(|name| std::env::var(name).ok())?,
            issuers: listed(&self.oidc_issuers).iter().map(issuer).collect::<Result<_, _>>()?,
            session_lifetime: self.session_lifetime,
            trusted_proxies: listed(&self.trusted_proxies).iter().map(network).collect::<Result<_, _>>()?,
            audit: AuditSettings {
                reads: self.audit_reads,
                sync: self.audit_sync,
                retention: self.audit_retention,
                interval: AUDIT_INTERVAL,
            },
        })
    }
}
