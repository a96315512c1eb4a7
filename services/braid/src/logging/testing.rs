//! Logs in memory, for tests.

use std::io::{self, Write};
use std::sync::Arc;

use parking_lot::Mutex;
use tracing_subscriber::fmt::format::{DefaultFields, Format};
use tracing_subscriber::fmt::writer::BoxMakeWriter;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::{Layer, Registry, fmt, registry};

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Returns what `log` logs through a layer that `format` sets up.
pub(super) fn logged<L: Layer<Registry> + Send + Sync>(
    format: impl FnOnce(fmt::Layer<Registry, DefaultFields, Format, BoxMakeWriter>) -> L,
    log: impl FnOnce(),
) -> String {
    let lines = Log::default();
    let writer = lines.clone();
    let layer = fmt::layer().with_ansi(false).with_writer(BoxMakeWriter::new(move || writer.clone()));
    tracing::subscriber::with_default(registry().with(format(layer)), log);
    String::from_utf8(lines.0.lock().clone()).unwrap()
}
