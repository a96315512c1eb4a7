//! Resolving a path at a ref to its data files.

use std::collections::{BTreeSet, HashSet, VecDeque};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{ObjectCursor, open_object_cursor_in};
use braid_catalog::{ListRequest, Listing, Object, ObjectLookup};
use braid_policy::PathFilter;
use braid_preview::api::{check_for_parquet, format_of, unknown_format};
use braid_preview::{Format, Kind};
use braid_resources::memory_budget::{Reservation, budget};
use braid_service::extend::{PathVisibility, is_folder};
use braid_service::{Caller, Service};
use braid_tables::delta::{Checkpoints, Difference, FileAction, LOG, Log, Tree};
use braid_tables::scan::{FileRef, Scan, read_alike};
use braid_types::{Code, Entry, Error, ObjectPath, PathPrefix, RepositoryName, Result};
use braid_wire::ReadOptions;
use bytes::Bytes;
use futures::future::try_join_all;

use super::blobs::{FILE_MEMORY, Reader};
use super::decoder::Decoders;
use super::folder::{above_partitions, plain_folder};
use super::invalid;
use super::side::{Input, Layout, Objects, RowFile, Side};
use crate::contents::is_table;
use crate::rows::decoder::get_decoders;
use crate::rows::side::content_of;

/// Maximum number of files on one side.
const FILES: usize = 200_000;
/// Number of objects that are listed at once.
const LISTED_AT_ONCE: usize = 1000;

/// What a caller is told whose rights cover only a part of a folder. It does not depend on what the other part holds.
const RESTRICTED: &str = "Any files in the folder that you may not read are left out.";

/// A path, as one caller may read it.
pub(super) struct SideResolver {
    pub(super) path: PathPrefix,
    pub(super) reader: Reader,
    /// Whether it is a folder of which the caller may not read all.
    is_restricted: bool,
    /// The Delta table of which it is a partition on some side.
    partition_of: Option<String>,
    options: ReadOptions,

    /// The paths that the caller may both list and read.
    readable: PathFilter,
    /// The paths that the caller may list, also outside of this one.
    visible: PathFilter,
    decoders: Arc<Decoders>,
    /// For the files that have been listed.
    memory: Reservation,
    listed: u64,
}

/// The caller must have the permissions for `path` at `refs`. `lookup` is any ref of the repository.
pub(super) async fn open_row_source(
    service: &Service,
    (repository, lookup): (&RepositoryName, &ObjectLookup),
    (path, options): (PathPrefix, ReadOptions),
    (caller, refs): (&Caller, &[&str]),
) -> Result<SideResolver> {
    let [visibility, everywhere] = [path.as_str(), ""]
        .map(|prefix| PathVisibility::new(&caller.principal.rights, repository, refs, prefix));
    let reader = Reader::open(service, repository, lookup.namespace()).await?;
    Ok(SideResolver {
        is_restricted: is_folder(path.as_str()) && !visibility.is_all(),

        readable: visibility.visible.and(&visibility.readable),
        decoders: Arc::clone(get_decoders(service)),
        memory: budget().streams.reserve(FILE_MEMORY).await?,
        visible: everywhere.visible,
        partition_of: None,
        listed: 0,
        path,
        reader,
        options,
    })
}

impl SideResolver {
    /// Returns what two refs have at the path. It may leave out files of a table that both have.
    #[boxed]
    pub(super) async fn sides(&mut self, lookups: [&ObjectLookup; 2]) -> Result<[Side; 2]> {
        if is_folder(self.path.as_str())
            && let Some(sides) = self.delta_sides(lookups).await.map_err(|error| self.about_table(error))?
        {
            return Ok(sides);
        }
        let [left, right] = lookups;
        Ok([self.side(left, Some(right)).await?, self.side(right, Some(left)).await?])
    }

    /// Returns what a ref has at the path. It may leave out files of a table that `other` has too.
    #[boxed]
    pub(super) async fn side(&mut self, lookup: &ObjectLookup, other: Option<&ObjectLookup>) -> Result<Side> {
        if is_folder(self.path.as_str()) {
            return self.folder(lookup).await;
        }
        let Some(object) = self.object(Some(lookup)).await?.map(Arc::new) else { return Ok(Side::default()) };
        let side =
            if is_table(&object) { self.iceberg(&object, other).await? } else { self.file(&object).await? };
        Ok(Side { objects: [(self.path.to_string(), object)].into(), ..side })
    }

