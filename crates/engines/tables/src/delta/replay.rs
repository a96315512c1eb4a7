//! The actions that make up a table: those of its versions, the newest first, and then those of its checkpoint. They are handed on one
//! by one, so the memory is a few bytes for each file that the versions name.

use braid_boxed::boxed;
use braid_types::Result;
use percent_encoding::percent_decode_str;
use serde_json::Value;

use super::checkpoint::{EachStored, page_bytes};
use super::file_action::FileAction;
use super::log::{Log, Object, Segment};
use super::version::{for_each_action, lines, parse_line};
use crate::error::{about, invalid};
use crate::fingerprints::Fingerprints;
use crate::memory::reserve_buffer;
use crate::plan::FileId;

/// The names of all actions of a table, of those about files, and of the others.
pub(super) const ALL: &[&str] = &["protocol", "metaData", "txn", "domainMetadata", "add", "remove"];
pub(super) const FILES: &[&str] = ALL.split_at(4).1;
pub(super) const WITHOUT_FILES: &[&str] = ALL.split_at(4).0;

/// Chooses files by their ids.
pub(super) type Selection<'a> = dyn Fn(&str) -> bool + Sync + 'a;
pub(super) const EVERY_FILE: &Selection<'static> = &|_| true;
pub(super) const NO_FILE: &Selection<'static> = &|_| false;

/// An action that no later one replaces.
pub(super) struct Action<'a> {
    pub(super) name: &'a str,
    /// The id of its file, the name of its application or its domain, or else empty.
    pub(super) key: FileId,
    pub(super) fields: Value,
}

pub(super) type EachAction<'a> = dyn FnMut(Action<'_>) -> Result<()> + Send + 'a;

/// The replay of one log.
pub(super) struct Replay<'a, 'e> {
    wanted: &'a [&'a str],
    selection: &'a Selection<'a>,
    /// The keys of the versions' actions so far.
    seen: Fingerprints<()>,
    each: &'a mut EachAction<'e>,
}

impl<'a, 'e> Replay<'a, 'e> {
    /// Replays the versions of a segment. The actions of its checkpoint must follow.
    pub(super) async fn begin(
        (log, segment): (&Log<'_>, &Segment),
        wanted: &'a [&'a str],
        selection: &'a Selection<'a>,
        each: &'a mut EachAction<'e>,
    ) -> Result<Self> {
        let mut replay = Self { wanted, selection, seen: Fingerprints::new(log.tree.budget()), each };
        let newest_first: Vec<_> = segment.versions.iter().rev().cloned().collect();
        log.read_each(&newest_first, &mut |_, (path, _), file| {
            replay.take_version(file).map_err(|error| about(format_args!("'{path}'"), &error))
        })
        .await?;
        Ok(replay)
    }

    /// Takes an action of the checkpoint.
    pub(super) fn take_stored(&mut self, name: &str, fields: Value) -> Result<()> {
        self.take(name, fields, false)
    }

    /// Replays the sidecars that the checkpoint has named.
    pub(super) async fn finish(mut self, log: &Log<'_>, sidecars: &[String]) -> Result<()> {
        let wanted: Vec<_> = self.wanted.iter().copied().filter(|name| FILES.contains(name)).collect();
        for path in sidecars {
            let entry = log.tree.entry(path).await?;
            let entry = entry.ok_or_else(|| invalid(format_args!("its log lacks '{path}'")))?;
            let (sidecar, selection) = ((path.clone(), entry), self.selection);
            log.read_part(&sidecar, &wanted, selection, &mut |name, fields| self.take_stored(name, fields))
                .await?;
        }
        Ok(())
    }

