//! The table of requests: the handler of each, and how it is run.

use braid_service::{Batches, call, requests};
use braid_wire as wire;

use crate::{handlers, repository_data};

requests! {
    trait GcRequests;

    start_gc(request: wire::StartGc) -> braid_types::GcStatus = handlers::start_gc,
        write(call!(START_GC, request.repository));
    get_gc_status(request: wire::GetGcStatus) -> braid_types::GcStatus = handlers::get_gc_status,
        read(call!(GET_GC_STATUS, request.repository).acknowledging());
    pause_gc(request: wire::PauseGc) -> braid_types::GcStatus = handlers::pause_gc,
        write(call!(PAUSE_GC, request.repository));
    undo_gc(request: wire::UndoGc) -> wire::RestoredCommits = handlers::undo_gc,
        change(call!(UNDO_GC, request.repository));
    get_branch_expiry(request: wire::GetBranchExpiry) -> wire::BranchExpiry = handlers::get_branch_expiry,
        read(call!(GET_BRANCH_EXPIRY, request.repository));
    set_branch_expiry(request: wire::SetBranchExpiry) -> wire::BranchExpiry = handlers::set_branch_expiry;
    plan_gc(request: wire::PlanGc) -> Batches<wire::GcPlan> = handlers::plan_gc,
        stream(call!(PLAN_GC, request.repository));
    measure_space(request: wire::MeasureSpace) -> Batches<wire::RepositorySpace> = handlers::measure_space,
        stream(call!(MEASURE_SPACE, request.repository));

    measure_repository_data(request: wire::MeasureRepositoryData) -> Batches<wire::RepositoryDataProgress> = repository_data::handlers::measure_repository_data,
        stream(call!(MEASURE_REPOSITORY_DATA, request.repository));
    delete_repository_data(request: wire::DeleteRepositoryData) -> Batches<wire::RepositoryDataProgress> = repository_data::handlers::delete_repository_data,
        write_with_progress(call!(DELETE_REPOSITORY_DATA, request.repository));
}
