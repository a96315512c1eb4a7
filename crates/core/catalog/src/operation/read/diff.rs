//! Diffs between two refs, or between a branch and its head.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Prefetch, Snapshot};
use braid_policy::PathFilter;
use braid_tree::{DirectoryQuery, TreeId};
use braid_types::{
    BranchName, CommitId, DiffMode, PathPrefix, RefExpression, RefKind, RepositoryName, Result,
    View as RefView,
};
use bytes::Bytes;

use super::differences::{
    ChangeSummary, Compared, DiffCursorItem, DiffItem, DiffQuery, Differences, Peeked, Source,
};
use super::open::OpenRef;
use super::stat::ObjectLookup;
use crate::context::Context;
use crate::guards::gc::load_live_tree;
use crate::guards::resolution::resolve;
use crate::operation::history::merge_base::{BaseBuilder, create_base_builder, find_shared_fork};
use crate::operation::merge::Merger;
use crate::operation::merge::rows::RowRequest;
use crate::operation::parts::diff::diff_trees;
use crate::record::{self, BranchRecord, RepositoryRecord};
use crate::scope::Scope;
use crate::transaction::branch_state::is_clean;
use crate::transaction::load::{load_branch, load_repository};
use crate::transaction::page::{Page, PageRequest, PageStart};
use crate::transaction::resolve::ResolvedExpression;
use crate::view::{Reads, Stack, View};

/// A request to compare two refs.
#[derive(Debug, Clone)]
pub struct DiffRequest {
    /// The left side: a commit.
    pub left: RefExpression,
    /// The right side: a commit or, with `$`, a branch including its staged changes.
    pub right: RefExpression,
    /// The kind of diff.
    pub mode: DiffMode,
    /// Filter and grouping of the differences.
    pub query: DiffQuery,
}

/// The states from and to which the changes of a diff lead.
pub struct DiffLookups {
    /// The left side, or the merge base in a three-dot diff; and the right side.
    pub sides: [ObjectLookup; 2],
    /// Whether the left side has changed the path since the merge base, which the diff does not show.
    pub omits_left_changes: bool,
}

/// Returns the differences between two refs.
#[boxed]
pub async fn diff_refs(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    request: &DiffRequest,
) -> Result<Differences> {
    let query = directory_query(&request.query);
    diff_in(context, scope, visible, context.stream_snapshot(scope).await?, repository, request, &query, None)
        .await
}

/// Returns one page of the differences between two refs, and their [warnings](Differences::warnings). All pages read the same snapshot.
#[boxed]
pub async fn list_diff(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    request: &DiffRequest,
    page: &PageRequest,
) -> Result<(Page<DiffCursorItem>, Vec<String>)> {
    read_diff_page(context, scope, visible, repository, request, page).await
}

/// As [`list_diff`], for a caller that needs no objects.
#[boxed]
pub async fn list_diff_summaries(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    request: &DiffRequest,
    page: &PageRequest,
) -> Result<(Page<ChangeSummary>, Vec<String>)> {
    read_diff_page(context, scope, visible, repository, request, page).await
}

async fn read_diff_page<T: DiffItem>(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    request: &DiffRequest,
    page: &PageRequest,
) -> Result<(Page<T>, Vec<String>)> {
    let DiffQuery { prefix, delimiter, after } = &request.query;
    let (left, right, mode) = (request.left.text(), request.right.text(), mode_name(request.mode));
    let extent = ["diff", repository.as_str(), left, right, mode, prefix.as_str(), delimiter, after];
    let start = PageStart::open(context, page, &extent).await?;
    let mut query = directory_query(&request.query);
    if let Some(after) = &start.after {
        query.after = Some(Bytes::copy_from_slice(after));
    }
    let mut differences = diff_in(
        context,
        scope,
        visible,
        Arc::clone(&start.snapshot),
        repository,
        request,
        &query,
        Some(page.limit()),
    )
    .await?;
    let mut items = Vec::new();
    while items.len() < page.limit() {
        let Some(item) = differences.next_as::<T>().await? else {
            return Ok((Page { items, next_token: String::new() }, differences.warnings));
        };
        items.push(item);
    }
    // Counting the next item may be slow, so do not check whether there is one.
    let next_token = items.last().map(|item| start.token_after(item.name().as_bytes()));
    Ok((Page { items, next_token: next_token.unwrap_or_default() }, differences.warnings))
}

/// Returns the uncommitted changes of a branch.
#[boxed]
pub async fn diff_branch(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    branch: &BranchName,
    query: &DiffQuery,
) -> Result<Differences> {
    let snapshot = context.stream_snapshot(scope).await?;
    let snapshot = context.with_branch_rows(snapshot, repository, branch).await?;
    let repository = load_repository(&snapshot, repository).await?;
    let record = load_branch(&snapshot, &repository, branch).await?;
    diff_branch_in(context, visible, snapshot, &repository, &record, query).await
}

