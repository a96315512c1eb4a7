//! Scarce slots, shared fairly among users. A slot can stand for a request, a child process, an import or a piece of memory.
//!
//! 1. A user who is alone can take all slots up to the *limit*.
//! 2. Beyond the limit there is a *reserve*, which is open only to users who hold little. So nobody has to wait for one heavy user,
//!    although no slot is ever taken away.
//! 3. Free slots go to the user that holds the fewest, and then to that user's repository with the fewest.

mod ledger;
mod slots;
mod tenant;

#[cfg(test)]
mod tests;

pub use ledger::Capacity;
pub use slots::{QueueFull, Slot, Slots, Turn};
pub use tenant::Tenant;
