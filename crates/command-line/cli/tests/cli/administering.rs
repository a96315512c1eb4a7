//! `admin`.

use braid_cli::Exit;
use braid_types::{Code, Error};
use braid_wire::proto;

use super::lake::{Lake, Reply};
use super::running::ran;

fn worker(address: &str, state: proto::WorkerState) -> proto::ClusterWorker {
    proto::ClusterWorker {
        address: address.to_owned(),
        state: state.into(),
        ..proto::ClusterWorker::default()
    }
}

#[tokio::test]
async fn workers_are_shown_with_their_figures_or_why_there_are_none() {
    let lake = Lake::start().await;
    let figures = proto::WorkerFigures {
        computes: true,
        memory_bytes: 1 << 30,
        memory_limit_bytes: 4 << 30,
        disk_bytes: 0,
        disk_limit_bytes: 16 << 30,
        files_from_memory: 5,
        files_from_disk: 4,
        files_from_store: 3,
    };
    let one = proto::ClusterWorker {
        zone: "x".to_owned(),
        figures: Some(figures),
        ..worker("one:1", proto::WorkerState::Active)
    };
    let two = proto::ClusterWorker {
        failure: "it is silent".to_owned(),
        ..worker("two:1", proto::WorkerState::Drained)
    };
    let answer = proto::ListWorkersResponse {
        workers: vec![one, two, worker("three:1", proto::WorkerState::Stopped)],
        doubt: "no leader".to_owned(),
    };
    for _ in 0..2 {
        lake.on("ClusterService/ListWorkers", Reply::ok(&answer));
    }
    let shown = ran(&lake, &["admin", "workers"]).await;
    let lines = [
        "active   one:1  zone x  computes  memory 1.0 GiB of 4.0 GiB  disk 0 B of 16.0 GiB  hits 75.0%",
        "drained  two:1  no answer: it is silent",
        "stopped  three:1",
    ];
    assert_eq!(shown.lines(), lines);
    assert!(shown.stderr.contains("no leader"), "{shown:?}");
    let shown = ran(&lake, &["admin", "workers", "-o", "json"]).await.json();
    assert_eq!((&shown[0]["figures"]["hit_rate"], &shown[0]["state"]), (&0.75.into(), &"active".into()));
}

#[tokio::test]
async fn a_worker_is_drained_by_its_address() {
    let lake = Lake::start().await;
    for _ in 0..2 {
        lake.on("ClusterService/SetWorkerDraining", Reply::ok(&proto::SetWorkerDrainingResponse {}));
    }
    let drained = ran(&lake, &["admin", "workers", "drain", "one:1"]).await;
    assert_eq!(drained.stdout, "one:1 is drained\n");
    let back = ran(&lake, &["admin", "workers", "undrain", "one:1"]).await;
    assert_eq!(back.stdout, "one:1 is no longer drained\n");
    let asked: Vec<proto::SetWorkerDrainingRequest> = lake.asked("ClusterService/SetWorkerDraining");
    assert_eq!(asked.iter().map(|asked| asked.is_draining).collect::<Vec<_>>(), [true, false]);
    let refusal = Error::new(Code::PreconditionFailed, "one:1", "only coordinators can drain workers");
    lake.on("ClusterService/SetWorkerDraining", Reply::error(refusal));
    let refused = ran(&lake, &["admin", "workers", "drain", "one:1"]).await;
    assert_eq!(refused.exit, Exit::Refused);
}

#[tokio::test]
async fn coordinators_are_shown_by_what_they_do() {
    let lake = Lake::start().await;
    let member = |address: &str, role: proto::CoordinatorRole, last_log_index| proto::ClusterCoordinator {
        id: "00000000000000ff".to_owned(),
        address: address.to_owned(),
        role: role.into(),
        last_log_index,
    };
    let coordinators = vec![
        member("c1:8003", proto::CoordinatorRole::Leader, 12),
        member("c2:8003", proto::CoordinatorRole::Follower, 11),
    ];
    lake.on("ClusterService/ListCoordinators", Reply::ok(&proto::ListCoordinatorsResponse { coordinators }));
    let shown = ran(&lake, &["admin", "coordinator", "members"]).await;
    let lines =
        ["leader    c1:8003  log 12  id 00000000000000ff", "follower  c2:8003  log 11  id 00000000000000ff"];
    assert_eq!(shown.lines(), lines);
    lake.on("ClusterService/TransferLeadership", Reply::ok(&proto::TransferLeadershipResponse {}));
    let moved = ran(&lake, &["admin", "coordinator", "transfer", "c2:8003"]).await;
    assert_eq!(moved.stdout, "c2:8003 is the leader\n");
}
