//! Limits of CPU time and memory that the kernel enforces on a process. They need root.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context;

const ROOT: &str = "/sys/fs/cgroup";
/// The kernel's default period of a CPU quota, in microseconds.
const PERIOD: u64 = 100_000;

/// The cgroups of one process, version 1 or 2.
pub(super) struct Limits {
    process: u32,
    groups: Vec<PathBuf>,
}

impl Limits {
    pub(super) fn of(process: u32) -> Self {
        Self { process, groups: Vec::new() }
    }

    pub(super) fn cpu(&mut self, percent: u64) -> anyhow::Result<()> {
        self.set("cpu", "cpu.cfs_quota_us", PERIOD * percent / 100)
    }

    /// Has the process killed if it takes more.
    pub(super) fn memory(&mut self, bytes: u64) -> anyhow::Result<()> {
        self.set("memory", "memory.limit_in_bytes", bytes)
    }

    fn set(&mut self, controller: &str, file_of_v1: &str, limit: u64) -> anyhow::Result<()> {
        let own = fs::read_to_string("/proc/self/cgroup")?;
        let mut groups = own.lines().filter_map(|line| line.split_once(':')?.1.split_once(":/"));
        let (parent, file) = match groups.find(|(names, _)| names.split(',').any(|name| name == controller)) {
            Some((_, path)) => (Path::new(ROOT).join(controller).join(path), file_of_v1.to_owned()),
            None => (PathBuf::from(ROOT), format!("{controller}.max")),
        };
        let group = parent.join(format!("braid-benches-{}", self.process));
        fs::create_dir_all(&group)
            .with_context(|| format!("limits need write access to {}", parent.display()))?;
        self.groups.push(group.clone());
        fs::write(group.join(file), limit.to_string())?;
        Ok(fs::write(group.join("cgroup.procs"), self.process.to_string())?)
    }
}

impl Drop for Limits {
    fn drop(&mut self) {
        for group in &self.groups {
            // Only an empty group can be removed. The process may have ended already.
            let _ = fs::write(group.with_file_name("cgroup.procs"), self.process.to_string());
            let _ = fs::remove_dir(group);
        }
    }
}
