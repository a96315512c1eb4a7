//! Output of commands: results on standard output, everything else on standard error.

use std::fmt::Display;
use std::io::Write;

use indicatif::ProgressBar;
use serde::Serialize;
use tokio::io::{AsyncWrite, AsyncWriteExt};

use crate::columns::{TableRow, TextTable};
use crate::failure::Failure;
use crate::options::OutputFormat;
use crate::text::Plain;

/// Number of bytes of results that are buffered before a write.
const PENDING_BYTES: usize = 32 << 10;

/// Output of a command. A result is printed as text, or as JSON on one line.
pub(crate) struct Console {
    pub(crate) format: OutputFormat,
    pub(crate) quiet: bool,
    /// Whether progress may be drawn on standard error.
    pub(crate) draws: bool,
    /// Whether results go to a terminal, which gets them without delay, in the form for people.
    pub(crate) by_line: bool,
    pub(crate) stdout: Box<dyn AsyncWrite + Send + Unpin>,
    pub(crate) stderr: Box<dyn Write + Send>,
    /// Buffered results.
    pub(crate) pending: Vec<u8>,
    /// The rows that wait to be aligned.
    pub(crate) table: TextTable,
    /// The bar that is drawn below notes; hidden when there is none.
    pub(crate) bar: ProgressBar,
}

impl Console {
    /// Prints a requested result. A terminal gets its alternate form, `{:#}`.
    ///
    /// # Errors
    /// [`Failure::Output`].
    pub(crate) async fn show<V: Display + Serialize>(&mut self, view: &V) -> Result<(), Failure> {
        match self.format {
            OutputFormat::Text if self.by_line => writeln!(self.pending, "{view:#}"),
            OutputFormat::Text => writeln!(self.pending, "{view}"),
            OutputFormat::Json => self.pending_json(view),
        }
        .map_err(Failure::Output)?;
        self.write_if_due().await
    }

    /// Prints an item of a list. On a terminal it may wait for the next items, so flush before any other output.
    pub(crate) async fn show_row<V: TableRow + Serialize>(&mut self, row: &V) -> Result<(), Failure> {
        match self.format {
            OutputFormat::Text if self.by_line => {
                self.table.add(row);
                return if self.table.is_full() { self.flush().await } else { Ok(()) };
            }
            OutputFormat::Text => writeln!(self.pending, "{}", row.format_line()),
            OutputFormat::Json => self.pending_json(row),
        }
        .map_err(Failure::Output)?;
        self.write_if_due().await
    }

    async fn write_if_due(&mut self) -> Result<(), Failure> {
        if self.by_line || self.pending.len() >= PENDING_BYTES {
            self.write_pending().await?;
        }
        Ok(())
    }

    /// Prints a report of an action. Quiet mode omits it from text output.
    pub(crate) async fn report<V: Display + Serialize>(&mut self, view: &V) -> Result<(), Failure> {
        if self.quiet && self.format == OutputFormat::Text {
            return Ok(());
        }
        self.show(view).await
    }

    fn pending_json<V: Serialize>(&mut self, view: &V) -> std::io::Result<()> {
        serde_json::to_writer(&mut self.pending, view)?;
        self.pending.push(b'\n');
        Ok(())
    }

    async fn write_pending(&mut self) -> Result<(), Failure> {
        let pending = std::mem::take(&mut self.pending);
        self.stdout.write_all(&pending).await.map_err(Failure::Output)?;
        self.stdout.flush().await.map_err(Failure::Output)
    }

    /// Writes the buffered results.
    ///
    /// # Errors
    /// [`Failure::Output`].
    pub(crate) async fn flush(&mut self) -> Result<(), Failure> {
        self.pending.extend_from_slice(self.table.take_lines().as_bytes());
        if self.pending.is_empty() {
            return Ok(());
        }
        self.write_pending().await
    }

    /// Prints a note for a human reader. Omitted in quiet mode and in JSON output.
    pub(crate) fn note(&mut self, text: impl Display) {
        if self.shows_notes() {
            self.say(&Plain(&text.to_string()));
        }
    }

    /// Prints a warning of the server on standard error. Omitted in quiet mode.
    pub(crate) fn warn(&mut self, warning: &str) {
        if self.format == OutputFormat::Json && !self.quiet {
            return self.say(&serde_json::json!({"warning": warning}));
        }
        self.note(format_args!("warning: {warning}"));
    }

    /// Prints a note with the command that undoes what was just reported.
    pub(crate) async fn note_undo(&mut self, command: &str) -> Result<(), Failure> {
        self.flush().await?;
        self.note(format_args!("to undo this, run: {command}"));
        Ok(())
    }

    pub(crate) fn shows_notes(&self) -> bool {
        !self.quiet && self.format == OutputFormat::Text
    }

    /// Prints an important line on standard error. Write errors are ignored, as they cannot be reported.
    pub(crate) fn say(&mut self, text: &dyn Display) {
        let stderr = &mut self.stderr;
        self.bar.suspend(|| {
            let _ = writeln!(stderr, "{text}");
            let _ = stderr.flush();
        });
    }

    /// Prints a prompt without a newline.
    pub(crate) fn ask(&mut self, text: &dyn Display) {
        let _ = write!(self.stderr, "{text}");
        let _ = self.stderr.flush();
    }

    /// Prints a failure and a hint on what to try next.
    pub(crate) fn fail(&mut self, failure: &Failure, hint: Option<&str>) {
        if self.format == OutputFormat::Json {
            return self.say(&failure.to_json());
        }
        self.say(&format_args!("error: {}", Plain(&failure.to_string())));
        if let Some(hint) = hint {
            self.hint(hint);
        }
    }

    /// Prints a hint on what to try next, for a human reader.
    pub(crate) fn hint(&mut self, hint: &str) {
        if self.format == OutputFormat::Text {
            self.say(&format_args!("hint: {hint}"));
        }
    }
}
