//! Process statistics from the kernel.

use std::str::FromStr;
use std::time::Duration;

use anyhow::Context;
use tokio::time::{Instant, sleep};

/// Processes are idle if they use at most a tenth of a core for this long.
const IDLE: Duration = Duration::from_millis(200);
/// Maximum wait for idle processes.
const IDLE_WAIT: Duration = Duration::from_secs(5);

/// `NAME=PID`: a target's process on this machine. A target may have several.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ProcessFlag {
    pub(crate) target: String,
    pub(crate) id: u32,
}

impl FromStr for ProcessFlag {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parts = text.split_once('=').and_then(|(target, id)| Some((target, id.parse().ok()?)));
        match parts {
            Some((target, id)) if !target.is_empty() && id > 0 => Ok(Self { target: target.to_owned(), id }),
            _ => Err("expected NAME=PID, where NAME is the target's name"),
        }
    }
}

/// Returns the CPU time that a process has used.
///
/// # Errors
/// If the process does not exist or the system is not Linux.
pub fn processor_time(id: u32) -> anyhow::Result<Duration> {
    let page = read(id, "stat")?;
    let ticks = ticks(&page)
        .with_context(|| format!("cannot parse the kernel's statistics '{page}' for process {id}"))?;
    Ok(Duration::from_secs(ticks) / u32::try_from(rustix::param::clock_ticks_per_second())?)
}

/// Waits for the end of background work, so that it does not slow down the next turn. `used` returns the CPU time so far.
pub(crate) async fn wait_until_idle(used: impl Fn() -> anyhow::Result<Duration>) -> anyhow::Result<()> {
    let deadline = Instant::now() + IDLE_WAIT;
    while Instant::now() < deadline {
        let before = used()?;
        sleep(IDLE).await;
        if used()?.saturating_sub(before) <= IDLE / 10 {
            break;
        }
    }
    Ok(())
}

/// Returns the resident memory of a process, in bytes.
pub(crate) fn resident_bytes(id: u32) -> anyhow::Result<u64> {
    let page = read(id, "status")?;
    resident(&page).with_context(|| format!("the kernel does not report the memory use of process {id}"))
}

fn read(id: u32, page: &str) -> anyhow::Result<String> {
    std::fs::read_to_string(format!("/proc/{id}/{page}")).with_context(|| format!("process {id}"))
}

/// Parses the clock ticks spent in user and kernel mode.
fn ticks(page: &str) -> Option<u64> {
    // The process name before these fields may contain spaces.
    let fields = page.rsplit_once(')')?.1.split_whitespace().skip(11).take(2);
    fields.map(|field| field.parse::<u64>().ok()).sum()
}

fn resident(page: &str) -> Option<u64> {
    let value = page.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    Some(value.trim().strip_suffix(" kB")?.parse::<u64>().ok()? * 1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_wait_ends_with_the_background_work_or_at_its_limit() {
        let second = Duration::from_secs(1);
        for (busy, expected) in [(Duration::ZERO, IDLE), (second, second + IDLE), (60 * second, IDLE_WAIT)] {
            let begun = Instant::now();
            wait_until_idle(|| Ok(begun.elapsed().min(busy))).await.unwrap();
            assert_eq!(begun.elapsed(), expected, "busy for {busy:?}");
        }
    }

    #[test]
    fn the_kernels_pages_are_read() {
        let page = "7 (a) b) S 1 7 7 0 -1 4194560 100 0 0 0 250 50 0 0 20 0 9 0 100 1000 300";
        assert_eq!((ticks(page), ticks("7 (a) S 1")), (Some(300), Some(0)));
        assert_eq!(resident("Name:\ta\nVmRSS:\t     512 kB\n"), Some(512 << 10));
        assert_eq!(resident("Name:\ta\n"), None);
    }

    #[test]
    fn this_process_computes_and_has_memory() {
        let id = std::process::id();
        assert!(processor_time(id).is_ok() && resident_bytes(id).unwrap() > 1 << 20);
        assert!(processor_time(u32::MAX).unwrap_err().to_string().contains("process 4294967295"));
    }

    #[test]
    fn flags_of_another_form_are_refused() {
        assert_eq!("a=7".parse(), Ok(ProcessFlag { target: "a".into(), id: 7 }));
        for text in ["", "7", "a=", "a=b", "=7", "a=0", "a=-1"] {
            assert!(text.parse::<ProcessFlag>().is_err(), "{text}");
        }
    }
}
