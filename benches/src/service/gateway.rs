//! Reads of data through the S3 API, compared with the server's no-op HTTP handler. `braid-bench` measures the other requests.
//!
//! 64 clients have one connection each. Their requests are presigned before the measurement.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use braid_client::{Body, Client, UploadOptions};
use braid_objects::{Buckets, PresignGetOptions, S3Buckets, S3Config, S3Credentials};
use braid_types::{ObjectPath, SystemClock, SystemRandom};

use super::fleet::Fleet;
use super::http::Callers;
use super::pool::Pool;
use super::processes::Process;
use super::{CLIENTS, commit};
use crate::figures::Figures;
use crate::timing::{ROUNDS, middle};

/// Number and size of the objects that are read.
const OBJECTS: usize = 1000;
const KIB: usize = 1024;
/// Reads per round.
const READS: usize = 10_000;
/// Lifetime of presigned requests, longer than the run.
const LIFETIME: Duration = Duration::from_secs(3600);

pub(super) async fn measure(figures: &mut Figures, server: &Process, fleet: &Fleet) -> anyhow::Result<()> {
    let pool = Pool::upload(fleet, 0).await?;
    let paths = upload(fleet, &pool).await?;
    commit(fleet, &pool).await?;
    let targets: Vec<_> =
        presign(server, fleet.first(), &pool, &paths).await?.into_iter().cycle().take(READS).collect();
    let http = Callers::connect(server.http, CLIENTS).await?;
    let (mut empty, mut reading) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        empty.push(http.each(&vec!["/healthz".to_owned(); READS]).await?);
        reading.push(http.each(&targets).await?);
    }
    let empty = figures.rate("http_empty_per_s", READS, middle(empty), "calls/s")?;
    let reads = figures.rate("s3_get_1kib_per_s", READS, middle(reading), "objects/s")?;
    figures.ratio("s3_get_1kib_of_empty", reads, empty)
}

/// Uploads the objects that are read.
async fn upload(fleet: &Fleet, pool: &Pool) -> anyhow::Result<Vec<ObjectPath>> {
    let paths = (0..OBJECTS).map(|index| ObjectPath::new(format!("small/{index:04}")));
    let paths = paths.collect::<Result<Vec<_>, _>>()?;
    let of = |path: &ObjectPath| (pool.repository.clone(), pool.branch.clone(), path.clone());
    let upload = |client: Client, (repository, branch, path): (_, _, _)| async move {
        let (body, options) = (Body::Bytes(vec![0x5a; KIB].into()), UploadOptions::default());
        Ok(Box::pin(client.upload(&repository, &branch, &path, &body, &options)).await.map(drop)?)
    };
    fleet.each(paths.iter().map(of).collect(), upload).await?;
    Ok(paths)
}

/// Returns the path and query of a presigned S3 request for each object.
pub(super) async fn presign(
    server: &Process,
    admin: &Client,
    pool: &Pool,
    paths: &[ObjectPath],
) -> anyhow::Result<Vec<String>> {
    let new = admin.create_access_key("admin").await?;
    let credentials = S3Credentials {
        access_key_id: new.key.id,
        secret_access_key: new.secret.expose().to_owned(),
        session_token: None,
    };
    let endpoint = format!("http://{}", server.http);
    let config = S3Config { endpoint_url: Some(endpoint.clone()), ..S3Config::aws("us-east-1", credentials) };
    let buckets = S3Buckets::new(&config, Arc::new(SystemClock), Arc::new(SystemRandom));
    let bucket = buckets.bucket(pool.repository.as_str());
    let mut targets = Vec::with_capacity(paths.len());
    for path in paths {
        let key = format!("{}/{path}", pool.branch);
        let url = bucket.presign_get(&key, LIFETIME, PresignGetOptions::default()).await?.url;
        targets.push(url.strip_prefix(&endpoint).context("a URL begins with its endpoint")?.to_owned());
    }
    Ok(targets)
}
