//! The conformance suites, over the local store's endpoint.

use crate::testing::{Fixture, clock, conformance, conformance_transfers, serve};

async fn over_s3() -> Fixture {
    let server = serve(clock()).await;
    Fixture { store: server.over_s3(clock()), _keep: Box::new(server) }
}

conformance!(over_s3);
conformance_transfers!(over_s3);
conformance_transfers!(over_s3; little_of_a_stream_is_held_at_once);
conformance!(over_s3; the_longest_key_is_a_key);
