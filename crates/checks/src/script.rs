//! Lua hooks. Each runs in a child process that can open nothing, and asks the server for all that it needs of the world.

mod calls;
mod child;
mod frames;
mod modules;
mod parent;
mod time;
mod values;

pub use child::{check_syntax, serve_script};
pub(crate) use parent::run;

/// The only argument of the child process.
pub const SCRIPT_ARGUMENT: &str = "--serve-script";
