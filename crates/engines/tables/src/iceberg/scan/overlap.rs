//! The data files that give the same rows in two versions. Both versions get the same answer, so they leave out the same files.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher, RandomState};

use braid_types::Result;

use super::reading::Version;
use super::scope::{self, Scope};
use super::too_many;
use crate::iceberg::manifest::Numbers;
use crate::iceberg::manifest_list::Listed;

/// The most entries of the other version that are kept. Their table then takes 42 MiB.
const ENTRIES: usize = 1_500_000;

/// What another version has too. By default, that is nothing.
#[derive(Default)]
pub(super) struct Overlap<'a> {
    /// The manifests that both versions list equally often.
    manifests: HashSet<&'a Listed>,
    /// How often the other version has an entry in its other manifests, by a hash of 128 bits.
    entries: HashMap<[u32; 4], u32>,
    hashers: [RandomState; 2],
    /// The scopes of the deletes in manifests that are not shared, each with its reach, and the highest of those.
    changed_deletes: HashMap<Scope, i64>,
    reach: Option<i64>,
}

impl<'a> Overlap<'a> {
    pub(super) async fn find(
        version: &'a Version<'_>,
        other: &Version<'_>,
        most_files: usize,
    ) -> Result<Self> {
        let mut overlap = Self { manifests: shared(&version.list, &other.list), ..Self::default() };
        for side in [version, other] {
            overlap.add_changed_deletes(side, most_files).await?;
        }
        if version.list.iter().any(|listed| listed.content == 0 && !overlap.is_shared(listed)) {
            overlap.add_entries(other, most_files).await?;
        }
        Ok(overlap)
    }

    pub(super) fn is_shared(&self, listed: &Listed) -> bool {
        self.manifests.contains(listed)
    }

    /// Returns whether all files of a manifest give the same rows in both versions, so that it need not be read.
    pub(super) fn covers(&self, listed: &Listed) -> bool {
        self.is_shared(listed) && self.reach.is_none_or(|reach| reach < listed.min_sequence_number)
    }

    /// Returns whether both versions apply the same deletes to a data file in these scopes.
    pub(super) fn has_same_deletes(&self, scopes: &[Scope; 3], numbers: Numbers) -> bool {
        scopes
            .iter()
            .filter_map(|scope| self.changed_deletes.get(scope))
            .all(|reach| *reach < numbers.sequence)
    }

    /// Returns whether the other version has the file of these scopes in a manifest of its own. Each entry answers once.
    pub(super) fn take_entry(&mut self, scopes: &[Scope; 3], numbers: Numbers) -> bool {
        let key = self.key(scopes, numbers);
        self.entries.get_mut(&key).filter(|count| **count > 0).map(|count| *count -= 1).is_some()
    }

    fn key(&self, scopes: &[Scope; 3], numbers: Numbers) -> [u32; 4] {
        let [first, second] =
            self.hashers.each_ref().map(|hasher| hasher.hash_one((scopes, numbers.sequence)));
        [first, first >> 32, second, second >> 32].map(|word| word as u32)
    }

    async fn add_changed_deletes(&mut self, side: &Version<'_>, most_files: usize) -> Result<()> {
        let own: Vec<_> =
            side.list.iter().filter(|listed| listed.content != 0 && !self.is_shared(listed)).collect();
        side.read(&own, &mut |manifest, listed| {
            for found in manifest.numbered(listed) {
                let (file, numbers) = found?;
                let reach = scope::reach(&file, numbers);
                let scope = Scope::of_deletes(side.table, manifest, listed, &file);
                self.changed_deletes
                    .entry(scope)
                    .and_modify(|known| *known = reach.max(*known))
                    .or_insert(reach);
                self.reach = self.reach.max(Some(reach));
                if self.changed_deletes.len() > most_files {
                    return Err(too_many(most_files));
                }
            }
            Ok(())
        })
        .await
    }

    async fn add_entries(&mut self, other: &Version<'_>, most_files: usize) -> Result<()> {
        let own: Vec<_> =
            other.list.iter().filter(|listed| listed.content == 0 && !self.is_shared(listed)).collect();
        other
            .read(&own, &mut |manifest, listed| {
                for found in manifest.numbered(listed) {
                    let (file, numbers) = found?;
                    let key = self.key(&Scope::around(manifest, listed, &file), numbers);
                    *self.entries.entry(key).or_default() += 1;
                    if self.entries.len() > ENTRIES {
                        return Err(too_many(most_files));
                    }
                }
                Ok(())
            })
            .await
    }
}

fn shared<'a>(list: &'a [Listed], other: &[Listed]) -> HashSet<&'a Listed> {
    let mut surplus = HashMap::<_, i64>::new();
    for (side, step) in [(list, 1), (other, -1)] {
        side.iter().for_each(|listed| *surplus.entry(listed).or_default() += step);
    }
    list.iter().filter(|listed| surplus[listed] == 0).collect()
}
