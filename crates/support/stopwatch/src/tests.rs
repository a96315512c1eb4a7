//! The division of time. The lines of the log are tested with the service.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;
use tracing::Span;

use crate::{Part, RequestNames, SlowRequestLog, Stopwatch, TimedRequest};

fn create_log() -> SlowRequestLog {
    SlowRequestLog::new(Some(Duration::MAX))
}

fn start(log: &SlowRequestLog) -> TimedRequest {
    log.start(RequestNames::default(), &Span::none())
}

async fn wait(seconds: u64) {
    sleep(Duration::from_secs(seconds)).await;
}

async fn spend(part: Part, seconds: u64) {
    let _activity = part.begin();
    wait(seconds).await;
}

/// Returns the seconds of the queue, the bucket, the database and no part.
fn read_seconds(request: &TimedRequest) -> [u64; 4] {
    let times = request.read_times();
    let [queue, bucket, database] =
        [Part::Queue, Part::Bucket, Part::Database].map(|part| times.spent_on(part));
    [queue, bucket, database, times.other()].map(|time| time.as_secs())
}

#[tokio::test(start_paused = true)]
async fn a_moment_counts_once_and_for_the_first_part() {
    let request = start(&create_log());
    let work = async {
        let queued = Part::Queue.begin();
        wait(1).await;
        tokio::join!(spend(Part::Bucket, 2), spend(Part::Bucket, 3), spend(Part::Database, 7));
        drop(queued);
        wait(2).await;
    };
    request.stopwatch().scope(work).await;
    assert_eq!(read_seconds(&request), [1, 3, 4, 2]);
    assert_eq!(request.read_times().total().as_secs(), 10);
}

#[tokio::test(start_paused = true)]
async fn the_work_of_a_batch_counts_for_each_of_its_requests() {
    let log = create_log();
    let requests = [(); 4].map(|()| start(&log));
    let batch: Stopwatch = requests[..3].iter().map(TimedRequest::stopwatch).collect();
    tokio::spawn(batch.scope(spend(Part::Database, 2))).await.unwrap();
    assert_eq!(requests.each_ref().map(|request| read_seconds(request)[2]), [2, 2, 2, 0]);
}

#[tokio::test(start_paused = true)]
async fn a_pause_counts_for_nothing() {
    let request = start(&create_log());
    let work = async {
        let _reading = Part::Bucket.begin();
        wait(1).await;
        request.pause();
        wait(60).await;
        request.resume();
        wait(2).await;
    };
    request.stopwatch().scope(work).await;
    assert_eq!(read_seconds(&request), [0, 3, 0, 0]);
}

#[tokio::test(start_paused = true)]
async fn a_read_that_was_started_ahead_counts_only_until_its_result_is_there() {
    let request = start(&create_log());
    let work = async {
        let mut read = pin!(Part::Bucket.wait_for(tokio::spawn(wait(2))));
        assert!(futures::poll!(&mut read).is_pending());
        spend(Part::Database, 5).await;
        read.await.unwrap();
        let given_up = tokio::time::timeout(Duration::from_secs(1), Part::Bucket.wait_for(wait(9)));
        given_up.await.unwrap_err();
        wait(4).await;
    };
    request.stopwatch().scope(work).await;
    assert_eq!(read_seconds(&request), [0, 3, 3, 4]);
}

#[tokio::test(start_paused = true)]
async fn a_record_is_used_again_unless_work_has_outlived_its_request() {
    let log = create_log();
    let find_address = |request: &TimedRequest| Arc::as_ptr(&request.stopwatch().records()[0]);
    let first = start(&log);
    let address = find_address(&first);
    first.stopwatch().scope(spend(Part::Bucket, 1)).await;
    first.end("ok");

    let second = start(&log);
    assert_eq!((find_address(&second), read_seconds(&second)), (address, [0; 4]));
    let late_work = second.stopwatch().scope(spend(Part::Bucket, 1));
    second.end("ok");

    let third = start(&log);
    late_work.await;
    assert_eq!(read_seconds(&third), [0, 0, 0, 1]);
}
