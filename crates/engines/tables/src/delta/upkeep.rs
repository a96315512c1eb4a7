//! The files of a merged log that are derived from its versions: checkpoints, checksums, and the hint at the last checkpoint.

use braid_boxed::boxed;
use braid_types::Result;
use serde_json::{Value, json};

use super::checkpoint::CheckpointWriter;
use super::draft::Draft;
use super::log::{Log, Tree, belongs_to, checkpoint_of, is_same};
use super::protocol;
use super::replay::{ALL, Action, EVERY_FILE};
use super::sides::PathChange;
use super::state::Definition;
use super::version::parse_line;
use crate::error::{is_in_files, is_out_of_memory, too_large};
use crate::memory::FileListMemory;
use crate::stamp::Stamp;

const HINT: &str = "_last_checkpoint";

/// The number of versions between checkpoints, unless the table sets one: for a small log, and for one above `SMALL_BYTES`.
const INTERVALS: [u64; 2] = [10, 100];
const SMALL_BYTES: u64 = 1 << 20;

/// Maximum size of the files from which a merge makes a checkpoint.
const CHECKPOINTED_BYTES: u64 = 128 << 20;

/// What the source did to its log beside adding versions.
pub(super) struct Upkeep<'a> {
    pub(super) changes: &'a [PathChange],
    /// The last version that means the same in the source and in the result.
    pub(super) shared: Option<u64>,
    /// Whether the source's log continues the base's, so that it once had all files of that.
    pub(super) continues_base: bool,
    /// The source's first version, if it has cleaned older ones away.
    pub(super) cleaned_until: Option<u64>,
    /// Files of versions before this one do not come back.
    pub(super) first: u64,
}

#[boxed]
impl Upkeep<'_> {
    /// Takes the source's files that belong to versions of the result. In place of its other checkpoints, a new one is written.
    pub(super) async fn carry_over(&self, draft: &mut Draft<'_>, stamp: &Stamp) -> Result<()> {
        let (mut owes_checkpoint, mut moves_hint) = (false, self.cleaned_until.is_some());
        for (path, [old, new]) in self.changes {
            let name = &path[draft.prefix.len()..];
            let is_taken = match (belongs_to(name), new) {
                (None, _) if name == HINT => false,
                (None, _) => self.shared == Some(u64::MAX) || new.is_some() && name.starts_with("_sidecars/"),
                (version, _) if version > self.shared => false,
                (version, None) => self.continues_base && version >= self.cleaned_until,
                (Some(version), Some(_)) => version >= self.first,
            };
            moves_hint |= name == HINT || is_taken && checkpoint_of(name).is_some();
            owes_checkpoint |=
                new.is_some() && checkpoint_of(name).is_some() && belongs_to(name) > self.shared;
            if is_taken
                && draft
                    .entry(path)
                    .await?
                    .is_none_or(|ours| old.as_ref().is_some_and(|old| is_same(old, &ours)))
            {
                draft.changes.insert(path.clone(), new.clone());
            }
        }
        if !draft.written.is_empty() || owes_checkpoint {
            write_due_checkpoint(draft, owes_checkpoint, stamp).await?;
        }
        self.clean(draft).await?;
        if moves_hint { self.choose_hint(draft).await } else { Ok(()) }
    }

    /// Deletes the shared versions that the source has cleaned away, as far as a checkpoint of the result stands in for them.
    async fn clean(&self, draft: &mut Draft<'_>) -> Result<()> {
        let (Some(wanted), Some(shared)) = (self.cleaned_until, self.shared) else { return Ok(()) };
        let log = draft.log().await?;
        let until = match shared {
            u64::MAX => wanted,
            _ => log.segment_at(wanted.min(shared + 1)).await?.checkpoint.map_or(0, |(version, _)| version),
        };
        let Some(last) = until.checked_sub(1) else { return Ok(()) };
        if shared != u64::MAX && until < log.definition().await?.protected_before() {
            return Ok(());
        }
        let mut old: Vec<_> = log.files(0..=last).await?.into_iter().map(|(path, _)| path).collect();
        old.extend(self.changes.iter().map(|(path, _)| path.clone()));
        old.retain(|path| belongs_to(log.name(path)).is_some_and(|version| version <= last));
        draft.changes.extend(old.into_iter().map(|path| (path, None)));
        Ok(())
    }

    /// Keeps the hint of the side that names the latest checkpoint of the result. Without one, readers list the log.
    async fn choose_hint(&self, draft: &mut Draft<'_>) -> Result<()> {
        let (path, mut best) = (format!("{}{HINT}", draft.prefix), None);
        if draft.written.contains_key(&path) {
            return Ok(());
        }
        let log = draft.log().await?;
        for tree in [draft.trees[1], draft.trees[2]] {
            let Some(entry) = tree.entry(&path).await? else { continue };
            let hint = parse_line(&tree.read(&path, &entry).await?).map(Value::Object).unwrap_or_default();
            let Some(version) = hint["version"].as_u64() else { continue };
            let mut parts = Log { tree, ..log.clone() }.files(version..=version).await?;
            parts.retain(|(path, _)| checkpoint_of(log.name(path)).is_some());
            let found = log.files(version..=version).await?;
            let is_kept = parts
                .iter()
                .all(|part| found.iter().any(|file| file.0 == part.0 && is_same(&file.1, &part.1)));
            if is_kept && !parts.is_empty() && best.as_ref().is_none_or(|(best, _)| version > *best) {
                best = Some((version, entry));
            }
        }
        draft.changes.insert(path, best.map(|(_, entry)| entry));
        Ok(())
    }
}

