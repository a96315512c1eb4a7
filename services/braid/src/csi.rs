//! `braid csi`: the driver that mounts commits for the pods of one machine.

use std::path::PathBuf;
use std::sync::Arc;

use braid_cli::{Environment, GlobalOptions};
use braid_csi::{Driver, DriverConfig};
use braid_mount::MountLimits;
use braid_resources::system_memory::find_default_budget;
use braid_types::{SystemClock, SystemRandom};
use clap::{Args, value_parser};

use crate::{logging, shutdown, values};

/// Unless the operator chooses, the machine may have one volume for each such part of the memory budget, up to a limit.
const BUDGET_PER_VOLUME: u64 = 64 << 20;
const MAX_DEFAULT_VOLUMES: u64 = 128;

/// Starts the CSI driver of a machine in Kubernetes, which gives its pods read-only mounts.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  braid csi --node worker-1 --cache-dir /var/cache/braid --endpoint https://braid-metadata.braid.svc:8001

The chart braid-csi runs it on each machine. It needs root and /dev/fuse, and takes no credentials: each pod signs in with its
service account or a secret.")]
pub struct CsiDriver {
    /// Name of this machine in the cluster
    #[arg(long, value_name = "NAME")]
    node: String,

    /// Name by which pods ask for the driver
    #[arg(long, value_name = "NAME", default_value = "csi.braid", value_parser = parse_driver_name)]
    driver_name: String,

    /// The kubelet's folder, at the same path as on the machine
    #[arg(long, value_name = "DIR", default_value = "/var/lib/kubelet")]
    kubelet_dir: PathBuf,

    /// Audience of the service accounts' tokens, as the CSIDriver requests it
    #[arg(long, value_name = "NAME", default_value = "braid", allow_hyphen_values = true)]
    audience: String,

    /// Folder for the cache, which ends with the driver
    #[arg(long, value_name = "DIR")]
    cache_dir: PathBuf,

    /// The most that the cache takes of the disk, for all volumes together
    #[arg(long, value_name = "SIZE", default_value = "10GiB", value_parser = values::size::<u64>)]
    cache_size: u64,

    /// Memory for all volumes together [default: the container's limit, or else the machine's memory]
    #[arg(long, value_name = "SIZE", value_parser = values::size::<u64>)]
    memory_budget: Option<u64>,

    /// The most volumes on this machine; each needs 32 MiB of the memory budget [default: one for each 64 MiB, up to 128]
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..))]
    max_volumes: Option<u32>,

    /// Read from workers that cache data; from the object store where none does, or one fails
    #[arg(long)]
    cached: bool,

    /// Zone of this machine: workers there are preferred
    #[arg(long, value_name = "ZONE", requires = "cached")]
    zone: Option<String>,
}

/// The name is part of two paths, so only what Kubernetes accepts gets that far.
fn parse_driver_name(text: &str) -> Result<String, &'static str> {
    let is_plain = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit();
    let is_label = |label: &str| {
        label.starts_with(is_plain)
            && label.ends_with(is_plain)
            && label.chars().all(|letter| is_plain(letter) || letter == '-')
    };
    if text.len() <= 63 && text.split('.').all(is_label) {
        Ok(text.to_owned())
    } else {
        Err("it must be a domain name in lower case, of at most 63 characters")
    }
}

impl CsiDriver {
    /// Serves until shutdown.
    pub(crate) async fn run(self, options: &GlobalOptions) -> anyhow::Result<()> {
        logging::start("braid-csi", "info,fuser=error");
        // With huge pages, the allocator holds memory that the budget does not count. If the kernel refuses, the driver still works.
        #[cfg(target_os = "linux")]
        let _ = rustix::thread::disable_transparent_huge_pages(true);
        let memory_bytes = self.memory_budget.unwrap_or_else(find_default_budget);
        let fitting = (memory_bytes / BUDGET_PER_VOLUME).clamp(1, MAX_DEFAULT_VOLUMES) as u32;
        let max_mounts = self.max_volumes.unwrap_or(fitting);
        let signal = shutdown::watch()?;
        let driver = Driver::start(DriverConfig {
            name: self.driver_name,
            node: self.node,
            kubelet_folder: self.kubelet_dir,
            audience: self.audience,
            client: braid_cli::configured(options, &Environment::of_process())?,
            prefers_cache: self.cached,
            zone: self.zone,
            limits: MountLimits {
                memory_bytes,
                cache_folder: self.cache_dir,
                cache_bytes: self.cache_size,
                max_mounts,
            },
            random: Arc::new(SystemRandom),
            clock: Arc::new(SystemClock),
        })?;
        tracing::info!(socket = %driver.socket().display(), memory_bytes, max_volumes = max_mounts, "the driver is up");
        Ok(driver.serve(Box::pin(signal)).await?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drivers_name_cannot_leave_its_folder() {
        assert!(["csi.braid", "lake-2.example.com"].iter().all(|name| parse_driver_name(name).is_ok()));
        assert!(
            ["", "..", "a/b", "Braid", "-a", &"a".repeat(64)]
                .iter()
                .all(|name| parse_driver_name(name).is_err())
        );
    }
}