    /// Refuses a path that has no rows on any of its sides. `refs` names those.
    pub(super) fn check_found(&self, sides: &[Side], refs: &str) -> Result<()> {
        let path = self.path.as_str();
        if sides.iter().all(|side| side.layout == Layout::Absent) {
            let hint =
                if is_folder(path) { "" } else { "; the path of a folder or a Delta table ends in '/'" };
            return Err(Error::new(
                Code::ObjectNotFound,
                path,
                format!("there is no '{path}' at {refs}{hint}"),
            ));
        }
        if sides.iter().all(|side| side.schema.is_none() && side.files.is_empty()) {
            return Err(invalid(
                path,
                format!(
                    "the folder '{path}' has no files of Parquet, CSV or JSON Lines: give their format, or the path of a file or a table"
                ),
            ));
        }
        Ok(())
    }

    /// Returns sentences on why the sides so far may not have the rows that an engine reads.
    pub(super) fn gaps(&self) -> impl Iterator<Item = String> {
        let partition = self.partition_of.iter().map(|table| {
            format!("This is a partition of the Delta table '{table}', read without its log, so deleted rows still count. Use the path of the table.")
        });
        partition.chain(self.is_restricted.then(|| RESTRICTED.to_owned()))
    }

    fn count(&mut self, files: usize) -> Result<()> {
        self.listed += files as u64;
        let most = budget().streams.usage().limit / FILE_MEMORY;
        if self.listed > most {
            let message = format!(
                "'{}' needs more than the {most} files that the server has memory for: give a folder within it, compact the table, or raise --memory-budget",
                self.path
            );
            return Err(Error::new(Code::LimitExceeded, self.path.as_str(), message));
        }
        Ok(budget().streams.grow(&mut self.memory, self.listed * FILE_MEMORY)?)
    }

    async fn object(&self, lookup: Option<&ObjectLookup>) -> Result<Option<Object>> {
        let Some(lookup) = lookup else { return Ok(None) };
        match lookup.stat(&ObjectPath::existing(self.path.as_str())?).await {
            Err(error) if error.code() == Code::ObjectNotFound => Ok(None),
            found => found.map(Some),
        }
    }

    async fn file(&self, object: &Arc<Object>) -> Result<Side> {
        let (path, file) = (self.path.as_str(), RowFile::of(object));
        let format = match format_of(path, Kind::of(path, &object.entry.content_type), &self.options)? {
            Some(format) => format,
            None if self.reader.is_parquet(&file.input).await? => {
                check_for_parquet(path, &self.options).map(|()| Format::Parquet)?
            }
            None => return Err(unknown_format(path)),
        };
        Ok(Side { layout: Layout::File, format, files: vec![file], ..Side::default() })
    }

    /// Whoever may read a version of a table reaches the files that it names within the table's locations.
    async fn iceberg(&mut self, table: &Object, other: Option<&ObjectLookup>) -> Result<Side> {
        check_for_parquet(self.path.as_str(), &self.options)?;
        let _turn = self.decoders.turn_to_list().await;
        let other = self.object(other).await?.filter(is_table);
        let scan = self.reader.tables.scan(table, other.as_ref(), FILES).await;
        let scan = scan.map_err(|error| self.about_table(error))?;
        self.count(scan.files.len())?;
        Ok(Side::of_table(Layout::Iceberg, scan, &Input::at))
    }

    async fn folder(&mut self, lookup: &ObjectLookup) -> Result<Side> {
        let _turn = self.decoders.turn_to_list().await;
        let objects = self.list(lookup).await?;
        if let Some(scan) = self.delta(&objects).await.map_err(|error| self.about_table(error))? {
            return self.delta_side(scan, objects);
        }
        if let Some(table) = above_partitions(self.path.as_str())
            && self.has_delta_log(lookup, table).await?
        {
            self.partition_of = Some(table.to_owned());
        }
        plain_folder(&self.reader, self.path.as_str(), objects, &self.options).await
    }

    async fn has_delta_log(&self, lookup: &ObjectLookup, folder: &str) -> Result<bool> {
        let Ok(prefix) = PathPrefix::new([folder, LOG].concat()) else { return Ok(false) };
        let list = ListRequest { prefix, ..ListRequest::default() };
        let mut cursor = open_object_cursor_in(&self.visible, lookup, &list);
        Ok(!cursor.next_items(1).await?.is_empty())
    }

    async fn list(&mut self, lookup: &ObjectLookup) -> Result<Objects> {
        let list = ListRequest { prefix: self.path.clone(), ..ListRequest::default() };
        let mut cursor = open_object_cursor_in(&self.readable, lookup, &list);
        let mut objects = Objects::new();
        while objects.len() <= FILES {
            let items = cursor.next_items(LISTED_AT_ONCE).await?;
            if items.is_empty() {
                return Ok(objects);
            }
            self.count(items.len())?;
            for item in items {
                let Listing::Object(object) = item else { continue };
                objects.insert(object.path.to_string(), Arc::new(object));
            }
        }
        let message = format!(
            "'{}' has more than {FILES} objects: give a folder within it, or vacuum the table",
            self.path
        );
        Err(Error::new(Code::LimitExceeded, self.path.as_str(), message))
    }

