//! Computation of a batch's effects from the state of its paths, without I/O.

use std::collections::HashMap;

use braid_tree::Value;
use braid_types::{AttributeEdit, Code, Entry, Error, ObjectPath, Result, check_metadata, limits};
use bytes::Bytes;

use super::condition::unreadable;
use super::path_states::PathStates;
use super::sources::{Committed, Source};
use super::write_batch::WriteBatch;
use super::{Applied, Condition, CopySource, StagedOperation};
use crate::record::Row;
use crate::record::path_change::PathState;
use crate::record::upload::note::LinkNote;

/// One path of one branch, before and after.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Step {
    /// Index of the branch.
    pub(crate) on: usize,
    pub(crate) path: Bytes,
    pub(crate) old: PathState,
    pub(crate) new: PathState,
}

/// The effects of a batch.
#[derive(Debug, Default)]
pub(super) struct BatchDecision {
    /// The outcome of each operation.
    pub(super) applied: Vec<Applied>,
    /// The changes, in the order of the operations.
    pub(super) steps: Vec<Step>,
    /// Branches and paths that the batch depends on but might not write.
    pub(super) relied: Vec<(usize, Bytes)>,
    /// The notes on the uploads that are linked, with their keys.
    pub(super) notes: Vec<(Bytes, Bytes)>,
    /// Whether one of them takes the place of the batch's result.
    pub(super) is_noted: bool,
    /// Total size of the entries copied so far, in bytes.
    copied_bytes: usize,
}

/// A batch that is being decided. Its own changes overlay the path states.
struct Deciding<'a> {
    path_states: &'a [PathStates],
    batch: &'a WriteBatch,
    committed: &'a Committed,
    notes: &'a HashMap<Bytes, Bytes>,
    /// By branch and path.
    changed: Vec<HashMap<&'a [u8], PathState>>,
    decision: BatchDecision,
}

/// Decides `batch`. Preconditions see the state before the batch; each operation's condition sees the effects of
/// earlier operations. `committed` holds the copy sources that are not staged, and `notes` those of its uploads that were linked before.
///
/// # Errors
/// [`Code::PreconditionFailed`] names the first path whose condition does not hold, the operation and the rule.
pub(super) fn decide(
    path_states: &[PathStates],
    committed: &Committed,
    notes: &HashMap<Bytes, Bytes>,
    batch: &WriteBatch,
) -> Result<BatchDecision> {
    let changed = vec![HashMap::new(); path_states.len()];
    let mut deciding =
        Deciding { path_states, batch, committed, notes, changed, decision: BatchDecision::default() };
    for (index, placed) in batch.preconditions.iter().enumerate() {
        let what = ("precondition", index, batch.preconditions.len());
        deciding.demand(placed.on, &placed.what.path, &placed.what.condition, what)?;
        deciding.rely(placed.on, &placed.what.path);
    }
    for (index, placed) in batch.operations.iter().enumerate() {
        let what = ("operation", index, batch.operations.len());
        let applied = deciding.operation(placed.on, &placed.what, what)?;
        deciding.decision.applied.push(applied);
    }
    Ok(deciding.decision)
}

