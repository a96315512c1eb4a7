//! Copies of a whole key-value store in an object store: numbered parts, and a manifest that is written last.

mod listing;
mod manifest;
mod part;
mod reader;
#[cfg(test)]
mod tests;
mod writer;

pub use listing::{StoredBackup, list};
pub use manifest::{Manifest, Origin};
pub use reader::Reader;
pub use writer::{Writer, delete};
