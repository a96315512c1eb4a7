//! All objects of a folder at one moment, for what is done to them together.

use braid_metadata::Service;
use braid_types::erasure::Tombstone;
use braid_types::{PathPrefix, RefExpression, Result};
use braid_wire::{ListItem, Object, StreamObjects};
use futures::TryStreamExt;

use crate::visit::Visit;

/// A path, and what identifies its data.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Listed {
    pub(crate) path: String,
    pub(crate) size: u64,
    pub(crate) checksum: String,
    /// Set if the listing has shown that its data was erased.
    pub(crate) tombstone: Option<Tombstone>,
}

impl Listed {
    pub(crate) fn has_data_of(&self, object: &Object) -> bool {
        self.size == object.entry.size && self.checksum == object.entry.checksum
    }
}

/// Returns the objects below a folder, from one snapshot; `None` if there are more than `most`.
pub(crate) async fn objects_below(
    visit: &Visit,
    reference: &RefExpression,
    folder: &str,
    most: usize,
) -> Result<Option<Vec<Listed>>> {
    let asked = StreamObjects {
        repository: visit.repository().clone(),
        reference: reference.clone(),
        prefix: PathPrefix::new(folder)?,
        delimiter: None,
        after: None,
    };
    let mut batches = visit.call(Service::stream_objects, asked).await?;
    let mut objects = Vec::new();
    while let Some(batch) = batches.try_next().await? {
        for item in Vec::<ListItem>::try_from(batch)? {
            if let ListItem::Object(Object { path, entry, .. }) = item {
                let tombstone = Tombstone::of_address(&entry.address);
                objects.push(Listed {
                    path: path.into(),
                    size: entry.size,
                    checksum: entry.checksum,
                    tombstone,
                });
            }
        }
        if objects.len() > most {
            return Ok(None);
        }
    }
    Ok(Some(objects))
}