/// The position of a rejected item: its kind, its index and the total count.
type Ordinal = (&'static str, usize, usize);

impl<'a> Deciding<'a> {
    fn operation(&mut self, on: usize, operation: &'a StagedOperation, what: Ordinal) -> Result<Applied> {
        match operation {
            StagedOperation::Put { path, entry, condition } => {
                self.demand(on, path, condition, what)?;
                self.change(on, path, PathState::Put(Value::of(entry)));
                Ok(Applied::Put)
            }
            StagedOperation::Link { path, entry, checksums, restores, condition, .. } => {
                self.demand(on, path, condition, what)?;
                let (value, note_key) =
                    (Value::with_checksums(entry, checksums), self.batch.note_key(what.1));
                let earlier = note_key.as_ref().and_then(|key| self.notes.get(key));
                match earlier.map(|row| LinkNote::from_row(row)).transpose()? {
                    Some(note) if self.is_repeated(on, path, entry, &note, *restores)? => self.rely(on, path),
                    earlier => {
                        if let Some(key) = note_key {
                            self.note_link(key, &value, earlier);
                        }
                        self.change(on, path, PathState::Put(value));
                    }
                }
                Ok(Applied::Put)
            }
            StagedOperation::Delete { path, condition } => {
                self.demand(on, path, condition, what)?;
                if self.value(on, path).is_none() {
                    // Reporting the path as missing depends on its state.
                    self.rely(on, path);
                    return Ok(Applied::Missing);
                }
                self.change(on, path, PathState::Deleted);
                Ok(Applied::Deleted)
            }
            StagedOperation::Edit { path, edit, marker, condition } => {
                self.demand(on, path, condition, what)?;
                self.edit(on, path, edit, marker.as_ref()).map(Applied::Copied)
            }
            StagedOperation::Move { source, destination, overwrite } => {
                self.move_object(on, source, destination, *overwrite)
            }
            StagedOperation::Copy { source, path, metadata, condition } => {
                let value = self.copied(source, what.1)?;
                self.demand(on, path, condition, what)?;
                let unreadable = |error| unreadable(&format!("'{}'", source.path), &error);
                let mut entry = value.entry().map_err(unreadable)?;
                let value = match metadata {
                    None => value,
                    Some(metadata) => {
                        entry.metadata.clone_from(metadata);
                        Value::with_checksums(&entry, value.checksums())
                    }
                };
                self.weigh(path, &value)?;
                self.change(on, path, PathState::Put(value));
                Ok(Applied::Copied(entry))
            }
            StagedOperation::CopyData {
                source,
                generation,
                path,
                content_type,
                metadata,
                checksums,
                mtime,
                condition,
            } => {
                let found = self.copied_version(source, *generation, what.1)?;
                self.demand(on, path, condition, what)?;
                let entry = Entry {
                    content_type: content_type.clone(),
                    metadata: metadata.clone(),
                    mtime: *mtime,
                    ..found
                };
                entry.check(path.as_str())?;
                let value = Value::with_checksums(&entry, checksums);
                self.weigh(path, &value)?;
                self.change(on, path, PathState::Put(value));
                Ok(Applied::Copied(entry))
            }
        }
    }

    /// Writes the note on an upload. It goes on naming the request that came first.
    fn note_link(&mut self, key: Bytes, value: &Value, earlier: Option<LinkNote>) {
        let digest = self.batch.note_digest();
        self.decision.is_noted |= earlier.is_none() && digest.is_some();
        let request = earlier.map(|note| note.request).or_else(|| digest.cloned()).unwrap_or_default();
        self.decision.notes.push((key, LinkNote::new(value.identity(), request).to_row()));
    }

    /// Returns whether a link of an upload that has this note asks for nothing new.
    ///
    /// # Errors
    /// [`Code::UploadNotFound`] if it would undo a later write.
    fn is_repeated(
        &self,
        on: usize,
        path: &ObjectPath,
        entry: &Entry,
        note: &LinkNote,
        restores: bool,
    ) -> Result<bool> {
        let place = self.batch.place(on, path);
        let found = self.value(on, path).map(Value::entry_view).transpose();
        let fate = match found.map_err(|error| unreadable(&place, &error))? {
            Some(found) if found.address == entry.address => {
                return Ok(note.has_identity(&entry.identity()[..]));
            }
            None if restores => return Ok(false),
            Some(_) => "replaced",
            None => "removed",
        };
        let message = format!("this upload was staged at {place} before, and has been {fate}: upload again");
        Err(Error::new(Code::UploadNotFound, path.as_str(), message))
    }

    fn edit(
        &mut self,
        on: usize,
        path: &'a ObjectPath,
        edit: &AttributeEdit,
        marker: Option<&Entry>,
    ) -> Result<Entry> {
        let place = self.batch.place(on, path);
        let found =
            self.value(on, path).map(Value::entry).transpose().map_err(|error| unreadable(&place, &error))?;
        let mut entry = found.as_ref().or(marker).cloned().ok_or_else(|| {
            Error::new(Code::ObjectNotFound, path.as_str(), format!("there is no object {place}"))
        })?;
        edit.apply(&mut entry.metadata);
        check_metadata(path.as_str(), &entry.metadata)?;
        let value =
            Value::with_checksums(&entry, self.value(on, path).map(Value::checksums).unwrap_or_default());
        self.weigh(path, &value)?;
        if found.as_ref() == Some(&entry) {
            self.rely(on, path);
        } else {
            self.change(on, path, PathState::Put(value));
        }
        Ok(entry)
    }

    fn move_object(
        &mut self,
        on: usize,
        source: &'a ObjectPath,
        destination: &'a ObjectPath,
        overwrite: bool,
    ) -> Result<Applied> {
        let (from, to) = (self.batch.place(on, source), self.batch.place(on, destination));
        if source == destination {
            let message = format!("{from} cannot be moved onto itself");
            return Err(Error::new(Code::IntoItself, source.as_str(), message));
        }
        let Some(value) = self.value(on, source).cloned() else {
            let message = format!("there is no object {from}");
            return Err(Error::new(Code::ObjectNotFound, source.as_str(), message));
        };
        if !overwrite && self.value(on, destination).is_some() {
            let message = format!("object {to} already exists");
            return Err(Error::new(Code::DestinationExists, destination.as_str(), message));
        }
        self.change(on, destination, PathState::Put(value));
        self.change(on, source, PathState::Deleted);
        Ok(Applied::Moved)
    }

    /// Returns the source value of the copy with this index.
    fn copied(&mut self, source: &'a CopySource, index: usize) -> Result<Value> {
        let found = match self.batch.source(index) {
            Source::Staged(on) => {
                self.rely(on, &source.path);
                self.value(on, &source.path).cloned()
            }
            Source::Committed => self.committed.value(index)?,
        };
        found.ok_or_else(|| {
            let path = &source.path;
            let message = match &source.reference {
                Some(reference) => format!("there is no object '{path}' at '{reference}'"),
                None => format!("there is no object '{path}'"),
            };
            Error::new(Code::ObjectNotFound, path.as_str(), message)
        })
    }

    /// Returns the source entry of the copy with this index, if it has this generation.
    fn copied_version(&mut self, source: &'a CopySource, generation: u64, index: usize) -> Result<Entry> {
        let place = format!("'{}'", source.path);
        let entry = self.copied(source, index)?.entry().map_err(|error| unreadable(&place, &error))?;
        if entry.generation() == generation {
            return Ok(entry);
        }
        let message = format!("{place} was replaced while it was being copied: try again");
        Err(Error::new(Code::PreconditionFailed, source.path.as_str(), message))
    }

    fn weigh(&mut self, path: &ObjectPath, value: &Value) -> Result<()> {
        let most = limits::COPIED_ENTRY_BYTES;
        self.decision.copied_bytes += value.as_bytes().len();
        if self.decision.copied_bytes <= most {
            return Ok(());
        }
        let message =
            format!("with the copy to '{path}' the transaction's copied entries exceed {most} bytes");
        Err(Error::new(Code::LimitExceeded, path.as_str(), message))
    }

    fn demand(&self, on: usize, path: &ObjectPath, condition: &Condition, what: Ordinal) -> Result<()> {
        if !condition.needs_value() {
            return Ok(());
        }
        let Some(reason) = condition.refusal(self.value(on, path), &self.batch.place(on, path))? else {
            return Ok(());
        };
        let (kind, index, count) = what;
        let rule = condition.rule();
        let message = match (kind, count) {
            ("operation", 1) => format!("{reason} ({rule})"),
            _ => format!("{kind} {} of {count} ({rule}): {reason}", index + 1),
        };
        Err(Error::new(Code::PreconditionFailed, path.as_str(), message))
    }

    fn state(&self, on: usize, path: &[u8]) -> &PathState {
        self.changed[on].get(path).unwrap_or_else(|| self.path_states[on].state(path))
    }

    fn value(&self, on: usize, path: &ObjectPath) -> Option<&Value> {
        let path = path.as_bytes();
        self.path_states[on].value(path, self.state(on, path))
    }

    fn rely(&mut self, on: usize, path: &ObjectPath) {
        self.decision.relied.push((on, Bytes::copy_from_slice(path.as_bytes())));
    }

    fn change(&mut self, on: usize, path: &'a ObjectPath, new: PathState) {
        let old = self.state(on, path.as_bytes()).clone();
        self.changed[on].insert(path.as_bytes(), new.clone());
        let path = Bytes::copy_from_slice(path.as_bytes());
        self.decision.steps.push(Step { on, path, old, new });
    }
}
