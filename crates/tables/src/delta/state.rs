//! A table at its current version: a checkpoint, and the versions after it.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;
use futures::future::try_join_all;
use percent_encoding::percent_decode_str;
use serde_json::Value;

use super::checkpoint::read_checkpoint;
use super::file_action::FileAction;
use super::log::{Log, Object, READ_AT_ONCE};
use super::version::{MARK, for_each_action, lines, parse_line};
use crate::error::{about, invalid, too_large};

/// Maximum size of the actions that are read for one state.
const STATE_BYTES: usize = 512 << 20;

const DEFINING: [&str; 2] = ["protocol", "metaData"];
const ALL: [&str; 7] = ["protocol", "metaData", "txn", "domainMetadata", "add", "remove", "sidecar"];

/// The actions that define a table.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Definition {
    /// Its `protocol` action.
    pub protocol: Value,
    /// Its `metaData` action.
    pub metadata: Value,
}

/// All that a checkpoint has of a table.
#[derive(Debug, Default)]
pub struct State {
    /// Its protocol and its metadata.
    pub definition: Definition,
    /// Its data files, by their paths and deletion vectors.
    pub files: BTreeMap<Arc<str>, FileAction>,
    pub(super) tombstones: BTreeMap<Arc<str>, FileAction>,
    /// The `txn` actions by application, and the `domainMetadata` actions by domain.
    pub(super) transactions: BTreeMap<String, Value>,
    pub(super) domains: BTreeMap<String, Value>,
    bytes: usize,
}

impl Definition {
    /// Returns a property of the table.
    pub fn property(&self, key: &str) -> Option<&str> {
        self.metadata["configuration"][key].as_str()
    }

    pub(super) fn is_enabled(&self, key: &str) -> bool {
        self.property(key).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Takes an older action, unless a newer one is known.
    fn complete_with(&mut self, name: &str, action: &Value) {
        let known = if name == "protocol" { &mut self.protocol } else { &mut self.metadata };
        if known.is_null() && action.is_object() {
            *known = action.clone();
        }
    }

    fn is_complete(&self) -> bool {
        self.protocol.is_object() && self.metadata.is_object()
    }

    fn checked(self) -> Result<Self> {
        if self.is_complete() { Ok(self) } else { Err(invalid("its log has no protocol or no metadata")) }
    }
}

impl State {
    fn apply(&mut self, name: &str, action: Value) -> Result<()> {
        let key = |field: &str| action[field].as_str().unwrap_or_default().to_owned();
        match name {
            "add" | "remove" => {
                let (id, file) = FileAction::new(&action)?;
                self.bytes += id.len() + file.size() + 64;
                let (to, from) = (&mut self.files, &mut self.tombstones);
                let (to, from) = if name == "add" { (to, from) } else { (from, to) };
                from.remove(&id);
                to.insert(id, file);
            }
            "protocol" => self.definition.protocol = action,
            "metaData" => self.definition.metadata = action,
            "domainMetadata" if action["removed"] == true => drop(self.domains.remove(&key("domain"))),
            "txn" | "domainMetadata" => {
                self.bytes += action.to_string().len() + 1024;
                match name {
                    "txn" => self.transactions.insert(key("appId"), action),
                    _ => self.domains.insert(key("domain"), action),
                };
            }
            _ => {}
        }
        if self.bytes > STATE_BYTES {
            return Err(too_large(format_args!("brings its actions to more than {STATE_BYTES} bytes")));
        }
        Ok(())
    }
}

/// Calls `each` with the wanted actions of a checkpoint's file.
fn read_part(
    path: &str,
    file: Bytes,
    wanted: &[&str],
    each: &mut dyn FnMut(&str, Value) -> Result<()>,
) -> Result<()> {
    let read = match path.ends_with(".json") {
        true => for_each_action(&file, &mut |name, action| {
            if wanted.contains(&name) { each(name, action) } else { Ok(()) }
        }),
        false => read_checkpoint(file, wanted, each),
    };
    read.map_err(|error| about(format_args!("'{path}':"), &error))
}

#[boxed]
impl Log<'_> {
    /// Reads the whole table.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`](braid_types::Code::InvalidArgument) names a file of the log that is missing or malformed.
    /// [`Code::LimitExceeded`](braid_types::Code::LimitExceeded) means that the table is too large.
    pub async fn state(&self) -> Result<State> {
        let (segment, mut state) = (self.segment().await?, State::default());
        for (path, entry) in segment.checkpoint.iter().flat_map(|(_, parts)| parts) {
            let (file, mut sidecars) = (self.tree.read(path, entry).await?, Vec::new());
            read_part(path, file, &ALL, &mut |name, action| {
                sidecars.extend((name == "sidecar").then(|| self.sidecar_path(&action)));
                state.apply(name, action)
            })?;
            for path in sidecars {
                let entry = self.tree.entry(&path).await?;
                let entry = entry.ok_or_else(|| invalid(format_args!("its log lacks '{path}'")))?;
                let file = self.tree.read(&path, &entry).await?;
                read_part(&path, file, &["add", "remove"], &mut |name, action| state.apply(name, action))?;
            }
        }
        for versions in segment.versions.chunks(READ_AT_ONCE) {
            for (file, (_, (path, _))) in self.read_all(versions).await?.iter().zip(versions) {
                for_each_action(file, &mut |name, action| state.apply(name, action))
                    .map_err(|error| about(format_args!("'{path}'"), &error))?;
            }
        }
        state.definition = state.definition.checked()?;
        Ok(state)
    }

