//! The folders of tables.
//!
//! Keys for a table reach its whole folder, so nobody may claim the folder of another's table. A prepared table is stored
//! nowhere, and its commit names the folder. So a folder's name is signed for the user and the table that it was made for.

use braid_catalog::{Folder, RepositoryRecord};
use braid_tables::{Stamp, TableName};
use braid_types::{BranchName, IdentityHasher};

use crate::caller::Caller;
use crate::service::Service;
use crate::uploads::whole_address;

const PURPOSE: &str = "table folder:";
const RANDOM_BYTES: usize = 12;
const SIGNATURE_BYTES: usize = 10;

/// The folder of a table, by its key in the storage namespace, without a slash at the end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TableFolder(String);

/// The table that a folder is made for.
pub(crate) type Owner<'a> = (&'a Caller, &'a RepositoryRecord, &'a BranchName, &'a TableName);

impl TableFolder {
    /// Returns the folder that a key is in.
    pub(crate) fn of_key(key: &str) -> Option<Self> {
        let (name, _) = key.strip_prefix(Folder::Tables.key())?.split_once('/')?;
        let is_plain = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_hexdigit());
        (is_plain && !key.split(['/', '\\']).any(|part| part == "..")).then(|| Self::named(name))
    }

    fn named(name: &str) -> Self {
        Self([Folder::Tables.key(), name].concat())
    }

    pub(crate) fn uri(&self, namespace: &str) -> String {
        whole_address(namespace, &self.0)
    }

    /// Returns the key of the metadata file after `previous`.
    pub(crate) fn next_metadata(&self, previous: Option<&str>, stamp: &Stamp) -> String {
        let number = |key: &str| key.rsplit('/').next()?.split('-').next()?.parse::<u64>().ok();
        let number = previous.and_then(number).map_or(0, |number| number.saturating_add(1));
        format!("{}/metadata/{number:05}-{}.metadata.json", self.0, stamp.uuid())
    }
}

impl Service {
    pub(crate) fn new_folder(&self, owner: Owner<'_>) -> TableFolder {
        self.signed_folders(owner, &self.random.bytes::<RANDOM_BYTES>()).swap_remove(0)
    }

    /// Returns the folder at a location, if it was made for this table.
    pub(crate) fn own_folder(&self, owner: Owner<'_>, location: &str) -> Option<TableFolder> {
        let name = hex::decode(location.rsplit('/').next()?).ok()?;
        let signed = self.signed_folders(owner, name.get(..RANDOM_BYTES)?);
        signed.into_iter().find(|folder| folder.uri(&owner.1.storage_namespace) == location)
    }

    fn signed_folders(
        &self,
        (caller, repository, branch, name): Owner<'_>,
        random: &[u8],
    ) -> Vec<TableFolder> {
        let (id, random) = (repository.id.to_hex(), hex::encode(random));
        let owner = [&caller.principal.user, &id, branch.as_str(), name.path().as_str(), &random];
        let digests = self.intents.digests(PURPOSE, &IdentityHasher::new().strings(&owner).finish());
        digests
            .iter()
            .map(|digest| TableFolder::named(&format!("{random}{}", hex::encode(&digest[..SIGNATURE_BYTES]))))
            .collect()
    }
}
