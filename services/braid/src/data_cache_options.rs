//! Options of a worker's cache of objects' data.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, bail};
use braid_cache::{CacheHost, DataCache, DataCacheOptions, GrantKeys};
use braid_objects::Stores;
use braid_tls::ServerTls;
use braid_types::{SystemClock, SystemRandom};
use braid_worker::{DataServer, cache_host};
use clap::Args;

use crate::http;
use crate::values::size;

const LEAST_BYTES: u64 = 16 << 20;

/// The cache's folder in `--cache-dir`.
const FOLDER: &str = "data";

/// Size and port of a worker's data cache.
#[derive(Debug, Args)]
pub(crate) struct DataOptions {
    /// Also cache the data of objects, in this much of --cache-dir besides --cache-disk, such as 500GiB
    #[arg(long, value_name = "SIZE", env = "BRAID_DATA_CACHE_BYTES", requires_all = ["cache_dir", "data_listen"],
          value_parser = cache_size)]
    data_cache_bytes: Option<u64>,

    /// Address of the port from which clients read cached data. It has the certificate of the HTTP port
    #[arg(long, value_name = "ADDR", env = "BRAID_DATA_LISTEN", requires = "data_cache_bytes")]
    data_listen: Option<SocketAddr>,

    /// URL by which clients reach that port [default: the host of --advertise, or else of --data-listen, with its port]
    #[arg(long, value_name = "URL", env = "BRAID_DATA_URL", requires = "data_listen", value_parser = url)]
    data_url: Option<String>,
}

/// What the data cache shares with the rest of its worker.
pub(crate) struct Surroundings<'a> {
    /// The folder of the trees' cache, which holds the lock on it.
    pub(crate) folder: Option<&'a Path>,
    pub(crate) advertise: Option<&'a str>,
    pub(crate) zone: Option<String>,
    pub(crate) tls: Option<ServerTls>,
    pub(crate) keys: GrantKeys,
    pub(crate) stores: Arc<dyn Stores>,
}

impl DataOptions {
    /// Opens the cache and its port, if the options ask for them. Otherwise deletes what an earlier process has cached.
    pub(crate) async fn open(&self, worker: Surroundings<'_>) -> anyhow::Result<Option<DataServer>> {
        let Surroundings { folder, advertise, zone, tls, keys, stores } = worker;
        let (Some(limit_bytes), Some(address), Some(folder)) =
            (self.data_cache_bytes, self.data_listen, folder)
        else {
            if let Some(folder) = folder.map(|folder| folder.join(FOLDER)) {
                let failure = format!("cannot empty the unused data cache: delete '{}'", folder.display());
                tokio::task::spawn_blocking(move || DataCache::discard(&folder)).await?.context(failure)?;
            }
            return Ok(None);
        };
        let listener = http::bind_as(address, "data", "data-listen").await?;
        let url = match &self.data_url {
            Some(url) => url.clone(),
            None => default_url(listener.local_addr()?, advertise, tls.is_some())?,
        };
        let host: CacheHost = cache_host(&url, zone).with_context(|| format!("'{url}' is not a URL"))?;
        let (folder, clock) = (folder.join(FOLDER), Arc::new(SystemClock));
        let failure = format!("cannot use the data cache in '{}'", folder.display());
        let options = DataCacheOptions { folder, limit_bytes };
        let cache = DataCache::open(options, stores, clock.clone(), Arc::new(SystemRandom)).await;
        Ok(Some(DataServer { cache: cache.context(failure)?, listener, tls, host, keys, clock }))
    }
}

fn default_url(port: SocketAddr, advertise: Option<&str>, is_encrypted: bool) -> anyhow::Result<String> {
    let scheme = if is_encrypted { "https" } else { "http" };
    match advertise.and_then(|address| address.rsplit_once(':')) {
        Some((host, _)) => Ok(format!("{scheme}://{host}:{}", port.port())),
        None if port.ip().is_unspecified() => {
            bail!("clients cannot reach the data port at {port}: give its URL with --data-url")
        }
        None => Ok(format!("{scheme}://{port}")),
    }
}

fn cache_size(text: &str) -> Result<u64, String> {
    Some(size::<u64>(text)?)
        .filter(|bytes| *bytes >= LEAST_BYTES)
        .ok_or_else(|| "it must be at least 16MiB".to_owned())
}

fn url(text: &str) -> Result<String, &'static str> {
    cache_host(text, None).map(|host| host.url).ok_or("it must be http://HOST:PORT or https://HOST:PORT")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_url_has_a_host_that_clients_can_reach() {
        let of = |port: &str, advertise, tls| default_url(port.parse().unwrap(), advertise, tls).ok();
        assert_eq!(of("0.0.0.0:8004", Some("w1:8002"), true).as_deref(), Some("https://w1:8004"));
        assert_eq!(of("[::1]:8004", None, false).as_deref(), Some("http://[::1]:8004"));
        assert_eq!(of("0.0.0.0:8004", None, false), None);
    }
}
