//! Short-lived keys for the files of one table, and what they can do: read, and write new files.
//!
//! Nothing is stored. The secret is derived from the key's id, and the session token is a signed [`TableGrant`]. That holds the
//! session token of a temporary access key, without its secret, by which the user and its present rights are found.

use std::net::IpAddr;
use std::sync::Arc;

use braid_auth::Principal;
use braid_boxed::boxed;
use braid_cache::StoredData;
use braid_catalog::RepositoryRecord;
use braid_objects::{
    ByteRange, ByteStream, ObjectError, ObjectMeta, ObjectStore, Page, PartBuffer, PartPlace, PutOptions,
    Source,
};
use braid_policy::{Action, Grant, Permission, Resource};
use braid_tables::TableName;
use braid_types::{Code, Error, ObjectPath, RefExpression, RepositoryName, Result, Time};
use braid_wire::Secret;
use bytes::Bytes;
use futures::TryStreamExt;
use serde::{Deserialize, Serialize};

use super::files::kind_of;
use super::folder::TableFolder;
use super::named_files::unless_unreadable;
use super::requests::{OpenTableFile, Warehouse};
use crate::caller::Caller;
use crate::service::{Reply, Service};
use crate::storage::deletion::abort_upload;
use crate::storage::namespaces::Location;

/// What the ids of keys for tables begin with.
pub const TABLE_KEY_PREFIX: &str = "BRDT";

const SECRET: &str = "table key:";
const GRANT: &str = "table grant:";

/// Maximum size of a file that is written in one request to the store.
const BUFFERED_BYTES: u64 = 8 << 20;

/// An access key for S3 that reaches the files of one table.
#[derive(Debug, Clone)]
pub struct TableKeys {
    /// Its id.
    pub id: String,
    /// Its secret.
    pub secret: Secret,
    /// The session token that goes with it.
    pub session_token: Secret,
    /// Its end.
    pub expires: Time,
    /// The locations that it reaches.
    pub locations: Vec<String>,
}

/// What keys were issued for.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TableGrant {
    id: String,
    /// The id and the session token of the temporary access key.
    signer: (String, String),
    repository: String,
    repository_id: String,
    reference: String,
    path: String,
    /// The table's folder, and then any location that can only be read.
    locations: Vec<String>,
    can_write: bool,
}

/// A file of a table, or a prefix of files.
#[derive(Debug)]
pub struct TableObject {
    store: Arc<dyn ObjectStore>,
    key: String,
    is_write: bool,
    uri: String,
    grant: TableGrant,
}

impl TableGrant {
    pub(crate) fn permission(&self, is_write: bool) -> Permission<'_> {
        let action = if is_write { Action::WriteObject } else { Action::ReadObject };
        action.on(Resource::Object(&self.repository, &self.reference, &self.path))
    }

    /// Some stores resolve `..` in keys.
    fn reaches(&self, uri: &str, is_write: bool) -> bool {
        let locations =
            if is_write { &self.locations[..usize::from(self.can_write)] } else { &self.locations };
        let mut rests = locations.iter().filter_map(|location| uri.strip_prefix(location)?.strip_prefix('/'));
        rests.any(|rest| !rest.split(['/', '\\']).any(|part| part == ".." || part == "."))
    }
}

impl Service {
    /// Issues keys for a table. They can write if the caller can change the table at this ref.
    pub(crate) async fn table_keys(
        &self,
        caller: &Caller,
        (warehouse, repository, name): (&Warehouse, &RepositoryRecord, &TableName),
        (folder, origin): (&TableFolder, Option<&str>),
    ) -> Result<TableKeys> {
        let scope = Grant::new("writer", repository.name.as_str(), "", "")?;
        let temporary = self.keys.temporary_credentials(&caller.principal, scope, None)?;
        let mut grant = TableGrant {
            id: TABLE_KEY_PREFIX.to_owned() + &hex::encode_upper(self.random.bytes::<8>()),
            signer: (temporary.key.id, temporary.session_token),
            repository: repository.name.to_string(),
            repository_id: repository.id.to_hex(),
            reference: warehouse.reference.base().to_owned(),
            path: name.path().to_string(),
            locations: [folder.uri(&repository.storage_namespace)]
                .into_iter()
                .chain(origin.map(str::to_owned))
                .collect(),
            can_write: false,
        };
        grant.can_write = caller.principal.rights.allows(&grant.permission(true))
            && match self.writable_warehouse(warehouse).await {
                Err(error) if error.is_retryable() => return Err(error),
                checked => checked.is_ok(),
            };
        let session_token =
            self.intents.seal(GRANT, serde_json::to_vec(&grant).expect("it has only text")).into();
        let (secret, expires) = (self.table_key_secret(&grant.id), temporary.bearer.expires);
        Ok(TableKeys { id: grant.id, secret, session_token, expires, locations: grant.locations })
    }

