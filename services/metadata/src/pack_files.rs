//! A repository's packs in its storage namespace.

use std::ops::Range;
use std::sync::Arc;

use async_trait::async_trait;
use braid_catalog::PackStore;
use braid_objects::{MAX_PAGE, ObjectError, ObjectStore, PutOptions};
use braid_types::Result;
use bytes::Bytes;

use crate::store_error::store_error;

/// The folder of packs in a namespace.
pub(crate) const PACKS: &str = "_braid/packs/";

/// The packs in the store of one namespace.
pub(crate) struct PackFiles(pub(crate) Arc<dyn ObjectStore>);

fn key(name: &str) -> String {
    format!("{PACKS}{name}")
}

#[async_trait]
impl PackStore for PackFiles {
    async fn read(&self, name: &str, span: Range<u64>) -> Result<Bytes> {
        match self.0.get(&key(name), Some(span.into())).await {
            Err(
                ObjectError::NotFound { .. } | ObjectError::InvalidRange { .. } | ObjectError::Damaged { .. },
            ) => Ok(Bytes::new()),
            read => read.map_err(|error| store_error(&error, name)),
        }
    }

    async fn write(&self, name: &str, content: Bytes) -> Result<()> {
        self.0
            .put(&key(name), content, PutOptions::default())
            .await
            .map(drop)
            .map_err(|error| store_error(&error, name))
    }

    async fn list(&self) -> Result<Vec<String>> {
        let (mut names, mut after) = (Vec::new(), None);
        loop {
            let page = self.0.list(PACKS, after.as_deref(), MAX_PAGE).await;
            let page = page.map_err(|error| store_error(&error, PACKS))?;
            names
                .extend(page.items.iter().filter_map(|file| file.key.strip_prefix(PACKS)).map(str::to_owned));
            after = page.next;
            if after.is_none() {
                return Ok(names);
            }
        }
    }

    async fn delete(&self, name: &str) -> Result<()> {
        self.0.delete(&key(name)).await.map_err(|error| store_error(&error, name))
    }
}
