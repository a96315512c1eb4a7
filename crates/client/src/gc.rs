//! Calls about garbage collection.

use braid_types::GcPlan;
use braid_wire::{GcPlanReport, PlanGc, PlanGcWithOptions, rpc};

use crate::call::Entries;
use crate::client::Client;

impl Client {
    /// Computes what a collection would delete, and deletes nothing. The last item is the result; those before it show progress.
    pub fn plan_gc(&self, request: PlanGc) -> Entries<GcPlan> {
        self.stream(rpc::PLAN_GC, request)
    }

    /// Like [`plan_gc`](Self::plan_gc), with the branches that would expire and, on request, the refs that hold the most data.
    /// Older servers report neither.
    pub fn plan_gc_with_options(&self, request: PlanGcWithOptions) -> Entries<GcPlanReport> {
        self.stream(rpc::PLAN_GC, request)
    }
}
