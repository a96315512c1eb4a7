//! The two sides of a diff of a Delta table, without the files that they have alike. Its memory follows the change.

use std::collections::{BTreeSet, HashSet, VecDeque};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{ObjectCursor, open_object_cursor_in};
use braid_catalog::{ListRequest, Listing, Object, ObjectLookup};
use braid_tables::delta::{Checkpoints, Difference, FileAction, LOG, Log, Tree};
use braid_tables::scan::read_alike;
use braid_types::{Code, Entry, ObjectPath, PathPrefix, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use super::{LISTED_AT_ONCE, Source};
use crate::rows::side::{Objects, Side, content_of};

/// Number of objects that are looked up concurrently.
const FOUND_AT_ONCE: usize = 16;

/// The log of the table at one ref, as far as the caller may read it.
struct LogTree<'a> {
    source: &'a Source,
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

impl Source {
    fn listed(&self, lookup: &ObjectLookup, list: &ListRequest) -> Listed {
        let cursor = open_object_cursor_in(&self.readable, lookup, list);
        Listed { cursor, page: VecDeque::new() }
    }
}

#[boxed]
impl Source {
    /// Returns `None` unless both refs have a Delta table here, and a file gives the same rows in both.
    pub(super) async fn delta_sides(&mut self, lookups: [&ObjectLookup; 2]) -> Result<Option<[Side; 2]>> {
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
