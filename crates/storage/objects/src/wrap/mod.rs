//! Store wrappers, one per concern.

mod counted;
mod faulty;
mod forward;
mod prefixed;

pub use counted::{Counted, Counters, Counts};
pub use faulty::{Failure, Faulty, Operation};
pub use prefixed::Prefixed;
