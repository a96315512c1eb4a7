//! The roots of a collection: everything that a repository refers to in one snapshot.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use braid_catalog::extend::{
    BranchRecord, CheckKey, CommitExpiry, Context, GcKey, PreparedCommit, Reads, Row, Setting,
    build_no_repository_error, find_missing_files, find_undone_commits, gc, is_gone, load_all_branches,
    load_pending_copies, record, scan_all, setting,
};
use braid_catalog::{RepositoryRecord, RetentionRules, UploadRecord};
use braid_feature_exchange::{ImportRecord, ImportState, import};
use braid_gc::{Address, Graph, Node, TreeState, add_bases_of_squashes, raise_times};
use braid_kv::Snapshot;
use braid_packs::Link;
use braid_tree::FileId;
use braid_types::{BranchName, Commit, CommitId, MetarangeId, RepositoryId, Result};

use crate::latest_dump::LatestDump;
use crate::retention;

pub(super) struct Roots {
    pub(super) snapshot: Arc<dyn Snapshot>,
    pub(super) graph: Graph,
    /// Each commit before its parents.
    links: Vec<(CommitId, Link)>,
    pub(super) expired: HashMap<CommitId, CommitExpiry>,
    /// Commits that are stored as expired only because their trees were missing, and whose trees are back.
    returned: HashSet<CommitId>,
    pub(super) imports: Vec<ImportRecord>,
    pending: HashSet<FileId>,
    /// The trees of the commits that are prepared for checks.
    prepared: Vec<MetarangeId>,
    pub(super) branches: Vec<(BranchName, BranchRecord)>,
    id: RepositoryId,
    /// For a plan, the rules that were [applied](Self::apply_rules).
    planned: Option<PlannedRules>,
}

/// The rules of a plan, which need not be the repository's.
pub(super) struct PlannedRules {
    /// `None` keeps all commits.
    pub(super) retention: Option<RetentionRules>,
    /// In Unix seconds.
    pub(super) now: i64,
}

pub(super) async fn load_retention(reads: &dyn Reads, id: &RepositoryId) -> Result<Option<RetentionRules>> {
    reads
        .get(&setting::key(id, Setting::Retention))
        .await?
        .map(|row| RetentionRules::decode(&row))
        .transpose()
}

pub(super) async fn load_imports(reads: &dyn Reads, id: &RepositoryId) -> Result<Vec<ImportRecord>> {
    scan_all(reads, import::record::range(Some(id)), |key, row| {
        ImportRecord::decode(import::record::parse_key(key)?.1, row)
    })
    .await
}

/// Loads the files that are not durable yet. If they were deleted, copying them would fail forever.
pub(super) async fn load_pending(reads: &dyn Reads, id: &RepositoryId) -> Result<HashSet<FileId>> {
    Ok(load_pending_copies(reads, id).await?.into_iter().flat_map(|(_, pending)| pending.files).collect())
}

async fn load_prepared_trees(reads: &dyn Reads, id: &RepositoryId, now: i64) -> Result<Vec<MetarangeId>> {
    let trees = scan_all(reads, CheckKey::Prepared.range(id, &[]), |key, row| {
        let PreparedCommit { row, expires } = PreparedCommit::from_row(row)?;
        let commit = CommitId::from_bytes(key.last_chunk().copied().unwrap_or_default());
        Ok(record::commit::decode(&commit, &row)?.metarange.filter(|_| expires > now))
    });
    Ok(trees.await?.into_iter().flatten().collect())
}

pub(super) async fn load_expired(
    reads: &dyn Reads,
    id: &RepositoryId,
) -> Result<HashMap<CommitId, CommitExpiry>> {
    let rows = scan_all(reads, GcKey::Expiry.range(id), |key, row| {
        Ok((CommitId::from_bytes(gc::parse_subject(key)?), CommitExpiry::from_row(row)?))
    });
    Ok(rows.await?.into_iter().collect())
}

