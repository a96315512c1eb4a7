//! Who is given a policy or a grant.

use braid_types::{Code, Error};

use crate::field::Field;
use crate::proto::{self, subject::Kind};

/// Who is given a policy or a grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subject {
    /// A user.
    User(String),
    /// A group.
    Group(String),
}

impl Subject {
    /// Returns the name of the user or the group.
    pub fn name(&self) -> &str {
        let (Self::User(name) | Self::Group(name)) = self;
        name
    }
}

impl Field for Subject {
    type Wire = proto::Subject;

    fn read(wire: proto::Subject) -> Result<Self, Error> {
        match wire.kind {
            Some(Kind::User(name)) => Ok(Self::User(name)),
            Some(Kind::Group(name)) => Ok(Self::Group(name)),
            None => Err(Error::new(Code::InvalidArgument, "subject", "it must name a user or a group")),
        }
    }

    fn write(self) -> proto::Subject {
        let kind = match self {
            Self::User(name) => Kind::User(name),
            Self::Group(name) => Kind::Group(name),
        };
        proto::Subject { kind: Some(kind) }
    }
}
