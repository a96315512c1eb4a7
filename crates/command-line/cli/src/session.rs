//! Shared state of a command.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use braid_client::Client;
use braid_types::text_file::text_of;
use braid_types::{Clock, Random};
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::console::Console;
use crate::failure::Failure;
use crate::on_interrupt::OnInterrupt;
use crate::working_copy::FileCache;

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
    /// The file cache of working copies, which is in that folder.
    pub(crate) file_cache: Option<FileCache>,
    /// The file for the session of `braid login`, and whether other credentials go before it.
    pub(crate) login_file: Option<(PathBuf, bool)>,
    pub(crate) on_interrupt: OnInterrupt,
}

/// Maximum size of a policy or a token that is read. The server's limits are lower.
const TEXT_BYTES: u64 = 4 << 20;

impl Session<'_> {
    /// Reads a small text file, or standard input for `-`.
    pub(crate) async fn read_text(&mut self, file: &Path) -> Result<String, Failure> {
        self.read_text_up_to(file, TEXT_BYTES).await
    }

    /// Like `read_text`, for a file of at most `limit` bytes.
    pub(crate) async fn read_text_up_to(&mut self, file: &Path, limit: u64) -> Result<String, Failure> {
        let (mut content, shown) = (Vec::new(), file.display());
        let read = async {
            match file == Path::new("-") {
                true => (&mut self.stdin).take(limit + 1).read_to_end(&mut content).await,
                false => tokio::fs::File::open(file).await?.take(limit + 1).read_to_end(&mut content).await,
            }
        };
        if read.await.map_err(Failure::local(format!("read '{shown}'")))? as u64 > limit {
            return Err(Failure::Unfit(format!("'{shown}' has more than {limit} bytes")));
        }
        text_of(&content).map(String::from).map_err(|reason| Failure::Unfit(format!("'{shown}' {reason}")))
    }
}
