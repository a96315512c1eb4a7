//! The three versions of a file of rows, and the merge of what their entries say beside the data.
//!
//! A virtual base disputes a file that two merge bases changed. Its version is then described as the merge of theirs, so that their
//! rows are read only if the file conflicts again.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_tree::{Conflict, Record, Side, lookup};
use braid_types::{
    Code, CommitId, Entry, MODIFIED_KEY, Result, check_metadata, merge_attributes_preferring_left,
};

use crate::guards::packed::find_fork;
use crate::operation::history::merge_base::{BaseBuilder, MergeBase, is_disputed};
use crate::operation::merge::Merger;
use crate::ports::row_merge::{BaseVersion, FileVersions};

/// Maximum number of times in a row that two branches may have merged each other at once.
const MAX_CROSSINGS: usize = 8;

const ERASED: &str = "one of its versions was erased";
const DOUBTFUL_BASE: &str = "its version in the merge base is in doubt";
const DISPUTED_BASE: &str = "the merge bases have versions of it that cannot be combined";
const LARGE_ATTRIBUTES: &str = "the attributes of both sides together exceed the limit";

/// The content type and the attributes of a merged file.
#[derive(Default)]
pub(super) struct MergedProperties {
    pub(super) content_type: String,
    pub(super) attributes: BTreeMap<String, String>,
    /// Whether both sides changed one of them.
    pub(super) has_conflict: bool,
}

fn has_same_bytes(one: &Entry, other: &Entry) -> bool {
    !one.checksum.is_empty() && (one.size, &one.checksum) == (other.size, &other.checksum)
}

/// Returns an entry's attributes without its time of modification.
fn copy_attributes(entry: &Entry) -> BTreeMap<String, String> {
    let mut attributes = entry.metadata.clone();
    attributes.remove(MODIFIED_KEY);
    attributes
}

impl FileVersions {
    /// Returns the side that has all changes of the data, if the entries show that there is one.
    pub(super) fn find_leading_side(&self) -> Option<Side> {
        let is_unchanged =
            |side| matches!(&self.base, BaseVersion::Stored(base) if has_same_bytes(base, side));
        if has_same_bytes(&self.destination, &self.source) || is_unchanged(&self.source) {
            return Some(Side::Dest);
        }
        is_unchanged(&self.destination).then_some(Side::Source)
    }

    /// `winner` decides what both sides changed.
    pub(super) fn merge_properties(&self, winner: Side) -> MergedProperties {
        let base = match &self.base {
            BaseVersion::Absent => MergedProperties::default(),
            BaseVersion::Stored(Entry { content_type, metadata, .. }) => MergedProperties {
                content_type: content_type.clone(),
                attributes: metadata.clone(),
                has_conflict: false,
            },
            BaseVersion::Merged(versions) => versions.merge_properties(winner),
        };
        let (first, second) = (self.get_side(winner), self.get_side(winner.other()));
        let (mut attributes, has_conflict) = merge_attributes_preferring_left(
            &base.attributes,
            &copy_attributes(first),
            &copy_attributes(second),
        );
        // Each upload has its own time of modification, which describes only its data.
        let modified =
            self.find_leading_side().and_then(|side| self.get_side(side).metadata.get(MODIFIED_KEY));
        attributes.extend(modified.map(|seconds| (MODIFIED_KEY.to_owned(), seconds.clone())));
        let changed = if first.content_type == base.content_type { second } else { first };
        let is_type_disputed = ![&base.content_type, &changed.content_type].contains(&&second.content_type);
        MergedProperties {
            content_type: changed.content_type.clone(),
            attributes,
            has_conflict: has_conflict || is_type_disputed,
        }
    }

    /// Returns their merge as the version of a base; `None` if it would need a choice.
    fn into_base(self) -> Option<BaseVersion> {
        let MergedProperties { content_type, attributes, has_conflict } = self.merge_properties(Side::Dest);
        let version = match self.find_leading_side() {
            Some(side) => BaseVersion::Stored(Entry {
                content_type,
                metadata: attributes,
                ..self.get_side(side).clone()
            }),
            None => BaseVersion::Merged(Box::new(self)),
        };
        (!has_conflict).then_some(version)
    }
}

#[boxed]
impl Merger<'_> {
    /// Returns the versions of a file that both sides have. The inner error is the reason for which they cannot be merged.
    pub(super) async fn find_versions(
        &self,
        conflict: &Conflict,
        base: &MergeBase,
        is_in_doubt: bool,
    ) -> Result<Result<FileVersions, &'static str>> {
        let (Some(destination), Some(source), false) = (&conflict.dest, &conflict.source, is_in_doubt) else {
            return Ok(Err(DOUBTFUL_BASE));
        };
        let base = match &conflict.base {
            None => BaseVersion::Absent,
            Some(record) if !is_disputed(record) => BaseVersion::Stored(record.entry()?),
            Some(_) => match self.find_base_version(&conflict.key, &base.commits, MAX_CROSSINGS).await {
                Ok(Some(version)) => version,
                Err(error) if error.code() != Code::DataNotFound => return Err(error),
                _ => return Ok(Err(DISPUTED_BASE)),
            },
        };
        let versions = FileVersions { base, destination: destination.entry()?, source: source.entry()? };
        let is_erased =
            |entry: &&Entry| self.erased.find(Some(&Record::new(conflict.key.clone(), entry))).is_some();
        let is_too_large = |side| check_metadata("", &versions.merge_properties(side).attributes).is_err();
        if versions.list_entries().iter().any(is_erased) {
            return Ok(Err(ERASED));
        }
        if is_too_large(Side::Dest) || is_too_large(Side::Source) {
            return Ok(Err(LARGE_ATTRIBUTES));
        }
        Ok(Ok(versions))
    }

    /// Returns the version of a file in the merge of some bases; `None` if it is in doubt.
    async fn find_base_version(
        &self,
        path: &[u8],
        bases: &[CommitId],
        crossings: usize,
    ) -> Result<Option<BaseVersion>> {
        let (one, other) = match *bases {
            [only] => {
                return Ok(Some(
                    self.find_entry(only, path).await?.map_or(BaseVersion::Absent, BaseVersion::Stored),
                ));
            }
            [one, other] if crossings > 0 => (one, other),
            _ => return Ok(None),
        };
        let (destination, source) =
            match (self.find_entry(one, path).await?, self.find_entry(other, path).await?) {
                (Some(destination), Some(source)) => (destination, source),
                (None, None) => return Ok(Some(BaseVersion::Absent)),
                _ => return Ok(None),
            };
        let BaseBuilder { context, reads, repository, .. } = self.bases;
        let tips = [vec![one], vec![other]];
        let fork = find_fork(context, reads, repository, tips, context.settings.short_walk).await?;
        // After a cherry-pick or a squash, one of them may have taken a change back.
        let shared = MergeBase { picks: fork.picks, squashes: fork.beyond_bases, ..MergeBase::default() };
        if shared.shares_changes() {
            return Ok(None);
        }
        let base = self.find_base_version(path, &fork.bases, crossings - 1).await?;
        Ok(base.and_then(|base| FileVersions { base, destination, source }.into_base()))
    }

    async fn find_entry(&self, commit: CommitId, path: &[u8]) -> Result<Option<Entry>> {
        let (ranges, tree) = (self.ranges(), self.tree_of(Some(commit)).await?);
        Ok(lookup(&*ranges, tree, path).await?.map(|record| record.entry()).transpose()?)
    }
}
