//! The sequential round trips of whole requests, with what the service does around the catalog's operation.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_catalog::{
    CommitRequest, CommitText, Condition, CreateRepository, RequestContext, StagedOperation, SystemScope,
    create_branch, create_repository,
};
use braid_metadata::Caller;
use braid_tikv::testing::Call;
use braid_types::{BranchName, DiffMode, ObjectPath, PathPrefix, RequestId, ResetScope, TagName};
use braid_wire as wire;

use super::faults::Log;
use super::installation::{Installation, Node};
use super::steps::{MAIN, lake, reference};
use crate::histories::calls::entry;
use crate::histories::round_trips::count_on;

/// The requests that take the last commit of a source, and warn of its uncommitted changes.
const TAKING_HEADS: [Request; 4] = [Request::Tag, Request::Branch, Request::Diff, Request::Merge];

#[derive(Debug, Clone, Copy)]
enum Request {
    Tag,
    Branch,
    Diff,
    Merge,
    Reset,
    Delete,
}

/// How a request names its source, and the state of that branch.
#[derive(Clone, Copy, PartialEq)]
enum Source {
    /// With `@`, for which no changes are looked up.
    Head,
    Clean,
    Changed,
}

/// One node without background tasks.
struct Server {
    installation: Arc<Installation>,
    node: Node,
    caller: Caller,
    names: u32,
}

/// What a request has cost.
#[derive(Debug, PartialEq)]
struct Cost {
    round_trips: u128,
    /// Timestamps, reads of keys and scans.
    reads: [u64; 3],
}

fn branch(name: &str) -> BranchName {
    BranchName::new(name).unwrap()
}

impl Server {
    async fn new() -> Self {
        let installation = Installation::new(1, Arc::new(Log::new())).await;
        let node = installation.open().await.unwrap();
        let key = node.keys.create("ada").await.unwrap();
        let caller = Caller::new(node.keys.authenticate(&key.id, key.secret.expose(), None).await.unwrap());
        let mut server = Self { installation, node, caller, names: 0 };
        let storage_namespace = "s3://lake/sales".to_owned();
        let create = CreateRepository { name: lake(), storage_namespace, default_branch: branch(MAIN) };
        let by = server.by();
        create_repository(server.node.metadata.catalog(), create, &by).await.unwrap();
        server
    }

    fn name(&mut self) -> String {
        self.names += 1;
        format!("name-{}", self.names)
    }

    fn by(&mut self) -> RequestContext {
        RequestContext {
            principal: "ada".into(),
            request: RequestId::new(self.name()).unwrap(),
            user_id: None,
            id_use: None,
        }
    }

    async fn put(&mut self, on: &str) {
        let (path, by) = (ObjectPath::new(self.name()).unwrap(), self.by());
        let put = StagedOperation::Put { path, entry: entry("text"), condition: Condition::Always };
        self.node.metadata.catalog().stage(&SystemScope, &lake(), &branch(on), &[put], &by).await.unwrap();
    }

    /// Returns a new branch that is one commit ahead of `main`.
    async fn prepared_branch(&mut self) -> String {
        let (name, catalog) = (self.name(), self.node.metadata.catalog().clone());
        create_branch(&catalog, &SystemScope, &lake(), &branch(&name), &reference(MAIN), &self.by())
            .await
            .unwrap();
        self.put(&name).await;
        let commit = CommitRequest {
            branch: branch(&name),
            text: CommitText::new("ada", "Change"),
            allow_empty: false,
        };
        catalog.commit(&SystemScope, &lake(), &commit, &self.by()).await.unwrap();
        name
    }