/// Returns at most `limit` of the uncommitted changes of a branch, in the order of their paths. With `is_name`, the prefix
/// is the whole name of an object or a directory, so `data` leaves out `data_old`.
#[boxed]
pub async fn list_first_changes(
    context: &Context,
    visible: &PathFilter,
    repository: &RepositoryName,
    branch: &BranchName,
    prefix: &PathPrefix,
    is_name: bool,
    limit: usize,
) -> Result<Vec<DiffCursorItem>> {
    // Nearly every merge and diff asks, and usually there are none. Then this takes one read, and opens no tree.
    let hint = context.parts.kv.is_remote().then(|| context.hints().of(repository, branch)).flatten();
    let first_entry =
        Prefetch::default().scans(hint.map(|hint| (record::staged::range(&hint.open.token), 1)));
    let snapshot = context.branch_snapshot(repository, branch, first_entry).await?;
    let repository = load_repository(&snapshot, repository).await?;
    let record = load_branch(&snapshot, &repository, branch).await?;
    if snapshot.is_remote() {
        context.hints().note_branch(&repository, branch, &record);
    }
    if is_clean(&snapshot, &record).await? {
        return Ok(Vec::new());
    }
    let under = |prefix| {
        let (snapshot, repository, record) = (Arc::clone(&snapshot), &repository, &record);
        async move {
            diff_branch_in(
                context,
                visible,
                snapshot,
                repository,
                record,
                &DiffQuery { prefix, ..DiffQuery::default() },
            )
            .await
        }
    };
    let (mut differences, mut changes) = (under(prefix.clone()).await?, Vec::new());
    if is_name {
        changes.extend(differences.next().await?.filter(|first| first.name() == prefix.as_str()));
        // A path of the maximum length cannot be a directory.
        let Ok(directory) = PathPrefix::new(format!("{prefix}/")) else { return Ok(changes) };
        differences = under(directory).await?;
    }
    while changes.len() < limit
        && let Some(change) = differences.next().await?
    {
        changes.push(change);
    }
    Ok(changes)
}

async fn diff_branch_in(
    context: &Context,
    visible: &PathFilter,
    snapshot: Arc<dyn Snapshot>,
    repository: &RepositoryRecord,
    branch: &BranchRecord,
    query: &DiffQuery,
) -> Result<Differences> {
    let trees = diff_trees(context, repository, [branch.base; 3]).await?;
    let compared = Compared { trees, right: Stack::staged(branch), snapshot };
    Ok(build_differences(visible, compared, repository, &directory_query(query)))
}

#[expect(clippy::too_many_arguments, reason = "a page and a stream differ in the last two")]
async fn diff_in(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    snapshot: Arc<dyn Snapshot>,
    repository: &RepositoryName,
    request: &DiffRequest,
    query: &DirectoryQuery,
    expected_items: Option<usize>,
) -> Result<Differences> {
    let repository = load_repository(&snapshot, repository).await?;
    let refs = [request.left.base(), request.right.base()];
    let rows = RowRequest::new(&BTreeMap::new(), scope.guard(), &repository.name, refs)?;
    let merger =
        Merger::new(create_base_builder(context, &snapshot, &repository).await?, true).with_rows(rows);
    let DiffSides { commits, left, right, branch } =
        diff_sides(context, scope, &merger.bases, [&request.left, &request.right]).await?;
    let (base, warnings) = match request.mode {
        DiffMode::TwoDot => (left, Vec::new()),
        DiffMode::ThreeDot => {
            merger.preview(visible, commits, [left, right.base], &branch, query.after.is_some()).await?
        }
    };
    let mut trees = diff_trees(context, &repository, [base, left, right.base]).await?;
    if !merger.bases.scratch.is_unused() {
        trees.read_only_here(merger.bases.scratch.reader());
    }
    let compared = Compared { trees, right, snapshot: Arc::clone(&snapshot) };
    let mut differences =
        Differences { warnings, ..build_differences(visible, compared, &repository, query) };
    if let (Source::Trees(diff), Some(items)) = (&mut differences.source, expected_items) {
        diff.expect(items);
    }
    if base != left
        && query.after.is_none()
        && hides_all(visible, &mut differences, &repository, query).await?
    {
        differences.warnings.push(empty_merge_warning(request));
    }
    Ok(differences)
}

/// Returns whether a three-dot diff is empty although its sides differ.
#[boxed]
async fn hides_all(
    visible: &PathFilter,
    merged: &mut Differences,
    repository: &RepositoryRecord,
    query: &DirectoryQuery,
) -> Result<bool> {
    if !merged.is_at_end().await? {
        return Ok(false);
    }
    let mut direct = merged.compared.clone();
    direct.trees.base = direct.trees.left;
    // Grouping would count a whole directory.
    let paths = DirectoryQuery { prefix: query.prefix.clone(), ..DirectoryQuery::default() };
    Ok(!build_differences(visible, direct, repository, &paths).is_at_end().await?)
}

