//! The events of dumping and restoring references.

use braid_types::{Code, Error, RefsProgress};

use crate::field::{Field, conversions, in_field};
use crate::{DumpedRefs, RestoredRefs, proto};

/// An event reported by a dump.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DumpEvent {
    /// The progress so far.
    Progress(RefsProgress),
    /// The result. This is the last event.
    Done(DumpedRefs),
}

/// An event reported by a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RestoreEvent {
    /// The progress so far.
    Progress(RefsProgress),
    /// The result. This is the last event.
    Done(RestoredRefs),
}

/// Implements the conversions of events that are either progress or the final result.
macro_rules! events {
    ($name:ident = $proto:ident in $module:ident) => {
        conversions!($name = $proto);

        impl Field for $name {
            type Wire = proto::$proto;

            fn read(wire: proto::$proto) -> Result<Self, Error> {
                use proto::$module::Event;
                match wire.event {
                    Some(Event::Progress(progress)) => {
                        in_field("progress", Field::read(progress)).map(Self::Progress)
                    }
                    Some(Event::Done(done)) => in_field("done", Field::read(done)).map(Self::Done),
                    None => Err(Error::new(
                        Code::InvalidArgument,
                        "event",
                        "event: one of 'progress' and 'done' must be given",
                    )),
                }
            }

            fn write(self) -> proto::$proto {
                use proto::$module::Event;
                let event = match self {
                    Self::Progress(progress) => Event::Progress(progress.write()),
                    Self::Done(done) => Event::Done(done.write()),
                };
                proto::$proto { event: Some(event) }
            }
        }
    };
}

events!(DumpEvent = DumpRefsEvent in dump_refs_event);
events!(RestoreEvent = RestoreRefsEvent in restore_refs_event);
