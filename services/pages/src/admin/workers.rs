//! The workers and their caches.

use askama::Template;
use braid_metadata::{AdminRequests, ListWorkers, Service};
use braid_policy::{Action, Resource};
use braid_wire::{ClusterWorker, SetWorkerDraining, WorkerState};

use crate::fields::invalid;
use crate::format::size;
use crate::link::Link;
use crate::problem::sentence;
use crate::visit::{Answer, Visit, done};

#[derive(Template)]
#[template(path = "workers.html")]
struct Page {
    rows: Vec<Row>,
    /// Why the list is empty, or may be incomplete.
    doubt: Option<String>,
    may_drain: bool,
}

struct Row {
    worker: ClusterWorker,
    state: &'static str,
    /// The memory and the disk: used bytes, the limit, and both in words.
    caches: Vec<(u64, u64, String)>,
    hits: String,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (workers, doubt) = match visit.call(Service::list_workers, ListWorkers).await {
        Ok(found) => (found.workers, found.doubt),
        Err(error) if error.code() == braid_types::Code::PermissionDenied => return Err(error),
        Err(error) => (Vec::new(), Some(sentence(&error))),
    };
    let may_drain = visit.may(Action::ManageCluster, Resource::Installation);
    visit.page("Workers", &Page { rows: workers.into_iter().map(row).collect(), doubt, may_drain })
}

fn row(worker: ClusterWorker) -> Row {
    let caches = worker
        .figures
        .iter()
        .flat_map(|of| [(of.memory_bytes, of.memory_limit_bytes), (of.disk_bytes, of.disk_limit_bytes)]);
    let hits = worker.figures.as_ref().and_then(braid_wire::WorkerFigures::hit_rate);
    Row {
        state: match worker.state {
            WorkerState::Active => "active",
            WorkerState::Drained => "drained",
            WorkerState::Stopped => "stopped",
        },
        caches: caches
            .map(|(used, limit)| (used, limit, format!("{} of {}", size(used), size(limit))))
            .collect(),
        hits: hits.map_or_else(|| "no reads yet".to_owned(), |rate| format!("{:.1} %", 100.0 * rate)),
        worker,
    }
}

pub(crate) async fn drain(visit: &Visit) -> Answer {
    let is_draining = match visit.form.get("do") {
        "drain" => true,
        "resume" => false,
        other => return Err(invalid(format!("a worker has no action '{other}'"))),
    };
    let asked = SetWorkerDraining { address: visit.form.text("address"), is_draining };
    visit.call(Service::set_worker_draining, asked).await?;
    done(&Link::top("workers"), "saved")
}
