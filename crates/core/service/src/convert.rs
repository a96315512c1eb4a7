//! Conversions between catalog and wire types.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use braid_catalog::{
    BranchInfo, Choices, CommitRequest, CommitText, DiffCursorItem, DiffQuery, DiffRequest, Differences,
    DifferingPath, ListingView, MergeConflict, MergeRequest, NameFilter, Object, Page, PageRequest,
    PickRequest, PromoteRequest, RepositoryRecord, RepositoryState, RequestContext, RetentionRules,
    RollbackRequest, RowChoice, SetAction, SetMember, StoredChange, StoredListings, TagInfo,
};
use braid_policy::{PathFilter, PathScan};
use braid_tree::{DifferenceKind, EntryView, Side as MergeSide, Strategy, Usage};
use braid_types::erasure::{DataRef, ErasedData, Tombstone};
use braid_types::{Commit, CommitId, Entry, Error, ObjectPath, PathPrefix, RepositoryName, Time, inline};
use braid_wire::{
    self as wire, DiffItemEncoder, EncodedDiffItem, EncodedListItem, ListItemEncoder, ListItemView,
    ListItems, ObjectView,
};
use futures::Stream;

use crate::permissions::PathVisibility;
use crate::service::caller::{Caller, MessageSize};
use crate::storage::namespaces::Namespaces;

/// Converts the size and the token of a page. The size gets the default and the limit of the API.
pub fn page_request(size: Option<u32>, token: Option<String>) -> PageRequest {
    PageRequest { token: token.unwrap_or_default(), size: wire::page_items(size), unpinned: false }
}

/// Returns the name filter of a listing.
pub fn names<'a>(prefix: &'a str, after: Option<&'a str>) -> NameFilter<'a> {
    NameFilter { prefix, after: after.unwrap_or_default(), hidden: false }
}

/// Converts a page, each of its items by `item`. The last page gets no token.
pub fn page<T, U>(page: Page<T>, item: impl Fn(T) -> Result<U, Error>) -> Result<wire::Page<U>, Error> {
    let items = page.items.into_iter().map(item).collect::<Result<_, _>>()?;
    Ok(wire::Page { items, next_page_token: Some(page.next_token).filter(|token| !token.is_empty()) })
}

/// Converts a repository's record. One that is not active is shown as read-only.
pub fn repository(record: RepositoryRecord) -> wire::Repository {
    wire::Repository {
        name: record.name,
        id: record.id,
        storage_namespace: record.storage_namespace.to_string(),
        default_branch: record.default_branch,
        created_at: record.created,
        read_only: record.state != RepositoryState::Active,
    }
}

pub(crate) fn retention(rules: RetentionRules) -> wire::Retention {
    let own = |(branch, days)| wire::BranchRetention { branch, days };
    let branches = rules.branches.into_iter().map(own).collect();
    wire::Retention { default_days: rules.default_days, branches }
}

/// Converts retention rules. If a branch has several, the last wins.
pub(crate) fn retention_rules(retention: &wire::Retention) -> RetentionRules {
    let branches = retention.branches.iter().map(|rule| (rule.branch.clone(), rule.days)).collect();
    RetentionRules { default_days: retention.default_days, branches }
}

pub(crate) fn branch(info: BranchInfo) -> wire::Branch {
    wire::Branch { name: info.name, commit_id: info.head, last_activity: None, is_protected: None }
}

pub(crate) fn tag(info: TagInfo) -> wire::Tag {
    wire::Tag { name: info.name, commit_id: info.commit }
}

/// Returns a commit with its id, as callers see it.
pub fn commit(id: CommitId, commit: &Commit) -> wire::CommitInfo {
    wire::CommitInfo { id, commit: commit.clone() }
}

/// Converts the way in which a merge resolves conflicts.
pub fn strategy(strategy: wire::MergeStrategy) -> Strategy {
    match strategy {
        wire::MergeStrategy::Refuse => Strategy::Refuse,
        wire::MergeStrategy::SourceWins => Strategy::SourceWins,
        wire::MergeStrategy::DestinationWins => Strategy::DestWins,
    }
}

/// Converts the resolutions of conflicts.
pub fn choices(choices: Vec<wire::ConflictChoice>) -> Choices {
    let (mut paths, mut rows) = (Vec::new(), Vec::new());
    for wire::ConflictChoice { pattern, side, row } in choices {
        let side = match side {
            wire::MergeSide::Destination => MergeSide::Dest,
            wire::MergeSide::Source => MergeSide::Source,
        };
        match row {
            Some(wire::RowChoice { key, column }) => rows.push(RowChoice { pattern, key, column, side }),
            None => paths.push((pattern, side)),
        }
    }
    Choices::new(paths).with_rows(rows)
}

