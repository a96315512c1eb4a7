//! Write batches: the operations and preconditions of one request, applied atomically.

use std::collections::{BTreeMap, BTreeSet};

use braid_tree::Value;
use braid_types::{Code, Error, IdentityHasher, ObjectPath, RepositoryId, Result, check_metadata, limits};
use bytes::Bytes;

use super::file_names::FileNames;
use super::sources::Source;
use super::{Applied, Condition, StagedOperation};
use crate::model::branch_address::BranchAddress;
use crate::model::file_rules::FileChange;
use crate::model::request_context::{IdUse, RequestContext};
use crate::record::Row;
use crate::record::request::StoredRequestResult;
use crate::record::upload::note::LinkNote;
use crate::transaction::write::WriteRequest;

/// One operation of a batch, on one of its branches.
#[derive(Debug)]
pub(crate) struct OnBranch<T> {
    /// Index of the branch.
    pub(crate) on: usize,
    pub(crate) what: T,
}

/// A condition on a path that the batch need not write.
#[derive(Debug)]
pub(crate) struct PathCondition {
    pub(crate) path: ObjectPath,
    pub(crate) condition: Condition,
}

/// The operations and preconditions of one request, which are applied atomically.
#[derive(Debug)]
pub(crate) struct WriteBatch {
    pub(crate) branches: Vec<BranchAddress>,
    /// The required repository id of each branch, if any.
    pub(crate) pins: Vec<Option<RepositoryId>>,
    pub(crate) preconditions: Vec<OnBranch<PathCondition>>,
    pub(crate) operations: Vec<OnBranch<StagedOperation>>,
    /// The change of files that decides whether the operations may be applied, and has effects of its own.
    pub(crate) file: Option<FileChange>,
    /// What must follow the rule for names, by the index of its branch.
    pub(super) file_names: BTreeMap<usize, FileNames>,
    /// Source locations of the copies that name a ref, by operation index.
    pub(super) sources: BTreeMap<usize, Source>,
    by: RequestContext,
    fingerprint: [u8; 32],
    note_digest: Option<Bytes>,
}

impl WriteBatch {
    /// Returns the indexes of the branches that the batch writes to.
    pub(super) fn written(&self) -> BTreeSet<usize> {
        self.operations.iter().map(|operation| operation.on).chain(self.file.as_ref().map(|_| 0)).collect()
    }

    /// Returns whether one of its operations brings the data at an address.
    pub(super) fn uploads(&self, address: &str) -> bool {
        self.operations.iter().any(|operation| match &operation.what {
            StagedOperation::Put { entry, .. } | StagedOperation::Link { entry, .. } => {
                entry.address == address
            }
            _ => false,
        })
    }

    /// Returns its share of a group, in operations.
    pub(super) fn size(&self) -> usize {
        self.operations.len() + self.file.as_ref().map_or(0, |file| file.operation.names().len())
    }

    /// Creates a batch with a change of files, and the link of the file that it creates. Its result is [`Applied::Missing`] if there was
    /// nothing to change, and [`Applied::Put`] otherwise. It has no result, and no effect, if it must move or remove a directory.
    pub(crate) fn on_files(
        at: BranchAddress,
        pin: RepositoryId,
        file: FileChange,
        link: Option<StagedOperation>,
        by: &RequestContext,
    ) -> Result<Self> {
        check(1, 0, link.iter())?;
        let start = IdentityHasher::new().strings(&["files", at.repository.as_str(), at.branch.as_str()]);
        let fingerprint = link.iter().fold(file.operation.identity(start), operation_identity).finish();
        Ok(Self {
            branches: vec![at],
            pins: vec![Some(pin)],
            preconditions: Vec::new(),
            operations: link.into_iter().map(|what| OnBranch { on: 0, what }).collect(),
            file: Some(file),
            file_names: BTreeMap::new(),
            sources: BTreeMap::new(),
            by: by.clone(),
            fingerprint,
            note_digest: None,
        })
    }

    pub(crate) fn fingerprint(&self) -> [u8; 32] {
        self.fingerprint
    }

    /// Creates a batch with operations on one branch.
    ///
    /// # Errors
    /// [`Code::LimitExceeded`] names the limit.
    pub(super) fn on_branch(
        at: BranchAddress,
        pin: Option<RepositoryId>,
        operations: &[StagedOperation],
        by: &RequestContext,
    ) -> Result<Self> {
        check(operations.len(), 0, operations.iter())?;
        let start =
            IdentityHasher::new().string("stage").string(at.repository.as_str()).string(at.branch.as_str());
        let fingerprint = operations.iter().fold(start, operation_identity).finish();
        let is_link = |operation| {
            matches!(operation, &StagedOperation::Link { expires: Some(_), issued_under: Some(_), .. })
        };
        let note_digest = (matches!(by.id_use, Some(IdUse::OneRequest(_))) && operations.iter().all(is_link))
            .then(|| {
                let digest = IdentityHasher::new()
                    .strings(&[&by.principal, by.request.as_str()])
                    .bytes(&fingerprint)
                    .finish();
                Bytes::copy_from_slice(&digest[..16])
            });
        let operations = operations.iter().map(|what| OnBranch { on: 0, what: what.clone() }).collect();
        Ok(Self {
            branches: vec![at],
            pins: vec![pin],
            preconditions: Vec::new(),
            operations,
            file: None,
            file_names: BTreeMap::new(),
            sources: BTreeMap::new(),
            by: by.clone(),
            fingerprint,
            note_digest,
        })
    }