/// Opens the states of a diff in one snapshot. `path` is what will be compared: an object, or a directory with its slash.
#[boxed]
pub async fn diff_lookups(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    refs: [&RefExpression; 2],
    mode: DiffMode,
    path: &PathPrefix,
) -> Result<DiffLookups> {
    let snapshot = context.snapshot().await?;
    let repository = Arc::new(load_repository(&snapshot, repository).await?);
    let bases = create_base_builder(context, &snapshot, &repository).await?;
    let sides @ DiffSides { commits: [left, right], .. } = diff_sides(context, scope, &bases, refs).await?;
    let mut base = sides.left;
    if mode == DiffMode::ThreeDot {
        let fork = find_shared_fork(context, &snapshot, &repository, left, right).await?;
        base = bases.readable(&bases.base(fork, None).await?, sides.left).await?;
    }
    let ranges = bases.scratch.reader();
    let omits_left_changes = base != sides.left && {
        let mut trees = diff_trees(context, &repository, [base, base, sides.left]).await?;
        trees.read_only_here(Arc::clone(&ranges));
        let compared =
            Compared { trees, right: Stack::committed(sides.left), snapshot: Arc::clone(&snapshot) };
        let query = directory_query(&DiffQuery { prefix: path.clone(), ..DiffQuery::default() });
        let first = build_differences(visible, compared, &repository, &query).next().await?;
        let is_directory = path.is_empty() || path.as_str().ends_with('/');
        first.is_some_and(|first| is_directory || first.name() == path.as_str())
    };
    let sides = [(Stack::committed(base), refs[0]), (sides.right, refs[1])].map(|(stack, reference)| {
        let (snapshot, repository) = (Arc::clone(&snapshot), Arc::clone(&repository));
        let view = View::new(stack, Arc::clone(&ranges));
        let open = OpenRef { snapshot, repository, view, head: None, reset_at: None, is_remembered: false };
        ObjectLookup { open, reference: reference.clone() }
    });
    Ok(DiffLookups { sides, omits_left_changes })
}

async fn diff_sides(
    context: &Context,
    scope: &dyn Scope,
    bases: &BaseBuilder<'_>,
    [named, right]: [&RefExpression; 2],
) -> Result<DiffSides> {
    let BaseBuilder { reads, repository, .. } = *bases;
    let left = resolve(context, scope, reads, repository, named).await?.committed(named)?;
    let right = resolve(context, scope, reads, repository, right).await?;
    let left_tree = load_live_tree(context, reads, repository, &left.commit).await?;
    let is_branch = left.kind == RefKind::Branch && named.is_at_head();
    let branch = BranchName::new(if is_branch { named.base() } else { "BRANCH" })?;
    let commits = [left.commit, right.commit];
    Ok(DiffSides {
        commits,
        branch,
        left: left_tree,
        right: resolve_right_side(context, reads, repository, &right).await?,
    })
}

fn build_differences(
    visible: &PathFilter,
    compared: Compared,
    repository: &RepositoryRecord,
    query: &DirectoryQuery,
) -> Differences {
    let (source, visible) = (compared.source(query), visible.clone());
    let namespace = Arc::clone(&repository.storage_namespace);
    Differences {
        warnings: Vec::new(),
        peeked: Peeked::Nothing,
        source,
        compared,
        scan: visible.scan(),
        visible,
        namespace,
    }
}

/// Resolves the right side: only a tree, unless uncommitted changes are requested.
async fn resolve_right_side(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    right: &ResolvedExpression,
) -> Result<Stack> {
    if right.view == RefView::Staged
        && let Some(branch) = right.staged_branch()
    {
        return Ok(Stack::staged(branch));
    }
    Ok(Stack::committed(load_live_tree(context, reads, repository, &right.commit).await?))
}

/// The sides of a diff: a tree, and a tree that may have layers on top.
struct DiffSides {
    commits: [CommitId; 2],
    /// The branch that commands in warnings name.
    branch: BranchName,
    left: TreeId,
    right: Stack,
}

fn empty_merge_warning(DiffRequest { left, right, .. }: &DiffRequest) -> String {
    format!(
        "'{left}' and '{right}' differ, but this diff is empty: it shows what a merge of '{right}' would change, and only '{left}' \
         has further changes. A two-dot diff (--two-dot) compares them directly"
    )
}

fn mode_name(mode: DiffMode) -> &'static str {
    match mode {
        DiffMode::TwoDot => "two-dot",
        DiffMode::ThreeDot => "three-dot",
    }
}

fn directory_query(query: &DiffQuery) -> DirectoryQuery {
    DirectoryQuery {
        prefix: Bytes::copy_from_slice(query.prefix.as_bytes()),
        delimiter: Bytes::copy_from_slice(query.delimiter.as_bytes()),
        after: (!query.after.is_empty()).then(|| Bytes::copy_from_slice(query.after.as_bytes())),
    }
}
