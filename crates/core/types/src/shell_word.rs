//! Text in the commands that messages suggest.

use std::fmt;

/// Shows text as one word of a command that a user can paste into a shell.
#[derive(Debug, Clone, Copy)]
pub struct ShellWord<'a>(pub &'a str);

impl fmt::Display for ShellWord<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.chars().all(|c| c.is_ascii_alphanumeric() || "_-.:/".contains(c)) {
            true => f.write_str(self.0),
            false => write!(f, "'{}'", self.0.replace('\'', r"'\''")),
        }
    }
}
