//! Clients that send random requests to two nodes while nodes are killed, and record the responses.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::{IdUse, LocalResult, RequestContext, fold_if_needed, recall_open_token};
use braid_history_checker::{Answer, Ask, Member, Operation};
use braid_types::RequestId;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::asks::{Mix, TRUNK};
use super::calls::{branch_at, carry_out};
use super::importing;
use super::world::{NODES, Node, World};

/// Maximum number of attempts per request when responses are lost.
pub(super) const ATTEMPTS: u32 = 6;

/// Requests and responses, in call order.
#[derive(Default)]
pub(super) struct History {
    moment: usize,
    pub(super) operations: Vec<Operation>,
}

impl History {
    fn call(&mut self, client: usize, ask: &Ask) -> usize {
        let (called, answered) = (self.next(), None);
        let (ask, answer) = (ask.clone(), Answer::Unknown);
        self.operations.push(Operation { client, ask, answer, called, answered });
        self.operations.len() - 1
    }

    fn answer(&mut self, call: usize, answer: Answer) {
        let moment = self.next();
        self.answer_at(call, moment, answer);
    }

    /// Records a response at an earlier instant.
    pub(super) fn answer_at(&mut self, call: usize, moment: usize, answer: Answer) {
        let operation = &mut self.operations[call];
        operation.answered = Some(moment);
        operation.answer = answer;
    }

    pub(super) fn next(&mut self) -> usize {
        self.moment += 1;
        self.moment
    }
}

/// One client and the node that it prefers.
pub(super) struct Client {
    pub(super) number: usize,
    world: Arc<World>,
    pub(super) history: Arc<Mutex<History>>,
    place: usize,
    pub(super) rng: StdRng,
    has_ids: bool,
    names_layers: bool,
}

impl Client {
    pub(super) fn new(number: usize, world: &Arc<World>, history: &Arc<Mutex<History>>, seed: u64) -> Self {
        let rng = StdRng::seed_from_u64(seed * 1_000 + number as u64);
        let (world, history) = (Arc::clone(world), Arc::clone(history));
        Self { number, world, history, place: number % NODES, rng, has_ids: true, names_layers: false }
    }

    /// Runs `operations` operations sequentially.
    pub(super) async fn work(mut self, operations: usize, mix: Mix) {
        (self.has_ids, self.names_layers) = (mix != Mix::WithoutIds, mix == Mix::NamedLayers);
        for n in 0..operations {
            let ask = mix.ask(&mut self.rng, &format!("{}-{n}", self.number));
            if self.rng.random_bool(mix.deadly()) {
                self.kill_soon().await;
            }
            self.ask(&ask).await;
            if self.rng.random_bool(0.1) {
                self.work_behind().await;
            }
        }
    }

    /// Runs the nodes' background work: folding uncommitted changes, which must be invisible to clients, and
    /// running unclaimed imports.
    async fn work_behind(&mut self) {
        let Some(node) = self.node().await else { return };
        let at = branch_at(TRUNK);
        let _may_fail = fold_if_needed(&node.catalog, &at.repository, &at.branch).await;
        importing::run_all(&node.catalog).await;
    }

    /// Returns the client's preferred node, if one is available.
    pub(super) async fn node(&self) -> Option<Arc<Node>> {
        self.world.node(self.place).await
    }

    async fn kill_soon(&mut self) {
        let soon = Duration::from_millis(self.rng.random_range(0..20));
        if let Some(node) = self.world.node(self.place).await {
            tokio::spawn(async move {
                tokio::time::sleep(soon).await;
                node.kill();
            });
        }
    }

    /// Sends a request and records it with its response.
    pub(super) async fn ask(&mut self, ask: &Ask) -> Answer {
        let call = self.history.lock().call(self.number, ask);
        if let Ask::Pages { branch, of } = ask {
            return self.read_pages(call, branch, *of).await;
        }
        let answer = self.answered(ask).await;
        if answer != Answer::Unknown {
            self.history.lock().answer(call, answer.clone());
        }
        answer
    }

    /// Retries until there is a response. After a lost response only a success is conclusive: a rejection
    /// applies to that attempt alone, and the earlier one may still be in flight.
    async fn answered(&mut self, ask: &Ask) -> Answer {
        let by = RequestContext {
            principal: format!("client {}", self.number),
            request: RequestId::new(format!("{:032x}", self.rng.random::<u128>())).expect("it is short"),
            user_id: None,
            id_use: self.choose_id_use().await,
        };
        let mut lost = false;
        for _ in 0..ATTEMPTS {
            let Some(node) = self.node().await else {
                self.elsewhere().await;
                continue;
            };
            let told = tokio::select! {
                biased;
                () = node.dead.cancelled() => None,
                told = carry_out(&node.catalog, ask, &by) => Some(told),
            };
            match told {
                Some(Ok(Answer::Refused | Answer::Nothing | Answer::NoBranch | Answer::BranchExists))
                    if lost =>
                {
                    return Answer::Unknown;
                }
                Some(Ok(answer)) => return answer,
                Some(Err(error)) if !error.may_have_happened() => {
                    return if lost { Answer::Unknown } else { Answer::Failed };
                }
                Some(Err(_)) if !self.has_ids && !node.dead.is_cancelled() => {
                    lost = true;
                    continue;
                }
                Some(Err(_)) | None if !self.has_ids => return Answer::Unknown,
                Some(Err(_)) | None => lost = true,
            }
            self.elsewhere().await;
        }
        Answer::Unknown
    }

    async fn choose_id_use(&self) -> Option<IdUse> {
        if self.names_layers {
            let (at, node) = (branch_at(TRUNK), self.node().await);
            return Some(IdUse::OneRequest(
                node.and_then(|node| recall_open_token(&node.catalog, &at.repository, &at.branch)),
            ));
        }
        (!self.has_ids).then(|| IdUse::ThisProcess(LocalResult::default()))
    }

    /// Returns the tags requested so far.
    pub(super) fn asked_tags(&self) -> Vec<String> {
        let history = self.history.lock();
        let sets = history.operations.iter().filter_map(|operation| match &operation.ask {
            Ask::Set { members } => Some(members),
            _ => None,
        });
        let tag = |member: &Member| match member {
            Member::Tag { name, .. } => Some(name.clone()),
            _ => None,
        };
        sets.flatten().filter_map(tag).collect()
    }

    pub(super) async fn elsewhere(&mut self) {
        self.place = (self.place + 1) % NODES;
        tokio::time::sleep(Duration::from_millis(self.rng.random_range(1..50))).await;
    }
}