/// Builds the query of a diff.
pub(crate) fn diff_query(
    prefix: PathPrefix,
    delimiter: Option<String>,
    after: Option<PathPrefix>,
) -> DiffQuery {
    let after = after.map(|after| after.to_string()).unwrap_or_default();
    DiffQuery { prefix, delimiter: delimiter.unwrap_or_default(), after }
}

/// Converts a count of entries and of their data's bytes.
pub fn usage(usage: Usage) -> wire::Usage {
    wire::Usage { objects: usage.entries, bytes: usage.data_bytes }
}

pub(crate) fn diff_entry(side: DifferingPath, object: impl Fn(Object) -> wire::Object) -> wire::DiffEntry {
    wire::DiffEntry {
        path: side.path,
        kind: diff_kind(side.kind),
        left: side.left.map(&object),
        right: side.right.map(object),
        conflict: side.conflict,
    }
}

pub(crate) fn diff_kind(kind: DifferenceKind) -> wire::DiffKind {
    match kind {
        DifferenceKind::Added => wire::DiffKind::Added,
        DifferenceKind::Removed => wire::DiffKind::Removed,
        DifferenceKind::Changed => wire::DiffKind::Changed,
    }
}

pub(crate) fn conflict(conflict: MergeConflict, erased: &ErasedData) -> wire::MergeConflict {
    let object = |side| object(side, erased);
    wire::MergeConflict {
        path: conflict.path,
        base: conflict.base.map(object),
        source: conflict.source.map(object),
        destination: conflict.destination.map(object),
        rows: conflict.rows,
    }
}

/// Builds the text of a commit by `committer`.
pub fn commit_text(
    committer: &str,
    message: String,
    metadata: BTreeMap<String, String>,
    time: Option<Time>,
) -> CommitText {
    CommitText { committer: committer.to_owned(), message, metadata, time }
}

pub(crate) fn commit_request(asked: wire::CommitBranch, by: &RequestContext) -> CommitRequest {
    CommitRequest {
        branch: asked.branch,
        text: commit_text(&by.principal, asked.message, asked.metadata, asked.date),
        allow_empty: asked.allow_empty,
    }
}

/// Converts a request for a merge whose commit `committer` makes.
pub fn merge_request(asked: wire::Merge, committer: &str) -> MergeRequest {
    MergeRequest {
        source: asked.source,
        destination: asked.destination,
        strategy: strategy(asked.strategy),
        choices: choices(asked.choices),
        text: commit_text(committer, asked.message.unwrap_or_default(), asked.metadata, None),
        squash: asked.squash,
        allow_empty: asked.allow_empty,
    }
}

/// Converts a request for a promotion whose commit `committer` makes.
pub fn promote(asked: wire::Promote, committer: &str) -> PromoteRequest {
    PromoteRequest {
        source: asked.source,
        destination: asked.destination,
        path: asked.path,
        text: commit_text(committer, asked.message.unwrap_or_default(), asked.metadata, None),
        allow_empty: asked.allow_empty,
    }
}

pub(crate) fn set_member(asked: wire::SetMember, by: &RequestContext) -> SetMember {
    let (repository, action) = match asked {
        wire::SetMember::Commit(asked) => {
            (asked.repository.clone(), SetAction::Commit(commit_request(asked, by)))
        }
        wire::SetMember::Merge(asked) => {
            (asked.repository.clone(), SetAction::Merge(merge_request(asked, &by.principal)))
        }
        wire::SetMember::HardReset(asked) => {
            (asked.repository, SetAction::HardReset { branch: asked.branch, to: asked.reference })
        }
        wire::SetMember::Tag(asked) => {
            (asked.repository, SetAction::Tag { name: asked.name, reference: asked.reference })
        }
    };
    SetMember { repository, action }
}

/// Converts a cherry-pick request.
pub fn cherry_pick(asked: wire::CherryPick, committer: &str) -> PickRequest {
    PickRequest {
        branch: asked.branch,
        commit: asked.reference,
        parent_number: asked.parent_number.unwrap_or_default(),
        text: commit_text(committer, asked.message.unwrap_or_default(), asked.metadata, None),
        strategy: strategy(asked.strategy),
        choices: choices(asked.choices),
        allow_empty: asked.allow_empty,
    }
}

/// Converts a revert request, which has the fields of a cherry-pick.
pub fn revert(asked: wire::Revert, committer: &str) -> PickRequest {
    let wire::Revert {
        repository,
        branch,
        reference,
        parent_number,
        allow_empty,
        message,
        metadata,
        strategy,
        choices,
    } = asked;
    let pick = wire::CherryPick {
        repository,
        branch,
        reference,
        parent_number,
        allow_empty,
        message,
        metadata,
        strategy,
        choices,
    };
    cherry_pick(pick, committer)
}

