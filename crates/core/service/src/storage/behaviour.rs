//! How each bucket treats writes. That can change while a server runs, for example when versioning is turned on.

use std::collections::HashMap;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_objects::{Behaviour, ObjectError, ObjectStore};
use braid_types::{Code, Error, Result};
use parking_lot::Mutex;
use tokio::sync::OnceCell;
use tokio::time::Instant;

/// What the keys of probes begin with.
const PROBE: &str = "_braid/condition-";

/// Age at which a use of a bucket has it probed again, in the background.
const FRESH: Duration = Duration::from_secs(5 * 60);

/// What is known of all buckets that this process writes to.
#[derive(Default)]
pub(crate) struct KnownBuckets(Mutex<HashMap<String, Arc<KnownBucket>>>);

/// The latest finding about a bucket, and its time.
type KnownBucket = OnceCell<Mutex<(Behaviour, Instant)>>;

/// A place that this process may write to, and what is known of its bucket.
#[derive(Clone)]
pub struct Prober {
    store: Arc<dyn ObjectStore>,
    bucket: Arc<KnownBucket>,
}

impl KnownBuckets {
    pub(super) fn prober(&self, bucket: &str, store: &Arc<dyn ObjectStore>) -> Prober {
        let bucket = Arc::clone(self.0.lock().entry(bucket.to_owned()).or_default());
        Prober { store: Arc::clone(store), bucket }
    }

    /// Returns whether any bucket was seen to refuse content without a checksum.
    pub(crate) fn need_checksums(&self) -> bool {
        self.0.lock().values().filter_map(|bucket| bucket.get()).any(|latest| latest.lock().0.needs_checksums)
    }
}

impl Prober {
    /// Returns the latest finding. Only the first use of a bucket waits for the store.
    pub(crate) async fn behaviour(&self) -> Result<Behaviour, ObjectError> {
        let Some(latest) = self.bucket.get() else { return self.refresh().await };
        let (behaviour, since) = &mut *latest.lock();
        if since.elapsed() >= FRESH {
            *since = Instant::now();
            let prober = self.clone();
            tokio::spawn(async move {
                if let Err(error) = prober.refresh().await {
                    tracing::warn!(%error, "cannot test the bucket's conditional writes");
                }
            });
        }
        Ok(*behaviour)
    }

    /// Probes the bucket now.
    #[boxed]
    pub async fn refresh(&self) -> Result<Behaviour, ObjectError> {
        let Some(latest) = self.bucket.get() else {
            let first = || async {
                Ok::<_, ObjectError>(Mutex::new((self.store.probe(PROBE).await?, Instant::now())))
            };
            return Ok(self.bucket.get_or_try_init(first).await?.lock().0);
        };
        let behaviour = self.store.probe(PROBE).await?;
        *latest.lock() = (behaviour, Instant::now());
        Ok(behaviour)
    }

    /// Refuses a write that only a condition keeps from replacing data, if the bucket ignores conditions.
    pub async fn require_conditions(&self, namespace: &(dyn Display + Sync)) -> Result<()> {
        check_conditions(
            self.behaviour().await.map_err(|error| error.about(&namespace.to_string()))?,
            namespace,
        )
    }
}

/// Refuses a bucket that ignores conditions.
pub fn check_conditions(behaviour: Behaviour, namespace: &dyn Display) -> Result<()> {
    if !behaviour.ignores_conditions {
        return Ok(());
    }
    let message = format!(
        "storage namespace '{namespace}' cannot be used: its store does not support conditional writes (If-None-Match), so \
         committed data could be replaced. Some stores lose that support when versioning is turned on"
    );
    Err(Error::new(Code::InvalidArgument, namespace.to_string(), message))
}

#[cfg(test)]
mod tests {
    use braid_dev_s3::{DevS3, Options, Quirk, Settings};
    use braid_objects::{Buckets, S3Buckets};
    use braid_types::{SeededRandom, SystemClock};

    use super::*;

    #[tokio::test]
    async fn a_bucket_that_stops_honouring_conditions_is_noticed_while_it_is_used() {
        let (clock, random) = (Arc::new(SystemClock), Arc::new(SeededRandom::new(1)));
        let options = Options {
            buckets: vec!["lake".parse().unwrap()],
            settings: Settings::instant(),
            ..Options::default()
        };
        let server = DevS3::start(options, clock.clone(), random.clone()).await.unwrap();
        let store = S3Buckets::new(&server.config(), clock, random).bucket("lake");
        let prober = KnownBuckets::default().prober("lake", &store);
        prober.require_conditions(&"s3://lake").await.unwrap();

        server.set(Settings { quirks: [Quirk::IgnoresConditions].into(), ..Settings::instant() }).unwrap();
        server.reset_counts();
        prober.require_conditions(&"s3://lake").await.unwrap();
        assert!(server.counts().operations.iter().all(|count| count.requests == 0));

        tokio::time::pause();
        tokio::time::advance(FRESH).await;
        tokio::time::resume();
        let noticed = async {
            while prober.require_conditions(&"s3://lake").await.is_ok() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), noticed).await.unwrap();
    }
}