    async fn send(&self, request: Request, source: &str, name: &str) {
        let (service, caller, repository) = (self.node.metadata.service(), &self.caller, lake());
        match request {
            Request::Tag => {
                let tag = wire::CreateTag {
                    repository,
                    name: TagName::new(name).unwrap(),
                    reference: reference(source),
                };
                service.create_tag(caller, tag).await.unwrap();
            }
            Request::Branch => {
                let create = wire::CreateBranch {
                    repository,
                    name: branch(name),
                    source: reference(source),
                    hidden: false,
                };
                service.create_branch(caller, create).await.unwrap();
            }
            Request::Diff => {
                let diff = wire::ListDiff {
                    repository,
                    left: reference(if source.ends_with('@') { "main@" } else { MAIN }),
                    right: reference(source),
                    mode: DiffMode::ThreeDot,
                    prefix: PathPrefix::default(),
                    delimiter: None,
                    after: None,
                    page_size: None,
                    page_token: None,
                };
                assert_eq!(service.list_diff(caller, diff).await.unwrap().items.len(), 1);
            }
            Request::Merge => {
                let merge = wire::Merge {
                    repository,
                    source: reference(source),
                    destination: branch(MAIN),
                    strategy: wire::MergeStrategy::default(),
                    message: None,
                    metadata: BTreeMap::new(),
                    squash: false,
                    allow_empty: false,
                    choices: Vec::new(),
                };
                service.merge(caller, merge).await.unwrap();
            }
            Request::Reset => {
                let reset = wire::ResetBranch {
                    repository,
                    branch: branch(source),
                    scope: ResetScope::All,
                    if_changes_digest: None,
                };
                let reset = service.reset_branch(caller, reset).await.unwrap();
                assert_eq!(reset.name, branch(source));
            }
            Request::Delete => {
                service
                    .delete_branch(
                        caller,
                        wire::DeleteBranch {
                            repository,
                            branch: branch(source),
                            if_commit_id: None,
                            if_changes_digest: None,
                        },
                    )
                    .await
                    .unwrap();
            }
        }
    }

    /// Returns the lowest cost in a few rounds. The first finds the regions, and another may have to renew a lease.
    async fn cost(&mut self, request: Request, source: Source) -> Cost {
        let mut costs = Vec::new();
        for _ in 0..3 {
            let (mut from, name) = (self.prepared_branch().await, self.name());
            match source {
                Source::Head => from.push('@'),
                Source::Clean => {}
                Source::Changed => self.put(&from).await,
            }
            let cluster = self.installation.cluster();
            cluster.unlocked().await;
            cluster.take_counts();
            let round_trips = count_on(cluster, Box::pin(self.send(request, &from, &name))).await;
            let calls = cluster.take_counts();
            let reads = [
                calls.of(Call::Tso),
                calls.of(Call::KvGet) + calls.of(Call::KvBatchGet),
                calls.of(Call::KvScan),
            ];
            println!("{request:?} from {from}: {round_trips} round trips, {calls:?}");
            costs.push(Cost { round_trips, reads });
            let mut warnings = http::HeaderMap::new();
            self.caller.warnings.pass_on(&mut warnings);
            let is_warned = source == Source::Changed && !matches!(request, Request::Reset | Request::Delete);
            assert_eq!(warnings.len(), usize::from(is_warned), "{request:?}: {warnings:?}");
        }
        costs.into_iter().min_by_key(|cost| (cost.round_trips, cost.reads)).unwrap()
    }
}

#[tokio::test(start_paused = true)]
async fn the_search_for_uncommitted_changes_adds_no_round_trip() {
    let mut server = Server::new().await;
    let mut counted = Vec::new();
    for request in TAKING_HEADS {
        let mut round_trips = Vec::new();
        for source in [Source::Head, Source::Clean, Source::Changed] {
            round_trips.push(server.cost(request, source).await.round_trips);
        }
        counted.push(round_trips);
    }
    assert_eq!(counted, [[4; 3], [4; 3], [4; 3], [6; 3]]);
}

#[tokio::test(start_paused = true)]
async fn a_reset_and_a_deletion_read_nothing_beside_their_transaction() {
    let mut server = Server::new().await;
    for request in [Request::Reset, Request::Delete] {
        assert_eq!(server.cost(request, Source::Changed).await, Cost { round_trips: 4, reads: [2, 1, 0] });
    }
}

#[tokio::test(start_paused = true)]
async fn a_single_merge_reads_once_to_plan_and_once_to_publish() {
    let mut server = Server::new().await;
    // The third timestamp is that of the commit.
    assert_eq!(server.cost(Request::Merge, Source::Head).await.reads, [3, 2, 2]);
    // The search for the source's changes shares the plan's timestamp and its read of keys.
    assert_eq!(server.cost(Request::Merge, Source::Clean).await.reads, [3, 2, 3]);
}
