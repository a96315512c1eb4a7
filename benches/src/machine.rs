//! Operating system helpers: CPU pinning, CPU time and memory usage.

use std::collections::HashMap;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context;
use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};
use rustix::time::{ClockId, clock_gettime};

/// Pins this thread, and every thread that it starts from now on, to the last core available to it.
pub(crate) fn stay_on_one_core() -> anyhow::Result<()> {
    let allowed = sched_getaffinity(None).context("the cores of this process")?;
    let last = (0..CpuSet::MAX_CPU).rev().find(|&core| allowed.is_set(core));
    let mut one = CpuSet::new();
    one.set(last.context("a process has a core")?);
    sched_setaffinity(None, &one).context("to stay on one core")
}

/// Returns the CPU time of all threads of this process.
pub(crate) fn process_time() -> Duration {
    computed(ClockId::ProcessCPUTime)
}

/// Returns the CPU time of this thread.
pub(crate) fn thread_time() -> Duration {
    computed(ClockId::ThreadCPUTime)
}

fn computed(clock: ClockId) -> Duration {
    let time = clock_gettime(clock);
    let (seconds, nanos) = (u64::try_from(time.tv_sec), u32::try_from(time.tv_nsec));
    Duration::new(
        seconds.expect("nobody computes for less than no time"),
        nanos.expect("nanoseconds are below a second"),
    )
}

/// The CPU time of each thread of another process, in nanoseconds. The kernel reports that of the process only in steps of 10 ms.
pub(crate) struct ThreadTimes(HashMap<PathBuf, u64>);

impl ThreadTimes {
    pub(crate) fn of(process: u32) -> anyhow::Result<Self> {
        let mut times = HashMap::new();
        for thread in std::fs::read_dir(format!("/proc/{process}/task"))? {
            let path = thread?.path().join("schedstat");
            // The thread may have ended since it was listed.
            if let Ok(numbers) = std::fs::read_to_string(&path) {
                times.insert(path, numbers.split(' ').next().unwrap_or_default().parse()?);
            }
        }
        anyhow::ensure!(!times.is_empty(), "the kernel has no scheduler statistics");
        Ok(Self(times))
    }

    /// Returns the time that these threads have used since an earlier reading.
    pub(crate) fn since(&self, earlier: &Self) -> Duration {
        let used =
            self.0.iter().map(|(thread, time)| time.saturating_sub(*earlier.0.get(thread).unwrap_or(&0)));
        Duration::from_nanos(used.sum())
    }
}

/// Returns the resident memory of this process, in bytes.
pub(crate) fn resident_bytes() -> anyhow::Result<u64> {
    status("self", "VmRSS:")
}

/// Returns the peak memory of this process since [`forget_peak`] or its start, in bytes.
pub(crate) fn peak_bytes() -> anyhow::Result<u64> {
    status("self", "VmHWM:")
}

/// Returns the peak memory of another process, in bytes.
pub(crate) fn peak_bytes_of(process: u32) -> anyhow::Result<u64> {
    status(&process.to_string(), "VmHWM:")
}

/// Resets the peak to the current resident memory.
pub(crate) fn forget_peak() -> anyhow::Result<()> {
    forget_peak_of("self")
}

pub(crate) fn forget_peak_of(process: &str) -> anyhow::Result<()> {
    std::fs::write(format!("/proc/{process}/clear_refs"), "5").context("to forget the peak of memory")
}

fn status(process: &str, field: &str) -> anyhow::Result<u64> {
    let status =
        std::fs::read_to_string(format!("/proc/{process}/status")).context("memory is measured on Linux")?;
    kib_of(&status, field).map(|kib| kib * 1024).with_context(|| format!("the kernel does not say '{field}'"))
}

/// Returns a field's value from lines of the form `FIELD VALUE kB`.
fn kib_of(status: &str, field: &str) -> Option<u64> {
    let value = status.lines().find_map(|line| line.strip_prefix(field))?;
    value.trim().strip_suffix(" kB")?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernels_page_is_read() {
        let status = "Name:\tfigures\nVmHWM:\t    6144 kB\nVmRSS:\t     512 kB\nThreads:\t1\n";
        assert_eq!((kib_of(status, "VmHWM:"), kib_of(status, "VmRSS:")), (Some(6144), Some(512)));
        assert_eq!((kib_of(status, "Threads:"), kib_of(status, "VmSwap:")), (None, None));
    }

    #[test]
    fn a_peak_is_forgotten() {
        let held = vec![1_u8; 64 << 20];
        std::hint::black_box(&held);
        let peak = peak_bytes().unwrap();
        drop(held);
        forget_peak().unwrap();
        assert!(peak_bytes().unwrap() < peak && resident_bytes().unwrap() > 0);
    }
}