    async fn delta(&self, objects: &Objects) -> Result<Option<Scan>> {
        let tree = ListedTree { objects, reader: &self.reader };
        let Some(log) = Log::open(&tree, self.path.as_str()).await? else { return Ok(None) };
        log.state().await?.scan().map(Some)
    }

    /// A log can name any path, but only the objects that were listed for the caller are found.
    fn delta_side(&self, scan: Scan, objects: Objects) -> Result<Side> {
        check_for_parquet(self.path.as_str(), &self.options)?;
        let absence = if self.is_restricted { "is missing, or you may not read it" } else { "is missing" };
        let find = |file: FileRef| match objects.get(&format!("{}{}", self.path, file.path)) {
            Some(object) if file.obstacle.is_none() => Input::of(object),
            _ => Input::at(FileRef { obstacle: file.obstacle.or(Some(absence)), ..file }),
        };
        let side = Side::of_table(Layout::Delta, scan, &find);
        Ok(Side { objects, ..side })
    }

    fn about_table(&self, error: Error) -> Error {
        // An error about this path has its whole message.
        let is_about_files = braid_tables::is_in_files(&error) || braid_tables::is_out_of_memory(&error);
        if !is_about_files || error.subject() == self.path.as_str() {
            return error;
        }
        let code = if error.code() == Code::MergeConflict { Code::InvalidArgument } else { error.code() };
        Error::new(code, self.path.as_str(), format!("the table '{}' cannot be read: {error}", self.path))
    }
}

/// The objects of a folder, as the reader of Delta logs sees them.
struct ListedTree<'a> {
    objects: &'a Objects,
    reader: &'a Reader,
}

#[boxed]
impl Tree for ListedTree<'_> {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        Ok(self.objects.get(path).map(|object| object.entry.clone()))
    }

    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>> {
        let found = self.objects.range(from.to_owned()..).take_while(|(path, _)| path.as_str() < until);
        Ok(found.take(limit).map(|(path, object)| (path.clone(), object.entry.clone())).collect())
    }

    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes> {
        self.reader.tables.read_at_path(&self.reader.namespace, self.reader.history, path, entry).await
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        &self.reader.tables.checkpoints
    }
}

// The two sides of a diff of a Delta table, without the files that they have alike. Its memory follows the change.

/// Number of objects that are looked up concurrently.
const FOUND_AT_ONCE: usize = 16;

/// The log of the table at one ref, as far as the caller may read it.
struct LogTree<'a> {
    source: &'a SideResolver,
    lookup: &'a ObjectLookup,
}

/// The objects of a listing, one by one.
struct Listed {
    cursor: ObjectCursor,
    page: VecDeque<Object>,
}

impl Listed {
    /// Returns the next object without taking it.
    async fn peek(&mut self, at_once: usize) -> Result<Option<&Object>> {
        if self.page.is_empty() {
            for item in self.cursor.next_items(at_once).await? {
                if let Listing::Object(object) = item {
                    self.page.push_back(object);
                }
            }
        }
        Ok(self.page.front())
    }
}

fn is_same(left: &Object, right: &Object) -> bool {
    content_of(left) == content_of(right)
        && (&left.entry.content_type, &left.entry.metadata)
            == (&right.entry.content_type, &right.entry.metadata)
}

#[boxed]
impl Tree for LogTree<'_> {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        Ok(self.source.readable_object(self.lookup, path).await?.map(|object| object.entry))
    }

    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>> {
        let Ok(prefix) = PathPrefix::new(format!("{}{LOG}", self.source.path)) else { return Ok(Vec::new()) };
        // A listing begins after a name, and any shorter beginning of `from` sorts before it.
        let mut after = from.to_owned();
        after.pop();
        let mut listed =
            self.source.listed(self.lookup, &ListRequest { prefix, after, ..ListRequest::default() });
        let mut found = Vec::new();
        let at_once = limit.clamp(1, LISTED_AT_ONCE);
        while found.len() < limit
            && listed.peek(at_once).await?.is_some_and(|next| next.path.as_str() < until)
        {
            let next = listed.page.pop_front().filter(|next| next.path.as_str() >= from);
            found.extend(next.map(|next| (next.path.to_string(), next.entry)));
        }
        Ok(found)
    }

    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes> {
        let reader = &self.source.reader;
        reader.tables.read_at_path(&reader.namespace, reader.history, path, entry).await
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        &self.source.reader.tables.checkpoints
    }
}