    /// Returns the secret of a key for a table.
    pub fn table_key_secret(&self, id: &str) -> Secret {
        hex::encode(&self.intents.digests(SECRET, id.as_bytes())[0][..20]).into()
    }

    /// Returns the caller whose S3 signature with a key for a table was verified, and what the key is for.
    pub fn table_signer<'a>(
        &'a self,
        id: &'a str,
        session_token: Option<&'a str>,
        address: Option<IpAddr>,
    ) -> Reply<'a, (Principal, TableGrant)> {
        Box::pin(async move {
            let grant = session_token
                .and_then(|token| serde_json::from_slice(&self.intents.unseal(GRANT, token)?).ok());
            let grant = grant.filter(|grant: &TableGrant| grant.id == id);
            let grant = grant.ok_or_else(|| {
                Error::new(Code::Unauthenticated, id, "the key of a table needs its session token")
            })?;
            Ok((self.signer(&grant.signer.0, Some(&grant.signer.1), address).await?, grant))
        })
    }

    /// Opens a file for a caller who has the permission for it.
    pub(crate) async fn table_object(
        &self,
        OpenTableFile { grant, uri, is_write }: OpenTableFile,
    ) -> Result<TableObject> {
        let repository = self.catalog.repository(&grant.repository.parse()?).await?;
        if repository.id.to_hex() != grant.repository_id || !grant.reaches(&uri, is_write) {
            let verb = if is_write { "write" } else { "read" };
            let message =
                format!("the keys for '{}' at '{}' cannot {verb} '{uri}'", grant.path, grant.reference);
            return Err(Error::new(Code::PermissionDenied, uri, message));
        }
        if is_write {
            self.catalog.check_upload(&repository.name, &grant.reference.parse()?).await?;
        }
        let Location { store, key } = self.tables.locate(&repository.storage_namespace, &uri)?;
        Ok(TableObject { store, key, is_write, uri, grant })
    }

    /// Checks a file that the object store does not have.
    ///
    /// # Errors
    /// `data_not_found` if its table is known to name it, at the ref of the keys that opened it.
    pub fn check_absent_table_file<'a>(&'a self, file: &'a TableObject) -> Reply<'a, ()> {
        Box::pin(async move {
            match unless_unreadable(self.is_named(&file.grant, &file.uri).await)? {
                Some(true) => Err(StoredData::lost_file(&file.uri, &file.grant.path)),
                _ => Ok(()),
            }
        })
    }

    /// Refuses to write a file in place of a lost one, because every ref that has the old file would read the new.
    pub fn check_new_table_file<'a>(&'a self, file: &'a TableObject) -> Reply<'a, ()> {
        Box::pin(async move {
            let Err(lost) = self.check_absent_table_file(file).await else { return Ok(()) };
            // The write itself cannot replace a file that exists.
            match file.head().await {
                Ok(_) => Ok(()),
                Err(ObjectError::NotFound { .. }) => Err(lost),
                Err(error) => Err(error.about(&file.uri)),
            }
        })
    }

    async fn is_named(&self, grant: &TableGrant, uri: &str) -> Result<bool> {
        let repository: RepositoryName = grant.repository.parse()?;
        let (reference, path) =
            (RefExpression::parse(&grant.reference)?, ObjectPath::existing(grant.path.as_str())?);
        let object = self.catalog.stat(&repository, &reference, &path).await?;
        let Some((kind, _)) = kind_of(&object.entry) else { return Ok(false) };
        let metadata = self.tables.metadata(&object.namespace, kind, &object.entry).await?;
        let Some(table) = metadata.table() else { return Ok(false) };
        self.tables.names(&object.namespace, table, uri).await
    }
}

impl TableObject {
    /// Returns its size, time and entity tag.
    #[boxed]
    pub async fn head(&self) -> Result<ObjectMeta, ObjectError> {
        self.store.head(&self.key).await
    }