/// Writes a checkpoint if one is due. A table for which Braid cannot write one is left to its writers.
async fn write_due_checkpoint(draft: &mut Draft<'_>, is_owed: bool, stamp: &Stamp) -> Result<()> {
    let log = draft.log().await?;
    let (version, (file, size)) = match due_checkpoint(&log, is_owed, stamp).await {
        Ok(Some(checkpoint)) => (log.last, checkpoint),
        Err(error) if !is_in_files(&error) && !is_out_of_memory(&error) => return Err(error),
        _ => return Ok(()),
    };
    draft
        .write(HINT, json!({"version": version, "size": size, "sizeInBytes": file.len()}).to_string().into());
    draft.write(&format!("{version:020}.checkpoint.parquet"), file);
    // Hadoop's checksum of the previous hint would no longer match.
    draft.changes.insert(format!("{}.{HINT}.crc", draft.prefix), None);
    Ok(())
}

/// Returns the checkpoint of the last version with the number of its actions, if one is due.
#[boxed]
async fn due_checkpoint(log: &Log<'_>, is_owed: bool, stamp: &Stamp) -> Result<Option<(Vec<u8>, usize)>> {
    let (segment, definition) = (log.segment().await?, log.definition().await?);
    protocol::check(&definition.protocol)?;
    let (previous, parts) = segment.checkpoint.unwrap_or_default();
    let files = parts.iter().chain(segment.versions.iter().map(|(_, file)| file));
    let bytes = files.fold(0, |sum, (_, entry)| entry.size.saturating_add(sum));
    let interval = definition.property("delta.checkpointInterval").and_then(|interval| interval.parse().ok());
    let interval = if is_owed { 1 } else { interval.unwrap_or(INTERVALS[usize::from(bytes > SMALL_BYTES)]) };
    // Braid writes statistics only as JSON.
    let needs_columns = definition.is_enabled("delta.checkpoint.writeStatsAsStruct")
        || definition.property("delta.checkpoint.writeStatsAsJson") == Some("false");
    if log.last - previous < interval.max(1) || bytes > CHECKPOINTED_BYTES || needs_columns {
        return Ok(None);
    }
    checkpoint(log, &definition, stamp).await.map(Some)
}

async fn checkpoint(log: &Log<'_>, definition: &Definition, stamp: &Stamp) -> Result<(Vec<u8>, usize)> {
    let retention = definition.property("delta.deletedFileRetentionDuration").unwrap_or("1 week");
    let oldest = interval_millis(retention).map(|age| stamp.millis.saturating_sub(age));
    let mut writer = CheckpointWriter::new()?;
    let mut memory = FileListMemory::default();
    log.replay(ALL, EVERY_FILE, &mut |Action { name, mut fields, .. }| {
        if name == "remove" {
            if fields["deletionTimestamp"].as_i64() < oldest {
                return Ok(());
            }
            fields["stats"].take();
            fields["tags"].take();
        }
        if name == "add" || name == "remove" {
            fields["dataChange"] = false.into();
        }
        writer.push(name, fields)?;
        memory.raise_to(log.tree.budget(), writer.memory())
    })
    .await?;
    let rows = writer.rows();
    let file = writer.finish()?;
    if file.len() as u64 > crate::FILE_BYTES {
        return Err(too_large("its checkpoint would be too large to be read again"));
    }
    Ok((file, rows))
}

/// Parses a period such as `interval 7 days`.
fn interval_millis(text: &str) -> Option<i64> {
    let text = text.to_lowercase();
    let (count, unit) = text.trim().trim_start_matches("interval").trim().split_once(' ')?;
    let units = [("second", 1), ("minute", 60), ("hour", 3_600), ("day", 86_400), ("week", 604_800)];
    let (_, seconds) = units.into_iter().find(|(name, _)| *name == unit.trim().trim_end_matches('s'))?;
    count.parse::<i64>().ok()?.checked_mul(seconds * 1000)
}
