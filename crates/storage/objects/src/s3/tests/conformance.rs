//! The conformance suites, over the local store's endpoint, or over the real store of `BRAID_TEST_S3`.

use std::sync::Arc;

use braid_types::{Random, SystemRandom};

use crate::testing::{Fixture, clock, conformance, conformance_transfers, real_store, serve};
use crate::{Buckets, Prefixed, S3Buckets, S3Config, S3Credentials};

async fn over_s3() -> Fixture {
    if let Some(url) = real_store() {
        let config = S3Config {
            endpoint_url: Some(url),
            ..S3Config::aws("us-east-1", S3Credentials::from_env().unwrap())
        };
        let random: Arc<dyn Random> = Arc::new(SystemRandom);
        let prefix = format!("{}/", hex::encode(random.bytes::<4>()));
        let bucket = S3Buckets::new(&config, clock(), random).bucket("lake");
        return Fixture { store: Arc::new(Prefixed::new(bucket, prefix)), _keep: Box::new(()) };
    }
    let server = serve(clock()).await;
    Fixture { store: server.over_s3(clock()), _keep: Box::new(server) }
}

conformance!(over_s3);
conformance_transfers!(over_s3);
conformance_transfers!(over_s3; little_of_a_stream_is_held_at_once);
conformance!(over_s3; the_longest_key_is_a_key);
