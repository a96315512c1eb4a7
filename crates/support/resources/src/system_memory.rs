//! What Linux says about the memory that this process may use.

use std::path::Path;

/// Returns the text of a file, if it can be read.
type Read<'a> = &'a dyn Fn(&Path) -> Option<String>;

/// A line of `/proc/self/mountinfo`.
struct Mount<'a> {
    /// The folder of the file system that is mounted.
    root: &'a str,
    point: &'a str,
    kind: &'a str,
    options: &'a str,
}

impl<'a> Mount<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let (place, system) = line.split_once(" - ")?;
        let (mut place, mut system) = (place.split(' '), system.split(' '));
        Some(Self {
            root: place.nth(3)?,
            point: place.next()?,
            kind: system.next()?,
            options: system.nth(1)?,
        })
    }

    /// Returns the lowest limit of this process's cgroup and its ancestors. `groups` is `/proc/self/cgroup`.
    fn cgroup_limit(&self, groups: &str, read: Read<'_>) -> Option<u64> {
        let has = |list: &str, name: &str| list.split(',').any(|item| item == name);
        let (controller, files): (&str, &[&str]) = match self.kind {
            "cgroup2" => ("", &["memory.max", "memory.high"]),
            "cgroup" if has(self.options, "memory") => ("memory", &["memory.limit_in_bytes"]),
            _ => return None,
        };
        let mut groups = groups.lines().filter_map(|line| line.split_once(':')?.1.split_once(':'));
        let (_, group) = groups.find(|(controllers, _)| has(controllers, controller))?;
        // A container may see its own group at the mount point under another name.
        let group = Path::new(group).strip_prefix(self.root).unwrap_or(Path::new(""));
        let folders = group.ancestors().map(|group| Path::new(self.point).join(group));
        let paths = folders.flat_map(|folder| files.iter().map(move |file| folder.join(file)));
        paths.filter_map(|path| read(&path)?.trim().parse::<u64>().ok()).min()
    }
}

/// Returns the container's limit, or else the machine's memory, in bytes. A system that tells neither is taken to have 8 GiB.
pub fn find_default_budget() -> u64 {
    find_memory_limit().unwrap_or(8 << 30)
}

/// Returns the lowest of the limits of cgroups (v1 and v2) and the machine's memory, in bytes.
pub fn find_memory_limit() -> Option<u64> {
    memory_limit(&read_file)
}

/// Returns whether files in `folder`, a canonical path, take memory instead of disk space.
pub fn is_folder_in_memory(folder: &Path) -> bool {
    is_in_memory(folder, &read_file)
}

fn read_file(path: &Path) -> Option<String> {
    std::fs::read(path).ok().map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

fn memory_limit(read: Read<'_>) -> Option<u64> {
    let [mounts, groups, machine] = ["/proc/self/mountinfo", "/proc/self/cgroup", "/proc/meminfo"]
        .map(|path| read(Path::new(path)).unwrap_or_default());
    let kibibytes = machine
        .lines()
        .find_map(|line| line.strip_prefix("MemTotal:")?.strip_suffix("kB")?.trim().parse::<u64>().ok());
    let limits = mounts.lines().filter_map(|line| Mount::parse(line)?.cgroup_limit(&groups, read));
    limits.chain(kibibytes.map(|kibibytes| kibibytes << 10)).min()
}

fn is_in_memory(folder: &Path, read: Read<'_>) -> bool {
    let mounts = read(Path::new("/proc/self/mountinfo")).unwrap_or_default();
    let above = mounts.lines().filter_map(Mount::parse).filter(|mount| folder.starts_with(mount.point));
    above.max_by_key(|mount| mount.point.len()).is_some_and(|mount| ["tmpfs", "ramfs"].contains(&mount.kind))
}

#[cfg(test)]
mod tests {
    use super::*;

    const V2: &str = "30 20 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw,nsdelegate";

    fn limit(mounts: &str, groups: &str, files: &[(&str, &str)]) -> Option<u64> {
        let system = [
            ("/proc/self/mountinfo", mounts),
            ("/proc/self/cgroup", groups),
            ("/proc/meminfo", "MemTotal:   8 kB\n"),
        ];
        memory_limit(&|path| {
            system
                .iter()
                .chain(files)
                .find(|(name, _)| Path::new(name) == path)
                .map(|(_, text)| (*text).to_owned())
        })
    }

    #[test]
    fn the_lowest_limit_of_cgroup_v2_counts() {
        assert_eq!(limit(V2, "0::/\n", &[("/cg/memory.max", "500\n")]), Some(500));
        let nested = [
            ("/cg/pod/app/memory.max", "max\n"),
            ("/cg/pod/memory.max", "700\n"),
            ("/cg/other/memory.max", "1\n"),
        ];
        assert_eq!(limit(V2, "0::/pod/app\n", &nested), Some(700));
        assert_eq!(
            limit(V2, "0::/\n", &[("/cg/memory.max", "500\n"), ("/cg/memory.high", "400\n")]),
            Some(400)
        );
    }

    #[test]
    fn cgroup_v1_is_found_on_a_host_and_in_a_container() {
        let groups = "5:cpu:/\n4:memory:/docker/a\n0::/\n";
        let host = format!("{V2}\n31 20 0:27 / /m rw - cgroup cgroup rw,memory");
        assert_eq!(limit(&host, groups, &[("/m/docker/a/memory.limit_in_bytes", "600\n")]), Some(600));
        let container = "31 20 0:27 /docker/a /m ro - cgroup cgroup rw,memory";
        assert_eq!(limit(container, groups, &[("/m/memory.limit_in_bytes", "600\n")]), Some(600));
        assert_eq!(
            limit(container, groups, &[("/m/memory.limit_in_bytes", "9223372036854771712\n")]),
            Some(8192)
        );
    }

    #[test]
    fn without_a_limit_it_is_the_memory_of_the_machine() {
        assert_eq!(limit(V2, "0::/\n", &[("/cg/memory.max", "max\n")]), Some(8192));
        assert_eq!(memory_limit(&|_| None), None);
    }

    #[test]
    fn the_innermost_mount_decides_whether_a_folder_is_in_memory() {
        let mounts = "1 0 8:1 / / rw - ext4 sda rw\n2 1 0:2 / /tmp rw - tmpfs none rw\n3 2 8:2 / /tmp/disk rw - xfs sdb rw";
        let found = ["/tmp/a", "/tmp/disk", "/tmpx"]
            .map(|folder| is_in_memory(Path::new(folder), &|_| Some(mounts.to_owned())));
        assert_eq!(found, [true, false, false]);
    }
}
