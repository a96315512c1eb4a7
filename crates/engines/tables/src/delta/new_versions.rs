//! Writing the steps of a merge as versions of the destination's log.

use braid_types::Result;
use serde_json::{Value, json};

use super::definition::TIMESTAMPS_SINCE;
use super::draft::Draft;
use super::known_files::KnownFiles;
use super::log::file_name;
use super::row_ids::{RowIds, remove_ids};
use super::sides::SideLog;
use super::state::Definition;
use super::version::{APPEND_FORMAT, MARK, REWRITE_FORMAT, Version};
use crate::error::conflict;
use crate::plan::{Operation, OperationKind};
use crate::stamp::Stamp;

const TIMESTAMPS: &str = "delta.enableInCommitTimestamps";

/// Maximum size of the metadata that a version repeats, so that the next merge need not search for it.
const REPEATED_BYTES: usize = 16 << 10;

/// The fields of an `add` action that a `remove` action has too, and the others.
const FILE_FIELDS: [&str; 8] = [
    "path",
    "partitionValues",
    "size",
    "stats",
    "tags",
    "deletionVector",
    "baseRowId",
    "defaultRowCommitVersion",
];
const ADD_FIELDS: [&str; 3] = ["modificationTime", "dataChange", "clusteringProvider"];

pub(super) struct VersionWriter<'a> {
    stamp: &'a Stamp,
    /// The version that is written next, and its time.
    version: u64,
    millis: i64,
    /// The definition so far, and that of the result.
    current: Definition,
    merged: Definition,
    /// Absent unless files get row ids.
    row_ids: Option<RowIds>,
}

impl<'a> VersionWriter<'a> {
    pub(super) async fn new(
        ours: &SideLog<'_>,
        [current, merged]: [Definition; 2],
        row_ids: Option<RowIds>,
        stamp: &'a Stamp,
    ) -> Result<Self> {
        let (log, mut millis) = (&ours.log, stamp.millis);
        if merged.is_enabled(TIMESTAMPS) || current.is_enabled(TIMESTAMPS) {
            log.read_each(&log.versions(log.last..=log.last).await?, &mut |_, _, file| {
                millis = millis.max(Version::parse(file)?.in_commit_timestamp.unwrap_or(0).saturating_add(1));
                Ok(())
            })
            .await?;
        }
        Ok(Self { stamp, version: log.last + 1, millis, current, merged, row_ids })
    }

    /// Writes a version for each step. The first that changes rows also gets the definition and the `others`.
    pub(super) fn write(
        mut self,
        draft: &mut Draft<'_>,
        mut steps: Vec<Operation>,
        mut others: Vec<Value>,
        known: &KnownFiles<'_>,
    ) -> Result<()> {
        if steps.is_empty() {
            steps.push(Operation::default());
        }
        // The files of any step may need a new protocol.
        let changes_rows = |step: &Operation| step.kind != OperationKind::Compaction;
        let defining =
            steps.iter().position(changes_rows).filter(|_| self.current.protocol == self.merged.protocol);
        let defining = defining.unwrap_or(0);
        for (index, step) in steps.iter().enumerate() {
            let mut actions = if index == defining {
                [self.redefine(), std::mem::take(&mut others)].concat()
            } else {
                Vec::new()
            };
            actions.insert(0, self.commit_info(step, index));
            let mut lines: String = actions.iter().map(|action| format!("{action}\n")).collect();
            lines.extend(
                step.removed
                    .iter()
                    .map(|file| format!("{}\n", self.remove(step, known.action(file).fields()))),
            );
            for file in &step.added {
                lines += &format!("{}\n", self.add(step, known.action(file).fields())?);
            }
            if let Some(mark) = self.row_ids.as_mut().and_then(RowIds::new_mark) {
                lines += &format!("{mark}\n");
            }
            if lines.len() as u64 > crate::FILE_BYTES {
                return Err(conflict(
                    "the source changed too many files for one version: merge its commits one by one",
                ));
            }
            draft.write(&file_name(self.version), lines.into());
            (self.version, self.millis) = (self.version + 1, self.millis.saturating_add(1));
        }
        Ok(())
    }