/// Returns the commits whose trees were missing in a restore, and are there now.
pub(super) async fn find_returned(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    expired: &HashMap<CommitId, CommitExpiry>,
) -> Result<HashSet<CommitId>> {
    let mut trees = Vec::new();
    for (id, _) in expired.iter().filter(|(_, expiry)| expiry.is_presumed) {
        trees.extend(
            context.load_commit(reads, repository, id).await?.metarange.map(|tree| (*id, FileId::from(tree))),
        );
    }
    let missing =
        find_missing_files(context, repository, trees.iter().map(|(_, tree)| *tree).collect()).await?;
    Ok(trees.into_iter().filter(|(_, tree)| !missing.contains(tree)).map(|(id, _)| id).collect())
}

impl Roots {
    /// Reads the roots in a new snapshot, also of a repository that is marked for deletion but may come back.
    pub(super) async fn read(context: &Context, repository: &RepositoryRecord) -> Result<Self> {
        let (snapshot, id) = (context.snapshot().await?, repository.id);
        // The rows of a deleted repository disappear one by one.
        if is_gone(&snapshot, repository).await? {
            return Err(build_no_repository_error(&repository.name));
        }
        let commits = scan_all(&snapshot, record::commit::range(&id), |key, row| {
            let id = record::commit::parse_key(&id, key)?;
            let commit = record::commit::decode(&id, row)?;
            let link = Link::of(&commit);
            let Commit { parents, generation, time, metarange, .. } = commit;
            let time = record::commit::made_at(row)?.unwrap_or(time.seconds);
            Ok(((id, Node { parents, generation, time, tree: metarange }), link))
        });
        let commits = commits.await?;
        let mut links: Vec<_> = commits.iter().filter_map(|((id, _), link)| Some((*id, (*link)?))).collect();
        let mut graph: Graph = commits.into_iter().map(|(node, _)| node).collect();
        links.sort_by_key(|(id, _)| Reverse(graph[id].generation));
        raise_times(&mut graph, context.now().seconds);
        let mut expired = load_expired(&snapshot, &id).await?;
        let (branches, imports) =
            (load_all_branches(&snapshot, &id).await?, load_imports(&snapshot, &id).await?);
        let pending = load_pending(&snapshot, &id).await?;
        let returned = find_returned(context, &snapshot, repository, &expired).await?;
        expired.retain(|id, _| !returned.contains(id));
        let prepared = load_prepared_trees(&snapshot, &id, context.now().seconds).await?;
        Ok(Self {
            snapshot,
            graph,
            links,
            expired,
            returned,
            imports,
            pending,
            prepared,
            branches,
            id,
            planned: None,
        })
    }

    /// Replaces the roots with those of a new snapshot.
    pub(super) async fn renew(&mut self, context: &Context, repository: &RepositoryRecord) -> Result<()> {
        let planned = self.planned.take();
        *self = Self::read(context, repository).await?;
        match planned {
            Some(rules) => self.apply_rules(context, repository, rules).await,
            None => Ok(()),
        }
    }

    /// Expires and restores commits as a run would, but only in memory.
    pub(super) async fn apply_rules(
        &mut self,
        context: &Context,
        repository: &RepositoryRecord,
        rules: PlannedRules,
    ) -> Result<()> {
        let retained = self.find_retained(context, repository, rules.retention.as_ref(), rules.now).await?;
        self.restore(&retained);
        self.expire(&retained, rules.now);
        self.planned = Some(rules);
        Ok(())
    }

    /// Returns the commits that the stored rules keep at `now`: all if there are no rules.
    pub(super) async fn retained(
        &self,
        context: &Context,
        repository: &RepositoryRecord,
        now: i64,
    ) -> Result<HashSet<CommitId>> {
        let rules = load_retention(&self.snapshot, &self.id).await?;
        self.find_retained(context, repository, rules.as_ref(), now).await
    }

    async fn find_retained(
        &self,
        context: &Context,
        repository: &RepositoryRecord,
        rules: Option<&RetentionRules>,
        now: i64,
    ) -> Result<HashSet<CommitId>> {
        let Some(rules) = rules else { return Ok(self.graph.keys().copied().collect()) };
        let mut policy =
            retention::load_retention_policy(&self.snapshot, repository, rules, &self.branches, now).await?;
        policy.pinned.extend(LatestDump::refs(context, repository).await?);
        let mut retained = policy.retained(&self.graph);
        self.add_bases_of_links(&mut retained);
        Ok(retained)
    }

