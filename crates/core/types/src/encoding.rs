//! Readers of the encodings that several file formats share. They allocate nothing, and are safe on any input.

mod error;
pub mod thrift;
pub mod varint;

pub use error::DecodeError;
