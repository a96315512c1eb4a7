//! A spinner with a message, for work that is not counted in bytes.

use std::fmt::Display;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};

use crate::console::Console;

const REDRAWN: Duration = Duration::from_millis(120);
const TEMPLATE: &str = "{spinner} {elapsed} {msg}";

/// A spinner with a message. Drawn only where the console draws progress.
#[derive(Debug)]
pub(crate) struct Spinner(ProgressBar);

impl Spinner {
    /// Starts to draw on `console`.
    pub(crate) fn start(console: &mut Console) -> Self {
        if !console.draws {
            return Self(ProgressBar::hidden());
        }
        let style = ProgressStyle::with_template(TEMPLATE).expect("the template is a constant");
        let bar = ProgressBar::new_spinner().with_style(style);
        bar.enable_steady_tick(REDRAWN);
        console.bar = bar.clone();
        Self(bar)
    }

    /// Replaces the message.
    pub(crate) fn set_message(&self, message: &impl Display) {
        if !self.0.is_hidden() {
            self.0.set_message(message.to_string());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_template_is_valid() {
        assert!(ProgressStyle::with_template(TEMPLATE).is_ok());
    }
}
