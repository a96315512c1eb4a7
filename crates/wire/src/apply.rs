//! Operations and preconditions on several branches, in one transaction.

use braid_types::{BranchName, Code, Error, ObjectPath, RefExpression, RepositoryName};

use crate::field::{Field, in_field, record};
use crate::page::batch;
use crate::{Link, Object, ObjectMetadata, proto};

record! {
    /// Applies all changes atomically.
    Apply = ApplyRequest {
        /// Conditions that must hold before any operation runs.
        preconditions: Vec<Precondition>,
        /// The operations, in order.
        operations: Vec<ApplyOperation>,
    } mutation;
}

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

record! {
    /// An object to delete.
    Removal = Removal {
        /// Its path.
        path: ObjectPath,
        /// Fail unless the object has this checksum.
        if_etag: Option<String>,
        /// Fail unless the object has this generation. 0 requires that no object exists.
        if_generation: Option<u64>,
    };

    /// A copy of an object within the repository.
    Copy = Copy {
        /// The ref to read the source from. A bare branch name includes the branch's uncommitted changes, and
        /// those of earlier operations. `None` means the destination branch.
        reference: Option<RefExpression>,
        /// The source's path.
        source: ObjectPath,
        /// The path of the copy, of at most 1,024 bytes.
        path: ObjectPath as new_path,
        /// User metadata that replaces the source's in the copy.
        metadata: Option<ObjectMetadata> as optional,
        /// Fail if an object exists at the path.
        if_absent: bool,
        /// Fail unless the object at the path has this checksum.
        if_etag: Option<String>,
        /// Fail unless the object at the path has this generation. 0 requires that no object exists.
        if_generation: Option<u64>,
    };
}

/// The result of one operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ApplyResult {
    /// The object that was put or copied.
    Put(Object),
    /// Whether there was an object to delete.
    Deleted(bool),
}

batch!(ApplyResult = ApplyResponse.results);

impl Field for Precondition {
    type Wire = proto::Precondition;

    fn read(wire: proto::Precondition) -> Result<Self, Error> {
        use proto::precondition::Rule as Wire;
        let rule = match wire.rule {
            Some(Wire::Absent(true)) => Rule::Absent,
            Some(Wire::Absent(false)) => {
                return Err(invalid("absent", "absent: it must be true where it is given"));
            }
            Some(Wire::Etag(etag)) if etag.is_empty() => {
                return Err(invalid("etag", "etag: it must not be empty"));
            }
            Some(Wire::Etag(etag)) => Rule::Etag(etag),
            Some(Wire::Generation(generation)) => Rule::Generation(generation),
            None => {
                let message = "rule: one of 'absent', 'etag' and 'generation' must be given";
                return Err(invalid("rule", message));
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
                return Err(invalid("operation", message));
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
            None => Err(invalid("result", "result: one of 'object' and 'existed' must be given")),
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

fn invalid(field: &str, message: &str) -> Error {
    Error::new(Code::InvalidArgument, field, message)
}
