//! The lines of slow requests. Time is paused, so each is exact.

use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;

use braid_auth::Principal;
use braid_boxed::boxed;
use braid_kv::{Kv, KvError, Mode, Transaction, forward_kv};
use braid_objects::{Counted, Failure, Faulty, Operation, SingleStore};
use braid_policy::{Action, Permission, Resource, Rights};
use braid_service::extend::{Call, Permissions};
use braid_service::{Caller, LoadSettings, Service, Settings, call};
use braid_stopwatch::Part;
use braid_types::{Code, Error, FilePath, ObjectPath, RequestId};
use braid_wire as wire;
use futures::future::join_all;
use futures::{FutureExt, StreamExt, stream};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};
use tracing::subscriber::{DefaultGuard, NoSubscriber};
use tracing::{Dispatch, Level, Span};

use crate::installation::{Installation, metadata};

const SLOW: Duration = Duration::from_secs(6);

/// What this thread logs.
struct CapturedLog {
    text: LogText,
    /// With a single subscriber in the process, a thread without one could turn the line off for all.
    _subscribers: (DefaultGuard, Dispatch),
}

#[derive(Clone, Default)]
struct LogText(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for LogText {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

impl CapturedLog {
    fn start() -> Self {
        let (text, second) = (LogText::default(), Dispatch::new(NoSubscriber::default()));
        let writer = text.clone();
        let format = tracing_subscriber::fmt().json().with_max_level(Level::WARN);
        let guard = tracing::subscriber::set_default(format.with_writer(move || writer.clone()).finish());
        Self { text, _subscribers: (guard, second) }
    }

    /// Returns the fields of the lines about slow requests since the last call.
    fn take_lines(&self) -> Vec<Value> {
        let text = String::from_utf8(std::mem::take(&mut *self.text.0.lock())).unwrap();
        let lines = text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        lines
            .filter(|line| line["target"] == "braid_stopwatch::log")
            .map(|line| line["fields"].clone())
            .collect()
    }

    /// Returns the outcome of each line and its parts that are not 0, such as `ok queue=6000`.
    fn take_summaries(&self) -> Vec<String> {
        let summarize = |line: Value| {
            let parts = ["queue", "hooks", "trees", "bucket", "database", "other"];
            let parts = parts.map(|part| (part, line[format!("{part}_ms")].as_u64().unwrap()));
            assert_eq!(line["total_ms"], parts.iter().map(|(_, time)| time).sum::<u64>());
            let shown =
                parts.iter().filter(|(_, time)| *time > 0).map(|(part, time)| format!(" {part}={time}"));
            format!("{}{}", line["outcome"].as_str().unwrap(), shown.collect::<String>())
        };
        self.take_lines().into_iter().map(summarize).collect()
    }
}

/// A store that is slow to begin the next transactions. The conformance tests show that the real ones count their time.
struct SlowKv {
    inner: Arc<dyn Kv>,
    slow_begins: Mutex<u32>,
}

#[boxed]
impl Kv for SlowKv {
    forward_kv!(inner: snapshot, snapshot_at, confirm_durable, lineage, destroy, clock, lanes, max_snapshot_age, close);

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        let left = self.slow_begins.lock().checked_sub(1);
        if let Some(left) = left {
            *self.slow_begins.lock() = left;
            let _activity = Part::Database.begin();
            sleep(SLOW).await;
        }
        self.inner.begin(mode).await
    }
}

/// A repository whose `main` has the uncommitted directories `a` and `b`.
struct SlowLake {
    installation: Installation,
    service: Arc<Service>,
    kv: Arc<SlowKv>,
    bucket: Arc<Faulty>,
}

impl SlowLake {
    async fn new() -> Self {
        let plain = Installation::new();
        let kv = Arc::new(SlowKv { inner: Arc::clone(&plain.kv), slow_begins: Mutex::default() });
        let bucket = Arc::new(Faulty::new(plain.objects.clone()));
        let stores = Arc::new(SingleStore::new(Arc::new(Counted::new(bucket.clone()))));
        let installation = Installation { kv: kv.clone(), stores, ..plain };
        let service = metadata(&installation, Settings::default()).await.service();
        let name = "lake".parse().unwrap();
        let create = wire::CreateRepository { name, storage_namespace: None, default_branch: None };
        service.create_repository(&ada(), create).await.unwrap();
        for path in ["a", "b"] {
            let request = wire::MakeDirectory::new(
                "lake".parse().unwrap(),
                "main".parse().unwrap(),
                FilePath::new(path).unwrap(),
            );
            crate::FilesRequests::make_directory(&*service, &ada(), request).await.unwrap();
        }
        Self { installation, service, kv, bucket }
    }

    async fn commit(&self) -> Result<wire::CommitInfo, Error> {
        let request = wire::CommitBranch::new("lake".parse().unwrap(), "main".parse().unwrap(), "message");
        self.service.commit(&ada(), wire::CommitBranch { allow_empty: true, ..request }).await
    }

    async fn delete(&self, path: &str) {
        let (repository, branch) = ("lake".parse().unwrap(), "main".parse().unwrap());
        let request = wire::DeleteObjects { repository, branch, paths: vec![ObjectPath::new(path).unwrap()] };
        self.service.delete_objects(&ada(), request).await.unwrap();
    }
}

/// A request that reads one ref and changes another.
#[derive(Clone)]
struct PickFromJob;

impl Permissions for PickFromJob {
    fn permissions(&self) -> Vec<Permission<'_>> {
        vec![
            Action::ReadCommit.on(Resource::Ref("lake", "job")),
            Action::CommitBranch.on(Resource::Ref("lake", "main")),
        ]
    }
}

