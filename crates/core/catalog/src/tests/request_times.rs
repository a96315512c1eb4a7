//! The time of a merge in the branch's queue. The service's tests have the other parts of a request's time.

use std::time::Duration;

use braid_stopwatch::{Part, RequestNames, SlowRequestLog};
use futures::future::join_all;
use tokio::sync::watch;
use tokio::time::sleep;
use tracing::Span;

use crate::testing::backend::Backend;
use crate::testing::lake::*;
use crate::testing::world::World;

/// One merge reads its trees while it is planned, and several read theirs together before that.
#[tokio::test(start_paused = true)]
async fn slow_reads_of_trees_count_as_trees_and_not_as_the_queue() {
    // With a paused clock, a store behind a socket would time out at once.
    let lake = Lake::over(World::on(Backend::Memory).await).await;
    let log = SlowRequestLog::new(Some(Duration::MAX));
    let sides = lake.sides(3).await;
    lake.put("main", "moved", "1").await;
    lake.commit("main").await;
    let merge = async |source| {
        let request = log.start(RequestNames::default(), &Span::none());
        request.stopwatch().scope(lake.merge_at_once(source)).await.remove(0).unwrap();
        let times = request.read_times();
        [Part::Trees, Part::Queue].map(|part| times.spent_on(part).as_secs())
    };
    for batch in [&sides[..1], &sides[1..]] {
        let (open, gate) = watch::channel(());
        *lake.world.ranges.gate.lock() = Some(gate);
        let open_later = async move {
            sleep(Duration::from_secs(3)).await;
            drop(open);
        };
        let (seconds, ()) = tokio::join!(join_all(batch.chunks(1).map(&merge)), open_later);
        assert_eq!(seconds, vec![[3, 0]; batch.len()]);
    }
}
