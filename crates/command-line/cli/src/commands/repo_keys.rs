//! The key columns of files whose rows can be merged, which are one value of a repository's metadata.

use braid_client::Client;
use braid_types::{Error, ROW_KEYS_KEY, RepositoryName, RowKey, RowKeys};

use super::repo_units::{Metadata, write_value};
use crate::rule_set::{Rule, RuleSet};

pub(super) struct RepositoryKeys {
    pub(super) repository: RepositoryName,
    /// Other metadata to set in the same request.
    pub(super) also: Metadata,
}

impl Rule for RowKey {
    fn key(&self) -> &str {
        self.paths.as_str()
    }

    fn shown(&self) -> String {
        self.to_string()
    }
}

impl RuleSet for RepositoryKeys {
    type Rule = RowKey;
    type Stored = Metadata;

    fn title(&self) -> String {
        format!("the keys of '{}'", self.repository)
    }

    fn rules(metadata: &Metadata) -> Vec<RowKey> {
        RowKeys::from_metadata(metadata).map(|keys| keys.iter().cloned().collect()).unwrap_or_default()
    }

    async fn read(&self, client: &Client) -> Result<Metadata, Error> {
        client.get_repository_metadata(&self.repository).await
    }

    async fn write(
        &self,
        client: &Client,
        keys: Vec<RowKey>,
        seen: Option<&Metadata>,
    ) -> Result<Metadata, Error> {
        let value = (!keys.is_empty()).then(|| RowKeys::from_iter(keys).to_value());
        write_value(client, &self.repository, ROW_KEYS_KEY, value, self.also.clone(), seen).await
    }
}
