//! Apply: operations and preconditions on several branches, of several repositories, in one transaction.

use std::collections::BTreeMap;

use braid_types::{Code, Error, ObjectPath, RepositoryId, Result, limits};

use super::stage::{Condition, OnBranch, PathCondition, StagedOperation, WriteBatch};
use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;

/// A request to apply operations atomically.
#[derive(Debug, Clone, Default)]
pub struct ApplyRequest {
    /// Conditions checked before any operation.
    pub preconditions: Vec<Precondition>,
    /// Up to 10,000 operations, applied in order.
    pub operations: Vec<ApplyOperation>,
}

/// A condition on a path, which need not be written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Precondition {
    /// The branch.
    pub at: BranchAddress,
    /// The path.
    pub path: ObjectPath,
    /// The condition.
    pub condition: Condition,
}

/// One operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplyOperation {
    /// The branch.
    pub at: BranchAddress,
    /// The required repository id, if the entry's address is relative to that repository.
    pub repository_id: Option<RepositoryId>,
    /// The operation.
    pub operation: StagedOperation,
}

/// The branches of a request, each once.
#[derive(Debug, Default)]
struct Branches {
    index: BTreeMap<BranchAddress, usize>,
    pins: Vec<Option<RepositoryId>>,
}

impl ApplyRequest {
    /// Converts the request to a batch.
    pub(crate) fn batch(&self, by: &RequestContext) -> Result<WriteBatch> {
        let mut branches = Branches::default();
        let preconditions = self.preconditions.iter().map(|precondition| OnBranch {
            on: branches.index(&precondition.at),
            what: PathCondition {
                path: precondition.path.clone(),
                condition: precondition.condition.clone(),
            },
        });
        let preconditions = preconditions.collect();
        let mut operations = Vec::with_capacity(self.operations.len());
        for operation in &self.operations {
            let on = branches.index(&operation.at);
            branches.pin(on, operation)?;
            operations.push(OnBranch { on, what: operation.operation.clone() });
        }
        let (addresses, pins) = branches.into_parts()?;
        WriteBatch::on_branches(addresses, pins, preconditions, operations, by)
    }
}

impl Branches {
    fn index(&mut self, at: &BranchAddress) -> usize {
        if let Some(&index) = self.index.get(at) {
            return index;
        }
        let index = self.pins.len();
        self.index.insert(at.clone(), index);
        self.pins.push(None);
        index
    }

    /// Pins a branch to the repository that an operation requires.
    fn pin(&mut self, on: usize, operation: &ApplyOperation) -> Result<()> {
        let Some(id) = operation.repository_id else {
            return Ok(());
        };
        match self.pins[on].replace(id) {
            Some(other) if other != id => {
                let name = operation.at.repository.as_str();
                let message = format!("repository '{name}' was deleted and created again during the request");
                Err(Error::new(Code::RepositoryNotFound, name, message))
            }
            _ => Ok(()),
        }
    }

    fn into_parts(self) -> Result<(Vec<BranchAddress>, Vec<Option<RepositoryId>>)> {
        let count = self.pins.len();
        if count > limits::TRANSACTION_BRANCHES {
            let message = format!(
                "a transaction can span at most {} branches, not {count}",
                limits::TRANSACTION_BRANCHES
            );
            return Err(Error::new(Code::LimitExceeded, "branches", message));
        }
        let mut addresses: Vec<(usize, BranchAddress)> =
            self.index.into_iter().map(|(at, index)| (index, at)).collect();
        addresses.sort();
        Ok((addresses.into_iter().map(|(_, at)| at).collect(), self.pins))
    }
}
