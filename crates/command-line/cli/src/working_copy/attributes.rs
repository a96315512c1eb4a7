//! Attributes and content types, which files do not have, across a commit.
//!
//! A modified file keeps those of its object. A new file gets those of the removed file that it was renamed
//! from: the one with its stamp, or with its data if that leaves no doubt.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::path::PathBuf;

use braid_types::{Entry, MODIFIED_KEY, content_type};

use crate::failure::Failure;
use crate::transfer::{Attributes, SYMLINK_KEY, file_name};
use crate::working_copy::changes::{Change, Changes};
use crate::working_copy::checksum_lookup::ChecksumLookup;
use crate::working_copy::erased::refuse_renamed;
use crate::working_copy::stamp::Stamp;
use crate::working_copy::{WorkingCopy, remote};

/// What a commit does with attributes.
#[derive(Debug, Default)]
pub(crate) struct Carried {
    /// Attributes by the path of the file that gets them.
    pub(crate) kept: BTreeMap<String, Attributes>,
    /// Removed files whose metadata no file gets.
    pub(crate) dropped: BTreeSet<String>,
    /// The old paths of renamed files, by their new ones.
    pub(crate) origins: BTreeMap<String, String>,
}

/// Removed files, by what a renamed file has in common with them.
#[derive(Default)]
struct Removed<'a> {
    by_stamp: HashMap<Stamp, &'a str>,
    /// By size.
    by_data: HashMap<u64, ChecksumLookup<'a>>,
}

impl WorkingCopy {
    /// Works out the attributes of the files that a commit of `changes` uploads. `all` are the folder's changes,
    /// of which these may be a part.
    pub(crate) async fn carry_attributes(
        &self,
        changes: &Changes,
        all: &Changes,
    ) -> Result<Carried, Failure> {
        let is_old = |(path, change): &(&String, &Change)| match change {
            Change::Added(_) => false,
            Change::Modified(_) => changes.contains_key(*path),
            Change::Removed => true,
        };
        let old = all.iter().filter(is_old).map(|(path, _)| path.as_str()).collect();
        let (source, commit) = (&self.link.source, &self.link.commit);
        let entries = remote::entries(&self.client, source, commit, &old, self.index.rows.len()).await?;
        let (mut carried, mut removed, mut movable) =
            (Carried::default(), Removed::default(), BTreeMap::new());
        for (path, entry) in &entries {
            if all[path] != Change::Removed {
                carried.kept.insert(path.clone(), attributes_of(entry));
                continue;
            }
            let seen = self.index.rows.get(path).and_then(|row| row.seen).filter(|seen| seen.is_same);
            removed.by_stamp.extend(seen.map(|seen| (renamed(seen.stamp), path.as_str())));
            removed.by_data.entry(entry.size).or_default().add(path, &entry.checksum);
            let attributes = chosen_attributes(path, entry);
            if changes.contains_key(path) && !attributes.metadata.is_empty() {
                carried.dropped.insert(path.clone());
            }
            if attributes != Attributes::default() {
                movable.insert(path.as_str(), attributes);
            }
        }
        for (path, change) in changes {
            let Change::Added(stamp) = change else { continue };
            if !removed.by_data.contains_key(&stamp.size) {
                continue;
            }
            let origin = removed.origin(path, *stamp, self.folder.join(path)).await;
            let origin = origin.map_err(Failure::local(format!("read '{path}'")))?;
            if let Some(origin) = origin {
                refuse_renamed(origin, &entries[origin], path)?;
            }
            carried.origins.extend(origin.map(|origin| (path.clone(), origin.to_owned())));
            if let Some((origin, attributes)) = origin.and_then(|origin| movable.get_key_value(origin)) {
                carried.dropped.remove(*origin);
                carried.kept.insert(path.clone(), attributes.clone());
            }
        }
        Ok(carried)
    }
}

impl<'a> Removed<'a> {
    /// Returns the removed file that the new `file` at `path` was renamed from.
    async fn origin(&self, path: &str, stamp: Stamp, file: PathBuf) -> io::Result<Option<&'a str>> {
        if let Some(origin) = self.by_stamp.get(&renamed(stamp)) {
            return Ok(Some(origin));
        }
        let Some(by_checksum) = self.by_data.get(&stamp.size) else { return Ok(None) };
        let found = by_checksum.find_alike(&file).await?;
        let alike = found.first().map(|(_, paths)| *paths).unwrap_or_default();
        let namesakes: Vec<&str> =
            alike.iter().copied().filter(|old| file_name(old) == file_name(path)).collect();
        Ok(match (alike, namesakes.as_slice()) {
            ([only], _) | (_, [only]) => Some(*only),
            _ => None,
        })
    }
}

/// Returns the part of a stamp that a rename leaves as it is.
fn renamed(stamp: Stamp) -> Stamp {
    Stamp { touched: 0, ..stamp }
}

/// Returns the attributes of an object.
pub(crate) fn attributes_of(entry: &Entry) -> Attributes {
    let mut metadata = entry.metadata.clone();
    metadata.remove(MODIFIED_KEY);
    // A file that replaces a symlink is none.
    metadata.remove(SYMLINK_KEY);
    Attributes { content_type: Some(entry.content_type.clone()).filter(|text| !text.is_empty()), metadata }
}

/// Returns the attributes of the object at `path`, without a content type that only its name gave it.
fn chosen_attributes(path: &str, entry: &Entry) -> Attributes {
    let Attributes { content_type, metadata } = attributes_of(entry);
    let is_chosen = |text: &String| {
        text != "application/octet-stream" && Some(text.as_str()) != content_type::by_path(path)
    };
    Attributes { content_type: content_type.filter(is_chosen), metadata }
}