    /// A squash counts as a merge on the branches that have not undone it, so the bases of both cases are kept.
    fn add_bases_of_links(&self, retained: &mut HashSet<CommitId>) {
        let mut squashes: HashMap<_, _> =
            self.links.iter().filter_map(|(id, link)| Some((*id, link.merged()?))).collect();
        add_bases_of_squashes(&self.graph, &squashes, retained);
        let node = |id: &CommitId| self.graph.get(id).map(|node| (node.generation, &node.parents[..]));
        let undone = find_undone_commits(&self.links, node);
        if squashes.extract_if(|id, _| undone.contains(id)).count() > 0 {
            add_bases_of_squashes(&self.graph, &squashes, retained);
        }
    }

    /// Takes retained commits out of quarantine, and returns all commits whose expiries have ended.
    pub(super) fn restore(&mut self, retained: &HashSet<CommitId>) -> Vec<CommitId> {
        self.expired
            .extract_if(|id, expiry| !expiry.is_final && retained.contains(id))
            .map(|(id, _)| id)
            .chain(self.returned.drain())
            .collect()
    }

    /// Puts all other commits into quarantine, and returns the newly added ones.
    pub(super) fn expire(&mut self, retained: &HashSet<CommitId>, now: i64) -> Vec<CommitId> {
        let new: Vec<_> = self
            .graph
            .keys()
            .filter(|id| !retained.contains(id) && !self.expired.contains_key(id))
            .copied()
            .collect();
        self.expired
            .extend(new.iter().map(|id| (*id, CommitExpiry { since: now, ..CommitExpiry::default() })));
        new
    }

    /// Returns the commits quarantined at or before `cutoff`.
    pub(super) fn quarantined(&self, cutoff: i64) -> Vec<(CommitId, CommitExpiry)> {
        self.expired
            .iter()
            .filter(|(_, expiry)| !expiry.is_final && expiry.since <= cutoff)
            .map(|(id, expiry)| (*id, *expiry))
            .collect()
    }

    /// Returns the trees of layers and of recent imports.
    fn uncommitted_trees(&self) -> Vec<MetarangeId> {
        let imported = self.imports.iter().filter_map(|import| match import.state {
            ImportState::Finished { tree, .. } => tree,
            _ => None,
        });
        self.branches.iter().flat_map(|(_, branch)| branch.layer_trees()).chain(imported).collect()
    }

    /// Returns all trees except those of permanently expired commits.
    pub(super) fn trees(&self) -> HashMap<MetarangeId, TreeState> {
        let bases = self.branches.iter().filter_map(|(_, branch)| branch.base);
        let pending = self.pending.iter().filter_map(|file| match file {
            FileId::Metarange(tree) => Some(*tree),
            FileId::Range(_) => None,
        });
        let mut trees: HashMap<_, _> = bases
            .chain(pending)
            .chain(self.prepared.iter().copied())
            .chain(self.uncommitted_trees())
            .map(|tree| (tree, TreeState::Live))
            .collect();
        for (id, node) in &self.graph {
            let state = match self.expired.get(id) {
                None => TreeState::Live,
                Some(expiry) if expiry.is_final => continue,
                Some(expiry) => TreeState::Expired { since: expiry.since, commit: (node.generation, *id) },
            };
            if let Some(tree) = node.tree {
                trees.entry(tree).and_modify(|known| *known = state.max(*known)).or_insert(state);
            }
        }
        trees
    }

    /// Returns pairs of trees that probably share most of their files.
    pub(super) fn neighbours(&self) -> Vec<[MetarangeId; 2]> {
        let tree = |id: &CommitId| self.graph.get(id)?.tree;
        let commits = self.graph.values().filter_map(|node| Some([node.tree?, tree(node.parents.first()?)?]));
        let bases = self.branches.iter().filter_map(|(_, branch)| Some([branch.base?, tree(&branch.head)?]));
        commits.chain(bases).collect()
    }

    /// Returns the addresses of multipart uploads, which can be linked for longer than others.
    pub(super) async fn multipart_uploads(&self) -> Result<Vec<Address>> {
        let uploads =
            scan_all(&self.snapshot, record::upload::range_in(&self.id), |_, row| UploadRecord::decode(row))
                .await?;
        Ok(uploads.iter().filter_map(|upload| Some(Address::parse(&upload.address)?.1)).collect())
    }
}
