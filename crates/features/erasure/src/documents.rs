//! The JSON files of an erasure, in `_braid/erasures/ID/`. None has the bytes of an object.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_catalog::Folder;
use braid_objects::{ObjectError, PutOptions};
use braid_packs::DataVersion;
use braid_service::Service;
use braid_service::extend::{parse_issue_time, store_error};
use braid_types::erasure::DataId;
use braid_types::{Code, ErasureId, Error, Result, Time, inline};
use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::places::Verdict;
use crate::record::ErasureRecord;
use crate::remnants::Remnant;
use crate::selection::Selection;

pub(super) const RECORD_FORMAT: u32 = 1;
pub(super) const RECEIPT_FORMAT: u32 = 2;
pub(super) const PLAN: &str = "plan.json";
pub(super) const RECORD: &str = "record.json";
pub(super) const RECEIPT: &str = "receipt.json";

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Plan {
    pub(super) digest: String,
    pub(super) selection: Selection,
    /// The storage namespace of each affected repository, by its name.
    pub(super) namespaces: BTreeMap<String, String>,
    pub(super) objects: Vec<PlannedObject>,
    pub(super) refs: Vec<PlannedRef>,
    pub(super) remnants: Vec<Remnant>,
    /// The names of the places that have answered. Release 0.5 kept none.
    pub(super) searched: Option<BTreeSet<String>>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct PlannedObject {
    pub(super) repository: String,
    pub(super) path: String,
    /// Empty for inline data.
    pub(super) address: String,
    pub(super) size: u64,
    pub(super) checksum: String,
    pub(super) relation: Relation,
    pub(super) storage: Storage,
    pub(super) refs: Vec<String>,
    pub(super) erased_by: Option<String>,
    /// The repository whose upload it is.
    pub(super) owner: Option<String>,
    /// The name of the copies of inline data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) inline_copy: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Relation {
    Selected,
    Shared,
    Copy,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Storage {
    Upload,
    Inline,
    Imported,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct PlannedRef {
    pub(super) repository: String,
    pub(super) name: String,
    pub(super) kind: String,
    pub(super) objects: u64,
}

/// What is erased for the repository in one storage namespace. Times are Unix seconds.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) format: u32,
    pub(super) erased_at: i64,
    /// Only in the namespace in which the erasure was started.
    pub(super) request: Option<RecordedRequest>,
    pub(super) data: Vec<RecordedData>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct RecordedRequest {
    pub(super) reason: String,
    pub(super) requested_by: String,
    pub(super) requested_at: i64,
    pub(super) approved_by: Option<String>,
    pub(super) files: u64,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct RecordedData {
    /// As an entry would have it, so that the record holds in a copy of its namespace.
    pub(super) address: String,
    pub(super) size: u64,
    pub(super) checksum: String,
}

/// What is signed. Times are in RFC 3339.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Receipt {
    pub(super) format: u32,
    pub(super) id: String,
    pub(super) repository: String,
    pub(super) reason: String,
    pub(super) requested_by: String,
    pub(super) requested_at: String,
    pub(super) approved_by: Option<String>,
    pub(super) erased_at: String,
    pub(super) finished_at: String,
    /// Empty in format 1.
    #[serde(default)]
    pub(super) verdict: String,
    /// Whether the verdict is not "complete".
    pub(super) content_remains: bool,
    /// With the remnants as they were at the end.
    pub(super) plan: Plan,
}

#[derive(Deserialize)]
struct ReceiptFile {
    receipt: Receipt,
}

impl PlannedObject {
    pub(super) fn version(&self) -> DataVersion {
        let address = if self.storage == Storage::Inline { inline::PREFIX } else { &self.address }.to_owned();
        DataVersion { path: self.path.clone(), address, size: self.size, checksum: self.checksum.clone() }
    }
}

impl Plan {
    pub(super) fn namespace_of(&self, repository: &str) -> &str {
        self.namespaces.get(repository).map_or("", String::as_str)
    }

    pub(super) fn id_of(&self, object: &PlannedObject) -> DataId {
        object.version().data(self.namespace_of(&object.repository)).id()
    }

    /// Returns one object for each piece of data. An imported file counts once, however many checksums its entries have.
    pub(super) fn files(&self) -> Vec<&PlannedObject> {
        let mut ids = HashSet::new();
        let mut imported = HashSet::new();
        let is_first = |object: &&PlannedObject| match object.storage {
            Storage::Imported => imported.insert((object.address.clone(), object.size)),
            Storage::Upload | Storage::Inline => ids.insert(self.id_of(object)),
        };
        self.objects.iter().filter(is_first).collect()
    }

    /// Returns the data that a repository has or stores, as its record lists it.
    pub(super) fn recorded_data(&self, repository: &str) -> Vec<RecordedData> {
        let folder = format!("{}/", self.namespace_of(repository));
        let concerns = |object: &&PlannedObject| {
            object.repository == repository || object.owner.as_deref() == Some(repository)
        };
        let data = self.objects.iter().filter(concerns).map(|object| {
            let DataVersion { address, size, checksum, .. } = object.version();
            RecordedData {
                address: address.strip_prefix(&folder).unwrap_or(&address).to_owned(),
                size,
                checksum,
            }
        });
        data.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Returns a time before which none of its data was stored.
    pub(super) fn uploaded_since(&self) -> Time {
        self.objects
            .iter()
            .map(|object| parse_issue_time(&object.address).unwrap_or_default())
            .min()
            .unwrap_or_default()
    }

    /// Returns the name of its verdict, if it has one, and whether content remains or may.
    pub(super) fn verdict(&self) -> (String, bool) {
        let verdict = Verdict::of(self.searched.as_ref(), &self.remnants);
        (
            verdict.map_or("", Verdict::name).to_owned(),
            verdict.is_some_and(|verdict| verdict != Verdict::Complete),
        )
    }
}

pub(super) fn to_json(document: &impl Serialize) -> Bytes {
    serde_json::to_vec(document).expect("its keys are text").into()
}

pub(super) fn hash_of(file: &[u8]) -> String {
    hex::encode(Sha256::digest(file))
}

/// The folder of one erasure in one storage namespace.
pub(super) struct Documents<'a> {
    pub(super) service: &'a Service,
    pub(super) namespace: &'a str,
    pub(super) id: ErasureId,
}

impl Documents<'_> {
    fn key(&self, name: &str) -> String {
        format!("{}{}/{name}", Folder::Erasures.key(), self.id)
    }

    pub(super) fn uri(&self, name: &str) -> String {
        format!("{}/{}", self.namespace, self.key(name))
    }

    pub(super) fn damaged(&self, name: &str, why: &str) -> Error {
        let uri = self.uri(name);
        Error::new(
            Code::Corrupt,
            &uri,
            format!("'{uri}' cannot be used, since {why}: put the original file back"),
        )
    }

    pub(super) fn parse_receipt(&self, file: &[u8]) -> Result<Receipt> {
        Ok(self.parse::<ReceiptFile>(RECEIPT, file)?.receipt)
    }

    pub(super) fn parse<T: DeserializeOwned>(&self, name: &str, file: &[u8]) -> Result<T> {
        serde_json::from_slice(file)
            .map_err(|error| self.damaged(name, &format!("it is malformed ({error})")))
    }
}

#[boxed]
impl Documents<'_> {
    /// Writes a file unless it exists, and returns the one that is stored.
    pub(super) async fn write_once(&self, name: &str, file: Bytes) -> Result<Bytes> {
        let options =
            PutOptions { content_type: Some("application/json".to_owned()), ..PutOptions::if_absent() };
        let namespace = self.service.namespaces.open(self.namespace)?;
        match namespace.store.put(&self.key(name), file.clone(), options).await {
            Ok(_) => Ok(file),
            Err(ObjectError::AlreadyExists { .. }) => self.read(name).await,
            Err(error) => Err(store_error(&error, &self.uri(name))),
        }
    }

    pub(super) async fn read(&self, name: &str) -> Result<Bytes> {
        let namespace = self.service.namespaces.open(self.namespace)?;
        namespace.store.get(&self.key(name), None).await.map_err(|error| match error {
            ObjectError::NotFound { .. } => self.damaged(name, "it is missing"),
            error => store_error(&error, &self.uri(name)),
        })
    }

    /// Reads the plan, which must be the one that was requested.
    pub(super) async fn plan(&self, erasure: &ErasureRecord) -> Result<Plan> {
        let file = self.read(PLAN).await?;
        if hash_of(&file) != erasure.plan_hash {
            return Err(self.damaged(PLAN, "it is not the plan that was requested"));
        }
        self.parse(PLAN, &file)
    }

    /// Reads the receipt, which must be the one that the erasure wrote, if that is known.
    pub(super) async fn receipt_file(&self, erasure: &ErasureRecord) -> Result<Bytes> {
        let file = self.read(RECEIPT).await?;
        if erasure.receipt_hash.is_empty() || erasure.receipt_hash == hash_of(&file) {
            return Ok(file);
        }
        Err(self.damaged(RECEIPT, "it was changed after it was signed"))
    }

    pub(super) async fn record(&self) -> Result<Record> {
        let record: Record = self.parse(RECORD, &self.read(RECORD).await?)?;
        if record.format == RECORD_FORMAT {
            return Ok(record);
        }
        let uri = self.uri(RECORD);
        Err(Error::new(
            Code::UnsupportedFormat,
            &uri,
            format!("'{uri}' was written by a newer version of Braid"),
        ))
    }
}
