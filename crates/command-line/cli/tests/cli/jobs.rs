//! Listing, showing and cancelling jobs.

use braid_wire::proto;
use prost_types::Timestamp;

use super::lake::{Lake, Reply};
use super::running::ran;

const LIST: &str = "JobService/ListJobs";

fn collection() -> proto::Job {
    proto::Job {
        id: "gc:lake".into(),
        kind: "gc".into(),
        state: "retrying".into(),
        repository: "lake".into(),
        user: "ann".into(),
        started_at: Some(Timestamp { seconds: 60, nanos: 0 }),
        progress: "3 tree files read".into(),
        runs: Some(2),
        error: "no answer".into(),
        can_cancel: true,
    }
}

#[tokio::test]
async fn jobs_are_listed_in_pages() {
    let lake = Lake::start().await;
    let upkeep = proto::Job {
        id: "upkeep:packs:lake".into(),
        state: "running".into(),
        progress: "busy".into(),
        ..proto::Job::default()
    };
    lake.on(
        LIST,
        Reply::ok(&proto::ListJobsResponse { jobs: vec![collection()], next_page_token: "gc:lake".into() }),
    );
    lake.on(LIST, Reply::ok(&proto::ListJobsResponse { jobs: vec![upkeep], next_page_token: String::new() }));
    assert_eq!(
        ran(&lake, &["job", "list", "lake", "--all"]).await.stdout,
        "retrying   1970-01-01T00:01:00Z  gc:lake                   ann  3 tree files read  no answer\n\
         running    -                     upkeep:packs:lake         -  busy\n"
    );
    let asked: Vec<proto::ListJobsRequest> = lake.asked(LIST);
    assert_eq!(
        (&*asked[1].repository, asked[1].include_ended, &*asked[1].page_token),
        ("lake", true, "gc:lake")
    );
}

#[tokio::test]
async fn one_of_the_jobs_is_shown_and_cancelled() {
    let lake = Lake::start().await;
    lake.on("JobService/GetJob", Reply::ok(&collection()));
    let expected = serde_json::json!({
        "id": "gc:lake", "kind": "gc", "repository": "lake", "state": "retrying", "user": "ann",
        "started_at": "1970-01-01T00:01:00Z", "progress": "3 tree files read", "runs": 2, "error": "no answer",
    });
    assert_eq!(ran(&lake, &["job", "show", "gc:lake", "-o", "json"]).await.json(), [expected]);
    lake.on("JobService/CancelJob", Reply::ok(&proto::CancelJobResponse { outcome: "it pauses".into() }));
    assert_eq!(ran(&lake, &["job", "cancel", "gc:lake"]).await.stdout, "cancelled gc:lake: it pauses\n");
}