/// Converts a request for a rollback whose commit `committer` makes.
pub fn rollback(asked: wire::Rollback, committer: &str) -> RollbackRequest {
    RollbackRequest {
        branch: asked.branch,
        target: asked.reference,
        text: commit_text(committer, asked.message.unwrap_or_default(), asked.metadata, None),
        strategy: strategy(asked.strategy),
    }
}

/// The work that the caller of one list or diff can do without.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ListOptions {
    omits_generations: bool,
    pages_by_name: bool,
    pub(crate) message_size: MessageSize,
}

impl ListOptions {
    pub(crate) fn of(caller: &Caller) -> Self {
        let Caller { omits_generations, pages_by_name, .. } = *caller;
        Self { omits_generations, pages_by_name, message_size: caller.message_size() }
    }

    pub(crate) fn page_request(self, size: Option<u32>, token: Option<String>) -> PageRequest {
        PageRequest { unpinned: self.pages_by_name, ..page_request(size, token) }
    }

    pub(crate) fn diff_request(self, asked: wire::ListDiff) -> (RepositoryName, DiffRequest, PageRequest) {
        let query = diff_query(asked.prefix, asked.delimiter, asked.after);
        let diff = DiffRequest { left: asked.left, right: asked.right, mode: asked.mode, query };
        (asked.repository, diff, self.page_request(asked.page_size, asked.page_token))
    }

    pub(crate) fn list_items(
        self,
        stored: StoredListings,
        readable: PathFilter,
        erased: Arc<ErasedData>,
    ) -> StoredItems {
        StoredItems { stored, readable, erased, omits_generations: self.omits_generations }
    }

    pub(crate) fn diff_item(
        self,
        changed: DiffCursorItem,
        visibility: &PathVisibility,
        erased: &ErasedData,
    ) -> wire::DiffItem {
        match changed {
            DiffCursorItem::Path(side) => wire::DiffItem::Entry(diff_entry(side, |object| {
                visibility.shown(self.object(object, erased))
            })),
            DiffCursorItem::CommonPrefix(changes) => wire::DiffItem::CommonPrefix(changes),
        }
    }

    fn object(self, object: Object, erased: &ErasedData) -> wire::Object {
        match self.omits_generations {
            true => object_without_generation(object, erased),
            false => self::object(object, erased),
        }
    }
}

// Entries as callers see them. Each conversion needs the erased data, because the address of an inline object is its content.

pub(crate) type Conversion = fn(Object, &ErasedData) -> wire::Object;

/// Converts an entry of the repository with this storage namespace. Its generation is that of the stored entry.
pub fn entry(path: ObjectPath, entry: Entry, namespace: &str, erased: &ErasedData) -> wire::Object {
    hide_erased(wire::Object::resolved(path, entry, namespace), namespace, erased)
}

/// Converts an object for callers, with its full address.
pub fn object(object: Object, erased: &ErasedData) -> wire::Object {
    entry(object.path, object.entry, &object.namespace, erased)
}

/// As [`object`], with generation 0, which saves a hash.
pub(crate) fn object_without_generation(object: Object, erased: &ErasedData) -> wire::Object {
    let Object { path, entry, namespace } = object;
    hide_erased(wire::Object::without_generation(path, entry, &namespace), &namespace, erased)
}

/// Converts an object for a caller that has looked for its erasure marker itself.
pub(crate) fn object_with_erasure_marker(object: Object, tombstone: Option<Tombstone>) -> wire::Object {
    hide(wire::Object::resolved(object.path, object.entry, &object.namespace), tombstone)
}

/// Summarizes an object. That of a missing one has generation 0.
pub(crate) fn object_summary(found: Option<Object>, erased: &ErasedData) -> wire::ObjectSummary {
    match found {
        Some(found) => object(found, erased).into(),
        None => wire::ObjectSummary::default(),
    }
}

/// Returns the conversion of an object that a caller has looked up.
pub(crate) fn object_for(caller: &Caller) -> Conversion {
    if caller.ignores_generations { object_without_generation } else { object }
}

/// Replaces the address of erased data with that of its erasure marker.
pub fn hide_erased(object: wire::Object, namespace: &str, erased: &ErasedData) -> wire::Object {
    let tombstone = erased.find(DataRef::of(namespace, &object.entry));
    hide(object, tombstone)
}

fn hide(mut object: wire::Object, tombstone: Option<Tombstone>) -> wire::Object {
    if let Some(tombstone) = tombstone {
        object.entry.address = tombstone.address();
    }
    object
}

// The items of listings and diffs, converted from their stored form one at a time.

#[derive(Debug)]
pub(crate) struct StoredItems {
    pub(crate) stored: StoredListings,
    /// The paths whose inline content may be shown.
    pub(crate) readable: PathFilter,
    pub(crate) erased: Arc<ErasedData>,
    pub(crate) omits_generations: bool,
}

