//! The steps, preconditions and results of a transaction on several branches.

use braid_types::{BranchName, Code, Error, ObjectPath, RepositoryName};

use crate::field::{Field, in_field};
use crate::proto::apply_step::Step;
use crate::{Apply, ApplyWithAttributes, Copy, EditAttributes, Link, Object, Removal, proto};

/// A condition on a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Precondition {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The path.
    pub path: ObjectPath,
    /// The condition.
    pub rule: Rule,
}

/// A requirement on a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rule {
    /// There is no object.
    Absent,
    /// There is an object with this checksum.
    Etag(String),
    /// There is an object of this generation. 0 means that there is none.
    Generation(u64),
}

/// One operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplyOperation {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The operation.
    pub operation: Operation,
}

/// An operation on an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Operation {
    /// Stage an upload.
    Put(Link),
    /// Delete an object.
    Delete(Removal),
    /// Copy an object without copying its data.
    Copy(Copy),
}

/// The result of one operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ApplyResult {
    /// The object that was put or copied.
    Put(Object),
    /// Whether there was an object to delete.
    Deleted(bool),
}

impl Field for Precondition {
    type Wire = proto::Precondition;

    fn read(wire: proto::Precondition) -> Result<Self, Error> {
        use proto::precondition::Rule as Wire;
        let rule = match wire.rule {
            Some(Wire::Absent(true)) => Rule::Absent,
            Some(Wire::Absent(false)) => {
                return Err(refuse_field("absent", "absent: it must be true where it is given"));
            }
            Some(Wire::Etag(etag)) if etag.is_empty() => {
                return Err(refuse_field("etag", "etag: it must not be empty"));
            }
            Some(Wire::Etag(etag)) => Rule::Etag(etag),
            Some(Wire::Generation(generation)) => Rule::Generation(generation),
            None => {
                let message = "rule: one of 'absent', 'etag' and 'generation' must be given";
                return Err(refuse_field("rule", message));
            }
        };
        Ok(Self {
            repository: in_field("repository", Field::read(wire.repository))?,
            branch: in_field("branch", Field::read(wire.branch))?,
            path: in_field("path", Field::read(wire.path))?,
            rule,
        })
    }

    fn write(self) -> proto::Precondition {
        use proto::precondition::Rule as Wire;
        let rule = match self.rule {
            Rule::Absent => Wire::Absent(true),
            Rule::Etag(etag) => Wire::Etag(etag),
            Rule::Generation(generation) => Wire::Generation(generation),
        };
        proto::Precondition {
            repository: self.repository.write(),
            branch: self.branch.write(),
            path: self.path.write(),
            rule: Some(rule),
        }
    }
}

impl Field for ApplyOperation {
    type Wire = proto::ApplyOperation;

    fn read(wire: proto::ApplyOperation) -> Result<Self, Error> {
        use proto::apply_operation::Operation as Wire;
        let operation = match wire.operation {
            Some(Wire::Put(link)) => in_field("put", Field::read(link)).map(Operation::Put)?,
            Some(Wire::Delete(removal)) => in_field("delete", Field::read(removal)).map(Operation::Delete)?,
            Some(Wire::Copy(copy)) => in_field("copy", Field::read(copy)).map(Operation::Copy)?,
            None => {
                let message = "operation: one of 'put', 'delete' and 'copy' must be given";
                return Err(refuse_field("operation", message));
            }
        };
        Ok(Self {
            repository: in_field("repository", Field::read(wire.repository))?,
            branch: in_field("branch", Field::read(wire.branch))?,
            operation,
        })
    }

    fn write(self) -> proto::ApplyOperation {
        use proto::apply_operation::Operation as Wire;
        let operation = match self.operation {
            Operation::Put(link) => Wire::Put(link.write()),
            Operation::Delete(removal) => Wire::Delete(removal.write()),
            Operation::Copy(copy) => Wire::Copy(copy.write()),
        };
        proto::ApplyOperation {
            repository: self.repository.write(),
            branch: self.branch.write(),
            operation: Some(operation),
        }
    }
}

impl Field for ApplyResult {
    type Wire = proto::ApplyResult;

    fn read(wire: proto::ApplyResult) -> Result<Self, Error> {
        use proto::apply_result::Result as Wire;
        match wire.result {
            Some(Wire::Object(object)) => in_field("object", Field::read(object)).map(Self::Put),
            Some(Wire::Existed(existed)) => Ok(Self::Deleted(existed)),
            None => Err(refuse_field("result", "result: one of 'object' and 'existed' must be given")),
        }
    }

    fn write(self) -> proto::ApplyResult {
        use proto::apply_result::Result as Wire;
        let result = match self {
            Self::Put(object) => Wire::Object(object.write()),
            Self::Deleted(existed) => Wire::Existed(existed),
        };
        proto::ApplyResult { result: Some(result) }
    }
}

/// One step of a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ApplyStep {
    /// A put, a delete or a copy.
    Object(ApplyOperation),
    /// A change of attributes. Its result is that of a put.
    Attributes(EditAttributes),
}

impl Field for ApplyStep {
    type Wire = proto::ApplyStep;

    fn read(wire: Self::Wire) -> Result<Self, Error> {
        match wire.step {
            Some(Step::Object(operation)) => in_field("object", Field::read(operation)).map(Self::Object),
            Some(Step::Attributes(edit)) => in_field("attributes", Field::read(edit)).map(Self::Attributes),
            None => Err(Error::new(
                Code::InvalidArgument,
                "step",
                "one of 'object' and 'attributes' must be given",
            )),
        }
    }

    fn write(self) -> Self::Wire {
        let step = match self {
            Self::Object(operation) => Step::Object(operation.write()),
            Self::Attributes(edit) => Step::Attributes(edit.write()),
        };
        proto::ApplyStep { step: Some(step) }
    }
}

impl From<Apply> for ApplyWithAttributes {
    fn from(Apply { preconditions, operations }: Apply) -> Self {
        Self {
            preconditions,
            conditions: Vec::new(),
            steps: operations.into_iter().map(ApplyStep::Object).collect(),
        }
    }
}

fn refuse_field(field: &str, message: &str) -> Error {
    Error::new(Code::InvalidArgument, field, message)
}