    fn take(&mut self, name: &str, fields: Value, is_in_version: bool) -> Result<()> {
        let text = |field: &str| FileId::from(fields[field].as_str().unwrap_or_default());
        let key = match name {
            "add" | "remove" => FileAction::id_of(&fields)?,
            "txn" => text("appId"),
            "domainMetadata" => text("domain"),
            _ => FileId::default(),
        };
        let is_file = FILES.contains(&name);
        if is_file && !(self.selection)(&key) {
            return Ok(());
        }
        let subject = format!("{} {key}", if is_file { "file" } else { name });
        let is_newest = match is_in_version {
            true => self.seen.insert(&subject, ())?,
            false => !self.seen.contains(&subject),
        };
        let is_removed_domain = name == "domainMetadata" && fields["removed"] == true;
        if is_newest && !is_removed_domain { (self.each)(Action { name, key, fields }) } else { Ok(()) }
    }

    fn take_version(&mut self, file: &[u8]) -> Result<()> {
        let wanted = self.wanted;
        let may_matter = |line: &&[u8]| {
            wanted.contains(&"add")
                || str::from_utf8(line).is_ok_and(|text| wanted.iter().any(|name| text.contains(name)))
        };
        for line in lines(file).rev().filter(may_matter) {
            for (name, fields) in parse_line(line)?.into_iter().rev() {
                if fields.is_object() && wanted.contains(&name.as_str()) {
                    self.take(&name, fields, true)?;
                }
            }
        }
        Ok(())
    }
}

#[boxed]
impl Log<'_> {
    /// Calls `each` with the wanted actions of the table. Of those about files, it gets the selected ones. A file comes up twice
    /// only if a checkpoint names it twice.
    pub(super) async fn replay(
        &self,
        wanted: &[&str],
        selection: &Selection<'_>,
        each: &mut EachAction<'_>,
    ) -> Result<()> {
        let segment = self.segment().await?;
        let mut replay = Replay::begin((self, &segment), wanted, selection, each).await?;
        let mut take = |name: &str, fields| replay.take_stored(name, fields);
        let sidecars = self.read_checkpoint(&segment, wanted, selection, &mut take).await?;
        replay.finish(self, &sidecars).await
    }

    /// Calls `each` with the wanted actions in the parts of a segment's checkpoint, and returns the paths of its sidecars.
    pub(super) async fn read_checkpoint(
        &self,
        segment: &Segment,
        wanted: &[&str],
        selection: &Selection<'_>,
        each: &mut EachStored<'_>,
    ) -> Result<Vec<String>> {
        let in_parts = [wanted, if wanted.contains(&"add") { &["sidecar"] } else { &[] }].concat();
        let mut sidecars = Vec::new();
        for part in segment.checkpoint.iter().flat_map(|(_, parts)| parts) {
            self.read_part(part, &in_parts, selection, &mut |name, fields| {
                if name != "sidecar" {
                    return each(name, fields);
                }
                sidecars.push(self.sidecar_path(&fields));
                Ok(())
            })
            .await?;
        }
        Ok(sidecars)
    }

    /// Calls `each` with the wanted actions of a checkpoint's file. It may leave out those on files that are not selected.
    pub(super) async fn read_part(
        &self,
        part: &Object,
        wanted: &[&str],
        selection: &Selection<'_>,
        each: &mut EachStored<'_>,
    ) -> Result<()> {
        let (path, entry) = part;
        let pages = page_bytes(entry.size);
        let _buffer = reserve_buffer(self.tree.budget(), entry.size.saturating_add(pages)).await?;
        let file = self.tree.read(path, entry).await?;
        let may_want = |uri: &str| selection(&FileAction::decode_uri(uri));
        let read = match path.ends_with(".json") {
            true => for_each_action(&file, &mut |name, action| {
                if wanted.contains(&name) { each(name, action) } else { Ok(()) }
            }),
            false => {
                self.tree.checkpoints().read_actions(&entry.address, file, wanted, &may_want, each).await
            }
        };
        read.map_err(|error| about(format_args!("'{path}':"), &error))
    }

    fn sidecar_path(&self, action: &Value) -> String {
        let name = action["path"].as_str().and_then(|uri| uri.rsplit('/').next()).unwrap_or_default();
        format!("{}_sidecars/{}", self.prefix, percent_decode_str(name).decode_utf8_lossy())
    }
}
