//! Recording where copied bytes come from, so that the erasure of a source finds its copies.
//!
//! A copy is recorded first, and its sources are checked after that. So either an erasure sees the record, or the copy fails.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::{Object, get_repository, note_copies};
use braid_types::erasure::DataRef;
use braid_types::{RepositoryName, Result};

use super::ObjectData;
use crate::service::Service;

/// The objects from which a copy takes bytes.
pub struct CopySources(Vec<Object>);

impl CopySources {
    /// Fails if one of them is known to be erased. Empty objects are left out.
    pub fn new<'a>(sources: impl IntoIterator<Item = &'a ObjectData>) -> Result<Self> {
        let mut objects = Vec::new();
        for source in sources.into_iter().filter(|source| source.object.entry.size > 0) {
            source.refuse_erased()?;
            let braid_wire::Object { path, entry, .. } = source.object.clone();
            objects.push(Object { path, entry, namespace: Arc::clone(&source.namespace) });
        }
        Ok(Self(objects))
    }

    /// Records that `target` has their bytes, and then checks them. The target gets the namespace of `repository`.
    #[boxed]
    pub(crate) async fn note(
        &self,
        service: &Service,
        repository: &RepositoryName,
        target: DataRef<'_>,
    ) -> Result<()> {
        if self.0.is_empty() {
            return Ok(());
        }
        let namespace = get_repository(&service.catalog, repository).await?.storage_namespace;
        let sources: Vec<_> = self.0.iter().map(data_of).collect();
        note_copies(&service.catalog, &sources, DataRef { namespace: &namespace, ..target }).await?;
        self.check(service).await
    }

    /// Fails if one of them is erased by now.
    #[boxed]
    pub(crate) async fn check(&self, service: &Service) -> Result<()> {
        service.follow_erasures().await?;
        let erased = service.namespaces.erased();
        self.0.iter().try_for_each(|source| erased.check(data_of(source), source.path.as_str()))
    }
}

fn data_of(object: &Object) -> DataRef<'_> {
    DataRef::of(&object.namespace, &object.entry)
}
