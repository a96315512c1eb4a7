//! Metrics of the process itself.

use super::samples::Samples;

/// Adds the operating system's statistics for this process, and its version.
pub(super) fn read(samples: &mut Samples) {
    for (metric, value) in figures() {
        samples.add(metric, &[], value);
    }
    samples.add("braid_build_info", &[("version", env!("CARGO_PKG_VERSION"))], 1.0);
}

/// Returns the statistics from `/proc`; none if it cannot be read.
#[cfg(target_os = "linux")]
fn figures() -> Vec<(&'static str, f64)> {
    use procfs::process::{LimitValue, Process};
    use procfs::{boot_time_secs, page_size, ticks_per_second};

    let Ok(process) = Process::myself() else { return Vec::new() };
    let mut figures = Vec::new();
    if let Ok(stat) = process.stat() {
        let seconds = |ticks: u64| ticks as f64 / ticks_per_second() as f64;
        figures.extend([
            ("braid_process_cpu_seconds_total", seconds(stat.utime + stat.stime)),
            ("braid_process_resident_memory_bytes", (stat.rss * page_size()) as f64),
            ("braid_process_virtual_memory_bytes", stat.vsize as f64),
            ("braid_process_threads", stat.num_threads as f64),
        ]);
        let booted = boot_time_secs().ok();
        let started = booted.map(|booted| booted as f64 + seconds(stat.starttime));
        figures.extend(started.map(|started| ("braid_process_start_time_seconds", started)));
    }
    if let Ok(files) = process.fd_count() {
        figures.push(("braid_process_open_fds", files as f64));
    }
    if let Ok(LimitValue::Value(most)) = process.limits().map(|limits| limits.max_open_files.soft_limit) {
        figures.push(("braid_process_max_fds", most as f64));
    }
    figures
}

#[cfg(not(target_os = "linux"))]
fn figures() -> Vec<(&'static str, f64)> {
    Vec::new()
}
