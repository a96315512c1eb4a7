//! A standalone in-memory TiKV cluster, for trying several nodes without a real TiKV. Nothing is persisted.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use braid_tikv::testing::{Call, Effect, Filter, Options, TestCluster, TlsIdentity, Totals};
use clap::Parser;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// Limits of one request for metrics.
const SCRAPE_TIME: Duration = Duration::from_secs(5);
const SCRAPE_BYTES: u64 = 16 << 10;

#[derive(Debug, Parser)]
struct Flags {
    /// Listen address of PD. Stores use free ports. Must be on loopback unless client certificates are
    /// required.
    #[arg(long, default_value_t = SocketAddr::from((Ipv4Addr::LOCALHOST, 2379)))]
    listen: SocketAddr,
    /// Number of PD members; all but the first use free ports.
    #[arg(long, default_value_t = 1)]
    pd_members: usize,
    /// Number of stores.
    #[arg(long, default_value_t = 3)]
    stores: u64,
    /// Start key of a region, in which \xNN is a byte; may be given several times.
    #[arg(long, value_parser = escaped_key)]
    split_at: Vec<Box<[u8]>>,
    /// Split a region that holds more keys than this.
    #[arg(long)]
    split_above: Option<usize>,
    /// Let the first three stores take turns in leading new regions. Otherwise the first leads all.
    #[arg(long)]
    balance_leaders: bool,
    /// Delay each call to a store by this many milliseconds. The timer adds up to one more.
    #[arg(long, default_value_t = 0)]
    delay_ms: u64,
    /// Delay each request for timestamps in the same way.
    #[arg(long, default_value_t = 0)]
    pd_delay_ms: u64,
    /// Serve counts of calls, commits and conflicts for Prometheus at this address, which must be on loopback.
    #[arg(long, value_parser = loopback)]
    metrics_listen: Option<SocketAddr>,
    /// A keyspace, as "name=id"; may be given several times.
    #[arg(long, value_parser = keyspace)]
    keyspace: Vec<(String, u32)>,
    /// PEM file with the certificate of PD and all stores; serve TLS only.
    #[arg(long, requires = "tls_key")]
    tls_cert: Option<PathBuf>,
    /// File with the certificate's private key, PEM.
    #[arg(long, requires = "tls_cert")]
    tls_key: Option<PathBuf>,
    /// File of the authorities that must have signed clients' certificates, PEM; without it clients need none.
    #[arg(long, requires = "tls_cert")]
    tls_client_ca: Option<PathBuf>,
}

impl Flags {
    fn tls(&self) -> io::Result<Option<TlsIdentity>> {
        let (Some(certificate), Some(key)) = (&self.tls_cert, &self.tls_key) else {
            return Ok(None);
        };
        let client_ca = self.tls_client_ca.as_deref().map(read).transpose()?;
        Ok(Some(TlsIdentity { certificate: read(certificate)?, key: read(key)?, client_ca }))
    }
}

fn read(file: &Path) -> io::Result<String> {
    std::fs::read_to_string(file).map_err(|error| {
        io::Error::new(error.kind(), format!("'{}' cannot be read: {error}", file.display()))
    })
}

fn keyspace(text: &str) -> Result<(String, u32), String> {
    let (name, id) = text.split_once('=').ok_or("a keyspace is \"name=id\"")?;
    let id = id.parse().map_err(|error| format!("'{id}' is no id: {error}"))?;
    Ok((name.to_owned(), id))
}

fn escaped_key(text: &str) -> Result<Box<[u8]>, &'static str> {
    let mut parts = text.split("\\x");
    let mut key = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        let byte = part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok());
        key.push(byte.ok_or("\\x needs two hexadecimal digits")?);
        key.extend(&part.as_bytes()[2..]);
    }
    Ok(key.into())
}

fn loopback(text: &str) -> Result<SocketAddr, &'static str> {
    let address = text.parse::<SocketAddr>().ok();
    address.filter(|address| address.ip().is_loopback()).ok_or("expected an address such as 127.0.0.1:9100")
}

fn delay(cluster: &TestCluster, calls: Filter, milliseconds: u64) {
    if milliseconds > 0 {
        cluster.inject(calls, Effect::Delay(Duration::from_millis(milliseconds)));
    }
}

fn metrics(cluster: &TestCluster) -> String {
    let Totals { batches, commits, conflicts } = cluster.totals();
    let mut page = format!("tikv_mock_regions {}\n", cluster.regions().len());
    for (name, count) in [("batches", batches), ("commits", commits), ("conflicts", conflicts)] {
        page += &format!("tikv_mock_{name}_total {count}\n");
    }
    for (call, count) in cluster.counts().iter() {
        page += &format!("tikv_mock_calls_total{{call=\"{call:?}\"}} {count}\n");
    }
    page
}

/// Answers every HTTP request with the metrics. Returns only if the listener fails.
async fn serve_metrics(listener: Option<TcpListener>, cluster: &TestCluster) -> io::Result<()> {
    let Some(listener) = listener else { return std::future::pending().await };
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(tokio::time::timeout(SCRAPE_TIME, respond(stream, metrics(cluster))));
    }
}

async fn respond(mut stream: TcpStream, page: String) -> io::Result<()> {
    let mut request = BufReader::new((&mut stream).take(SCRAPE_BYTES)).lines();
    while request.next_line().await?.is_some_and(|line| !line.is_empty()) {}
    let head = "HTTP/1.1 200 OK\r\nContent-Type: text/plain; version=0.0.4\r\nConnection: close";
    stream.write_all(format!("{head}\r\nContent-Length: {}\r\n\r\n{page}", page.len()).as_bytes()).await
}

#[expect(clippy::disallowed_methods, reason = "here the machine's clock comes in")]
fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

#[tokio::main]
async fn main() -> io::Result<()> {
    let flags = Flags::parse();
    if !flags.listen.ip().is_loopback() && flags.tls_client_ca.is_none() {
        let problem = "is not on loopback: give --tls-client-ca, so that only your clients are served";
        return Err(io::Error::other(format!("'{}' {problem}", flags.listen)));
    }
    let tls = flags.tls()?;
    let metrics_listener = match flags.metrics_listen {
        Some(address) => Some(TcpListener::bind(address).await?),
        None => None,
    };
    let cluster = TestCluster::start(Options {
        tls,
        stores: flags.stores,
        pd_members: flags.pd_members,
        split_at: flags.split_at.into_iter().map(Into::into).collect(),
        split_above: flags.split_above,
        balance_leaders: flags.balance_leaders,
        keyspaces: flags.keyspace,
        machine_ms: Some(now_ms),
        listen: flags.listen,
        ..Options::default()
    })
    .await?;
    delay(&cluster, Filter::on(Call::Tso), flags.pd_delay_ms);
    println!("PD: {}", cluster.endpoints().join(","));
    for id in cluster.store_ids() {
        delay(&cluster, Filter::any().at_store(id), flags.delay_ms);
        println!("store {id}: {}", cluster.store_address(id).unwrap_or_default());
    }
    tokio::select! {
        interrupted = tokio::signal::ctrl_c() => interrupted?,
        failed = serve_metrics(metrics_listener, &cluster) => failed?,
    }
    cluster.shutdown().await;
    Ok(())
}
