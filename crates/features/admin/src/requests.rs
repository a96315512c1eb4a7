//! The table of requests: the handler of each, and how it is run.

use braid_service::extend::ListBackups;
use braid_service::{Batches, ListCoordinators, ListWorkers, StartBackup, TakeOver, call, requests};
use braid_wire as wire;

use crate::{audit, backups, cluster, data_cache, fsck, jobs, nodes};

requests! {
    trait AdminRequests;

    read_audit(request: wire::ReadAudit) -> Batches<wire::AuditRecord> = audit::read_audit,
        stream(call!(READ_AUDIT).scan());

    verify_audit(request: wire::VerifyAudit) -> Batches<wire::AuditReport> = audit::verify_audit,
        stream(call!(VERIFY_AUDIT).scan().cpu_bound());

    start_backup(request: StartBackup) -> wire::Backup = backups::handlers::start_backup,
        change(call!(START_BACKUP));
    list_backups(request: ListBackups) -> wire::Backups = backups::handlers::list_backups,
        read(call!(LIST_BACKUPS));
    delete_backup(request: wire::DeleteBackup) -> () = backups::handlers::delete_backup,
        change(call!(DELETE_BACKUP).about(format!("backup '{}'", request.name)));
    take_over(request: TakeOver) -> wire::TakeOverReport = backups::handlers::take_over,
        change(call!(TAKE_OVER));

    list_nodes(request: wire::ListNodes) -> wire::ClusterNodes = nodes::list_nodes,
        read(call!(LIST_NODES));
    list_workers(request: ListWorkers) -> wire::ClusterWorkers = cluster::list_workers,
        read(call!(LIST_WORKERS));
    set_worker_draining(request: wire::SetWorkerDraining) -> () = cluster::set_worker_draining;
    list_coordinators(request: ListCoordinators) -> wire::ClusterCoordinators = cluster::list_coordinators,
        read(call!(LIST_COORDINATORS));
    add_coordinator(request: wire::AddCoordinator) -> () = cluster::add_coordinator,
        change(call!(ADD_COORDINATOR));
    remove_coordinator(request: wire::RemoveCoordinator) -> () = cluster::remove_coordinator,
        change(call!(REMOVE_COORDINATOR));
    transfer_leadership(request: wire::TransferLeadership) -> () = cluster::transfer_leadership,
        change(call!(TRANSFER_LEADERSHIP));

    warm_data(request: wire::WarmData) -> Batches<wire::WarmDataProgress> = data_cache::warm_data,
        stream(call!(WARM_DATA, request.repository));

    fsck(request: wire::Fsck) -> Batches<wire::FsckReport> = fsck::handlers::fsck,
        stream(call!(FSCK, request.repository));

    list_jobs(request: wire::ListJobs) -> wire::Page<wire::Job> = jobs::handlers::list_jobs,
        read(call!(LIST_JOBS).scan());
    get_job(request: wire::GetJob) -> wire::Job = jobs::handlers::get_job;
    cancel_job(request: wire::CancelJob) -> wire::JobCancellation = jobs::handlers::cancel_job;
}