    /// Creates a batch with operations and preconditions on any of `branches`.
    ///
    /// # Errors
    /// [`Code::LimitExceeded`] names the limit.
    pub(crate) fn on_branches(
        branches: Vec<BranchAddress>,
        pins: Vec<Option<RepositoryId>>,
        preconditions: Vec<OnBranch<PathCondition>>,
        operations: Vec<OnBranch<StagedOperation>>,
        by: &RequestContext,
    ) -> Result<Self> {
        check(operations.len(), preconditions.len(), operations.iter().map(|placed| &placed.what))?;
        let on = |hasher: IdentityHasher, on: usize| {
            let at = &branches[on];
            hasher.string(at.repository.as_str()).string(at.branch.as_str())
        };
        let start = IdentityHasher::new().string("apply").int64(preconditions.len() as i64);
        let hasher = preconditions.iter().fold(start, |hasher, placed| {
            let hasher = on(hasher, placed.on).string(placed.what.path.as_str());
            condition_identity(hasher, &placed.what.condition)
        });
        let hasher = operations
            .iter()
            .fold(hasher, |hasher, placed| operation_identity(on(hasher, placed.on), &placed.what));
        let fingerprint = hasher.finish();
        let (sources, by) = (BTreeMap::new(), by.clone());
        Ok(Self {
            branches,
            pins,
            preconditions,
            operations,
            file: None,
            file_names: BTreeMap::new(),
            sources,
            by,
            fingerprint,
            note_digest: None,
        })
    }

    pub(crate) fn request(&self) -> WriteRequest<'_> {
        self.by.with_fingerprint(self.fingerprint)
    }

    /// Returns the key of the note that the operation with this index needs. Links are always pinned to a repository.
    pub(super) fn note_key(&self, index: usize) -> Option<Bytes> {
        let placed = &self.operations[index];
        placed.what.note_key(self.pins[placed.on].as_ref()?)
    }

    pub(super) fn note_keys(&self) -> impl Iterator<Item = Bytes> {
        (0..self.operations.len()).filter_map(|index| self.note_key(index))
    }

    /// Returns what stands for the request in the notes on its uploads, if those can take the place of its result. Every attempt reads
    /// and writes the same notes, and they last as long as a retry is possible. They cannot show that an id was used for another request.
    pub(super) fn note_digest(&self) -> Option<&Bytes> {
        self.note_digest.as_ref()
    }

    /// Returns whether one of the notes on its uploads was written by an earlier attempt.
    pub(super) fn is_noted_in<'a>(&self, mut notes: impl Iterator<Item = &'a Bytes>) -> bool {
        self.note_digest().is_some_and(|digest| {
            notes.any(|row| LinkNote::from_row(row).is_ok_and(|note| note.request == digest))
        })
    }

    /// Returns the keys under which its result may be stored. A change of files may have ended as one of a directory, which stores it.
    pub(super) fn result_keys(&self) -> Vec<Bytes> {
        if self.by.local_result().is_none() || self.file.is_some() {
            self.by.result_keys()
        } else {
            Vec::new()
        }
    }

    /// Returns the request's context.
    pub(crate) fn by(&self) -> &RequestContext {
        &self.by
    }

    /// Returns the source location of the copy with this index.
    pub(super) fn source(&self, index: usize) -> Source {
        self.sources.get(&index).copied().unwrap_or(Source::Staged(self.operations[index].on))
    }

    /// Converts the batch's result to its stored form.
    pub(super) fn answer(applied: &[Applied]) -> StoredRequestResult {
        let existed = applied.iter().map(|applied| *applied != Applied::Missing).collect();
        let copied = |applied: &Applied| match applied {
            Applied::Copied(entry) => Some(Value::of(entry)),
            _ => None,
        };
        let copies: Vec<Value> = applied.iter().filter_map(copied).collect();
        if copies.is_empty() {
            StoredRequestResult::Existed(existed)
        } else {
            StoredRequestResult::Copied { existed, copies }
        }
    }

    /// Rebuilds the batch's result from its stored form.
    ///
    /// # Errors
    /// [`Code::Corrupt`] if the stored result does not match this batch.
    pub(super) fn replayed(&self, answer: &StoredRequestResult) -> Result<Vec<Applied>> {
        let (existed, copies) = match answer {
            StoredRequestResult::Existed(existed) => (&existed[..], &[][..]),
            StoredRequestResult::Copied { existed, copies } => (&existed[..], &copies[..]),
            _ => (&[][..], &[][..]),
        };
        if self.file.is_some() {
            return Ok(vec![if existed == [false] { Applied::Missing } else { Applied::Put }]);
        }
        let mut copies = copies.iter();
        let mut one = |(index, placed): (usize, &OnBranch<StagedOperation>)| match &placed.what {
            StagedOperation::Put { .. } | StagedOperation::Link { .. } => Ok(Applied::Put),
            StagedOperation::Move { .. } => Ok(Applied::Moved),
            StagedOperation::Delete { .. } if existed.get(index) == Some(&false) => Ok(Applied::Missing),
            StagedOperation::Delete { .. } => Ok(Applied::Deleted),
            StagedOperation::Copy { path, .. }
            | StagedOperation::CopyData { path, .. }
            | StagedOperation::Edit { path, .. } => {
                let entry = copies.next().map(Value::entry).and_then(std::result::Result::ok);
                entry.map(Applied::Copied).ok_or_else(|| {
                    let message = format!("the stored response does not record what was copied to '{path}'");
                    Error::new(Code::Corrupt, path.as_str(), message)
                })
            }
        };
        self.operations.iter().enumerate().map(&mut one).collect()
    }

    /// Formats a path for messages, with its branch if the batch has several.
    pub(super) fn place(&self, on: usize, path: &ObjectPath) -> String {
        match self.branches.len() {
            1 => format!("'{path}'"),
            _ => format!("'{path}' on '{}/{}'", self.branches[on].repository, self.branches[on].branch),
        }
    }
}

