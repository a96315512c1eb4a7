//! The progress bar of a transfer.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use braid_client::Progress;
use indicatif::{ProgressBar, ProgressStyle};
use tokio::task::spawn_blocking;

use crate::console::Console;
use crate::text::{Count, Size};
use crate::transfer::{Selection, WalkedEntry, walk};

const REDRAWN: Duration = Duration::from_millis(120);
const OF_KNOWN: &str = "{bar:30} {binary_bytes}/{binary_total_bytes} {binary_bytes_per_sec} {eta} {msg}";
const OF_FOLDER: &str =
    "{bar:20} {binary_bytes}/{binary_total_bytes} in {prefix} {binary_bytes_per_sec} {eta} {msg}";
const OF_UNKNOWN: &str = "{spinner} {binary_bytes} {binary_bytes_per_sec} {elapsed} {msg}";

/// The progress bar of a transfer. Drawn only where the console draws progress.
#[derive(Debug, Clone)]
pub(crate) struct Meter {
    bar: ProgressBar,
    /// Bytes that were read to find out whether to transfer them.
    compared: Arc<AtomicU64>,
    /// Bytes that downloads have kept from earlier runs, and that the user has not been told of.
    resumed: Arc<AtomicU64>,
    total: Arc<Mutex<Total>>,
}

/// What a folder has to transfer. Files can be left out before all are counted.
#[derive(Debug, Default)]
struct Total {
    is_counted: bool,
    files: u64,
    bytes: u64,
    files_left_out: u64,
    bytes_left_out: u64,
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
        Self { bar, ..Self::hidden() }
    }

    /// Returns a meter that draws nothing.
    pub(crate) fn hidden() -> Self {
        Self {
            bar: ProgressBar::hidden(),
            compared: Arc::default(),
            resumed: Arc::default(),
            total: Arc::default(),
        }
    }

    /// Starts to draw for the selected files of `folder`. The transfer does not wait while they are counted.
    pub(crate) fn of_folder(console: &mut Console, folder: &Path, selection: &Selection) -> Self {
        let meter = Self::start(console, None);
        if console.draws {
            let (counting, found) = (meter.clone(), walk(folder, selection));
            spawn_blocking(move || counting.count(found));
        }
        meter
    }

    fn count(&self, found: impl Iterator<Item = WalkedEntry>) {
        let mut files = 0;
        let mut bytes = 0;
        for found in found {
            if self.bar.is_finished() {
                return;
            }
            if let WalkedEntry::File(_, file) = found {
                files += 1;
                bytes += file.size;
            }
        }
        self.change_total(|total| *total = Total { is_counted: true, files, bytes, ..*total });
        self.bar.set_style(ProgressStyle::with_template(OF_FOLDER).expect("the templates are constants"));
    }

    /// Takes a file that need not be transferred out of a folder's total.
    pub(crate) fn leave_out(&self, bytes: u64) {
        self.change_total(|total| {
            total.files_left_out += 1;
            total.bytes_left_out += bytes;
        });
    }

    fn change_total(&self, change: impl FnOnce(&mut Total)) {
        let mut total = self.total.lock().expect("no holder of the lock panics");
        change(&mut total);
        if total.is_counted {
            self.bar.set_length(total.bytes.saturating_sub(total.bytes_left_out));
            self.bar.set_prefix(Count(total.files.saturating_sub(total.files_left_out), "file").to_string());
        }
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

    /// Counts the bytes that a download has kept from an earlier run.
    pub(crate) fn count_resumed(&self, bytes: u64) {
        self.resumed.fetch_add(bytes, Ordering::Relaxed);
    }

    /// Tells the user of the bytes that were counted so since the last call.
    pub(crate) fn note_resumed(&self, console: &mut Console) {
        let bytes = self.resumed.swap(0, Ordering::Relaxed);
        if bytes > 0 {
            console.note(format_args!("resumed an interrupted download, which already had {}", Size(bytes)));
        }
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
    fn the_total_of_a_folder_is_that_of_the_files_to_transfer() {
        let folder = tempfile::tempdir().unwrap();
        for (name, content) in [("a", "1"), ("b", "22"), ("c", "4444"), ("d", "88888888")] {
            std::fs::write(folder.path().join(name), content).unwrap();
        }
        let meter = Meter::hidden();
        meter.leave_out(1);
        assert_eq!(meter.bar.length(), None);
        meter.count(walk(folder.path(), &Selection::default()));
        meter.leave_out(4);
        assert_eq!((meter.bar.length(), meter.bar.prefix().as_str()), (Some(10), "2 files"));
    }

    #[test]
    fn templates_are_templates() {
        for template in [OF_KNOWN, OF_FOLDER, OF_UNKNOWN] {
            assert!(ProgressStyle::with_template(template).is_ok());
        }
    }
}
