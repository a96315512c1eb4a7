//! Shared state of a command.

use std::path::PathBuf;
use std::sync::Arc;

use braid_client::Client;
use braid_types::{Clock, Random};
use tokio::io::AsyncRead;

use crate::console::Console;
use crate::on_interrupt::OnInterrupt;

/// Shared state of a command.
pub(crate) struct Session<'a> {
    pub(crate) client: Client,
    pub(crate) console: &'a mut Console,
    pub(crate) stdin: Box<dyn AsyncRead + Send + Unpin>,
    /// Whether the user can be prompted.
    pub(crate) may_ask: bool,
    /// The command line, used to suggest a command that resumes the work.
    pub(crate) words: Vec<String>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) random: Arc<dyn Random>,
    /// The user's cache folder, if there is one.
    pub(crate) cache: Option<PathBuf>,
    pub(crate) on_interrupt: OnInterrupt,
}
