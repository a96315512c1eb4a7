use braid_types::{Code, Error, RepositoryName};
use braid_wire::{
    DumpEvent, DumpRefs, ErasureSelection, Fsck, FsckEvent, PlanErasure, ReadAudit, StartErasure, proto,
    status_from_error,
};
use futures::{StreamExt, TryStreamExt};
use prost::Message;
use prost_types::Timestamp;

use super::fake::{Fake, Reply};

const AUDIT: &str = "AuditService/ReadAudit";
const FSCK: &str = "RepositoryService/Fsck";
const PLAN: &str = "ErasureService/PlanErasure";
const START: &str = "ErasureService/StartErasure";
const DUMP: &str = "RepositoryService/DumpRefs";

fn ended(message: &impl Message, code: Code) -> Reply {
    let status = status_from_error(&Error::new(code, "server", "it has ended"));
    Reply::Messages(vec![message.encode_to_vec().into()], Some(status))
}

fn stopped(message: &impl Message) -> Reply {
    ended(message, Code::Unavailable)
}

fn lake() -> RepositoryName {
    RepositoryName::new("lake").unwrap()
}

/// Returns audit records with these times and paths.
fn records(records: &[(i64, &str)]) -> proto::ReadAuditResponse {
    let record = |&(seconds, path): &(i64, &str)| proto::AuditRecord {
        time: Some(Timestamp { seconds, nanos: 0 }),
        path: path.to_owned(),
        ..Default::default()
    };
    proto::ReadAuditResponse { records: records.iter().map(record).collect() }
}

async fn audited_paths(fake: &Fake, limit: Option<u32>) -> Result<String, Code> {
    let request = ReadAudit { limit, ..ReadAudit::default() };
    let paths = fake.client().read_audit(request).map_ok(|record| record.path);
    paths.try_collect::<String>().await.map_err(|error| error.code())
}

#[tokio::test]
async fn the_audit_log_goes_on_among_records_of_one_time() {
    for (limit, expected) in [(None, "abccde"), (Some(5), "abccd")] {
        let fake = Fake::start().await;
        fake.on(AUDIT, stopped(&records(&[(9, "a"), (7, "b"), (7, "c")])));
        fake.on(AUDIT, stopped(&records(&[(9, "a")])));
        let all = [(9, "a"), (8, "late"), (7, "c"), (7, "b"), (7, "c"), (7, "d"), (6, "e")];
        fake.on(AUDIT, Reply::ok(&records(&all)));
        assert_eq!(audited_paths(&fake, limit).await.unwrap(), expected);
        let again: proto::ReadAuditRequest = fake.asked()[2].decode();
        assert_eq!((again.until, again.limit), (Some(Timestamp { seconds: 9, nanos: 1000 }), 0));
    }
}

#[tokio::test]
async fn restarts_are_bounded_and_only_for_a_lost_node() {
    for (code, runs) in [(Code::Unavailable, 3), (Code::Corrupt, 1)] {
        let fake = Fake::start().await;
        for _ in 0..9 {
            fake.on(AUDIT, ended(&records(&[(9, "a")]), code));
        }
        assert_eq!(audited_paths(&fake, None).await, Err(code));
        assert_eq!(fake.asked().len(), runs);
    }
}

fn faults(subjects: &[&str]) -> proto::FsckResponse {
    let event = |subject: &&str| {
        let (kind, subject) = (proto::FaultSubject::File.into(), (*subject).to_owned());
        let fault = proto::FsckFault { kind, subject, offset: None, what: "it is missing".to_owned() };
        proto::FsckEvent { event: Some(proto::fsck_event::Event::Fault(fault)), checked_objects: None }
    };
    proto::FsckResponse { events: subjects.iter().map(event).collect() }
}

#[tokio::test]
async fn a_check_that_starts_again_reports_each_fault_once() {
    let fake = Fake::start().await;
    fake.on(FSCK, stopped(&faults(&["a", "b"]))).on(FSCK, Reply::ok(&faults(&["b", "c", "a", "d"])));
    let events =
        fake.client().fsck(Fsck { repository: lake(), reference: None, history: false, data: false });
    let subjects = events.map(|report| match report.unwrap().event {
        FsckEvent::Fault(fault) => fault.subject,
        FsckEvent::Progress(_) => String::new(),
    });
    assert_eq!(subjects.collect::<String>().await, "abcd");
}

#[tokio::test]
async fn a_dump_starts_again_unless_it_is_done() {
    use proto::dump_refs_event::Event;

    let response =
        |event| proto::DumpRefsResponse { events: vec![proto::DumpRefsEvent { event: Some(event) }] };
    let id = || "a5".repeat(32);
    let manifest = proto::RefsManifest {
        commits_meta_range_id: id(),
        branches_meta_range_id: id(),
        tags_meta_range_id: id(),
    };
    let done = proto::DumpedRefs { manifest: Some(manifest), ..Default::default() };
    let fake = Fake::start().await;
    fake.on(DUMP, stopped(&response(Event::Progress(proto::RefsProgress::default()))));
    fake.on(DUMP, stopped(&response(Event::Done(done))));
    let events: Vec<_> = fake.client().dump_refs(DumpRefs::new(lake())).try_collect().await.unwrap();
    assert!(matches!(events[..], [DumpEvent::Progress(_), DumpEvent::Done(_)]));
    assert_eq!(fake.asked().len(), 2);
}

#[tokio::test]
async fn the_start_of_an_erasure_is_repeated_with_its_request_id() {
    let response = |erasure| proto::StartErasureResponse {
        reports: vec![proto::ErasureReport { erasure, ..Default::default() }],
    };
    let erasure = proto::Erasure { id: "ab".repeat(16), repository: "lake".into(), ..Default::default() };
    let fake = Fake::start().await;
    fake.on(START, stopped(&response(None))).on(START, stopped(&response(Some(erasure))));
    let request = StartErasure::new(lake(), ErasureSelection::default(), "d".into(), "leak".into());
    let reports: Vec<_> = fake.client().start_erasure(request).try_collect().await.unwrap();
    assert!(reports[1].erasure.is_some());
    let first: proto::StartErasureRequest = fake.asked()[0].decode();
    let second: proto::StartErasureRequest = fake.asked()[1].decode();
    assert!(first == second && !first.request_id.is_empty());
}

#[tokio::test]
async fn a_broken_plan_of_an_erasure_repeats_no_item() {
    let response = proto::PlanErasureResponse { reports: vec![proto::ErasureReport::default()] };
    let fake = Fake::start().await;
    fake.on(PLAN, stopped(&response)).on(PLAN, Reply::ok(&response));
    let request = PlanErasure::new(lake(), ErasureSelection::default());
    let items: Vec<_> = fake.client().plan_erasure(request).collect().await;
    assert!(matches!(items[..], [Ok(_), Err(_)]));
}