impl StoredItems {
    pub(crate) fn encode(&self) -> Result<Vec<EncodedListItem>, Error> {
        let (mut encoder, mut items) = (ListItemEncoder::default(), Vec::with_capacity(self.count()));
        self.visit(0..self.count(), &mut |item| {
            items.push(match item {
                ListItemView::Object(object) => encoder.object(object),
                ListItemView::CommonPrefix(prefix) => EncodedListItem::common_prefix((*prefix).to_owned()),
            });
        })?;
        Ok(items)
    }
}

impl ListItems for StoredItems {
    fn count(&self) -> usize {
        self.stored.count()
    }

    fn visit(&self, positions: Range<usize>, visit: &mut dyn FnMut(&ListItemView<'_>)) -> Result<(), Error> {
        let mut viewer = Viewer::new(&self.readable, self.omits_generations);
        let mut buffer = Vec::new();
        for position in positions {
            let (path, entry, namespace) = match self.stored.view(position, &mut buffer)? {
                ListingView::Object { path, entry, namespace } => (path, entry, namespace),
                ListingView::CommonPrefix(prefix) => {
                    visit(&ListItemView::CommonPrefix(&prefix));
                    continue;
                }
            };
            visit(&ListItemView::Object(viewer.object(&path, &entry, namespace, &self.erased)));
        }
        Ok(())
    }
}

/// Streams the items of a diff. Inline content is shown only for `readable` paths.
pub(crate) fn encode_diff(
    mut differences: Differences,
    readable: &PathFilter,
    namespaces: Arc<Namespaces>,
    omits_generations: bool,
) -> impl Stream<Item = Result<EncodedDiffItem, Error>> + Send + use<> {
    let mut viewers = [(); 2].map(|()| Viewer::new(readable, omits_generations));
    let mut encoder = DiffItemEncoder::default();
    async_stream::try_stream! {
        while let Some(change) = differences.next_stored().await? {
            let erased = namespaces.erased();
            yield encode_change(change, differences.namespace(), &erased, &mut viewers, &mut encoder)?;
        }
    }
}

fn encode_change(
    change: StoredChange,
    namespace: &str,
    erased: &ErasedData,
    viewers: &mut [Viewer; 2],
    encoder: &mut DiffItemEncoder,
) -> Result<EncodedDiffItem, Error> {
    let found = match change {
        StoredChange::Path(found) => found,
        StoredChange::CommonPrefix(changes) => return Ok(EncodedDiffItem::common_prefix(changes)),
    };
    let (path, mut sides) = (ObjectPath::text_of_key(&found.key), [None, None]);
    for ((side, viewer), record) in sides.iter_mut().zip(viewers).zip([&found.left, &found.right]) {
        if let Some(record) = record {
            *side = Some(viewer.object(&path, &record.entry_view()?, namespace, erased));
        }
    }
    Ok(encoder.entry(&path, diff_kind(found.kind), &sides, found.conflict))
}

/// Shows stored entries as objects, in the order of their paths. It reuses its buffers.
struct Viewer {
    readable: PathScan,
    omits_generations: bool,
    resolved: String,
    /// The entry whose generation was computed last.
    owned: Option<Entry>,
}

impl Viewer {
    fn new(readable: &PathFilter, omits_generations: bool) -> Self {
        Self { readable: readable.scan(), omits_generations, resolved: String::new(), owned: None }
    }

    #[inline]
    fn object<'a>(
        &'a mut self,
        path: &'a str,
        entry: &EntryView<'a>,
        namespace: &str,
        erased: &ErasedData,
    ) -> ObjectView<'a> {
        self.resolved.clear();
        let EntryView { address_type, address, size, checksum, .. } = *entry;
        if let Some(tombstone) = erased.find(DataRef { namespace, address_type, address, size, checksum }) {
            self.resolved.push_str(&tombstone.address());
        } else if entry.address.starts_with(inline::PREFIX) && !self.readable.test(path.as_bytes()).is_member
        {
            self.resolved.push_str(inline::WITHHELD);
        } else {
            self.resolved.extend(entry.address_type.resolve(namespace, entry.address));
        }
        let generation = if self.omits_generations { 0 } else { self.generation(entry) };
        let mut object = ObjectView {
            path,
            physical_address: &self.resolved,
            size: entry.size,
            checksum: entry.checksum,
            content_type: entry.content_type,
            metadata: BTreeMap::new(),
            mtime: entry.mtime,
            generation,
        };
        if !entry.metadata.is_empty() {
            object.metadata.extend(entry.metadata.iter());
        }
        object
    }

    fn generation(&mut self, entry: &EntryView<'_>) -> u64 {
        let owned = self.owned.get_or_insert_with(|| entry.to_entry());
        entry.copy_to(owned);
        owned.generation()
    }
}