fn check<'a>(
    operations: usize,
    preconditions: usize,
    each: impl Iterator<Item = &'a StagedOperation>,
) -> Result<()> {
    let most = limits::TRANSACTION_OPERATIONS;
    if operations == 0 || operations > most {
        let message = format!("a transaction must have 1 to {most} operations, not {operations}");
        return Err(Error::new(Code::LimitExceeded, "operations", message));
    }
    if preconditions > most {
        let message = format!("a transaction can have at most {most} preconditions, not {preconditions}");
        return Err(Error::new(Code::LimitExceeded, "preconditions", message));
    }
    for operation in each {
        match operation {
            StagedOperation::Put { path, entry, .. } | StagedOperation::Link { path, entry, .. } => {
                entry.check(path.as_str())?;
            }
            StagedOperation::Edit { edit, .. } => edit.check()?,
            StagedOperation::Copy { path, metadata: Some(metadata), .. }
            | StagedOperation::CopyData { path, metadata, .. } => {
                check_metadata(path.as_str(), metadata)?;
            }
            StagedOperation::Copy { .. } | StagedOperation::Delete { .. } | StagedOperation::Move { .. } => {}
        }
    }
    Ok(())
}

fn operation_identity(hasher: IdentityHasher, operation: &StagedOperation) -> IdentityHasher {
    match operation {
        StagedOperation::Put { path, entry, condition }
        | StagedOperation::Link { path, entry, condition, .. } => {
            let hasher = hasher.string(path.as_str()).object(&entry.identity()).string(&entry.address);
            condition_identity(hasher, condition)
        }
        StagedOperation::Delete { path, condition } => {
            let hasher = hasher.string(path.as_str()).bytes(b"");
            // An operation without a condition keeps its original hash.
            if condition.needs_value() { condition_identity(hasher, condition) } else { hasher }
        }
        // The marker differs between retries, so it is not hashed.
        StagedOperation::Edit { path, edit, condition, marker: _ } => condition_identity(
            hasher.strings(&["edit", path.as_str()]).map(&edit.set).strings(&edit.remove),
            condition,
        ),
        StagedOperation::Move { source, destination, overwrite } => {
            let paths = [source.as_str(), destination.as_str()];
            hasher.string("move").strings(&paths).int64(i64::from(*overwrite))
        }
        // The time differs between retries, so it is not hashed.
        StagedOperation::CopyData { generation, path, content_type, metadata, condition, .. } => {
            let hasher = hasher.strings(&["copy data", path.as_str(), content_type]);
            condition_identity(hasher.bytes(&generation.to_be_bytes()).map(metadata), condition)
        }
        StagedOperation::Copy { source, path, metadata, condition } => {
            let reference = source.reference.as_ref().map_or("", |reference| reference.text());
            let texts = [reference, source.path.as_str(), path.as_str()];
            let hasher = hasher.string("copy").strings(&texts);
            let hasher = match metadata {
                Some(metadata) => hasher.map(metadata),
                None => hasher.int64(0),
            };
            condition_identity(hasher, condition)
        }
    }
}

fn condition_identity(hasher: IdentityHasher, condition: &Condition) -> IdentityHasher {
    match condition {
        Condition::Always => hasher.int64(0),
        Condition::IfAbsent => hasher.int64(1),
        Condition::IfEtag(etag) => hasher.int64(2).string(etag),
        Condition::IfGeneration(generation) => hasher.int64(3).bytes(&generation.to_be_bytes()),
        Condition::IfMatches(_, query) => hasher.int64(4).string(query.text()),
    }
}
