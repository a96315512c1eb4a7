//! The test repository `lake`, with shorthand calls that assert their results.

use std::collections::BTreeMap;
use std::time::Duration;

use braid_policy::PathFilter;
use braid_tree::{DifferenceKind, Strategy};
use braid_types::{
    AddressType, BranchName, ChecksumSource, Code, CommitId, DiffMode, Entry, ObjectPath, PathPrefix,
    RefExpression, RepositoryName, RequestId, ResetScope, Result, Time,
};

use super::world::World;
use crate::catalog::Catalog;
use crate::context::{Components, Settings};
use crate::model::branch_address::BranchAddress;
use crate::model::choices::Choices;
use crate::model::commit_text::CommitText;
use crate::model::local_result::LocalResult;
use crate::model::request_context::{IdUse, RequestContext};
use crate::operation::heads::commit::CommitRequest;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::PickRequest;
use crate::operation::layers::compact::compact_layers;
use crate::operation::layers::flatten::flatten_layers;
use crate::operation::layers::join::join_layers;
use crate::operation::layers::seal::seal_branch;
use crate::operation::read::diff::{DiffRequest, diff_branch, diff_refs};
use crate::operation::read::differences::{DiffCursorItem, DiffQuery, Differences};
use crate::operation::read::list_objects::{ListRequest, Listing, open_object_cursor};
use crate::operation::read::stat::stat_object;
use crate::operation::refs::branches::{create_branch, get_branch};
use crate::operation::refs::repositories::{CreateRepository, create_repository, get_repository};
use crate::operation::staging::stage::condition::Condition;
use crate::operation::staging::stage::{Applied, StagedOperation};
use crate::operation::structure::move_objects::MoveDirectory;
use crate::operation::structure::reset::reset_changes;
use crate::scope::SystemScope;

/// Test content: each path maps to a word that becomes the entry's checksum.
pub type Content = BTreeMap<String, String>;

pub struct Lake {
    pub catalog: Catalog,
    pub world: World,
}

pub fn repo() -> RepositoryName {
    RepositoryName::new("lake").unwrap()
}

pub fn branch(name: &str) -> BranchName {
    BranchName::new(name).unwrap()
}

pub fn expr(text: &str) -> RefExpression {
    RefExpression::parse(text).unwrap()
}

pub fn path(text: &str) -> ObjectPath {
    ObjectPath::new(text).unwrap()
}

pub fn prefix(text: &str) -> PathPrefix {
    PathPrefix::new(text).unwrap()
}

pub fn move_directory(on: &str, source: &str, destination: &str, overwrite: bool) -> MoveDirectory {
    let (source, destination) = (prefix(source), prefix(destination));
    MoveDirectory { branch: branch(on), source, destination, overwrite }
}

pub fn entry(content: &str) -> Entry {
    Entry {
        address: format!("data/{content}"),
        address_type: AddressType::Relative,
        size: content.len() as u64,
        checksum: content.to_owned(),
        checksum_source: ChecksumSource::Unknown,
        content_type: String::new(),
        metadata: BTreeMap::new(),
        mtime: Time::from_seconds(1),
    }
}

pub fn put(at: &str, content: &str) -> StagedOperation {
    StagedOperation::Put { path: path(at), entry: entry(content), condition: Condition::Always }
}

pub fn put_if_absent(at: &str, content: &str) -> StagedOperation {
    StagedOperation::Put { path: path(at), entry: entry(content), condition: Condition::IfAbsent }
}

pub fn delete(at: &str) -> StagedOperation {
    StagedOperation::Delete { path: path(at), condition: Condition::Always }
}

impl Lake {
    /// A repository `lake` with an empty branch `main`.
    pub async fn new() -> Self {
        Self::over(World::new().await).await
    }

    /// Like `new`, but nothing is tried without locks.
    pub async fn with_locks() -> Self {
        Self::trying(false).await
    }

    pub async fn trying(is_optimistic: bool) -> Self {
        let mut world = World::new().await;
        world.is_optimistic = is_optimistic;
        Self::over(world).await
    }

    /// Like `new`, but directories of more than one entry are not small.
    pub async fn with_layers() -> Self {
        let mut world = World::new().await;
        world.small_directory = 1;
        Self::over(world).await
    }

    /// Like `new`, but import progress is stored as often as possible.
    pub async fn with_fast_imports() -> Self {
        let mut world = World::new().await;
        world.import_beat = Duration::from_millis(1);
        Self::over(world).await
    }

    pub async fn over(world: World) -> Self {
        let catalog = world.catalog();
        let create = CreateRepository {
            name: repo(),
            storage_namespace: "mem://lake".into(),
            default_branch: branch("main"),
        };
        let lake = Self { catalog, world };
        create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
        lake
    }

    /// The same stores, opened by a new process.
    pub fn restarted(&self) -> Self {
        self.world.fuse.off();
        Self { catalog: self.world.catalog(), world: self.world.clone() }
    }

