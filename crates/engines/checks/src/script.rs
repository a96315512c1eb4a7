//! Lua hooks. Each runs in a child process that can open nothing, and asks the server for all that it needs of the world.

mod calls;
mod child;
mod footer;
mod frames;
mod go;
mod lint;
mod modules;
mod parent;
mod runtime;
#[cfg(test)]
mod tests;
mod time;
mod tokens;
mod values;

pub use child::serve_script;
pub use lint::{script_warnings, validate_script};
pub(crate) use parent::run;
pub use runtime::Dialect;

/// The only argument of the child process.
pub const SCRIPT_ARGUMENT: &str = "--serve-script";
