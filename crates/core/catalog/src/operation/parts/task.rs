//! Encoding of the tasks sent to other processes.

use std::sync::Arc;

use braid_kv::Timestamp;
use braid_tree::{Bounds, DirectoryQuery, Side, Strategy, TreeId};
use braid_types::{Code, Error, MetarangeId, PathPattern, Result};
use bytes::Bytes;
use prost::Message;

use crate::model::choices::Choices;
use crate::record::RepositoryRecord;

/// The only encoding version that is written and read. Processes with another version compute their parts
/// locally.
const VERSION: u32 = 1;

/// A part of a tree or of a diff that is to be computed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PartTask {
    /// The storage namespace of the tree files.
    pub(super) namespace: Arc<str>,
    /// The repository's format version, which determines the tree format.
    pub(super) format_version: u32,
    pub(super) work: Work,
    pub(super) bounds: Bounds,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Work {
    /// Builds a tree.
    Tree(TreeWork),
    /// Compares trees, like [`DirectoryDiff::of_merge`](braid_tree::DirectoryDiff::of_merge).
    Diff { base: TreeId, left: TreeId, right: TreeId, query: DirectoryQuery },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum TreeWork {
    /// Folds the sealed layers of a branch into its base.
    Fold {
        /// The key of the branch's record.
        key: Bytes,
        /// The branch's record as it is stored.
        branch: Bytes,
        /// The timestamp at which the key-value store is read, until that snapshot expires.
        timestamp: Timestamp,
        /// The spliced tree, whose ranges the part replaces.
        base: TreeId,
    },
    Merge {
        base: TreeId,
        dest: TreeId,
        source: TreeId,
        strategy: Strategy,
        choices: Choices,
    },
}

#[derive(Clone, PartialEq, Message)]
struct TaskMessage {
    #[prost(uint32, tag = "1")]
    version: u32,
    #[prost(string, tag = "2")]
    namespace: String,
    #[prost(uint32, tag = "3")]
    format_version: u32,
    #[prost(bytes = "bytes", optional, tag = "4")]
    from: Option<Bytes>,
    #[prost(bytes = "bytes", optional, tag = "5")]
    until: Option<Bytes>,
    #[prost(oneof = "WorkMessage", tags = "7, 8, 9, 10")]
    work: Option<WorkMessage>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum WorkMessage {
    /// Tag 6 is a fold without a splice. Versions that know only one of the two reject the other.
    #[prost(message, tag = "10")]
    Fold(FoldMessage),
    #[prost(message, tag = "7")]
    Merge(MergeMessage),
    #[prost(message, tag = "8")]
    Diff(DiffMessage),
    /// A merge with choices. A process that does not support them must reject it.
    #[prost(message, tag = "9")]
    MergeByChoices(MergeByChoicesMessage),
}

#[derive(Clone, PartialEq, Message)]
struct FoldMessage {
    #[prost(bytes = "bytes", tag = "1")]
    branch: Bytes,
    #[prost(uint64, tag = "2")]
    timestamp: u64,
    #[prost(bytes = "bytes", tag = "3")]
    key: Bytes,
    #[prost(bytes = "bytes", tag = "4")]
    base: Bytes,
}

#[derive(Clone, PartialEq, Message)]
struct MergeMessage {
    #[prost(bytes = "bytes", tag = "1")]
    base: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    dest: Bytes,
    #[prost(bytes = "bytes", tag = "3")]
    source: Bytes,
    /// 0 fails on conflicts, 1 takes the source's content, 2 the destination's.
    #[prost(uint32, tag = "4")]
    strategy: u32,
}

#[derive(Clone, PartialEq, Message)]
struct MergeByChoicesMessage {
    #[prost(message, required, tag = "1")]
    merge: MergeMessage,
    #[prost(message, repeated, tag = "2")]
    choices: Vec<ChoiceMessage>,
}

#[derive(Clone, PartialEq, Message)]
struct ChoiceMessage {
    #[prost(string, tag = "1")]
    pattern: String,
    /// Takes the source's content, not the destination's.
    #[prost(bool, tag = "2")]
    source: bool,
}

#[derive(Clone, PartialEq, Message)]
struct DiffMessage {
    #[prost(bytes = "bytes", tag = "1")]
    base: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    left: Bytes,
    #[prost(bytes = "bytes", tag = "3")]
    right: Bytes,
    #[prost(bytes = "bytes", tag = "4")]
    prefix: Bytes,
    #[prost(bytes = "bytes", tag = "5")]
    delimiter: Bytes,
    #[prost(bytes = "bytes", optional, tag = "6")]
    after: Option<Bytes>,
}

impl PartTask {
    pub(super) fn new(repository: &RepositoryRecord, work: Work, bounds: Bounds) -> Self {
        let namespace = Arc::clone(&repository.storage_namespace);
        Self { namespace, format_version: repository.format_version, work, bounds }
    }

    pub(super) fn encode(&self) -> Bytes {
        let message = TaskMessage {
            version: VERSION,
            namespace: self.namespace.to_string(),
            format_version: self.format_version,
            from: self.bounds.from.clone(),
            until: self.bounds.until.clone(),
            work: Some(self.work.clone().into()),
        };
        message.encode_to_vec().into()
    }

    pub(super) fn decode(bytes: Bytes) -> Result<Self> {
        let message = TaskMessage::decode(bytes).map_err(|error| malformed(&error.to_string()))?;
        if message.version != VERSION {
            let text = format!(
                "a part's task has version {}; this version of Braid reads {VERSION}",
                message.version
            );
            return Err(Error::new(Code::UnsupportedFormat, "task", text));
        }
        Ok(Self {
            namespace: message.namespace.into(),
            format_version: message.format_version,
            work: message.work.ok_or_else(|| malformed("it has no work"))?.try_into()?,
            bounds: Bounds { from: message.from, until: message.until },
        })
    }
}

impl From<Work> for WorkMessage {
    fn from(work: Work) -> Self {
        match work {
            Work::Tree(TreeWork::Fold { key, branch, timestamp, base }) => {
                Self::Fold(FoldMessage { key, branch, timestamp: timestamp.into(), base: tree_bytes(base) })
            }
            Work::Tree(TreeWork::Merge { base, dest, source, strategy, choices }) => {
                let merge = MergeMessage {
                    base: tree_bytes(base),
                    dest: tree_bytes(dest),
                    source: tree_bytes(source),
                    strategy: match strategy {
                        Strategy::Refuse => 0,
                        Strategy::SourceWins => 1,
                        Strategy::DestWins => 2,
                    },
                };
                if choices.is_empty() {
                    return Self::Merge(merge);
                }
                let choice = |(pattern, side): &(PathPattern, Side)| ChoiceMessage {
                    pattern: pattern.as_str().to_owned(),
                    source: *side == Side::Source,
                };
                let choices = choices.as_slice().iter().map(choice).collect();
                Self::MergeByChoices(MergeByChoicesMessage { merge, choices })
            }
            Work::Diff { base, left, right, query: DirectoryQuery { prefix, delimiter, after } } => {
                let (base, left, right) = (tree_bytes(base), tree_bytes(left), tree_bytes(right));
                Self::Diff(DiffMessage { base, left, right, prefix, delimiter, after })
            }
        }
    }
}

impl TryFrom<WorkMessage> for Work {
    type Error = Error;

    fn try_from(message: WorkMessage) -> Result<Self> {
        Ok(match message {
            WorkMessage::Fold(FoldMessage { key, branch, timestamp, base }) => {
                Self::Tree(TreeWork::Fold { key, branch, timestamp: timestamp.into(), base: tree(&base)? })
            }
            WorkMessage::Merge(merge) => Self::Tree(merge.work(Choices::default())?),
            WorkMessage::MergeByChoices(MergeByChoicesMessage { merge, choices }) => {
                let choices = choices.into_iter().map(TryInto::try_into).collect::<Result<_>>()?;
                Self::Tree(merge.work(Choices::new(choices))?)
            }
            WorkMessage::Diff(DiffMessage { base, left, right, prefix, delimiter, after }) => Self::Diff {
                base: tree(&base)?,
                left: tree(&left)?,
                right: tree(&right)?,
                query: DirectoryQuery { prefix, delimiter, after },
            },
        })
    }
}

impl MergeMessage {
    fn work(&self, choices: Choices) -> Result<TreeWork> {
        let strategy = match self.strategy {
            0 => Strategy::Refuse,
            1 => Strategy::SourceWins,
            2 => Strategy::DestWins,
            _ => return Err(malformed("its strategy is unknown")),
        };
        let (base, dest, source) = (tree(&self.base)?, tree(&self.dest)?, tree(&self.source)?);
        Ok(TreeWork::Merge { base, dest, source, strategy, choices })
    }
}

impl TryFrom<ChoiceMessage> for (PathPattern, Side) {
    type Error = Error;

    fn try_from(ChoiceMessage { pattern, source }: ChoiceMessage) -> Result<Self> {
        Ok((PathPattern::new(pattern)?, if source { Side::Source } else { Side::Dest }))
    }
}

fn tree_bytes(tree: TreeId) -> Bytes {
    tree.map(|id| Bytes::copy_from_slice(id.as_bytes())).unwrap_or_default()
}

fn tree(bytes: &Bytes) -> Result<TreeId> {
    if bytes.is_empty() {
        return Ok(None);
    }
    MetarangeId::from_slice(bytes).map(Some).ok_or_else(|| malformed("a metarange id must be 32 bytes"))
}

fn malformed(what: &str) -> Error {
    Error::new(Code::InvalidArgument, "task", format!("a part's task is malformed: {what}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fold_is_not_mistaken_for_one_without_a_splice() {
        #[derive(Clone, PartialEq, Message)]
        struct WithoutSplice {
            #[prost(uint32, tag = "1")]
            version: u32,
            #[prost(message, optional, tag = "6")]
            fold: Option<FoldMessage>,
        }
        let work = Some(WorkMessage::Fold(FoldMessage::default()));
        let new = TaskMessage { version: VERSION, work, ..TaskMessage::default() }.encode_to_vec();
        assert_eq!(WithoutSplice::decode(&new[..]).unwrap().fold, None);
        let old = WithoutSplice { version: VERSION, fold: Some(FoldMessage::default()) }.encode_to_vec();
        assert_eq!(PartTask::decode(old.into()).unwrap_err().code(), Code::InvalidArgument);
    }

    #[test]
    fn tasks_round_trip_and_others_are_refused() {
        let tree = |byte| Some(MetarangeId::from_bytes([byte; 32]));
        let fold =
            TreeWork::Fold { key: "key".into(), branch: "branch".into(), timestamp: 7.into(), base: tree(3) };
        let merge = |choices| TreeWork::Merge {
            base: None,
            dest: tree(1),
            source: tree(2),
            strategy: Strategy::SourceWins,
            choices: Choices::new(choices),
        };
        let choice = |pattern: &str, side| (PathPattern::new(pattern).unwrap(), side);
        let chosen = merge(vec![choice("a/**", Side::Dest), choice("a/\\*", Side::Source)]);
        let diff = Work::Diff {
            base: tree(1),
            left: None,
            right: tree(2),
            query: DirectoryQuery { prefix: "a/".into(), delimiter: "/".into(), after: Some(Bytes::new()) },
        };
        let trees = [fold, merge(Vec::new()), chosen].map(Work::Tree);
        for work in trees.into_iter().chain([diff]) {
            let bounds = Bounds { from: Some(Bytes::new()), until: None };
            let task = PartTask { namespace: "s3://lake/a".into(), format_version: 1, work, bounds };
            assert_eq!(PartTask::decode(task.encode()), Ok(task.clone()));
            let mut newer = task.encode().to_vec();
            newer[1] = 2;
            assert_eq!(PartTask::decode(newer.into()).unwrap_err().code(), Code::UnsupportedFormat);
        }
        assert_eq!(PartTask::decode(Bytes::from_static(b"\xff")).unwrap_err().code(), Code::InvalidArgument);
    }
}
