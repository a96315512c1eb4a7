//! Rendezvous hashing of files and background tasks to workers. When a worker joins or leaves, only its own
//! share moves.

use braid_tree::FileId;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// Number of workers that may cache a file. The second serves reads while the first is unavailable, and
/// shares the reads of a hot file.
pub(crate) const OWNERS: usize = 2;

/// Workers by the hashes of their names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Ring(Vec<u64>);

impl Ring {
    pub(crate) fn new<'a>(names: impl IntoIterator<Item = &'a str>) -> Self {
        Self(names.into_iter().map(|name| xxh3_64(name.as_bytes())).collect())
    }

    /// Returns the indexes of a file's owners in the list of names, primary owner first.
    pub(crate) fn owners(&self, file: FileId) -> impl Iterator<Item = usize> + use<> {
        self.owners_of(file.as_bytes())
    }

    /// The same for any key.
    pub(crate) fn owners_of(&self, id: &[u8]) -> impl Iterator<Item = usize> + use<> {
        let mut best: [Option<(u64, usize)>; OWNERS] = [None; OWNERS];
        for (place, &name) in self.0.iter().enumerate() {
            let mut found = Some((xxh3_64_with_seed(id, name), place));
            for owner in &mut best {
                if found > *owner {
                    std::mem::swap(owner, &mut found);
                }
            }
        }
        best.into_iter().flatten().map(|(_, place)| place)
    }
}

/// Returns the worker that owns the named background task, or `None` if there are no workers. The owner tries
/// to acquire the task's lease; only the lease grants the right to act.
pub(crate) fn task_owner<'a>(workers: impl IntoIterator<Item = &'a str>, task: &str) -> Option<&'a str> {
    let names: Vec<&str> = workers.into_iter().collect();
    Ring::new(names.iter().copied()).owners_of(task.as_bytes()).next().map(|place| names[place])
}

#[cfg(test)]
mod tests {
    use braid_types::RangeId;

    use super::*;

    const FILES: u32 = 20_000;

    fn files() -> impl Iterator<Item = FileId> {
        (0..FILES).map(|number| {
            let mut id = [7; 32];
            id[..4].copy_from_slice(&number.to_be_bytes());
            RangeId::from_bytes(id).into()
        })
    }

    fn names(count: usize) -> Vec<String> {
        (0..count).map(|number| format!("worker-{number}:8001")).collect()
    }

    fn ring(count: usize) -> Ring {
        Ring::new(names(count).iter().map(String::as_str))
    }

    #[test]
    fn a_fourth_worker_takes_its_share_and_moves_nothing_else() {
        let (three, four) = (ring(3), ring(4));
        let first = |ring: &Ring, file| ring.owners(file).next().unwrap();
        let moved: Vec<FileId> = files().filter(|file| first(&three, *file) != first(&four, *file)).collect();
        assert!(moved.iter().all(|file| first(&four, *file) == 3), "only to the new one");
        let share = moved.len() as f64 / f64::from(FILES);
        assert!((0.20..=0.30).contains(&share), "{share}");
    }

    #[test]
    fn the_second_owner_takes_over_what_the_first_leaves() {
        let ring = ring(3);
        let without_first: Vec<Ring> = (0..3)
            .map(|gone| {
                let names = names(3);
                Ring::new(
                    names.iter().enumerate().filter(|(place, _)| *place != gone).map(|(_, name)| &**name),
                )
            })
            .collect();
        for file in files().take(1_000) {
            let owners: Vec<usize> = ring.owners(file).collect();
            assert_eq!(owners.len(), OWNERS);
            let left = without_first[owners[0]].owners(file).next().unwrap();
            // The indexes after the removed worker have shifted down.
            assert_eq!(left + usize::from(left >= owners[0]), owners[1]);
        }
    }

    #[test]
    fn few_workers_are_few_owners() {
        let file = files().next().unwrap();
        assert_eq!(ring(0).owners(file).count(), 0);
        assert_eq!(ring(1).owners(file).collect::<Vec<_>>(), [0]);
    }

    #[test]
    fn a_task_moves_only_when_its_worker_goes() {
        let names = names(3);
        let all = || names.iter().map(String::as_str);
        assert_eq!(task_owner([], "clean-up"), None);
        let mut owners = std::collections::BTreeSet::new();
        for task in (0..100).map(|number| format!("task {number}")) {
            let owner = task_owner(all(), &task).unwrap();
            owners.insert(owner);
            let other = all().find(|name| *name != owner).unwrap();
            assert_eq!(task_owner(all().rev().filter(|name| *name != other), &task), Some(owner));
        }
        assert_eq!(owners.len(), 3, "all have some");
    }
}
