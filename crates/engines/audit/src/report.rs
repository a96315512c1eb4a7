//! What a verification is given, and what it finds.

use std::fmt;
use std::str::FromStr;

use braid_auth::PublicKey;
use braid_types::{Code, Error, Time};

/// The end of the chain at one moment. Whoever keeps it elsewhere can later tell that the chain was set back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checkpoint {
    pub(crate) number: u64,
    pub(crate) hash: Vec<u8>,
}

impl fmt::Display for Checkpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.number, hex::encode(&self.hash))
    }
}

impl FromStr for Checkpoint {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let parse = || {
            let (number, hash) = text.split_once(':')?;
            Some(Self {
                number: number.parse().ok()?,
                hash: hex::decode(hash).ok().filter(|hash| hash.len() == 32)?,
            })
        };
        let message = "a checkpoint is a number, a colon and 64 hexadecimal digits, as an earlier verification printed it";
        parse().ok_or_else(|| Error::new(Code::InvalidArgument, "checkpoint", message))
    }
}

/// What the caller knows from outside the stores.
#[derive(Debug, Clone, Default)]
pub struct Expected {
    /// The key that signs the log.
    pub public_key: Option<PublicKey>,
    /// An earlier end of the chain.
    pub checkpoint: Option<Checkpoint>,
    /// Whether the installation was restored and has not taken over, so that its original may have added files.
    pub is_standby: bool,
}

/// The kind of a [`Finding`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// A file or a row is not what was signed.
    Changed,
    /// A file or a row is gone, and has not expired.
    Missing,
    /// A file or a row is not in the chain.
    Inserted,
    /// The chain itself was changed, set back or replaced.
    Broken,
    /// A file is older than the chain.
    Unsigned,
    /// A file was sealed long after the time of its records.
    Late,
    /// A file is the original's, from after the backup that was restored.
    Foreign,
    /// Something could not be checked.
    Unverified,
}

impl Kind {
    /// Returns its name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Changed => "changed",
            Self::Missing => "missing",
            Self::Inserted => "inserted",
            Self::Broken => "broken",
            Self::Unsigned => "unsigned",
            Self::Late => "late",
            Self::Foreign => "foreign",
            Self::Unverified => "unverified",
        }
    }

    /// Returns whether it shows tampering or damage.
    pub fn is_fault(self) -> bool {
        matches!(self, Self::Changed | Self::Missing | Self::Inserted | Self::Broken)
    }
}

/// A fault, or something that limits what the chain proves.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// Its kind.
    pub kind: Kind,
    /// The URI or the name of a file, or a part of the chain.
    pub subject: String,
    /// What is the matter with it.
    pub what: String,
}

impl Finding {
    pub(crate) fn new(kind: Kind, subject: impl Into<String>, what: impl Into<String>) -> Self {
        Self { kind, subject: subject.into(), what: what.into() }
    }
}

/// The state of the log that is verified.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Summary {
    /// The key that signs the log; `None` without an intact chain.
    pub public_key: Option<PublicKey>,
    /// The end of the chain.
    pub checkpoint: Option<Checkpoint>,
    /// When the chain began.
    pub signed_since: Option<Time>,
    /// The time before which retention has removed records.
    pub expired_before: Option<Time>,
    /// The time of the oldest batch that is not sealed.
    pub unsealed_since: Option<Time>,
    /// Number of files to read.
    pub files: u64,
    /// Number of those that were read so far.
    pub checked_files: u64,
}
