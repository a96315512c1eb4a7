//! Integrity checks of stored data: requests, faults and progress.

use braid_types::{Code, Error, FsckProgress, RefExpression, RepositoryName};

use crate::field::{Field, enumeration, in_field, message, record};
use crate::page::batch;
use crate::proto::fsck_event::Event;

record! {
    /// Checks a repository.
    Fsck = FsckRequest {
        /// The repository.
        repository: RepositoryName,
        /// The commit to check; the heads of all branches and all tags if it is not given.
        reference: Option<RefExpression>,
        /// Whether to also check everything reachable from there.
        history: bool,
        /// Whether to also check that the data of each object exists and has its recorded size.
        data: bool,
    };
}

/// The kind of item that has a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum FaultSubject {
    /// A stored file.
    File,
    /// A commit's record.
    Commit,
    /// A branch.
    Branch,
    /// A tag.
    Tag,
}

record! {
    /// A fault found in stored data.
    FsckFault = FsckFault {
        /// The kind of item that has the fault.
        kind: FaultSubject,
        /// The file's full URI, the commit's id, or the name of the branch or tag.
        subject: String,
        /// The byte offset of the damage in a file; `None` if the fault concerns the whole file.
        offset: Option<u64>,
        /// A human-readable description of the fault.
        what: String,
    };
}

/// An event reported by a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FsckEvent {
    /// A fault was found.
    Fault(FsckFault),
    /// The progress so far. The last event has the totals.
    Progress(FsckProgress),
}

record! {
    /// An event of a check, and how far the check of data has got.
    FsckReport = FsckEvent {
        /// The event.
        event: FsckEvent,
        /// Number of objects whose data was checked so far; `None` if data is not being checked.
        checked_objects: Option<u64>,
    }
}

message!(FsckProgress = FsckProgress { commits, trees, files, files_total, bytes, entries, faults });
batch!(FsckReport = FsckResponse.events);
enumeration!(FaultSubject = FaultSubject {
    File => File,
    Commit => Commit,
    Branch => Branch,
    Tag => Tag,
});

impl Field for FsckEvent {
    type Wire = Option<Event>;

    fn read(wire: Option<Event>) -> Result<Self, Error> {
        match wire {
            Some(Event::Fault(fault)) => in_field("fault", Field::read(fault)).map(Self::Fault),
            Some(Event::Progress(progress)) => {
                in_field("progress", Field::read(progress)).map(Self::Progress)
            }
            None => {
                Err(Error::new(Code::InvalidArgument, "event", "one of 'fault' and 'progress' must be given"))
            }
        }
    }

    fn write(self) -> Option<Event> {
        Some(match self {
            Self::Fault(fault) => Event::Fault(fault.write()),
            Self::Progress(progress) => Event::Progress(progress.write()),
        })
    }
}
