//! A table's directory, as the functions of the module `lakefs` show it to a script.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use braid_boxed::boxed;
use braid_preview::InProcess;
use braid_tables::FILE_BYTES;
use braid_tables::delta::{Checkpoints, Tree};
use braid_types::{AddressType, ChecksumSource, Code, Entry, Error, Result, Time};
use bytes::Bytes;
use serde::Deserialize;
use serde_json::{Value, json};

use super::CHECK_LISTING;
use crate::script::child::ask_server;
use crate::script::frames::Returned;

/// The largest page of the REST API.
const PAGE: usize = 1_000;

/// Its methods block until the server has answered.
pub(super) struct ScriptTree {
    repository: String,
    reference: String,
    /// It is empty or ends in `/`.
    pub(super) directory: String,
    /// The server's answer to whether the script may list all of it.
    listing_check: OnceLock<Result<()>>,
}

#[derive(Deserialize)]
struct Page {
    pagination: Pagination,
    results: Vec<Object>,
}

#[derive(Deserialize)]
struct Pagination {
    has_more: bool,
    next_offset: String,
}

#[derive(Deserialize)]
struct Object {
    path: String,
    physical_address: String,
    checksum: String,
    size_bytes: u64,
}

impl ScriptTree {
    pub(super) fn new(repository: String, reference: String, path: &str) -> Self {
        let slash = if path.is_empty() || path.ends_with('/') { "" } else { "/" };
        Self { repository, reference, directory: format!("{path}{slash}"), listing_check: OnceLock::new() }
    }

    /// With a hidden version, the log would pass for an older one.
    fn check_listing(&self) -> Result<()> {
        let ask = || {
            let place = vec![json!(self.repository), json!(self.reference), json!(self.directory)];
            ask_server(CHECK_LISTING, place, &[], &mut Vec::new()).map(drop).map_err(unreadable)
        };
        self.listing_check.get_or_init(ask).clone()
    }

    /// Returns the body of a successful response.
    fn call(&self, function: &str, arguments: &[Value]) -> Result<Vec<u8>> {
        let arguments = [&[json!(self.repository), json!(self.reference)], arguments].concat();
        let mut body = Vec::new();
        let results = ask_server(function, arguments, &[], &mut body).map_err(unreadable)?;
        if matches!(results.first(), Some(Returned::Value(status)) if status == 200) {
            return Ok(body);
        }
        let refusal: Value = serde_json::from_slice(&body).unwrap_or_default();
        Err(unreadable(refusal["message"].as_str().unwrap_or("the server has refused to read it")))
    }
}

#[boxed]
impl Tree for ScriptTree {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        Ok(self.list(path, &format!("{path}\0"), 1).await?.pop().map(|(_, entry)| entry))
    }

    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>> {
        let shared = from.chars().zip(until.chars()).take_while(|(left, right)| left == right);
        let prefix: String = shared.map(|(character, _)| character).collect();
        let (mut after, mut found) = (just_before(from), Vec::new());
        loop {
            let amount = PAGE.min(limit - found.len());
            let arguments = [json!(after), json!(prefix), json!(""), json!(amount), json!(false)];
            let Page { pagination, results } =
                serde_json::from_slice(&self.call("lakefs.list_objects", &arguments)?).map_err(unreadable)?;
            let within = results.into_iter().filter(|object| (from..until).contains(&object.path.as_str()));
            found.extend(within.map(Object::with_entry));
            after = pagination.next_offset;
            if !pagination.has_more || found.len() >= limit || after.as_str() >= until {
                self.check_listing()?;
                return Ok(found);
            }
        }
    }

    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes> {
        if entry.size > FILE_BYTES {
            let message = format!("'{path}' has {} bytes; the limit is {FILE_BYTES}", entry.size);
            return Err(Error::new(Code::LimitExceeded, path, message));
        }
        self.call("lakefs.get_object", &[path.into()]).map(Bytes::from)
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        &InProcess
    }
}

impl Object {
    fn with_entry(self) -> (String, Entry) {
        let entry = Entry {
            address: self.physical_address,
            address_type: AddressType::Full,
            size: self.size_bytes,
            checksum: self.checksum,
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: BTreeMap::new(),
            mtime: Time::default(),
        };
        (self.path, entry)
    }
}

/// Returns a text that sorts closely before `path`, because a listing begins after its argument.
fn just_before(path: &str) -> String {
    let mut before = path.to_owned();
    if let Some(lower) = before.pop().and_then(|last| (' '..last).next_back()) {
        before.extend([lower, char::MAX]);
    }
    before
}

fn unreadable(cause: impl std::fmt::Display) -> Error {
    Error::new(Code::InvalidArgument, "table", format!("{cause}"))
}
