//! Whether an inventory covers the whole prefix that is imported. If it did not, the import would remove the other objects from its destination.
//!
//! An inventory can be filtered by a prefix, which its manifest does not name. All of its keys begin with that filter. So an object that
//! does not begin like them must be newer than the inventory.

use braid_boxed::boxed;
use braid_catalog::{ImportStore, Importable};
use braid_types::{Result, Time};

use super::fragment::Fragment;
use super::path_interval::Mapping;

/// Returns the address of an object that an inventory without a filter would have had. `found` are all of its objects in the source.
///
/// It lists from the start of the source and from its last object on, and reads further pages only while they have newer objects.
#[boxed]
pub(super) async fn find_omitted(
    store: &dyn ImportStore,
    mapping: &Mapping,
    found: &[Fragment],
    created: Option<Time>,
) -> Result<Option<String>> {
    let first = found.iter().filter_map(|fragment| mapping.address(&fragment.first)).min();
    let last = found.iter().filter_map(|fragment| mapping.address(&fragment.last)).max();
    let shared = first.as_deref().zip(last.as_deref()).map(|(first, last)| shared_beginning(first, last));
    if shared == Some(mapping.uri.as_str()) {
        return Ok(None);
    }
    let is_covered = |object: &Importable| shared.is_some_and(|shared| object.address.starts_with(shared));
    let is_omitted = |object: &&Importable| {
        let is_newer = created.is_some_and(|created| object.mtime >= created);
        !(is_newer || is_covered(object) || mapping.is_marker(&object.address))
    };
    let mut after: Option<String> = None;
    let mut skip_to = last.clone();
    loop {
        let mut page = store.list(&mapping.uri, after.as_deref()).await?;
        if let Some(omitted) = page.iter().find(is_omitted) {
            return Ok(Some(omitted.address.clone()));
        }
        let Some(end) = page.pop() else { return Ok(None) };
        after = skip_to.take_if(|last| is_covered(&end) && end.address < *last).or(Some(end.address));
    }
}

fn shared_beginning<'a>(left: &'a str, right: &str) -> &'a str {
    let equal = left.chars().zip(right.chars()).take_while(|(left, right)| left == right);
    &left[..equal.map(|(character, _)| character.len_utf8()).sum()]
}