    /// Another process on the same stores, with some components replaced.
    pub fn catalog_with(&self, replace: impl FnOnce(&mut Components)) -> Catalog {
        let mut parts = self.catalog.parts.clone();
        replace(&mut parts);
        Catalog::new(parts, (*self.catalog.settings).clone())
    }

    /// Another process on the same stores, with some settings changed.
    pub fn restarted_with(&self, change: impl FnOnce(&mut Settings)) -> Self {
        let Self { catalog, world } = self.restarted();
        let mut settings = (*catalog.settings).clone();
        change(&mut settings);
        Self { catalog: Catalog::new(catalog.parts.clone(), settings), world }
    }

    pub fn by(&self) -> RequestContext {
        RequestContext {
            principal: "tester".into(),
            request: RequestId::random(self.catalog.random()),
            user_id: None,
            id_use: None,
        }
    }

    /// Returns the context of a request whose client has given no id.
    pub fn without_id(&self) -> RequestContext {
        RequestContext { id_use: Some(IdUse::ThisProcess(LocalResult::default())), ..self.by() }
    }

    pub async fn stage(&self, on: &str, operations: &[StagedOperation]) -> Result<Vec<Applied>> {
        self.catalog.stage(&SystemScope, &repo(), &branch(on), operations, &self.by()).await
    }

    pub async fn put(&self, on: &str, at: &str, content: &str) {
        self.stage(on, &[put(at, content)]).await.unwrap();
    }

    pub async fn delete(&self, on: &str, at: &str) {
        self.stage(on, &[delete(at)]).await.unwrap();
    }

    pub fn commit_request(&self, on: &str, message: &str) -> CommitRequest {
        CommitRequest { branch: branch(on), text: CommitText::new("tester", message), allow_empty: false }
    }

    pub async fn try_commit(&self, on: &str) -> Result<CommitId> {
        self.world.clock.advance(Duration::from_secs(1));
        self.catalog.commit(&SystemScope, &repo(), &self.commit_request(on, "commit"), &self.by()).await
    }

    pub async fn commit(&self, on: &str) -> CommitId {
        self.try_commit(on).await.unwrap()
    }

    pub async fn branch(&self, name: &str, source: &str) -> CommitId {
        create_branch(&self.catalog, &SystemScope, &repo(), &branch(name), &expr(source), &self.by())
            .await
            .unwrap()
            .head
    }

    pub fn merge_request(&self, source: &str, destination: &str, strategy: Strategy) -> MergeRequest {
        MergeRequest {
            source: expr(source),
            destination: branch(destination),
            strategy,
            choices: Choices::default(),
            text: CommitText::new("tester", ""),
            squash: false,
            allow_empty: false,
        }
    }

    pub async fn try_merge(&self, source: &str, destination: &str, strategy: Strategy) -> Result<CommitId> {
        self.world.clock.advance(Duration::from_secs(1));
        let request = self.merge_request(source, destination, strategy);
        self.catalog.merge(&SystemScope, &repo(), &request, &self.by()).await
    }

    pub async fn merge(&self, source: &str, destination: &str) -> CommitId {
        self.try_merge(source, destination, Strategy::Refuse).await.unwrap()
    }

    pub fn pick_request(&self, on: &str, commit: &str) -> PickRequest {
        PickRequest {
            branch: branch(on),
            commit: expr(commit),
            parent_number: 0,
            text: CommitText::new("tester", ""),
            strategy: Strategy::Refuse,
            choices: Choices::default(),
            allow_empty: false,
        }
    }

    /// Returns the content at a path, by a point read.
    pub async fn get(&self, at: &str, path_text: &str) -> Option<String> {
        match stat_object(&self.catalog, &SystemScope, &repo(), &expr(at), &path(path_text)).await {
            Ok(object) => Some(object.entry.checksum),
            Err(error) if error.code() == Code::ObjectNotFound => None,
            Err(error) => panic!("{error}"),
        }
    }

    /// Like `get`, for a path that moves may have made long.
    pub async fn get_existing(&self, at: &str, path_text: &str) -> Option<String> {
        let path = ObjectPath::existing(path_text).unwrap();
        Some(stat_object(&self.catalog, &SystemScope, &repo(), &expr(at), &path).await.ok()?.entry.checksum)
    }

    /// Returns all content, by a listing.
    pub async fn content(&self, at: &str) -> Content {
        self.try_content(at).await.unwrap()
    }

    pub async fn try_content(&self, at: &str) -> Result<Content> {
        let mut cursor = open_object_cursor(
            &self.catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repo(),
            &expr(at),
            &ListRequest::default(),
        )
        .await?;
        let mut content = Content::new();
        loop {
            let items = cursor.next_items(7).await?;
            if items.is_empty() {
                return Ok(content);
            }
            for item in items {
                match item {
                    Listing::Object(object) => {
                        let entry = object.entry.checksum;
                        assert!(content.insert(object.path.to_string(), entry).is_none(), "listed twice");
                    }
                    Listing::CommonPrefix(prefix) => {
                        panic!("no delimiter was given, but '{prefix}' was listed")
                    }
                }
            }
        }
    }