    /// Returns the actions that lead to the merged definition.
    fn redefine(&mut self) -> Vec<Value> {
        let old = std::mem::replace(&mut self.current, self.merged.clone());
        if self.current.is_enabled(TIMESTAMPS) && !old.is_enabled(TIMESTAMPS) {
            for (key, value) in
                TIMESTAMPS_SINCE.into_iter().zip([self.version.to_string(), self.millis.to_string()])
            {
                self.current.metadata["configuration"][key] = value.into();
            }
        }
        let protocol =
            (self.current.protocol != old.protocol).then(|| json!({"protocol": self.current.protocol}));
        let metadata =
            (self.current.metadata != old.metadata).then(|| json!({"metaData": self.current.metadata}));
        protocol.into_iter().chain(metadata).collect()
    }

    fn commit_info(&self, step: &Operation, index: usize) -> Value {
        let (operation, parameters) = match step.kind {
            OperationKind::Compaction => ("OPTIMIZE", json!({})),
            _ if step.added.is_empty() && !step.removed.is_empty() => ("DELETE", json!({})),
            OperationKind::Overwrite => ("WRITE", json!({"mode": "Overwrite"})),
            OperationKind::Append => ("WRITE", json!({"mode": "Append"})),
        };
        let is_append = step.kind == OperationKind::Append;
        let mut info = Value::Object(step.properties.clone());
        info["timestamp"] = self.millis.into();
        info["operation"] = operation.into();
        info["operationParameters"] = parameters;
        info["isBlindAppend"] = (is_append && step.removed.is_empty()).into();
        info["engineInfo"] = "Braid".into();
        info[MARK] = json!({
            "format": if is_append { APPEND_FORMAT } else { REWRITE_FORMAT },
            "id": self.stamp.step(index).uuid(),
            "protocol": self.current.protocol,
            "applications": step.applications,
        });
        if self.current.metadata.to_string().len() <= REPEATED_BYTES {
            info[MARK]["metaData"] = self.current.metadata.clone();
        }
        if let Some(row_ids) = self.row_ids.as_ref().filter(|_| !is_append) {
            row_ids.describe(&mut info);
        }
        if self.current.is_enabled(TIMESTAMPS) {
            info["inCommitTimestamp"] = self.millis.into();
        }
        json!({"commitInfo": info})
    }

    fn add(&mut self, step: &Operation, mut file: Value) -> Result<Value> {
        let is_known = |key: &str| FILE_FIELDS.contains(&key) || ADD_FIELDS.contains(&key);
        if let Some((key, _)) =
            file.as_object().into_iter().flatten().find(|(key, value)| !value.is_null() && !is_known(key))
        {
            return Err(conflict(format_args!("the source adds a file with the unknown field '{key:.64}'")));
        }
        file["dataChange"] = (step.kind != OperationKind::Compaction).into();
        match &mut self.row_ids {
            Some(row_ids) => row_ids.assign(&mut file, self.version)?,
            None => remove_ids(&mut file),
        }
        Ok(json!({"add": file}))
    }

    fn remove(&self, step: &Operation, mut file: Value) -> Value {
        file.as_object_mut()
            .expect("an action is an object")
            .retain(|key, _| FILE_FIELDS.contains(&key.as_str()));
        file["dataChange"] = (step.kind != OperationKind::Compaction).into();
        if let Some(row_ids) = &self.row_ids {
            row_ids.recall(&mut file);
        }
        file["deletionTimestamp"] = self.millis.into();
        file["extendedFileMetadata"] =
            (file["partitionValues"].is_object() && file["size"].is_number()).into();
        json!({"remove": file})
    }
}
