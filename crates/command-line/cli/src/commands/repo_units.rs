//! The patterns of directories that merge as one unit, which are one value of a repository's metadata.

use std::collections::BTreeMap;

use braid_client::{Client, SwapRepositoryMetadata, UpdateRepositoryMetadata};
use braid_types::{Error, RepositoryName};

use crate::rule_set::RuleSet;

/// The key of the repository's metadata that has the patterns, as a JSON array.
const UNITS_KEY: &str = ".braid.merge.units";

pub(super) type Metadata = BTreeMap<String, String>;

pub(super) struct Units {
    pub(super) repository: RepositoryName,
    /// Other keys to set in the same request.
    pub(super) also: Metadata,
}

impl RuleSet for Units {
    type Rule = String;
    type Stored = Metadata;

    fn title(&self) -> String {
        format!("the units of '{}'", self.repository)
    }

    /// A stored value that is no list counts as one pattern.
    fn rules(metadata: &Metadata) -> Vec<String> {
        let patterns = |list: &String| serde_json::from_str(list).unwrap_or_else(|_| vec![list.clone()]);
        metadata.get(UNITS_KEY).map(patterns).unwrap_or_default()
    }

    async fn read(&self, client: &Client) -> Result<Metadata, Error> {
        client.get_repository_metadata(&self.repository).await
    }

    async fn write(
        &self,
        client: &Client,
        patterns: Vec<String>,
        seen: Option<&Metadata>,
    ) -> Result<Metadata, Error> {
        let value = (!patterns.is_empty()).then(|| serde_json::json!(patterns).to_string());
        write_value(client, &self.repository, UNITS_KEY, value, self.also.clone(), seen).await
    }
}

/// Sets or removes one value of a repository's metadata, together with `set`. With `seen`, the value must still be as it is there.
pub(super) async fn write_value(
    client: &Client,
    repository: &RepositoryName,
    key: &str,
    value: Option<String>,
    mut set: Metadata,
    seen: Option<&Metadata>,
) -> Result<Metadata, Error> {
    let repository = repository.clone();
    let remove = Vec::from_iter(value.is_none().then(|| key.to_owned()));
    set.extend(value.map(|value| (key.to_owned(), value)));
    let Some(seen) = seen else {
        return client.update_repository_metadata(UpdateRepositoryMetadata { repository, set, remove }).await;
    };
    let expected = Metadata::from([(key.to_owned(), seen.get(key).cloned().unwrap_or_default())]);
    let mut request = SwapRepositoryMetadata::new(repository, expected);
    request.set = set;
    request.remove = remove;
    client.swap_repository_metadata(request).await
}
