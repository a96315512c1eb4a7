//! Bounds on what the hot requests cost a warm server. Timings cannot show a creep of a few percent, but these counts do.
//!
//! The bounds are about a tenth above the counts, which the tests print. Lower them when a change saves work.

mod meter;
mod requests;

use std::fmt::Write;

use self::meter::{Cost, Meter};
use self::requests::{Hot, Lake};
use super::ground::on_machine_time;

/// Background tasks add to some rounds and never take away, so the lowest counts are the request's own.
const ROUNDS: std::ops::Range<usize> = 3..60;

/// A request with its allocations, allocated KiB, calls to TiKV's stores and requests to S3.
type Bound = (Hot, u64, u64, u64, u64);

async fn lowest_cost(meter: &mut Meter, lake: &Lake, request: Hot, bound: Cost) -> Cost {
    let mut lowest = Cost::MAX;
    for round in 0..ROUNDS.end {
        let name = format!("{request:?}-{round}");
        lake.prepare(request, &name).await;
        lowest = lowest.min(meter.cost_of(lake.send(request, &name)).await);
        if round >= ROUNDS.start && lowest.is_within(bound) {
            break;
        }
    }
    lowest
}

async fn assert_bounds(mut meter: Meter, bounds: &[Bound]) {
    let lake = Lake::filled(&meter.server, meter.key.clone()).await;
    let mut exceeded = String::new();
    for &(request, allocations, kib, tikv_calls, s3_requests) in bounds {
        let bound = Cost { allocations, kib, tikv_calls, s3_requests };
        let cost = lowest_cost(&mut meter, &lake, request, bound).await;
        println!("{request:?}: {cost:?}");
        if !cost.is_within(bound) {
            writeln!(exceeded, "{request:?} has {cost:?}, but may have {bound:?}").unwrap();
        }
        assert!(cost.allocations > 0, "nothing was counted for {request:?}");
    }
    assert!(exceeded.is_empty(), "{exceeded}");
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn hot_requests_stay_within_their_bounds_on_the_embedded_store() {
        let bounds = [
            (Hot::Health, 22, 10, 0, 0),
            (Hot::Stat, 110, 27, 0, 0),
            (Hot::StatStaged, 100, 26, 0, 0),
            (Hot::GrpcStat, 90, 36, 0, 0),
            (Hot::S3Head, 140, 39, 0, 0),
            (Hot::WebHdfsStatus, 105, 30, 0, 0),
            (Hot::List, 200, 707, 0, 0),
            (Hot::Read, 260, 67, 0, 1),
            (Hot::Upload, 540, 107, 0, 1),
            (Hot::S3Put, 600, 127, 0, 1),
            (Hot::CreateBranch, 365, 54, 0, 0),
            (Hot::Commit, 1930, 417, 0, 2),
            (Hot::Merge, 890, 247, 0, 0),
            (Hot::Diff, 440, 143, 0, 0),
        ];
        assert_bounds(Meter::start(None).await, &bounds).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn hot_requests_stay_within_their_bounds_on_tikv() {
        let bounds = [
            (Hot::Health, 22, 10, 0, 0),
            (Hot::Stat, 230, 82, 1, 0),
            (Hot::StatStaged, 230, 82, 1, 0),
            (Hot::GrpcStat, 220, 95, 1, 0),
            (Hot::S3Head, 270, 97, 1, 0),
            (Hot::WebHdfsStatus, 230, 87, 1, 0),
            (Hot::List, 380, 797, 2, 0),
            (Hot::Read, 380, 132, 1, 1),
            (Hot::Upload, 760, 267, 3, 1),
            (Hot::S3Put, 810, 287, 3, 1),
            (Hot::CreateBranch, 700, 277, 5, 0),
            (Hot::Commit, 2230, 747, 7, 2),
            (Hot::Merge, 1330, 527, 7, 0),
            (Hot::Diff, 845, 387, 7, 0),
        ];
        let place =
            braid_kv_tikv::TestPlace::started(on_machine_time(braid_tikv::testing::Options::default())).await;
        assert_bounds(Meter::start(Some(place)).await, &bounds).await;
    }
}
