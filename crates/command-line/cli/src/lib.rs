//! The command line interface, built on the client.

mod address;
mod arguments;
mod columns;
mod command;
mod commands;
mod confirm;
mod console;
mod exit;
mod failure;
mod hint;
mod io;
mod local_merge;
mod local_rows;
mod moment;
mod on_interrupt;
mod options;
mod remedies;
mod remote_tree;
mod row_merges;
mod rule_set;
mod run;
mod session;
mod settings;
#[cfg(test)]
mod shared_cases;
mod shorthand;
mod similar;
mod spinner;
mod text;
mod transfer;
mod usage_error;
mod view;
mod working_copy;

pub use command::{Cli, Command};
pub use commands::backup::BackupAction;
pub use commands::mount::parse_mount_address;
pub use exit::Exit;
pub use io::{Environment, Io, Terminals};
pub use options::{GlobalOptions, OutputFormat};
pub use run::run;
pub use settings::{configured, read_ca_file};
pub use shorthand::{Completed, complete};
pub use text::Plain;
pub use transfer::apply_ignore_files;
pub use usage_error::escaped;
pub use view::BackupLine;
