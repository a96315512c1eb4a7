//! Copies of a whole key-value store in an object store: numbered parts, and a manifest that is written last.

mod manifest;
mod part;
mod reader;
#[cfg(test)]
mod tests;
mod writer;

pub use manifest::Manifest;
pub use reader::Reader;
pub use writer::{Writer, delete};