impl SideResolver {
    fn listed(&self, lookup: &ObjectLookup, list: &ListRequest) -> Listed {
        let cursor = open_object_cursor_in(&self.readable, lookup, list);
        Listed { cursor, page: VecDeque::new() }
    }
}

#[boxed]
impl SideResolver {
    /// Returns `None` unless both refs have a Delta table here, and a file gives the same rows in both.
    async fn delta_sides(&mut self, lookups: [&ObjectLookup; 2]) -> Result<Option<[Side; 2]>> {
        for lookup in lookups {
            if !self.has_delta_log(lookup, self.path.as_str()).await? {
                return Ok(None);
            }
        }
        let _turn = self.decoders.turn_to_list().await;
        let listed = self.listed;
        let mut objects = self.differing_objects(lookups).await?;
        let Some(Difference { states, shared_files }) = self.delta_difference(lookups, &objects).await?
        else {
            self.listed = listed;
            return Ok(None);
        };
        let [before, after] = [states[0].scan()?, states[1].scan()?];
        if !read_alike(&before.fields, &after.fields) {
            self.listed = listed;
            return Ok(None);
        }
        let names =
            states.iter().flat_map(|state| state.files.values()).flat_map(FileAction::paths).flatten();
        let mut alike: BTreeSet<_> = names.map(|name| format!("{}{name}", self.path)).collect();
        drop(states);
        alike.retain(|path| objects.iter().all(|side| !side.contains_key(path)));
        self.count(alike.len())?;
        for paths in Vec::from_iter(alike).chunks(FOUND_AT_ONCE) {
            let lookups: Vec<_> = paths.iter().map(|path| self.readable_object(lookups[0], path)).collect();
            for object in try_join_all(lookups).await?.into_iter().flatten().map(Arc::new) {
                for side in &mut objects {
                    side.insert(object.path.to_string(), Arc::clone(&object));
                }
            }
        }
        let [old, new] = objects;
        let sides = [self.delta_side(before, old)?, self.delta_side(after, new)?];
        Ok(Some(sides.map(|side| Side { shared_files, ..side })))
    }

    /// Compares the logs. A file whose object is among `objects` counts as changed, even if the logs agree about it.
    async fn delta_difference(
        &self,
        lookups: [&ObjectLookup; 2],
        objects: &[Objects; 2],
    ) -> Result<Option<Difference>> {
        let folder = self.path.as_str();
        let trees = lookups.map(|lookup| LogTree { source: self, lookup });
        let Some(before) = Log::open(&trees[0], folder).await? else { return Ok(None) };
        let Some(after) = Log::open(&trees[1], folder).await? else { return Ok(None) };
        let changed: HashSet<_> =
            objects.iter().flat_map(Objects::keys).map(|path| &path[folder.len()..]).collect();
        before.difference(&after, &|name| changed.contains(name)).await.map(Some)
    }

    /// Returns the objects below the path that each ref has, and the other lacks or has in another way.
    async fn differing_objects(&mut self, lookups: [&ObjectLookup; 2]) -> Result<[Objects; 2]> {
        let list = ListRequest { prefix: self.path.clone(), ..ListRequest::default() };
        let [mut left, mut right] = lookups.map(|lookup| self.listed(lookup, &list));
        let mut differing = [Objects::new(), Objects::new()];
        loop {
            let is_next = match (left.peek(LISTED_AT_ONCE).await?, right.peek(LISTED_AT_ONCE).await?) {
                (None, None) => return Ok(differing),
                (Some(old), Some(new)) => {
                    [old.path.as_str() <= new.path.as_str(), old.path.as_str() >= new.path.as_str()]
                }
                (old, new) => [old.is_some(), new.is_some()],
            };
            let next = [left.page.pop_front_if(|_| is_next[0]), right.page.pop_front_if(|_| is_next[1])];
            if matches!(&next, [Some(old), Some(new)] if is_same(old, new)) {
                continue;
            }
            for (side, object) in differing.iter_mut().zip(next) {
                let Some(object) = object else { continue };
                self.count(1)?;
                side.insert(object.path.to_string(), Arc::new(object));
            }
        }
    }

    async fn readable_object(&self, lookup: &ObjectLookup, path: &str) -> Result<Option<Object>> {
        let Some(path) = ObjectPath::existing(path).ok().filter(|_| self.readable.contains(path)) else {
            return Ok(None);
        };
        match lookup.stat(&path).await {
            Err(error) if error.code() == Code::ObjectNotFound => Ok(None),
            found => found.map(Some),
        }
    }
}
