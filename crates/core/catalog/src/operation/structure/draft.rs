//! A branch that a transaction holds exclusively, with the structural changes made so far.
//!
//! A layer costs the same few writes regardless of what it covers. Individually rewritten entries go into the open layer,
//! with rows in its change log. The feed orders those rows before the layers of the same transaction, so no entry is
//! rewritten once a layer was pushed. Consecutive moves that do not touch each other share a layer, but each keeps its own number
//! and its own row in the change log.

use std::sync::Arc;

use braid_kv::HeldFence;
use braid_tree::Value;
use braid_types::{BranchName, Code, Error, Reason, Result, limits};
use bytes::Bytes;

use super::change::{BranchSnapshot, StructuralChange, StructuralDecision};
use crate::context::fold_queue::{MAX_MOVES, Urgency};
use crate::context::known_stagers::NewStagers;
use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;
use crate::operation::layers::join::has_room;
use crate::operation::layers::replace::note_new_layers;
use crate::operation::layers::seal::{create_sealed_layer, seal_open_layer};
use crate::operation::staging::stage::staged_states;
use crate::record::branch_owner::Term;
use crate::record::path_change::{PathChange, PathState};
use crate::record::ref_change::{RefChange, RefMove};
use crate::record::request::StoredRequestResult;
use crate::record::stager::{self, Stager};
use crate::record::{self, Layer, SealedLayer, staged};
use crate::transaction::attempt::Attempt;
use crate::transaction::branch_state::is_empty;
use crate::transaction::path_log::PathLog;
use crate::transaction::write::{RequestTransaction, WriteRequest, log_ref};
use crate::view::Stack;
use crate::view::snapshot_overlay::SnapshotOverlay;

/// The lane from which a transaction that holds all lanes takes its numbers.
const LANE: u16 = 0;

type Entries = Vec<(Bytes, Option<Value>)>;

/// A transaction that applies structural changes on top of each other.
pub(super) struct Draft<'a> {
    txn: RequestTransaction,
    at: &'a BranchAddress,
    /// The open layer's fence, until a layer is pushed.
    fence: Option<HeldFence>,
    /// The branch with the changes so far.
    scene: BranchSnapshot<'a>,
    rewritten: SnapshotOverlay,
    /// Number of layers pushed.
    pushed: u16,
    /// The keys of the results that it stores.
    results: Vec<Bytes>,
    urgency_before: Option<Urgency>,
    new_stagers: NewStagers,
}

impl<'a> Draft<'a> {
    pub(super) fn new(
        txn: RequestTransaction,
        at: &'a BranchAddress,
        fence: HeldFence,
        scene: BranchSnapshot<'a>,
    ) -> Self {
        let rewritten = SnapshotOverlay::new(Arc::clone(&scene.snapshot));
        let urgency_before = Urgency::of(&scene.branch, scene.context.settings.fold_layers);
        Self {
            txn,
            at,
            fence: Some(fence),
            scene,
            rewritten,
            pushed: 0,
            results: Vec::new(),
            urgency_before,
            new_stagers: NewStagers::new(),
        }
    }

    /// Decides a change and applies it. Returns whether it changed anything, or `None` if it must wait for the next
    /// transaction, which the first change never does. After `None` or an error, the draft is as it was.
    pub(super) async fn apply(
        &mut self,
        request: &WriteRequest<'_>,
        change: &dyn StructuralChange,
    ) -> Result<Option<bool>> {
        if self.results.contains(&request.key()) {
            return Ok(None);
        }
        let decision = change.decide(&self.scene).await?;
        let changed = !matches!(decision, StructuralDecision::Nothing);
        let (entries, layers) = effects(decision);
        if !entries.is_empty() && self.fence.is_none() {
            return Ok(None);
        }
        let seals = !layers.is_empty() && (!entries.is_empty() || self.has_open_entries().await?);
        let shared = self.shared_layer(&layers);
        if !layers.is_empty() && shared.is_none() {
            self.check_room(layers.len() + usize::from(seals)).await?;
        }
        if !entries.is_empty() {
            self.stage(entries, request.by()).await?;
        }
        if !layers.is_empty() {
            self.release_fence(seals);
            self.push(layers, shared, request.by());
        }
        request.record(self.scene.context, &mut self.txn, StoredRequestResult::Existed(vec![changed]));
        self.results.push(request.key());
        Ok(Some(changed))
    }

    /// Lets the changes be committed only while a term lasts.
    pub(super) fn rely_on(&mut self, term: &Term) {
        term.rely_on(&mut *self.txn);
    }

    async fn has_open_entries(&self) -> Result<bool> {
        Ok(self.fence.is_some() && !is_empty(&self.scene.snapshot, &self.scene.branch.open).await?)
    }

    /// Returns the layer that does the work of the newest one and of `layers`. Layers of earlier transactions never change.
    fn shared_layer(&self, layers: &[Layer]) -> Option<Layer> {
        let branch = &self.scene.branch;
        let may_share = self.pushed > 0 && branch.moves() < MAX_MOVES;
        match (branch.sealed.last(), layers) {
            (Some(newest), [layer]) if may_share => newest.layer.followed_by(layer),
            _ => None,
        }
    }

    async fn check_room(&self, layers: usize) -> Result<()> {
        let BranchSnapshot { context, repository, branch, snapshot, .. } = &self.scene;
        if has_room(snapshot, repository, &self.at.branch, branch, layers).await? {
            return Ok(());
        }
        context.hints().fold_queue().note_layers(self.at, branch, Urgency::Soon);
        Err(too_many_layers(&self.at.branch))
    }