    /// Reads the protocol and the metadata. Checksum files and the versions of merges repeat them, which ends the search early.
    pub async fn definition(&self) -> Result<Definition> {
        let (segment, mut found) = (self.segment_at(self.last).await?, Definition::default());
        let checksum = format!("{}{:020}.crc", self.prefix, self.last);
        if let Some(entry) = self.tree.entry(&checksum).await?
            && let Ok(checksum) = parse_line(&self.tree.read(&checksum, &entry).await?).map(Value::Object)
        {
            found.complete_with("protocol", &checksum["protocol"]);
            found.complete_with("metaData", &checksum["metadata"]);
        }
        let (mut left, mut count) = (&segment.versions[..], 2);
        while !left.is_empty() && !found.is_complete() {
            let (older, next) = left.split_at(left.len().saturating_sub(count));
            for line in self.read_all(next).await?.iter().rev().flat_map(|file| lines(file)) {
                let text = str::from_utf8(line).unwrap_or_default();
                for name in DEFINING.into_iter().filter(|name| text.contains(name)) {
                    let actions = Value::Object(parse_line(line).map_err(|error| about("its log", &error))?);
                    found.complete_with(name, &actions[name]);
                    found.complete_with(name, &actions["commitInfo"][MARK][name]);
                }
            }
            (left, count) = (older, READ_AT_ONCE);
        }
        for (path, entry) in segment.checkpoint.iter().flat_map(|(_, parts)| parts) {
            if !found.is_complete() {
                read_part(path, self.tree.read(path, entry).await?, &DEFINING, &mut |name, action| {
                    found.complete_with(name, &action);
                    Ok(())
                })?;
            }
        }
        found.checked()
    }

    pub(super) async fn read_all(&self, versions: &[(u64, Object)]) -> Result<Vec<Bytes>> {
        let reads: Vec<_> = versions.iter().map(|(_, (path, entry))| self.tree.read(path, entry)).collect();
        try_join_all(reads).await
    }

    fn sidecar_path(&self, action: &Value) -> String {
        let name = action["path"].as_str().and_then(|uri| uri.rsplit('/').next()).unwrap_or_default();
        format!("{}_sidecars/{}", self.prefix, percent_decode_str(name).decode_utf8_lossy())
    }
}
