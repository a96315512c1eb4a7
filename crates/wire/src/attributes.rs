//! Attributes of objects, directories, branches and commits. Those of an object are its metadata.

use braid_types::{AttributeEdit, BranchName, Code, Error, ObjectPath, RefExpression, RepositoryName};

use crate::apply::{Apply, ApplyOperation, Precondition};
use crate::field::{Field, in_field, message};
use crate::proto;
use crate::proto::apply_step::Step;

/// Runs one transaction as `Apply` does, which may also change attributes and depend on them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplyWithAttributes {
    /// Conditions that must hold before the transaction.
    pub preconditions: Vec<Precondition>,
    /// Objects that must match queries before the transaction.
    pub conditions: Vec<QueryCondition>,
    /// The steps, run in order. Each has one result.
    pub steps: Vec<ApplyStep>,
}

/// Returns the attributes of a branch or a commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetRefAttributes {
    /// The repository.
    pub repository: RepositoryName,
    /// A branch by its bare name; any other expression names a commit.
    pub reference: RefExpression,
}

/// Changes attributes of a branch or a commit, and returns all its attributes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EditRefAttributes {
    /// The repository.
    pub repository: RepositoryName,
    /// A branch by its bare name; any other expression names a commit.
    pub reference: RefExpression,
    /// The change.
    pub edit: AttributeEdit,
}

/// A condition that an object exists and matches a query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueryCondition {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The path.
    pub path: ObjectPath,
    /// A query in the search syntax.
    pub query: String,
}

/// A staged change of an object's attributes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EditAttributes {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// An object, or a directory with a trailing `/`. A directory's attributes are stored on an empty object
    /// of that name.
    pub path: ObjectPath,
    /// The change.
    pub edit: AttributeEdit,
    /// A query that the object must match.
    pub if_matches: Option<String>,
}

message!(ApplyWithAttributes = ApplyWithAttributesRequest { preconditions, conditions, steps } mutation);
message!(GetRefAttributes = GetRefAttributesRequest { repository, reference });
message!(EditRefAttributes = EditRefAttributesRequest { repository, reference, edit: required } mutation);
message!(AttributeEdit = AttributeEdit { set, remove });
message!(QueryCondition = QueryCondition { repository, branch, path, query });
message!(EditAttributes = EditAttributes { repository, branch, path, edit: required, if_matches });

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