    /// Streams it, or a range of it.
    #[boxed]
    pub async fn read(
        &self,
        range: Option<ByteRange>,
    ) -> Result<(ObjectMeta, ByteStream<ObjectError>), ObjectError> {
        StoredData::stream_file(Arc::clone(&self.store), &self.key, range).await
    }

    /// Lists the files with it as their prefix. Keys and `after` are what follows the prefix.
    #[boxed]
    pub async fn list(&self, after: Option<&str>, limit: usize) -> Result<Page<ObjectMeta>, ObjectError> {
        let after = after.map(|after| [&self.key, after].concat());
        let Page { items, next } = self.store.list(&self.key, after.as_deref(), limit).await?;
        let rest = |key: &str| key.strip_prefix(&self.key).unwrap_or_default().to_owned();
        let items = items.into_iter().map(|file| ObjectMeta { key: rest(&file.key), ..file }).collect();
        Ok(Page { items, next: next.as_deref().map(rest) })
    }

    /// Writes it from a source of known length. Returns its entity tag.
    ///
    /// # Errors
    /// [`ObjectError::AlreadyExists`]: every branch that has a file relies on its content.
    #[boxed]
    pub async fn write(&self, source: Source) -> Result<String, ObjectError> {
        if let Some(length) = source.length().filter(|length| *length <= BUFFERED_BYTES) {
            let broken = |error: std::io::Error| ObjectError::BrokenOff {
                key: self.key.clone(),
                reason: error.to_string(),
            };
            let (mut chunks, mut buffer) =
                (source.into_checked(), PartBuffer::new(&self.key, length as usize));
            while let Some(chunk) = chunks.try_next().await.map_err(broken)? {
                buffer.push(&chunk).await?;
            }
            return self.put(buffer.take().await?).await;
        }
        // Only an upload in parts lets the check come after a slow transfer.
        let upload = self.start_upload().await?;
        let written =
            async { self.complete_upload(&upload, &[(1, self.put_part(&upload, 1, source).await?)]).await };
        let written = written.await;
        if written.is_err() {
            self.abort_upload(&upload).await.ok();
        }
        written
    }

    async fn put(&self, content: Bytes) -> Result<String, ObjectError> {
        match self.writable()?.put(&self.key, content.clone(), PutOptions::if_absent()).await {
            Err(exists @ ObjectError::AlreadyExists { .. }) => {
                // A client repeats a write whose answer it did not get.
                let found = self.head().await?;
                let is_same =
                    found.size == content.len() as u64 && self.store.get(&self.key, None).await? == content;
                if is_same { Ok(found.etag) } else { Err(exists) }
            }
            written => Ok(written?.etag),
        }
    }

    /// Starts an upload in parts, and returns its id.
    #[boxed]
    pub async fn start_upload(&self) -> Result<String, ObjectError> {
        self.writable()?.start_upload(&self.key, None).await
    }

    /// Writes a part, and returns its entity tag.
    #[boxed]
    pub async fn put_part(&self, upload: &str, number: u16, source: Source) -> Result<String, ObjectError> {
        Ok(self.writable()?.put_part(PartPlace { key: &self.key, upload, number }, source).await?.etag)
    }

    /// Creates it from parts, unless it exists. Returns its entity tag.
    #[boxed]
    pub async fn complete_upload(
        &self,
        upload: &str,
        parts: &[(u16, String)],
    ) -> Result<String, ObjectError> {
        match self.head().await {
            Err(ObjectError::NotFound { .. }) => {}
            Err(error) => return Err(error),
            Ok(_) => return Err(ObjectError::AlreadyExists { key: self.key.clone() }),
        }
        match self.writable()?.complete_upload(&self.key, upload, parts).await {
            // The store's client repeats a completion whose answer was lost.
            Err(gone @ ObjectError::NoSuchUpload { .. }) => {
                self.head().await.map(|found| found.etag).map_err(|_| gone)
            }
            completed => Ok(completed?.etag),
        }
    }

    /// Ends an upload, and deletes its parts.
    #[boxed]
    pub async fn abort_upload(&self, upload: &str) -> Result<(), ObjectError> {
        abort_upload(self.writable()?, &self.key, upload).await
    }

    fn writable(&self) -> Result<&dyn ObjectStore, ObjectError> {
        let denied =
            || ObjectError::Denied { key: self.key.clone(), reason: "it was opened for reading".to_owned() };
        self.is_write.then_some(&*self.store).ok_or_else(denied)
    }
}