    /// Puts `DIRECTORY/00` and so on.
    pub async fn fill(&self, on: &str, directory: &str, count: usize) {
        let puts: Vec<_> = (0..count).map(|at| put(&format!("{directory}{at:02}"), "1")).collect();
        for puts in puts.chunks(10_000) {
            self.stage(on, puts).await.unwrap();
        }
    }

    pub async fn try_move(&self, on: &str, source: &str, destination: &str) -> Result<()> {
        let what = move_directory(on, source, destination, false);
        self.catalog.move_directory(&SystemScope, &repo(), &what, &self.by()).await
    }

    pub async fn rename(&self, on: &str, source: &str, destination: &str) {
        self.try_move(on, source, destination).await.unwrap();
    }

    pub async fn move_object(&self, on: &str, paths: [&str; 2], overwrite: bool) -> Result<()> {
        let paths = paths.map(path);
        self.catalog.move_object(&SystemScope, &repo(), &branch(on), paths, overwrite, &self.by()).await
    }

    /// Deletes everything under a prefix. Returns whether there was anything.
    pub async fn erase(&self, on: &str, under: &str) -> bool {
        self.catalog.delete_prefix(&repo(), &branch(on), &prefix(under), &self.by()).await.unwrap()
    }

    pub async fn reset(&self, on: &str, scope: ResetScope) {
        reset_changes(&self.catalog, &SystemScope, &repo(), &branch(on), &scope, &self.by()).await.unwrap();
    }

    pub async fn flatten(&self, on: &str) -> bool {
        let repository = get_repository(&self.catalog, &repo()).await.unwrap();
        let (record, snapshot) = (self.record_of(on).await, self.catalog.snapshot().await.unwrap());
        flatten_layers(&self.catalog, &repository, &branch(on), record, &snapshot).await.unwrap()
    }

    /// Joins layers, other than the `spared` oldest ones.
    pub async fn join(&self, on: &str, spared: usize) -> bool {
        join_layers(&self.catalog, &BranchAddress::new(&repo(), &branch(on)), spared).await.unwrap()
    }

    /// Turns all staged entries into deltas.
    pub async fn compact(&self, on: &str) -> bool {
        self.seal(on).await;
        let repository = get_repository(&self.catalog, &repo()).await.unwrap();
        let (record, snapshot) = (self.record_of(on).await, self.catalog.snapshot().await.unwrap());
        compact_layers(&self.catalog, &repository, &branch(on), record, &snapshot).await.unwrap()
    }

    pub async fn branch_head(&self, name: &str) -> CommitId {
        get_branch(&self.catalog, &repo(), &branch(name)).await.unwrap().head
    }

    /// Only seals the open layer, like a commit that crashed.
    pub async fn seal(&self, on: &str) {
        let repository = get_repository(&self.catalog, &repo()).await.unwrap();
        seal_branch(&self.catalog, &repository, &branch(on)).await.unwrap();
    }

    /// A diff as lines such as `+a`, `-b`, `~c`.
    pub async fn uncommitted(&self, on: &str) -> Vec<String> {
        let diff = diff_branch(
            &self.catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repo(),
            &branch(on),
            &DiffQuery::default(),
        )
        .await
        .unwrap();
        lines(diff).await
    }

    pub async fn diff(&self, left: &str, right: &str, mode: DiffMode) -> Vec<String> {
        let request = DiffRequest { left: expr(left), right: expr(right), mode, query: DiffQuery::default() };
        lines(diff_refs(&self.catalog, &SystemScope, &PathFilter::ALL, &repo(), &request).await.unwrap())
            .await
    }
}

pub async fn lines(mut differences: Differences) -> Vec<String> {
    let mut lines = Vec::new();
    while let Some(changed) = differences.next().await.unwrap() {
        lines.push(line(&changed));
    }
    lines
}

/// A change as `+a`, `-b`, `~c`, `!d` for a conflict, or `d/ +1 -2 ~3 !0` for a common prefix.
pub fn line(changed: &DiffCursorItem) -> String {
    let side = match changed {
        DiffCursorItem::Path(side) => side,
        DiffCursorItem::CommonPrefix(of) => {
            return format!("{} +{} -{} ~{} !{}", of.prefix, of.added, of.removed, of.changed, of.conflicts);
        }
    };
    assert_eq!(side.left.is_some(), side.kind != DifferenceKind::Added);
    assert_eq!(side.right.is_some(), side.kind != DifferenceKind::Removed);
    let sign = match side.kind {
        _ if side.conflict => '!',
        DifferenceKind::Added => '+',
        DifferenceKind::Removed => '-',
        DifferenceKind::Changed => '~',
    };
    format!("{sign}{}", side.path)
}

pub fn content<const N: usize>(pairs: [(&str, &str); N]) -> Content {
    pairs.into_iter().map(|(path, content)| (path.to_owned(), content.to_owned())).collect()
}
