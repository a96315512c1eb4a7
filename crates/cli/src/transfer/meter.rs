//! The progress bar of a transfer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_client::Progress;
use indicatif::{ProgressBar, ProgressStyle};

use crate::console::Console;
use crate::text::Size;

const REDRAWN: Duration = Duration::from_millis(120);
const OF_KNOWN: &str = "{bar:30} {binary_bytes}/{binary_total_bytes} {binary_bytes_per_sec} {eta} {msg}";
const OF_UNKNOWN: &str = "{spinner} {binary_bytes} {binary_bytes_per_sec} {elapsed} {msg}";

/// The progress bar of a transfer. Drawn only where the console draws progress.
#[derive(Debug, Clone)]
pub(crate) struct Meter {
    bar: ProgressBar,
    /// Bytes that were read to find out whether to transfer them.
    compared: Arc<AtomicU64>,
}

impl Meter {
    /// Starts to draw on `console`. `bytes` is the total size, if known.
    pub(crate) fn start(console: &mut Console, bytes: Option<u64>) -> Self {
        if !console.draws {
            return Self::hidden();
        }
        let template = if bytes.is_some() { OF_KNOWN } else { OF_UNKNOWN };
        let style = ProgressStyle::with_template(template).expect("the templates are constants");
        let bar = ProgressBar::no_length().with_style(style);
        if let Some(bytes) = bytes {
            bar.set_length(bytes);
        }
        bar.enable_steady_tick(REDRAWN);
        console.bar = bar.clone();
        Self { bar, compared: Arc::default() }
    }

    /// Returns a meter that draws nothing.
    pub(crate) fn hidden() -> Self {
        Self { bar: ProgressBar::hidden(), compared: Arc::default() }
    }

    /// Moves the bar on.
    pub(crate) fn advance(&self, bytes: u64) {
        self.bar.inc(bytes);
    }

    /// Counts a file that was compared with its object.
    pub(crate) fn compared(&self, bytes: u64) {
        let all = self.compared.fetch_add(bytes, Ordering::Relaxed) + bytes;
        self.bar.set_message(format!("compared {}", Size(all)));
    }

    /// Removes the bar.
    pub(crate) fn finish(&self) {
        self.bar.finish_and_clear();
    }

    /// Returns the progress callback for one object, whose progress may restart from zero.
    pub(crate) fn of_one(&self) -> Progress {
        let (bar, before) = (self.bar.clone(), AtomicU64::new(0));
        Arc::new(move |moved| {
            let before = before.swap(moved, Ordering::Relaxed);
            if moved >= before { bar.inc(moved - before) } else { bar.dec(before - moved) }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_add_up_also_when_one_begins_anew() {
        let meter = Meter::hidden();
        let (one, other) = (meter.of_one(), meter.of_one());
        one(10);
        other(5);
        one(30);
        one(0);
        other(6);
        assert_eq!(meter.bar.position(), 6);
    }

    #[test]
    fn compared_files_are_shown_beside_what_was_transferred() {
        let meter = Meter::hidden();
        meter.compared(1024);
        meter.clone().compared(1024);
        assert_eq!((meter.bar.position(), meter.bar.message().as_str()), (0, "compared 2.0 KiB"));
    }

    #[test]
    fn templates_are_templates() {
        for template in [OF_KNOWN, OF_UNKNOWN] {
            assert!(ProgressStyle::with_template(template).is_ok());
        }
    }
}
