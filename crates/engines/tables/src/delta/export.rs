//! A copy of a log that names each file by its physical address, for readers that know only the bucket.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use braid_boxed::boxed;
use braid_types::{Entry, Result};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use super::file_action::FileAction;
use super::log::{Log, Object, Tree};
use super::replay::EVERY_FILE;
use super::version::{for_each_action, parse_line};
use crate::error::{about, invalid};
use crate::plan::FileId;

/// Number of objects that are listed at once.
const PAGE: usize = 1_000;
const FILE_ACTIONS: [&str; 3] = ["add", "remove", "cdc"];
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~')
    .remove(b'/')
    .remove(b':')
    .remove(b'=');

#[boxed]
impl Log<'_> {
    /// Returns the versions from the last checkpoint on, each as lines of JSON. The checkpoint's version adds all that the table
    /// had then, so the result needs no other file of the log.
    pub async fn self_contained(&self) -> Result<BTreeMap<u64, Vec<String>>> {
        let (segment, mut versions) = (self.segment().await?, BTreeMap::new());
        if let Some((last, _)) = segment.checkpoint {
            versions.insert(last, Log { last, ..self.clone() }.as_one_version().await?);
        }
        for (version, file) in &segment.versions {
            versions.insert(*version, self.lines_of(file, None).await?);
        }
        Ok(versions)
    }

    async fn as_one_version(&self) -> Result<Vec<String>> {
        let mut lines = match self.versions(self.last..=self.last).await?.first() {
            Some((_, file)) => self.lines_of(file, Some("commitInfo")).await?,
            None => Vec::new(),
        };
        let state = self.state_of(EVERY_FILE, EVERY_FILE).await?;
        let files = state.files.into_values().map(|file| {
            let mut fields = file.fields();
            fields["dataChange"] = true.into();
            ("add", fields)
        });
        let actions = [("protocol", state.definition.protocol), ("metaData", state.definition.metadata)]
            .into_iter()
            .chain(state.transactions.into_values().map(|action| ("txn", action)))
            .chain(state.domains.into_values().map(|action| ("domainMetadata", action)))
            .chain(files);
        lines.extend(actions.map(|(name, action)| json!({name: action}).to_string()));
        Ok(lines)
    }

    async fn lines_of(&self, file: &Object, only: Option<&str>) -> Result<Vec<String>> {
        let (content, mut lines) = (self.tree.read(&file.0, &file.1).await?, Vec::new());
        for_each_action(&content, &mut |name, action| {
            if only.is_none_or(|only| only == name) {
                lines.push(json!({name: action}).to_string());
            }
            Ok(())
        })
        .map_err(|error| about(format_args!("'{}'", file.0), &error))?;
        Ok(lines)
    }
}

/// The files that the lines of a log name, by their paths within the table.
#[derive(Debug, Default)]
pub struct NamedFiles {
    all: BTreeSet<String>,
    /// The paths of each `add` action that no later line removes.
    current: BTreeMap<FileId, Vec<Result<String, String>>>,
}

impl NamedFiles {
    /// Takes the next line.
    pub fn note(&mut self, line: &[u8]) -> Result<()> {
        for_each_action(line, &mut |name, action| {
            if FILE_ACTIONS.contains(&name) {
                let (id, file) = FileAction::new(&action)?;
                let paths = file.paths();
                self.all.extend(paths.iter().flatten().cloned());
                match name {
                    "add" => self.current.insert(id, paths),
                    "remove" => self.current.remove(&id),
                    _ => None,
                };
            }
            Ok(())
        })
        .map_err(|error| about("its log", &error))
    }

    /// Looks the files up in the table's directory. Only those that the last version does not need may be missing.
    #[boxed]
    pub async fn find(self, tree: &dyn Tree, directory: &str) -> Result<BTreeMap<String, Entry>> {
        let until = format!("{directory}{}\0", self.all.last().map_or("", String::as_str));
        let (mut wanted, mut found) = (self.all.into_iter().peekable(), BTreeMap::new());
        while let Some(next) = wanted.peek() {
            let page = tree.list(&format!("{directory}{next}"), &until, PAGE).await?;
            let is_last = page.len() < PAGE;
            for (path, entry) in page {
                let name = &path[directory.len()..];
                while wanted.next_if(|wanted| wanted.as_str() < name).is_some() {}
                found.extend(wanted.next_if(|wanted| wanted == name).map(|name| (name, entry)));
            }
            if is_last {
                break;
            }
        }
        for path in self.current.into_values().flatten() {
            let path = path
                .map_err(|uri| invalid(format_args!("its file '{uri}' is not named by a relative path")))?;
            if !found.contains_key(&path) {
                return Err(invalid(format_args!(
                    "its file '{directory}{path}' is missing or may not be listed"
                )));
            }
        }
        Ok(found)
    }
}

/// The URI of each file, by its path within the table.
#[derive(Debug)]
pub struct Locations(BTreeMap<String, String>);

impl Locations {
    /// Returns a physical address as a log spells it.
    pub fn uri_of(address: &str) -> String {
        utf8_percent_encode(address, ESCAPED).to_string()
    }

    /// Refuses two files with one URI, of which readers would count only one.
    pub fn new(uris: BTreeMap<String, String>) -> Result<Self> {
        let mut paths = HashMap::new();
        for (path, uri) in &uris {
            if let Some(other) = paths.insert(uri, path) {
                return Err(invalid(format_args!(
                    "its files '{other}' and '{path}' have the same physical address: upload one of them again"
                )));
            }
        }
        Ok(Self(uris))
    }

    /// Returns a line with URIs in place of the paths of its file and its deletion vector.
    pub fn apply(&self, line: &[u8]) -> Result<String> {
        let mut actions = parse_line(line)?;
        for name in FILE_ACTIONS {
            let Some(action) = actions.get_mut(name).filter(|action| action.is_object()) else { continue };
            let paths = FileAction::new(action)?.1.paths();
            let mut uris = paths.into_iter().map(|path| self.0.get(&path.ok()?));
            if let Some(uri) = uris.next().flatten() {
                action["path"] = uri.as_str().into();
            }
            if let Some(uri) = uris.next().flatten() {
                action["deletionVector"]["storageType"] = "p".into();
                action["deletionVector"]["pathOrInlineDv"] = uri.as_str().into();
            }
        }
        Ok(Value::Object(actions).to_string())
    }
}
