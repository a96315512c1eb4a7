//! The table of requests: the handler of each, and how it is run.

use braid_service::{Batches, call, requests};
use braid_wire as wire;

use crate::handlers;

requests! {
    trait ErasureRequests;

    plan_erasure(request: wire::PlanErasure) -> Batches<wire::ErasureReport> = handlers::plan_erasure;
    start_erasure(request: wire::StartErasure) -> Batches<wire::ErasureReport> = handlers::start_erasure;
    approve_erasure(request: wire::ApproveErasure) -> Batches<wire::ErasureReport> = handlers::approve_erasure;
    read_erasure(request: wire::ReadErasure) -> Batches<wire::ErasureReport> = handlers::read_erasure;
    verify_erasure(request: wire::VerifyErasure) -> Batches<wire::ErasureReport> = handlers::verify_erasure;
    get_erasure(request: wire::GetErasure) -> wire::Erasure = handlers::get_erasure,
        read(call!(GET_ERASURE, request.repository).acknowledging());
    list_erasures(request: wire::ListErasures) -> wire::Page<wire::Erasure> = handlers::list_erasures,
        read(call!(LIST_ERASURES, request.repository).scan());
    get_erasure_receipt(request: wire::GetErasureReceipt) -> Batches<wire::ReceiptPart> = handlers::get_erasure_receipt,
        stream(call!(GET_ERASURE_RECEIPT, request.repository).acknowledging().cpu_bound());

    get_erasure_rules(request: wire::GetErasureRules) -> wire::ErasureRules = handlers::get_erasure_rules,
        read(call!(GET_ERASURE_RULES, request.repository));
    set_erasure_approval(request: wire::SetErasureApproval) -> wire::ErasureRules = handlers::set_erasure_approval,
        change(call!(SET_ERASURE_APPROVAL, request.repository).about(if request.needs_approval { "on" } else { "off" }.to_owned()));
    add_legal_hold(request: wire::AddLegalHold) -> wire::ErasureRules = handlers::add_legal_hold,
        change(call!(ADD_LEGAL_HOLD, request.repository).at_path(request.path.clone()));
    release_legal_hold(request: wire::ReleaseLegalHold) -> wire::ErasureRules = handlers::release_legal_hold,
        change(call!(RELEASE_LEGAL_HOLD, request.repository).at_path(request.path.clone()));
}
