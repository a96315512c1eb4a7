//! Which files of a table a user may read, and so name in a commit.
//!
//! All branches and copies of a table share its folder. A user reaches the files that its own version of the table names, and those
//! that it has written for that table on that branch. Who may read the whole repository is not *limited* in this way.

use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::{Catalog, OwnedScope, RepositoryRecord, Scope, stat_object};
use braid_policy::Action;
use braid_service::extend::{begin_user_digest, require_everywhere, resolve_upload_address};
use braid_service::{Caller, Service};
use braid_tables::Kind;
use braid_tables::iceberg::canonical_uri;
use braid_types::{ObjectPath, RefExpression, Result};

use crate::claims::{claim_table_file, find_claimed_table_files};
use crate::files::{TableFiles, get_table_files, kind_of};
use crate::folder::TableFolder;
use crate::named_files::{FileSubset, unless_unreadable};

/// Number of earlier versions among which a writer's expiry of snapshots is looked for.
const EXPIRED_VERSIONS: usize = 8;

/// What one user reaches of one table at one ref.
pub(crate) struct Reach {
    pub(super) catalog: Catalog,
    /// The user's limits. The ref may be a shortened id, whose commit must be held to them.
    scope: OwnedScope,
    pub(super) files: Arc<TableFiles>,
    pub(super) repository: RepositoryRecord,
    pub(super) folder: TableFolder,
    pub(super) reference: String,
    pub(super) path: String,
    /// The metadata file that the user has loaded. Its files stay in reach while the table moves on.
    pub(super) loaded: Option<String>,
    pub(super) is_limited: bool,
    /// Stands for the user, the ref and the path in claims.
    writer: [u8; 32],
}

/// How far to look for a file.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum SearchDepth {
    /// With a bounded number of reads.
    Quick,
    Full,
}

/// Returns what the caller reaches of the table with this path at this ref.
pub(crate) fn find_table_reach(
    service: &Service,
    caller: &Caller,
    (repository, reference, path): (&RepositoryRecord, &str, &str),
    (folder, loaded): (&TableFolder, Option<String>),
    has_outer_paths: bool,
) -> Reach {
    let reads_all = caller.principal.rights.allows(&require_everywhere(Action::ReadObject, &repository.name));
    Reach {
        catalog: service.catalog.clone(),
        scope: OwnedScope { guard: caller.clone_guard(), ..OwnedScope::system() },
        files: Arc::clone(get_table_files(service)),
        repository: repository.clone(),
        folder: folder.clone(),
        reference: reference.to_owned(),
        path: path.to_owned(),
        loaded,
        is_limited: has_outer_paths || !reads_all,
        writer: begin_user_digest(&caller.principal).strings(&[reference, path]).finish(),
    }
}

#[boxed]
impl Reach {
    pub(super) fn namespace(&self) -> &str {
        &self.repository.storage_namespace
    }

    /// Returns the key in the storage namespace of a URI in the table's folder.
    pub(super) fn key_of(&self, uri: &str) -> Option<String> {
        let key = canonical_uri(uri).strip_prefix(&resolve_upload_address(self.namespace(), ""))?.to_owned();
        (TableFolder::of_key(&key)? == self.folder).then_some(key)
    }

    /// Returns those of the files that the search does not find to be in reach.
    pub(super) async fn beyond(&self, mut uris: Vec<String>, search: SearchDepth) -> Result<Vec<String>> {
        if !self.is_limited {
            return Ok(Vec::new());
        }
        let loaded = self.loaded.as_deref();
        self.remove_named(&mut uris, loaded, SearchDepth::Quick).await?;
        self.remove_written(&mut uris).await?;
        if uris.is_empty() {
            return Ok(uris);
        }
        let current = self.current_version().await?;
        self.remove_named(&mut uris, current.as_deref(), search).await?;
        self.remove_named(&mut uris, loaded, search).await?;
        if let (Some(current), SearchDepth::Full, false) = (&current, search, uris.is_empty()) {
            self.remove_expired(&mut uris, current).await?;
        }
        Ok(uris)
    }

