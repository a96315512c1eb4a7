//! The two installations of a migration, and what the operator has chosen.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_auth::{Bindable, BindingChange, Keys, SecretOwner};
use braid_boxed::boxed;
use braid_catalog::{
    Catalog, Migration as Record, RepositoryState, RequestContext, get_migration, get_repository,
    list_repositories,
};
use braid_kv_postgres::PostgresUri;
use braid_metadata::Metadata;
use braid_objects::Stores;
use braid_types::{Code, Error, Random, RepositoryName, RequestId, Result};
use futures::{StreamExt, TryStreamExt, stream};

use crate::database::Database;
use crate::hooks::{KnownHooks, Variables};
use crate::lakefs::Call;
use crate::repository::{Reader, Repository};
use crate::{CHEAP_AT_ONCE, LakeFs, LakeFsSettings, all_pages};

/// An installation of Braid that gets copies.
pub struct Destination {
    /// Its service, without background tasks.
    pub metadata: Metadata,
    /// Its users.
    pub keys: Arc<Keys>,
    /// Its object stores.
    pub stores: Arc<dyn Stores>,
    /// The source of request ids.
    pub random: Arc<dyn Random>,
}

/// What the operator has chosen.
pub struct Options {
    /// If there are any, only these repositories move.
    pub only: Vec<RepositoryName>,
    /// These stay behind.
    pub skip: Vec<RepositoryName>,
    /// Whether storage namespaces may be taken from another installation of Braid.
    pub takes_over: bool,
    /// lakeFS's configuration file.
    pub settings: Option<LakeFsSettings>,
    /// lakeFS's PostgreSQL, which tells the repositories that have not changed.
    pub database: Option<PostgresUri>,
}

/// What a plan is made for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Step {
    /// Read-only copies, while lakeFS serves.
    #[default]
    FirstPass,
    /// A first pass, after which the copies take writes with the old keys.
    Rehearsal,
    /// The take-over, while lakeFS's writers wait.
    LastPass,
}

/// A migration from one lakeFS.
pub struct Migration {
    pub(crate) lakefs: LakeFs,
    pub(crate) destination: Destination,
    pub(crate) options: Options,
    hooks: KnownHooks,
}

impl Migration {
    /// Prepares a migration, and reads nothing yet.
    pub fn new(lakefs: LakeFs, destination: Destination, options: Options) -> Self {
        Self { lakefs, destination, options, hooks: KnownHooks::default() }
    }

    /// Returns the URL of lakeFS.
    pub fn source(&self) -> &str {
        self.lakefs.url()
    }

    pub(crate) fn catalog(&self) -> &Catalog {
        self.destination.catalog()
    }

    pub(crate) fn database(&self) -> Option<Database<'_>> {
        self.options.database.as_ref().map(Database)
    }

    pub(crate) fn reader<'a>(&'a self, listed: &'a Repository) -> Reader<'a> {
        let are_hooks_off = self.options.settings.as_ref().is_some_and(LakeFsSettings::are_hooks_off);
        Reader { lakefs: &self.lakefs, hooks: &self.hooks, listed, are_hooks_off }
    }

    pub(crate) fn is_chosen(&self, name: &str) -> bool {
        let names = |list: &[RepositoryName]| list.iter().any(|chosen| chosen.as_str() == name);
        (self.options.only.is_empty() || names(&self.options.only)) && !names(&self.options.skip)
    }

    pub(crate) async fn list_repositories(&self) -> Result<Vec<Repository>> {
        self.lakefs.list(Call::to(&["repositories"])).await
    }
}

impl Destination {
    pub(crate) fn catalog(&self) -> &Catalog {
        self.metadata.catalog()
    }

    pub(crate) fn new_request(&self) -> RequestContext {
        RequestContext {
            principal: braid_types::system_users::MIGRATION.to_owned(),
            request: RequestId::random(&*self.random),
            user_id: None,
            id_use: None,
        }
    }
}

#[boxed]
impl Destination {
    pub(crate) async fn load_record(&self, name: &RepositoryName) -> Result<Option<Record>> {
        match get_migration(self.catalog(), name).await {
            Err(error) if error.code() == Code::RepositoryNotFound => Ok(None),
            found => found,
        }
    }

    /// Returns the repositories that come from a lakeFS.
    pub(crate) async fn load_records(&self) -> Result<BTreeMap<RepositoryName, Record>> {
        let all =
            all_pages(|page| Box::pin(async move { list_repositories(self.catalog(), "", &page).await }))
                .await?;
        let kept = all.into_iter().filter(|repository| repository.state != RepositoryState::Deleting);
        let reads: Vec<_> = kept
            .map(async |repository| {
                Ok::<_, Error>(
                    self.load_record(&repository.name).await?.map(|record| (repository.name, record)),
                )
            })
            .collect();
        let records: Vec<_> = stream::iter(reads).buffer_unordered(CHEAP_AT_ONCE).try_collect().await?;
        Ok(records.into_iter().flatten().collect())
    }

    /// Gives the server's variables to the hooks of a repository that name them.
    pub(crate) async fn bind_variables(&self, name: &RepositoryName, variables: &Variables) -> Result<()> {
        for (variable, files) in variables {
            let owner = SecretOwner { name, id: get_repository(self.catalog(), name).await?.id };
            let change = BindingChange::Vouch(owner, files);
            self.keys.change_server_binding(Bindable::Variable, variable, change).await?;
        }
        Ok(())
    }
}
