//! An object store in memory, and helpers that delete a repository's data from it.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{CreateRepository, DataStore, StoredObject, create_repository, get_repository};
use braid_types::{Deletions, Result};
use futures::TryStreamExt;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::repository_data::DataProgress;

/// Sizes of objects by their addresses. Listings have two objects per page. Only `data/old` predates its repository. The next
/// listing waits for the receiver, if there is one.
#[derive(Default)]
pub struct Objects(pub Mutex<BTreeMap<String, u64>>, pub Mutex<Option<oneshot::Receiver<()>>>);

#[boxed]
impl DataStore for Objects {
    async fn check_holder(&self, _namespace: &str) -> Result<()> {
        Ok(())
    }

    fn own_places(&self, namespace: &str) -> Result<Vec<String>> {
        Ok(vec![format!("{namespace}/data/")])
    }

    async fn own_objects(&self, namespace: &str, after: Option<&str>) -> Result<Vec<StoredObject>> {
        let gate = self.1.lock().take();
        if let Some(gate) = gate {
            gate.await.unwrap();
        }
        let objects = self.0.lock();
        let keys = objects.iter().filter_map(|(address, &size)| {
            let key = address.strip_prefix(namespace)?.strip_prefix('/')?;
            Some(StoredObject {
                key: key.to_owned(),
                size,
                written: if key == "data/old" { 0 } else { i64::MAX },
            })
        });
        Ok(keys.filter(|object| after.is_none_or(|after| *object.key > *after)).take(2).collect())
    }

    async fn delete(&self, namespace: &str, keys: Vec<String>) -> Result<Deletions<braid_types::Error>> {
        let mut objects = self.0.lock();
        for key in keys {
            objects.remove(&format!("{namespace}/{key}"));
        }
        Ok(Deletions::default())
    }

    async fn release(&self, _namespace: &str) -> Result<Deletions<braid_types::Error>> {
        Ok(Deletions::default())
    }
}

/// A lake with five objects in its namespace, and a second repository.
pub async fn filled() -> (Lake, Arc<Objects>, String) {
    let lake = Lake::new().await;
    let namespace = get_repository(&lake.catalog, &repo()).await.unwrap().storage_namespace.to_string();
    let objects = Objects::default();
    objects.0.lock().extend((0..5).map(|n| (format!("{namespace}/data/{n}"), 10)));
    objects.0.lock().insert(format!("{namespace}-other/data/x"), 10);
    let create = CreateRepository {
        name: other(),
        storage_namespace: format!("{namespace}-other"),
        default_branch: branch("main"),
    };
    create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
    (lake, Arc::new(objects), namespace)
}

pub fn other() -> braid_types::RepositoryName {
    braid_types::RepositoryName::new("other").unwrap()
}

pub async fn delete_data(lake: &Lake, objects: &Arc<Objects>) -> Result<DataProgress> {
    let deletion = crate::repository_data::deletion::delete_data(
        &lake.catalog,
        &ClientScope::default(),
        repo(),
        false,
        objects.clone(),
        lake.by(),
    );
    deletion.try_fold(DataProgress::default(), async |_, progress| Ok(progress)).await
}

pub const LEASE: std::time::Duration = std::time::Duration::from_secs(60);
