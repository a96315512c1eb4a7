//! Short-lived keys for the files of one table, and the locations in which they work.
//!
//! Keys are not stored. The secret is derived from the key's id, and the session token is a signed [`TableGrant`]. That holds the
//! session token of a temporary access key, without its secret, by which the user and its present rights are found.

use std::net::IpAddr;

use braid_auth::Principal;
use braid_catalog::{RepositoryRecord, check_upload, get_repository};
use braid_policy::{Action, Grant, Permission, Resource};
use braid_service::extend::resolve_upload_address;
use braid_service::{Caller, Reply, Service};
use braid_tables::TableName;
use braid_tables::iceberg::{TableMetadata, canonical_uri};
use braid_types::{Code, Error, Result, Time};
use braid_wire::Secret;
use serde::{Deserialize, Serialize};

use crate::commits::open_writable_warehouse;
use crate::folder::TableFolder;
use crate::messages::{FileAccess, OpenTableFile, Warehouse};
use crate::object::TableObject;
use crate::reach::find_table_reach;

/// What the ids of keys for tables begin with.
pub const TABLE_KEY_PREFIX: &str = "BRDT";

const SECRET: &str = "table key:";
const GRANT: &str = "table grant:";

/// The endings of the files that a writer can add to a table.
const DATA_FILE_ENDINGS: [&str; 3] = [".parquet", ".orc", ".avro"];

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
    /// The key of the metadata file that came with the keys. A prepared table has none.
    version: Option<String>,
    #[serde(default)]
    has_outer_paths: bool,
}

impl TableGrant {
    /// Returns whether a request names an object of the repository as `REF/PATH`, and the keys may read it if their user may.
    /// A writer reads the statistics of such a file before it adds the file to the table.
    pub fn is_addable(&self, bucket: &str, key: &str) -> bool {
        self.can_write
            && bucket == self.repository
            && DATA_FILE_ENDINGS.iter().any(|ending| key.ends_with(ending))
            && !self.covers(&format!("s3://{bucket}/{key}"), false)
    }

    fn folder(&self, namespace: &str) -> Option<TableFolder> {
        TableFolder::of_key(&format!(
            "{}/",
            self.locations[0].strip_prefix(&resolve_upload_address(namespace, ""))?
        ))
    }

    pub(crate) fn permission(&self, is_write: bool) -> Permission<'_> {
        let action = if is_write { Action::WriteObject } else { Action::ReadObject };
        action.on(Resource::Object(&self.repository, &self.reference, &self.path))
    }

    /// Some stores resolve `..` in keys.
    fn covers(&self, uri: &str, is_write: bool) -> bool {
        let locations =
            if is_write { &self.locations[..usize::from(self.can_write)] } else { &self.locations };
        let mut rests = locations
            .iter()
            .filter_map(|location| uri.strip_prefix(&*canonical_uri(location))?.strip_prefix('/'));
        rests.any(|rest| !rest.split(['/', '\\']).any(|part| part == ".." || part == "."))
    }
}

/// Issues keys for a table. They can write if the caller can change the table at this ref.
pub(crate) async fn issue_table_keys(
    service: &Service,
    caller: &Caller,
    (warehouse, repository, name): (&Warehouse, &RepositoryRecord, &TableName),
    (folder, version, table): (&TableFolder, Option<&str>, &TableMetadata),
) -> Result<TableKeys> {
    let scope = Grant::new("writer", repository.name.as_str(), "", "")?;
    let temporary = service.keys.temporary_credentials(&caller.principal, scope, None)?;
    let mut grant = TableGrant {
        id: TABLE_KEY_PREFIX.to_owned() + &hex::encode_upper(service.random.bytes::<8>()),
        signer: (temporary.key.id, temporary.session_token),
        repository: repository.name.to_string(),
        repository_id: repository.id.to_hex(),
        reference: warehouse.reference.base().to_owned(),
        path: name.path().to_string(),
        locations: [folder.uri(&repository.storage_namespace)]
            .into_iter()
            .chain(table.origins().map(str::to_owned))
            .collect(),
        can_write: false,
        version: version.map(str::to_owned),
        has_outer_paths: table.has_outer_paths(),
    };
    grant.can_write = caller.principal.rights.allows(&grant.permission(true))
        && match open_writable_warehouse(service, caller, warehouse).await {
            Err(error) if error.is_retryable() => return Err(error),
            checked => checked.is_ok(),
        };
    let session_token =
        service.intents.seal(GRANT, serde_json::to_vec(&grant).expect("it has only text")).into();
    let (secret, expires) = (table_key_secret(service, &grant.id), temporary.bearer.expires);
    Ok(TableKeys { id: grant.id, secret, session_token, expires, locations: grant.locations })
}

/// Returns the secret of a key for a table.
pub fn table_key_secret(service: &Service, id: &str) -> Secret {
    hex::encode(&service.intents.digests(SECRET, id.as_bytes())[0][..20]).into()
}

/// Returns the caller whose S3 signature with a key for a table was verified, and what the key is for.
pub fn table_signer<'a>(
    service: &'a Service,
    id: &'a str,
    session_token: Option<&'a str>,
    address: Option<IpAddr>,
) -> Reply<'a, (Principal, TableGrant)> {
    Box::pin(async move {
        let grant = session_token
            .and_then(|token| serde_json::from_slice(&service.intents.unseal(GRANT, token)?).ok());
        let grant = grant.filter(|grant: &TableGrant| grant.id == id);
        let grant = grant.ok_or_else(|| {
            Error::new(Code::Unauthenticated, id, "the key of a table needs its session token")
        })?;
        Ok((service.signer(&grant.signer.0, Some(&grant.signer.1), address).await?, grant))
    })
}

/// Opens a file for a caller who has the permission for it. `checked` is the repository of a file that the same request has
/// opened with this grant and this access, so that neither it nor the branch is read again.
pub(crate) async fn open_table_object(
    service: &Service,
    caller: &Caller,
    OpenTableFile { grant, uri, access }: OpenTableFile,
    checked: Option<&RepositoryRecord>,
) -> Result<TableObject> {
    let repository = match checked {
        Some(repository) => repository.clone(),
        None => get_repository(&service.catalog, &grant.repository.parse()?).await?,
    };
    let (namespace, is_write) = (&*repository.storage_namespace, access == FileAccess::Write);
    let is_covered = repository.id.to_hex() == grant.repository_id && grant.covers(&uri, is_write);
    let Some(folder) = grant.folder(namespace).filter(|_| is_covered) else {
        let verb = if is_write { "write" } else { "read" };
        let message = format!("the keys for '{}' at '{}' cannot {verb} '{uri}'", grant.path, grant.reference);
        return Err(Error::new(Code::PermissionDenied, uri, message));
    };
    if is_write && checked.is_none() {
        check_upload(&service.catalog, &repository.name, &grant.reference.parse()?).await?;
    }
    let loaded = grant.version.map(|key| resolve_upload_address(namespace, &key));
    let table = (&repository, &*grant.reference, &*grant.path);
    TableObject::open(
        find_table_reach(service, caller, table, (&folder, loaded), grant.has_outer_paths),
        uri,
        access,
    )
    .await
}
