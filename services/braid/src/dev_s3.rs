//! `braid dev-s3`: a local S3 for tests, benchmarks and users without a cloud.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use braid_dev_s3::{ACCESS_KEY_ID, BucketName, DevS3, Fault, Options, Quirk, SECRET_ACCESS_KEY, Settings};
use braid_types::{SystemClock, SystemRandom};
use clap::Args;

use crate::values::{milliseconds, seconds, size};
use crate::{logging, shutdown};

/// Starts a local S3 for tests and benchmarks, with ordinary buckets and directory buckets (S3 Express One Zone).
///
/// It behaves as AWS does where other local stores are kinder: sessions that end, listings in no order, latency, and faults
/// on demand. Its access key is public, so it listens on this machine only. Not for data that matters.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid dev-s3 --bucket lake --bucket ranges--usw2-az1--x-s3
  braid dev-s3 --data ./s3 --latency 0 --directory-latency 0
  braid dev-s3 --bucket lake --seed 7 --fault slow-down=0.01 --fault lost-reply=0.001")]
pub struct DevS3Command {
    /// Address to listen on, of this machine only
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:9000")]
    listen: SocketAddr,

    /// Folder for the data; created if it does not exist. Without it, data is kept in memory and lost at the end
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,

    /// Bucket to create if it does not exist; can be repeated. BASE--ZONE--x-s3 is a directory bucket
    #[arg(long, value_name = "NAME")]
    bucket: Vec<BucketName>,

    /// Median latency of requests to ordinary buckets, in milliseconds; 0 turns it off
    #[arg(long, value_name = "MS", default_value_t = Settings::default().latency_ms, value_parser = milliseconds)]
    latency: f64,

    /// Median latency of requests to directory buckets, in milliseconds; 0 turns it off
    #[arg(long, value_name = "MS", default_value_t = Settings::default().directory_latency_ms, value_parser = milliseconds)]
    directory_latency: f64,

    /// Bytes a second that each request transfers at most, in each direction; 0 for no limit
    #[arg(long, value_name = "BYTES", default_value_t = Settings::default().bandwidth, value_parser = size::<u64>)]
    bandwidth: u64,

    /// Life of a session for a directory bucket, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = Settings::default().session_seconds, value_parser = seconds)]
    session_life: u32,

    /// Life of the credentials that /_dev/credentials gives, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = Settings::default().credentials_seconds, value_parser = seconds)]
    credentials_life: u32,

    /// Number that decides which requests are slow or fail: the same number and requests give the same faults
    #[arg(long, value_name = "NUMBER", default_value_t = 0)]
    seed: u64,

    /// How often a fault happens, 0 to 1; can be repeated. Faults: slow-down, lost-reply, cut-body, error-in-answer,
    /// conflict, ended-session, flipped-bit
    #[arg(long, value_name = "FAULT=RATE", value_parser = rate)]
    fault: Vec<(Fault, f64)>,

    /// Behaviour of another store to imitate; can be repeated. Quirks: ignores-conditions, completes-without-etag,
    /// needs-content-length, repeats-start-after, refuses-multipart-etags, needs-checksums, keeps-versions,
    /// ignores-copy-conditions, ignores-completion-conditions, misnames-ended-uploads, ignores-copy-directives, lists-beyond-prefix,
    /// ends-listing-at-prefix, serves-empty-ranges
    #[arg(long, value_name = "QUIRK")]
    quirk: Vec<Quirk>,
}

fn rate(text: &str) -> Result<(Fault, f64), String> {
    let (fault, rate) = text.split_once('=').ok_or("expected FAULT=RATE, such as slow-down=0.01")?;
    let fault = fault.parse().map_err(|error: braid_dev_s3::UnknownFault| error.to_string())?;
    let rate = rate.parse().ok().filter(|rate| (0.0..=1.0).contains(rate));
    Ok((fault, rate.ok_or("a fault rate must be 0 to 1")?))
}

impl DevS3Command {
    /// Serves until shutdown, then prints the counters.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid-dev-s3", "info,s3s=off");
        let data = self.data.as_ref().map_or("in memory".to_owned(), |data| data.display().to_string());
        let server = DevS3::start(self.options(), Arc::new(SystemClock), Arc::new(SystemRandom)).await?;
        let signal = shutdown::watch()?;
        println!("Local S3 is up.");
        println!("  data  {data}");
        println!();
        println!("  export AWS_ENDPOINT_URL={}", server.url());
        println!("  export AWS_ACCESS_KEY_ID={ACCESS_KEY_ID}");
        println!("  export AWS_SECRET_ACCESS_KEY={SECRET_ACCESS_KEY}");
        println!("  export AWS_REGION=us-east-1");
        signal.await;
        println!("\n{}", server.counts());
        server.stop().await;
        Ok(())
    }

    fn options(self) -> Options {
        let settings = Settings {
            latency_ms: self.latency,
            directory_latency_ms: self.directory_latency,
            bandwidth: self.bandwidth,
            session_seconds: self.session_life,
            credentials_seconds: self.credentials_life,
            faults: self.fault.into_iter().collect(),
            quirks: self.quirk.into_iter().collect(),
            ..Settings::default()
        };
        Options { listen: self.listen, data: self.data, buckets: self.bucket, settings, seed: self.seed }
    }
}