    /// Returns whether a bounded search finds a file in the table as it is now.
    pub(super) async fn is_needed(&self, uri: &str) -> Result<bool> {
        let Some(version) = self.current_version().await? else { return Ok(false) };
        Ok(self.files.named(self.namespace(), &version, FileSubset::Recent).await?.contains(uri))
    }

    /// Records that the user has written the file with this key.
    pub(super) async fn claim(&self, key: &str) -> Result<()> {
        claim_table_file(&self.catalog, &self.repository.id, key, &self.writer).await
    }

    /// Records that the user expires snapshots of the loaded version. Engines read their manifests after the commit, to find the
    /// files to delete.
    pub(super) async fn note_expiry(&self) -> Result<()> {
        match self.loaded.as_deref().and_then(|version| self.expiry_key(version)) {
            Some(key) if self.is_limited => self.claim(&key).await,
            _ => Ok(()),
        }
    }

    /// The key is a reserved one, so no write can claim it.
    fn expiry_key(&self, version: &str) -> Option<String> {
        let key = format!("{}/expired-by-{}", self.key_of(version)?, hex::encode(self.writer));
        self.folder.is_reserved(&key).then_some(key)
    }

    /// Returns the metadata file that the ref has now, unless the table was dropped or replaced.
    async fn current_version(&self) -> Result<Option<String>> {
        let (reference, path) =
            (RefExpression::parse(&self.reference)?, ObjectPath::existing(self.path.as_str())?);
        let object = unless_unreadable(
            stat_object(&self.catalog, &self.scope, &self.repository.name, &reference, &path).await,
        )?;
        let table =
            object.filter(|object| kind_of(&object.entry) == Some((Kind::Table, self.folder.clone())));
        Ok(table.map(|table| resolve_upload_address(self.namespace(), &table.entry.address)))
    }

    async fn remove_named(
        &self,
        uris: &mut Vec<String>,
        version: Option<&str>,
        search: SearchDepth,
    ) -> Result<()> {
        for scope in [FileSubset::Recent, FileSubset::Current, FileSubset::All] {
            let Some(version) = version.filter(|_| !uris.is_empty()) else { break };
            let named = match scope == FileSubset::Recent || search == SearchDepth::Full {
                true => Some(self.files.named(self.namespace(), version, scope).await?),
                false => self.files.names.known(version, scope).await,
            };
            uris.retain(|uri| !named.as_ref().is_some_and(|named| named.contains(uri)));
        }
        Ok(())
    }

    async fn remove_written(&self, uris: &mut Vec<String>) -> Result<()> {
        let keys = uris.iter().filter_map(|uri| self.key_of(uri)).collect();
        let own = self.claimed(keys).await?;
        uris.retain(|uri| self.key_of(uri).is_none_or(|key| !own.contains(&key)));
        Ok(())
    }

    /// Removes the manifests of the snapshots that the user has just expired.
    async fn remove_expired(&self, uris: &mut Vec<String>, current: &str) -> Result<()> {
        let Some(table) = self.files.version(self.namespace(), current).await? else { return Ok(()) };
        let earlier: Vec<_> = table.previous_metadata_files().take(EXPIRED_VERSIONS).collect();
        let keys = earlier.iter().filter_map(|version| self.expiry_key(version)).collect();
        let own = self.claimed(keys).await?;
        for version in earlier {
            if !uris.is_empty() && self.expiry_key(version).is_some_and(|key| own.contains(&key)) {
                let named = self.files.named(self.namespace(), version, FileSubset::WithoutData).await?;
                uris.retain(|uri| !named.contains(uri));
            }
        }
        Ok(())
    }

    async fn claimed(&self, keys: Vec<String>) -> Result<HashSet<String>> {
        Ok(find_claimed_table_files(&self.catalog, &self.repository.id, keys, &self.writer)
            .await?
            .into_iter()
            .collect())
    }
}
