//! How the memory of a process is divided among the things that its mounts keep.

use braid_types::{Code, Error, Result};

const MIB: u64 = 1 << 20;
/// The smallest budget.
const LEAST_BYTES: u64 = 128 * MIB;
/// Memory of the program and its threads.
const PROGRAM_BYTES: u64 = 48 * MIB;
/// `fuser` has a buffer of this size for the kernel's requests to each mount.
const MOUNT_BYTES: u64 = 16 * MIB;

/// The shares of a budget, in bytes. Each is for all mounts together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MemoryShares {
    /// Blocks and listings on their way from the server or the store, and blocks on their way to the disk.
    pub(crate) transfers: u64,
    /// The blocks that were fetched last.
    pub(crate) blocks: u64,
    /// Pages of directories, and entries that were asked for alone.
    pub(crate) listings: u64,
    /// The positions and checksums of the blocks on the disk.
    pub(crate) disk_index: u64,
    /// The files and directories that the kernel knows.
    pub(crate) inodes: u64,
}

impl MemoryShares {
    /// Divides `budget` for a process with at most `max_mounts` mounts.
    pub(crate) fn divide(budget: u64, max_mounts: u32) -> Result<Self> {
        let mounts = u64::from(max_mounts);
        let least = LEAST_BYTES.max(2 * mounts * MOUNT_BYTES);
        if budget < least {
            let needs =
                if mounts == 1 { "a mount needs".to_owned() } else { format!("{mounts} mounts need") };
            let (least, budget) = (least / MIB, budget / MIB);
            let message = format!(
                "{needs} {least} MiB of memory, but there are {budget}: raise the container's limit or --memory-budget"
            );
            return Err(Error::new(Code::InvalidArgument, "memory", message));
        }
        // The shares count the bytes in use. The last third is for idle connections, and for the allocator, which returns memory late.
        let usable = (budget - PROGRAM_BYTES - mounts * MOUNT_BYTES) / 3 * 2;
        // More than this would not make a mount faster.
        let share = |percent: u64, for_each_mount: u64| (usable / 100 * percent).min(mounts * for_each_mount);
        let (transfers, blocks, listings) =
            (share(30, 256 * MIB), share(15, 128 * MIB), share(20, 256 * MIB));
        let disk_index = usable / 10;
        let inodes = usable - transfers - blocks - listings - disk_index;
        Ok(Self { transfers, blocks, listings, disk_index, inodes })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blocks::{BLOCK_BYTES, estimate_transfer_bytes};
    use crate::walk::FETCHED_BYTES;

    #[test]
    fn full_shares_leave_room_for_the_program_and_each_has_room_for_a_block() {
        for (mebibytes, mounts) in [(128, 1), (256, 8), (1024, 1), (1024, 32), (1 << 20, 128)] {
            let shares = MemoryShares::divide(mebibytes * MIB, mounts).unwrap();
            let counted =
                shares.transfers + shares.blocks + shares.listings + shares.disk_index + shares.inodes;
            assert!(PROGRAM_BYTES + u64::from(mounts) * MOUNT_BYTES + counted / 2 * 3 <= mebibytes * MIB);
            assert!(shares.transfers / 5 * 4 >= estimate_transfer_bytes(BLOCK_BYTES), "{mebibytes}");
            assert!(shares.blocks >= BLOCK_BYTES, "{mebibytes}");
            assert!(shares.listings >= 4 * FETCHED_BYTES, "{mebibytes}");
        }
    }

    #[test]
    fn one_mount_on_a_large_machine_keeps_little_data_in_memory() {
        let shares = MemoryShares::divide(512 << 30, 1).unwrap();
        assert_eq!(
            [shares.transfers, shares.blocks, shares.listings].map(|bytes| bytes / MIB),
            [256, 128, 256]
        );
    }

    #[test]
    fn a_budget_without_room_for_its_mounts_is_refused() {
        let refusal = |mebibytes: u64, mounts| MemoryShares::divide(mebibytes * MIB, mounts).unwrap_err();
        assert!(refusal(127, 1).message().starts_with("a mount needs 128 MiB of memory, but there are 127"));
        assert!(refusal(512, 17).message().starts_with("17 mounts need 544 MiB"));
    }
}
