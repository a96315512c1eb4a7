//! Text that must not be printed by accident.

use std::fmt;

use braid_types::Error;

use crate::field::Field;

/// A token or the secret of a key. `Debug` does not show it.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Returns the text.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl From<String> for Secret {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl From<&str> for Secret {
    fn from(text: &str) -> Self {
        Self(text.to_owned())
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(…)")
    }
}

impl Field for Secret {
    type Wire = String;

    fn read(wire: String) -> Result<Self, Error> {
        Ok(Self(wire))
    }

    fn write(self) -> String {
        self.0
    }
}
