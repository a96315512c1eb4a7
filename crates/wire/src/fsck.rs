//! The events of an integrity check.

use braid_types::{Code, Error, FsckProgress};

use crate::FsckFault;
use crate::field::{Field, in_field, message};
use crate::proto::fsck_event::Event;

/// An event reported by a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FsckEvent {
    /// A fault was found.
    Fault(FsckFault),
    /// The progress so far. The last event has the totals.
    Progress(FsckProgress),
}

/// An event of a check, and how far the check of data has got.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FsckReport {
    /// The event.
    pub event: FsckEvent,
    /// Number of objects whose data was checked so far; `None` if data is not being checked.
    pub checked_objects: Option<u64>,
}

message!(FsckReport = FsckEvent { event, checked_objects });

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
