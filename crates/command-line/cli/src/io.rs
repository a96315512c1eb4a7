//! A command's process context: streams, environment, clock and randomness. All of it is injected, so that
//! tests can run commands concurrently.

use std::collections::BTreeMap;
use std::fmt;
use std::io::{IsTerminal, Write};
use std::sync::Arc;

use braid_types::{Clock, Random, SystemClock, SystemRandom};
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::signal::unix::{SignalKind, signal};

/// A command's process context.
pub struct Io {
    /// Input for `-` and for prompts.
    pub stdin: Box<dyn AsyncRead + Send + Unpin>,
    /// Results.
    pub stdout: Box<dyn AsyncWrite + Send + Unpin>,
    /// Errors, notes and prompts. Progress bars go to the process's own standard error, and only if it is a
    /// terminal.
    pub stderr: Box<dyn Write + Send>,
    /// The streams that are terminals.
    pub terminals: Terminals,
    /// Environment variables.
    pub environment: Environment,
    /// The words of the command line, the program's name first.
    pub words: Vec<String>,
    /// Completes when the user interrupts the command.
    pub interrupted: BoxFuture<'static, ()>,
    /// Clock for the expiry of URLs.
    pub clock: Arc<dyn Clock>,
    /// Randomness for request ids, temporary file names and retry delays.
    pub random: Arc<dyn Random>,
    /// Builds the whole command line, for shell completion: the binary may have more commands than this library.
    pub root: fn() -> clap::Command,
}

impl Io {
    /// Returns the context of this process, with `root` for shell completion. Must be called within a Tokio
    /// runtime.
    ///
    /// A read of standard input cannot be cancelled: after an interrupt, end the runtime with
    /// `shutdown_background`.
    pub fn of_process(root: fn() -> clap::Command) -> Self {
        Self {
            stdin: Box::new(tokio::io::stdin()),
            stdout: Box::new(tokio::io::stdout()),
            stderr: Box::new(std::io::stderr()),
            terminals: Terminals::of_process(),
            environment: Environment::of_process(),
            words: std::env::args_os().map(|word| word.to_string_lossy().into_owned()).collect(),
            interrupted: interrupted(Terminals::of_process()).boxed(),
            clock: Arc::new(SystemClock),
            random: Arc::new(SystemRandom),
            root,
        }
    }
}

impl fmt::Debug for Io {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Io").field("terminals", &self.terminals).finish_non_exhaustive()
    }
}

/// Waits for Ctrl-C, a request to terminate, or the closing of the terminal.
async fn interrupted(terminals: Terminals) {
    // `nohup` ignores hangups and redirects the output. A handler would undo the former.
    let hung_up = async {
        if terminals.stderr { received(SignalKind::hangup()).await } else { std::future::pending().await }
    };
    tokio::select! {
        () = received(SignalKind::interrupt()) => {}
        () = received(SignalKind::terminate()) => {}
        () = hung_up => {}
    }
}

/// Waits for a signal. If its handler cannot be installed, the signal ends the process.
async fn received(kind: SignalKind) {
    match signal(kind) {
        Ok(mut signals) => signals.recv().await.unwrap_or_default(),
        Err(_) => std::future::pending().await,
    }
}

/// Whether each standard stream is a terminal.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Terminals {
    /// Standard input.
    pub stdin: bool,
    /// Standard output.
    pub stdout: bool,
    /// Standard error.
    pub stderr: bool,
}

impl Terminals {
    /// Detects the terminals of this process. With `BRAID_FORCE_TERMINAL=1`, standard output counts as one, so that a pager
    /// gets the text for people.
    pub fn of_process() -> Self {
        let is_forced =
            std::env::var_os("BRAID_FORCE_TERMINAL").is_some_and(|value| value == "1" || value == "true");
        Self {
            stdin: std::io::stdin().is_terminal(),
            stdout: is_forced || std::io::stdout().is_terminal(),
            stderr: std::io::stderr().is_terminal(),
        }
    }
}

/// Environment variables. Their values are never printed, because one is a secret.
#[derive(Clone, Default)]
pub struct Environment(BTreeMap<String, String>);

impl Environment {
    /// Returns the variables of this process that are valid UTF-8.
    pub fn of_process() -> Self {
        let text = |(name, value): (std::ffi::OsString, std::ffi::OsString)| {
            Some((name.into_string().ok()?, value.into_string().ok()?))
        };
        std::env::vars_os().filter_map(text).collect()
    }

    /// Returns the value of the variable `name`; an empty value counts as unset.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }
}

impl FromIterator<(String, String)> for Environment {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(variables: I) -> Self {
        Self(variables.into_iter().collect())
    }
}

impl fmt::Debug for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}
