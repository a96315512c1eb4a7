//! Attributes of objects, directories, branches and commits. Those of an object are its metadata.

use braid_types::{AttributeEdit, BranchName, Code, Error, ObjectPath, RefExpression, RepositoryName};

use crate::apply::{Apply, ApplyOperation, Precondition};
use crate::field::{Field, in_field, message, record};
use crate::proto;
use crate::proto::apply_step::Step;

record! {
    /// Runs one transaction as `Apply` does, which may also change attributes and depend on them.
    ApplyWithAttributes = ApplyWithAttributesRequest {
        /// Conditions that must hold before the transaction.
        preconditions: Vec<Precondition>,
        /// Objects that must match queries before the transaction.
        conditions: Vec<QueryCondition>,
        /// The steps, run in order. Each has one result.
        steps: Vec<ApplyStep>,
    } mutation;

    /// Returns the attributes of a branch or a commit.
    GetRefAttributes = GetRefAttributesRequest {
        /// The repository.
        repository: RepositoryName,
        /// A branch by its bare name; any other expression names a commit.
        reference: RefExpression,
    };

    /// Changes attributes of a branch or a commit, and returns all its attributes.
    EditRefAttributes = EditRefAttributesRequest {
        /// The repository.
        repository: RepositoryName,
        /// A branch by its bare name; any other expression names a commit.
        reference: RefExpression,
        /// The change.
        edit: AttributeEdit as required,
    } mutation;

    /// A condition that an object exists and matches a query.
    QueryCondition = QueryCondition {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The path.
        path: ObjectPath,
        /// A query in the search syntax.
        query: String,
    };

    /// A staged change of an object's attributes.
    EditAttributes = EditAttributes {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// An object, or a directory with a trailing `/`. A directory's attributes are stored on an empty object
        /// of that name.
        path: ObjectPath,
        /// The change.
        edit: AttributeEdit as required,
        /// A query that the object must match.
        if_matches: Option<String>,
    };
}

message!(AttributeEdit = AttributeEdit { set, remove });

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
