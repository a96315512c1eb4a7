//! The deadlines, interruptions and retries of calls.

use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;

use braid_auth::Principal;
use braid_boxed::boxed;
use braid_kv::{Kv, KvError, Mode, Transaction, forward_kv};
use braid_policy::Rights;
use braid_service::extend::{Call, Deadline, MessageSize, RemoteClient};
use braid_service::{Caller, Service, Settings, call};
use braid_types::{Code, Error, RequestId};
use braid_wire::GetRepository;
use futures::FutureExt;
use http::{HeaderMap, HeaderName, HeaderValue};
use parking_lot::Mutex;
use tracing::Span;

use crate::installation::{Installation, metadata};

async fn service() -> Arc<Service> {
    metadata(&Installation::new(), Settings::default()).await.service()
}

fn local() -> Caller {
    Caller::new(Principal::in_process("ada", Rights::full()))
}

fn remote(timeout: &'static str) -> Caller {
    let headers =
        HeaderMap::from_iter([(HeaderName::from_static("grpc-timeout"), HeaderValue::from_static(timeout))]);
    let remote = RemoteClient { deadline: Deadline::of(&headers), message_size: MessageSize::Stock, headers };
    Caller { remote: Some(remote), ..local() }
}

fn request() -> GetRepository {
    GetRepository { repository: "lake".parse().unwrap() }
}

fn call() -> Call {
    Call::new("", Span::none())
}

fn never() -> impl Future<Output = Result<(), Error>> {
    pending()
}

#[tokio::test(start_paused = true)]
async fn a_call_ends_a_little_before_its_caller_stops_waiting() {
    let (service, begun) = (service().await, tokio::time::Instant::now());
    let error = service.read(&remote("10S"), call(), request(), |_| never()).await.unwrap_err();
    assert_eq!((error.code(), error.may_have_happened()), (Code::DeadlineExceeded, false));
    assert_eq!(begun.elapsed().as_millis(), 9_900);
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_change_may_have_happened() {
    let service = service().await;
    for caller in [remote("1S"), local()] {
        let late = service.write(&caller, call(), request(), |_, _| never()).await.unwrap_err();
        assert_eq!((late.code(), late.may_have_happened()), (Code::DeadlineExceeded, true));
    }
}

/// A store whose synchronous standby is away.
struct Unconfirmed {
    inner: Arc<dyn Kv>,
}

#[boxed]
impl Kv for Unconfirmed {
    forward_kv!(inner: snapshot, snapshot_at, lineage, destroy, clock, lanes, max_snapshot_age, close);

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        self.inner.begin(mode).await
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        Err(KvError::Unavailable { cause: "the standby is away".into() })
    }
}

#[tokio::test(start_paused = true)]
async fn a_change_that_has_only_read_is_not_acknowledged_before_that_is_durable() {
    let plain = Installation::new();
    let installation = Installation { kv: Arc::new(Unconfirmed { inner: Arc::clone(&plain.kv) }), ..plain };
    let (service, caller) = (metadata(&installation, Settings::default()).await.service(), local());
    let done = |_| ready(Ok(()));
    for error in [
        service.write(&caller, call(), request(), |_, _| ready(Ok(()))).await,
        service.change(&caller, call(), request(), done).await,
        service
            .read(&caller, call().with_properties(braid_wire::rpc::SUSPEND_USER.properties), request(), done)
            .await,
    ] {
        assert!(error.is_err_and(|error| error.may_have_happened()));
    }
    assert!(service.read(&caller, call().acknowledging(), request(), done).await.is_err());
    assert_eq!(service.read(&caller, call(), request(), done).await, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn a_change_whose_deadline_has_passed_is_not_begun() {
    let (service, caller) = (service().await, remote("1S"));
    tokio::time::sleep(Duration::from_secs(1)).await;
    let late = service.write(&caller, call(), request(), |_, _| ready(Ok(()))).await.unwrap_err();
    assert_eq!((late.code(), late.may_have_happened()), (Code::DeadlineExceeded, false));
}

#[tokio::test]
async fn the_end_of_the_service_interrupts_what_is_left() {
    let (service, caller) = (service().await, local());
    let mut reply = service.read(&caller, call(), request(), |_| never());
    service.shutdown.draining.cancel();
    assert!(futures::poll!(&mut reply).is_pending(), "calls may finish while the service drains");
    service.shutdown.halted.cancel();
    assert_eq!(reply.await.unwrap_err().code(), Code::Unavailable);
}

#[tokio::test]
async fn a_request_without_an_id_is_given_one() {
    let service = service().await;
    let author = async |request_id| {
        let caller = Caller { request_id, ..local() };
        let by = service.write(&caller, call(), request(), |_, by| ready(Ok(by))).await.unwrap();
        (by.principal, by.request.to_string())
    };
    assert_eq!(author(Some(RequestId::new("mine").unwrap())).await, ("ada".to_owned(), "mine".to_owned()));
    assert_ne!(author(None).await, author(None).await);
}

#[tokio::test(start_paused = true)]
async fn only_an_idempotent_request_from_this_process_is_retried_and_under_one_id() {
    let (service, ids) = (service().await, Mutex::new(Vec::new()));
    let busy = |id| {
        ids.lock().push(id);
        ready(Err::<(), _>(Error::new(Code::Busy, "", "")))
    };
    let taken = || std::mem::take(&mut *ids.lock());
    service.write(&local(), call(), request(), |_, by| busy(Some(by.request))).await.unwrap_err();
    let attempts = taken();
    assert!(attempts.len() == 6 && attempts.iter().all(|id| *id == attempts[0]), "{attempts:?}");
    service.write(&remote("1H"), call(), request(), |_, by| busy(Some(by.request))).await.unwrap_err();
    service.change(&local(), call(), request(), |_| busy(None)).await.unwrap_err();
    assert_eq!(taken().len(), 2);
    let patient = Caller { is_patient: true, ..local() };
    service.write(&patient, call(), request(), |_, by| busy(Some(by.request))).await.unwrap_err();
    assert_eq!(taken().len(), 50);
}

#[tokio::test(start_paused = true)]
async fn a_caller_in_this_process_gets_the_time_limit_of_the_table() {
    let service = service().await;
    let slow = |_| tokio::time::sleep(Duration::from_secs(70)).map(Ok);
    service.read(&local(), call!(CREATE_TAG), request(), slow).await.unwrap();
    let late = service.read(&local(), call!(GET_TAG).unrepeated(), request(), slow).await.unwrap_err();
    assert_eq!((late.code(), late.may_have_happened()), (Code::DeadlineExceeded, false));
}

#[tokio::test(start_paused = true)]
async fn a_write_that_the_table_allows_once_is_not_repeated() {
    let service = service().await;
    let begun = tokio::time::Instant::now();
    let late = service.read(&local(), call!(CREATE_USER), request(), |_| never()).await.unwrap_err();
    assert!(late.may_have_happened());
    assert_eq!(begun.elapsed().as_secs(), 60);
}
