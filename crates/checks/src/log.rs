//! The output of a check.

use std::fmt::Display;

/// Maximum size of a log.
const LOG_BYTES: usize = 64 << 10;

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
        self.text += &line[..line.floor_char_boundary(LOG_BYTES.saturating_sub(self.written - line.len()))];
    }

    /// Returns the text, and says how much is left out.
    pub fn finish(mut self) -> String {
        if self.written > self.text.len() {
            self.text += &format!("\n[{} more bytes are left out]\n", self.written - self.text.len());
        }
        self.text
    }
}