fn ada() -> Caller {
    Caller::new(Principal::in_process("ada", Rights::full()))
}

async fn start_service(load: LoadSettings) -> Arc<Service> {
    metadata(&Installation::new(), Settings { load, ..Settings::default() }).await.service()
}

fn get_repository() -> wire::GetRepository {
    wire::GetRepository { repository: "lake".parse().unwrap() }
}

fn describe_call() -> Call {
    Call::new("test", Span::none()).unrepeated()
}

async fn run_for(service: &Service, time: Duration) {
    service.read(&ada(), describe_call(), get_repository(), |_| sleep(time).map(Ok)).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_slow_request_has_one_line_with_its_names_and_a_quick_one_has_none() {
    let (service, log) = (start_service(LoadSettings::default()).await, CapturedLog::start());
    run_for(&service, Duration::from_secs(5)).await;
    let caller = Caller { request_id: Some(RequestId::new("r1").unwrap()), ..ada() };
    service
        .write(&caller, call!(CHERRY_PICK), PickFromJob, |_, _| run_for(&service, SLOW).map(Ok))
        .await
        .unwrap();
    let expected = json!({
        "message": "slow request", "request": "commit.cherry_pick", "request_id": "r1", "outcome": "ok",
        "user": "ada", "repository": "lake", "ref": "main", "total_ms": 6000,
        "queue_ms": 0, "hooks_ms": 0, "trees_ms": 0, "bucket_ms": 0, "database_ms": 0, "other_ms": 6000,
    });
    assert_eq!(log.take_lines(), [expected]);

    run_for(&*start_service(LoadSettings { slow_request: None, ..LoadSettings::default() }).await, SLOW)
        .await;
    assert!(log.take_lines().is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_request_that_fails_times_out_or_is_cancelled_has_its_line() {
    let (service, log, caller) = (start_service(LoadSettings::default()).await, CapturedLog::start(), ada());
    let fail = |_| sleep(SLOW).map(|()| Err::<(), _>(Error::new(Code::Busy, "", "")));
    service.read(&caller, describe_call(), get_repository(), fail).await.unwrap_err();
    let hang =
        || service.read(&caller, describe_call(), get_repository(), |_| pending::<Result<(), Error>>());
    hang().await.unwrap_err();
    timeout(SLOW, hang()).await.unwrap_err();
    assert_eq!(
        log.take_summaries(),
        ["busy other=6000", "deadline_exceeded other=60000", "cancelled other=6000"]
    );
}

#[tokio::test(start_paused = true)]
async fn the_wait_for_admission_counts_as_the_queue() {
    let service = start_service(LoadSettings { max_requests: 1, ..LoadSettings::default() }).await;
    let log = CapturedLog::start();
    tokio::join!(run_for(&service, SLOW), run_for(&service, Duration::ZERO));
    assert_eq!(log.take_summaries(), ["ok other=6000", "ok queue=6000"]);
}

#[tokio::test(start_paused = true)]
async fn a_commit_has_the_time_of_its_own_batch_and_waits_for_the_one_before() {
    let (lake, log) = (SlowLake::new().await, CapturedLog::start());
    *lake.kv.slow_begins.lock() = 1;
    let (first, second) = tokio::join!(lake.commit(), lake.commit());
    first.and(second).unwrap();
    let mut summaries = log.take_summaries();
    summaries.sort();
    assert_eq!(summaries, ["ok database=6000", "ok queue=6000"]);
}

#[tokio::test(start_paused = true)]
async fn the_writes_of_a_group_all_have_its_time_and_a_later_one_waits() {
    let (lake, log) = (SlowLake::new().await, CapturedLog::start());
    *lake.kv.slow_begins.lock() = 1;
    let later = sleep(Duration::from_millis(500)).then(|()| lake.delete("c"));
    tokio::join!(lake.delete("a/"), lake.delete("b/"), later);
    let mut summaries = log.take_summaries();
    summaries.sort();
    assert_eq!(summaries, ["ok database=6000", "ok database=6000", "ok queue=5500"]);
}

#[tokio::test(start_paused = true)]
async fn data_that_passes_through_the_server_has_a_line_if_the_bucket_is_slow_and_none_if_the_client_is() {
    let (lake, log, caller) = (SlowLake::new().await, CapturedLog::start(), ada());
    let path = || ObjectPath::new("file").unwrap();
    let begin = || {
        let target = wire::UploadTarget { path: path(), content_type: String::new(), size: None };
        let (repository, branch) = ("lake".parse().unwrap(), "main".parse().unwrap());
        lake.service.begin_upload(&caller, braid_service::BeginUpload { repository, branch, target })
    };
    let mut upload = begin().await.unwrap();
    lake.bucket.fail(Operation::Put, 1, Failure::Silence);
    timeout(SLOW, upload.write(bytes::Bytes::from("small").into())).await.unwrap_err();
    assert_eq!(log.take_summaries(), ["cancelled bucket=6000"]);

    let mut upload = begin().await.unwrap();
    let late = stream::once(sleep(SLOW).map(|()| Ok(vec![0; 2 << 20].into())));
    upload.write(braid_objects::Source::new(late, Some(2 << 20))).await.unwrap();
    lake.service.finish_upload(&caller, upload, Default::default()).await.unwrap();
    let (repository, reference) = ("lake".parse().unwrap(), "main".parse().unwrap());
    let stat = wire::StatObject { repository, reference, path: path() };
    let data = lake.service.read_object(&caller, stat).await.unwrap();
    sleep(SLOW).await;
    lake.bucket.fail(Operation::Get, 1, Failure::Silence);
    assert!(timeout(SLOW, data.read(None)).await.is_err());
    let [line] = &log.take_lines()[..] else { panic!("only the read is slow") };
    let found = ["request", "user", "repository", "ref", "bucket_ms", "total_ms"].map(|field| &line[field]);
    assert_eq!(json!(found), json!(["data.read", "ada", "lake", "main", 6000, 6000]));
}

#[tokio::test(start_paused = true)]
async fn the_bucket_has_the_time_of_calls_of_uploaded_trees_and_of_shared_reads() {
    let (lake, log, caller) = (SlowLake::new().await, CapturedLog::start(), ada());
    lake.bucket.fail(Operation::Head, 1, Failure::Silence);
    let store = lake.installation.stores.open(&"s3://braid.local/".parse().unwrap()).unwrap();
    let head = |_| store.head("key").map(|_| Ok(()));
    timeout(SLOW, lake.service.read(&caller, describe_call(), get_repository(), head)).await.unwrap_err();
    assert_eq!(log.take_summaries(), ["cancelled bucket=6000"]);

    lake.commit().await.unwrap();
    let cold = metadata(&lake.installation, Settings::default()).await.service();
    lake.bucket.fail_on("_lakefs/", Operation::Get, 1, Failure::Silence);
    let (repository, reference) = ("lake".parse().unwrap(), "main".parse().unwrap());
    let stat = wire::StatObject { repository, reference, path: ObjectPath::new("a/").unwrap() };
    join_all([(); 2].map(|()| timeout(SLOW, cold.stat_object(&caller, stat.clone())))).await;
    assert_eq!(log.take_summaries(), ["cancelled bucket=6000"; 2]);

    lake.delete("a/").await;
    lake.bucket.fail_on("_lakefs/", Operation::Put, 1, Failure::Silence);
    timeout(SLOW, lake.commit()).await.unwrap_err();
    assert_eq!(log.take_summaries(), ["cancelled bucket=6000"]);
}

#[tokio::test(start_paused = true)]
async fn a_stream_is_slow_by_its_own_work_and_not_by_its_reader_or_by_following() {
    let (service, log, caller) = (start_service(LoadSettings::default()).await, CapturedLog::start(), ada());
    let read = async |call, work: Duration| {
        let produce = move |()| async move {
            let _activity = Part::Database.begin();
            sleep(work).await;
            Ok(())
        };
        let open = move |_| ready(Ok(stream::iter([(); 3]).then(produce)));
        let mut messages = service.stream_messages(&caller, call, get_repository(), open).await.unwrap();
        sleep(SLOW).await;
        while messages.next().await.is_some() {
            sleep(SLOW).await;
        }
        log.take_summaries()
    };
    assert!(read(describe_call(), Duration::from_secs(1)).await.is_empty());
    assert_eq!(read(describe_call(), SLOW).await, ["ok database=18000"]);
    assert!(read(describe_call().following(), SLOW).await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_watch_without_events_is_not_slow() {
    let (lake, log) = (SlowLake::new().await, CapturedLog::start());
    let repository = "lake".parse().unwrap();
    let watch =
        wire::Watch { repository, filter: None, from: Default::default(), consumer: None, until_now: false };
    let events = crate::FeedRequests::watch(&*lake.service, &ada(), watch).await.unwrap();
    timeout(10 * SLOW, events.count()).await.unwrap_err();
    assert!(log.take_lines().is_empty());
}

#[tokio::test(start_paused = true)]
async fn under_overload_the_log_says_how_many_it_has_left_out() {
    let (service, log) = (start_service(LoadSettings::default()).await, CapturedLog::start());
    for (requests, left_out) in [(50, 30), (21, 1)] {
        join_all((0..requests).map(|_| run_for(&service, SLOW))).await;
        assert_eq!(log.take_lines().len(), 20);
        sleep(Duration::from_secs(11)).await;
        let summary = json!({"message": "more requests were slow than the log shows", "left_out": left_out});
        assert_eq!(log.take_lines(), [summary]);
    }
}
