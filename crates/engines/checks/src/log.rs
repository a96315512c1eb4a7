//! The output of a check.

use std::fmt::Display;

use crate::secrets::{OVERHANG_BYTES, Secrets};

/// Maximum size of a log.
const LOG_BYTES: usize = 64 << 10;
/// The size of what is kept of a text until it is masked.
pub(crate) const KEPT_BYTES: usize = LOG_BYTES + OVERHANG_BYTES;

/// Lines of text, of which only the first are kept.
#[derive(Debug, Default)]
pub struct Log {
    text: String,
    /// The size of all lines.
    pub(crate) written: usize,
}

impl Log {
    /// Adds a line.
    pub fn line(&mut self, line: impl Display) {
        let line = format!("{line}\n");
        self.written += line.len();
        self.text += &line[..line.floor_char_boundary(KEPT_BYTES.saturating_sub(self.written - line.len()))];
    }

    /// Returns the text, and says how much is left out.
    pub fn finish(self) -> String {
        self.masked(&Secrets::default())
    }

    pub(crate) fn masked(self, secrets: &Secrets) -> String {
        let text = secrets.mask_start(&self.text, LOG_BYTES);
        match self.written - self.text.floor_char_boundary(LOG_BYTES) {
            0 => text,
            rest => format!("{text}\n[{rest} more bytes are left out]\n"),
        }
    }
}
