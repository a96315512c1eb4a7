//! The folders of tables.
//!
//! Keys for a table write to its folder, so nobody may take the folder of another's table. A prepared table is stored
//! nowhere, and its commit names the folder. So a folder's name is signed for the user and the table that it was made for.

use braid_catalog::{Folder, RepositoryRecord};
use braid_service::extend::{begin_user_digest, resolve_upload_address};
use braid_service::{Caller, Service};
use braid_tables::{Stamp, TableName};
use braid_types::BranchName;

const PURPOSE: &str = "table folder:";
/// What the names of Braid's own files and directories begin with, in `data/` and `metadata/`.
const RESERVED: &str = "braid-";
const RANDOM_BYTES: usize = 12;
const SIGNATURE_BYTES: usize = 10;

/// The folder of a table, by its key in the storage namespace, without a slash at the end.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct TableFolder(String);

/// The table that a folder is made for.
pub(crate) type Owner<'a> = (&'a Caller, &'a RepositoryRecord, &'a BranchName, &'a TableName);

impl TableFolder {
    /// Returns the folder that a key is in.
    pub fn of_key(key: &str) -> Option<Self> {
        let (name, _) = key.strip_prefix(Folder::Tables.key())?.split_once('/')?;
        let is_plain = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_hexdigit());
        (is_plain && !key.split(['/', '\\']).any(|part| part == "..")).then(|| Self::named(name))
    }

    fn named(name: &str) -> Self {
        Self([Folder::Tables.key(), name].concat())
    }

    /// Returns the folder's own name, without the directory that holds the folders of all tables.
    pub fn name(&self) -> &str {
        &self.0[Folder::Tables.key().len()..]
    }

    /// Returns the folder's URI in a storage namespace.
    pub fn uri(&self, namespace: &str) -> String {
        resolve_upload_address(namespace, &self.0)
    }

    /// Returns a new URI for a copy of a data file.
    pub(super) fn new_data_file(&self, namespace: &str, name: &str, stamp: &Stamp) -> String {
        format!("{}/data/{RESERVED}{}/{name}", self.uri(namespace), stamp.uuid())
    }

    /// Returns a new URI for a manifest or a manifest list.
    pub(super) fn new_avro_file(&self, namespace: &str, stamp: &Stamp) -> String {
        format!("{}/metadata/{RESERVED}{}.avro", self.uri(namespace), stamp.uuid())
    }

    /// Returns whether only Braid may write a key. Its own files have no claims to protect their names.
    pub(super) fn is_reserved(&self, key: &str) -> bool {
        let mut parts = key.strip_prefix(&self.0).unwrap_or_default().split('/').skip(1);
        let is_version = |name: &str| {
            name.starts_with(|first: char| first.is_ascii_digit()) && name.ends_with(".metadata.json")
        };
        match (parts.next(), parts.next()) {
            // The directory of a partition has a `=`.
            (Some("data"), Some(name)) => name.starts_with(RESERVED) && !name.contains('='),
            (Some("metadata"), Some(name)) => name.starts_with(RESERVED) || is_version(name),
            _ => false,
        }
    }

    /// Returns the key of the metadata file after `previous`.
    pub(crate) fn next_metadata(&self, previous: Option<&str>, stamp: &Stamp) -> String {
        let number = |key: &str| key.rsplit('/').next()?.split('-').next()?.parse::<u64>().ok();
        let number = previous.and_then(number).map_or(0, |number| number.saturating_add(1));
        format!("{}/metadata/{number:05}-{}.metadata.json", self.0, stamp.uuid())
    }
}

pub(crate) fn create_table_folder(service: &Service, owner: Owner<'_>) -> TableFolder {
    list_signed_folders(service, owner, &service.random.bytes::<RANDOM_BYTES>()).swap_remove(0)
}

/// Returns the folder at a location, if it was made for this table.
pub(crate) fn find_own_folder(service: &Service, owner: Owner<'_>, location: &str) -> Option<TableFolder> {
    let name = hex::decode(location.rsplit('/').next()?).ok()?;
    let signed = list_signed_folders(service, owner, name.get(..RANDOM_BYTES)?);
    signed.into_iter().find(|folder| folder.uri(&owner.1.storage_namespace) == location)
}

fn list_signed_folders(
    service: &Service,
    (caller, repository, branch, name): Owner<'_>,
    random: &[u8],
) -> Vec<TableFolder> {
    let (id, random) = (repository.id.to_hex(), hex::encode(random));
    let owner = [id.as_str(), branch.as_str(), name.path().as_str(), &random];
    let digests =
        service.intents.digests(PURPOSE, &begin_user_digest(&caller.principal).strings(&owner).finish());
    digests
        .iter()
        .map(|digest| TableFolder::named(&format!("{random}{}", hex::encode(&digest[..SIGNATURE_BYTES]))))
        .collect()
}