    /// Stages entries in the open layer, each with its row in the change log. Fails only before it writes.
    async fn stage(&mut self, entries: Entries, by: &RequestContext) -> Result<()> {
        let BranchSnapshot { context, repository, branch, snapshot, .. } = &mut self.scene;
        let paths: Vec<Bytes> = entries.iter().map(|(path, _)| path.clone()).collect();
        let before = staged_states(&*snapshot, branch, &paths).await?;
        let pass = self.fence.as_mut().expect("no layer was pushed").take_numbers(LANE, entries.len() as u64);
        // Dropping the frozen rows spares their copy.
        *snapshot = Arc::clone(self.rewritten.snapshot());
        let mut changes = Vec::with_capacity(entries.len());
        for ((path, value), old) in entries.into_iter().zip(before) {
            let (key, new) = (staged::key(&branch.open.token, &path), PathState::staged(value));
            let row = new.encode_staged().expect("puts and deletes are staged");
            self.rewritten.put(key.clone(), row.clone());
            self.txn.put(key, row);
            let (stamp, by) = (self.txn.timestamp(), by.clone());
            changes.push(PathChange { stamp, time: context.now(), by, path, old, new });
        }
        *snapshot = self.rewritten.frozen();
        let known = &context.hints().stagers;
        let log = PathLog {
            repository: &repository.id,
            name: &self.at.branch,
            branch,
            pass,
            starts_watch: false,
            nonce: 0,
        };
        self.new_stagers.extend(log.append(&mut self.txn, known, &changes));
        Ok(())
    }

    /// Leaves the branch with an empty open layer, which stays above the layers that are pushed.
    fn release_fence(&mut self, seals: bool) {
        let Some(fence) = self.fence.take() else { return };
        let BranchSnapshot { context, repository, branch, .. } = &mut self.scene;
        if !seals {
            let key = record::branch::key(&repository.id, &self.at.branch);
            return context.release_empty_layer(&mut *self.txn, fence, &key, branch);
        }
        if fence.numbers_given() >= context.settings.fold_entries {
            context.hints().fold_queue().note(self.at);
        }
        *branch = seal_open_layer(context, branch.clone(), fence.lanes_used());
        fence.seal(&mut *self.txn);
    }

    /// Pushes layers, or replaces the newest one with that which is `shared` with them.
    fn push(&mut self, layers: Vec<Layer>, mut shared: Option<Layer>, by: &RequestContext) {
        let BranchSnapshot { context, repository, branch, view, .. } = &mut self.scene;
        for layer in layers {
            let stager = Stager::of_layer(&by.principal, &layer);
            match (shared.take(), branch.sealed.last_mut()) {
                (Some(shared), Some(newest)) => {
                    newest.layer = shared;
                    newest.stagers = stager::joined(newest.stagers.drain(..).chain([stager]));
                }
                _ => branch.sealed.push(SealedLayer {
                    stagers: vec![stager],
                    ..create_sealed_layer(context, layer.clone())
                }),
            }
            branch.last_layer += 1;
            let what = RefMove {
                layer_number: Some(branch.last_layer),
                ..RefMove::restructured(&self.at.branch, branch.head, layer)
            };
            let change = RefChange { time: context.now(), by: by.clone(), what };
            log_ref(context, &mut self.txn, &repository.id, self.pushed, &change);
            self.pushed += 1;
        }
        // The open layer is empty, so later changes need not read it.
        view.stack = Stack::sealed(branch);
    }

    /// Commits the changes, if there are any.
    pub(super) async fn commit(mut self) -> Result<Attempt<()>> {
        if self.results.is_empty() {
            return Ok(Attempt::Done(()));
        }
        let (BranchSnapshot { context, repository, branch, .. }, name) = (self.scene, &self.at.branch);
        match self.fence {
            Some(fence) => fence.keep_open(&mut *self.txn),
            None => self.txn.put(record::branch::key(&repository.id, name), branch.encode()),
        }
        let done = self.txn.finish(name.as_str()).await?;
        if done.is_done() {
            context.hints().stagers.note(self.new_stagers);
            note_new_layers(context, &repository, name, self.urgency_before, &branch);
            context.tails.wake(&repository.id);
        }
        Ok(done)
    }
}

/// Returns the entries that a decision rewrites, and the layers that it pushes above them.
pub(super) fn effects(decision: StructuralDecision) -> (Entries, Vec<Layer>) {
    match decision {
        StructuralDecision::Nothing => (Vec::new(), Vec::new()),
        StructuralDecision::Rewrite(entries) => (entries, Vec::new()),
        StructuralDecision::Push(layer) => (Vec::new(), vec![layer]),
        StructuralDecision::Stack(entries, layers) => (entries, layers),
    }
}

/// Returns whether a change was refused because its branch is full of layers.
pub(super) fn lacked_room(result: &Result<bool>) -> bool {
    result.as_ref().is_err_and(|error| error.reason() == Some(Reason::TooManyLayers))
}

fn too_many_layers(branch: &BranchName) -> Error {
    let most = limits::LAYERS;
    let message = format!(
        "branch '{branch}' reached the limit of {most} uncommitted layers; commit it, or retry later"
    );
    Error::new(Code::Busy, branch.as_str(), message).with_reason(Reason::TooManyLayers)
}
