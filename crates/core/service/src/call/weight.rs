//! Estimates of the size of items in messages, by which pages and the messages of streams are cut.

use std::collections::BTreeMap;

use braid_types::{Consumer, DeadLetter, PackProgress, WebhookStatus};
use braid_wire::{
    self as wire, AuditRecord, AuditReport, BlameLine, CommitInfo, DiffItem, Download, DumpEvent,
    EncodedDiffItem, EncodedListItem, Event, FsckEvent, FsckReport, GcPlan, Group, Import, MergeConflict,
    MultipartUpload, Object, Policy, PrefixUsage, PullRequest, RepositoryDataProgress, RestoreEvent,
    RowConflicts, SearchHit, SubjectGrant, WarmDataProgress,
};

/// Estimate of an item's size in a message, in bytes.
pub trait Weigh {
    /// Whether a message waits a little for more items.
    const LINGERS: bool = true;

    /// Returns about how many bytes the item adds to a message.
    fn weight(&self) -> usize;
}

impl<T: Weigh> Weigh for Option<T> {
    fn weight(&self) -> usize {
        self.as_ref().map_or(0, Weigh::weight)
    }
}

impl Weigh for BTreeMap<String, String> {
    fn weight(&self) -> usize {
        self.iter().map(|(key, value)| key.len() + value.len() + 8).sum()
    }
}

impl Weigh for Object {
    fn weight(&self) -> usize {
        let entry = &self.entry;
        let texts = entry.address.len() + entry.checksum.len() + entry.content_type.len();
        64 + self.path.as_bytes().len() + texts + entry.metadata.weight()
    }
}

impl Weigh for braid_wire::FileStatus {
    fn weight(&self) -> usize {
        32 + self.path.len() + self.attributes.weight() + self.object.as_ref().map_or(0, Weigh::weight)
    }
}

impl Weigh for EncodedListItem {
    fn weight(&self) -> usize {
        8 + self.bytes()
    }
}

impl Weigh for EncodedDiffItem {
    fn weight(&self) -> usize {
        8 + self.bytes()
    }
}

impl Weigh for Download {
    fn weight(&self) -> usize {
        self.object.weight() + self.url.len()
    }
}

impl Weigh for DiffItem {
    fn weight(&self) -> usize {
        match self {
            Self::Entry(entry) => {
                16 + entry.path.as_bytes().len() + entry.left.weight() + entry.right.weight()
            }
            Self::CommonPrefix(changes) => 32 + changes.prefix.as_bytes().len(),
        }
    }
}

impl Weigh for FsckReport {
    fn weight(&self) -> usize {
        match &self.event {
            FsckEvent::Fault(fault) => 48 + fault.subject.len() + fault.what.len(),
            FsckEvent::Progress(_) => 80,
        }
    }
}

impl Weigh for RepositoryDataProgress {
    fn weight(&self) -> usize {
        32
    }
}

impl Weigh for PackProgress {
    fn weight(&self) -> usize {
        32
    }
}

impl Weigh for GcPlan {
    fn weight(&self) -> usize {
        let shares = self.by_commit.iter().chain(&self.by_prefix).map(|share| 24 + share.name.len());
        let refs = self.by_ref.iter().map(|share| 32 + share.name.len());
        let branches = self.idle_branches.iter().map(|branch| 96 + branch.name.as_str().len());
        let rules = self.tried_retention.iter().flat_map(|tried| &tried.branches);
        let rules = rules.map(|rule| 16 + rule.branch.as_str().len());
        128 + shares.chain(refs).chain(branches).chain(rules).sum::<usize>()
    }
}

impl Weigh for wire::RepositorySpace {
    fn weight(&self) -> usize {
        320
    }
}

impl Weigh for Event {
    const LINGERS: bool = false;

    fn weight(&self) -> usize {
        let objects = self.old.weight() + self.new.weight();
        256 + 3 * self.path.len() + objects + self.message.len() + self.attributes.weight()
    }
}

impl Weigh for SearchHit {
    fn weight(&self) -> usize {
        self.object.weight() + self.url.as_ref().map_or(0, String::len)
    }
}

impl Weigh for Consumer {
    fn weight(&self) -> usize {
        512
    }
}

impl Weigh for WebhookStatus {
    fn weight(&self) -> usize {
        4096 + self.webhook.filter.refs.concat().len()
    }
}

impl Weigh for DeadLetter {
    fn weight(&self) -> usize {
        256 + self.body.len() + self.error.as_ref().map_or(0, String::len)
    }
}

impl Weigh for BlameLine {
    fn weight(&self) -> usize {
        96 + self.path.as_bytes().len() + self.committer.len() + self.summary.len()
    }
}

impl Weigh for DumpEvent {
    fn weight(&self) -> usize {
        match self {
            Self::Progress(_) => 64,
            Self::Done(_) => 4096,
        }
    }
}

impl Weigh for RestoreEvent {
    fn weight(&self) -> usize {
        match self {
            Self::Progress(_) => 64,
            Self::Done(_) => 4096,
        }
    }
}

impl Weigh for PrefixUsage {
    fn weight(&self) -> usize {
        32 + self.prefix.as_bytes().len()
    }
}

impl Weigh for MergeConflict {
    fn weight(&self) -> usize {
        let objects = self.base.weight() + self.source.weight() + self.destination.weight();
        self.path.as_bytes().len() + objects + self.rows.weight()
    }
}

impl Weigh for RowConflicts {
    fn weight(&self) -> usize {
        let in_conflicts = self.conflicts.iter().flat_map(|conflict| {
            let values = [&conflict.column, &conflict.base, &conflict.destination, &conflict.source];
            values.into_iter().flatten().chain(&conflict.key)
        });
        let texts = in_conflicts.chain(&self.key_columns).map(|text| 4 + text.len());
        32 + self.reason.len() + 8 * self.conflicts.len() + texts.sum::<usize>()
    }
}

impl Weigh for CommitInfo {
    fn weight(&self) -> usize {
        320 + self.commit.message.len() + self.commit.committer.len() + self.commit.metadata.weight()
    }
}

impl Weigh for PullRequest {
    fn weight(&self) -> usize {
        let branches = self.source.as_str().len() + self.destination.as_str().len();
        192 + self.title.len() + self.description.len() + self.author.len() + branches
    }
}

impl Weigh for braid_wire::Comment {
    fn weight(&self) -> usize {
        64 + self.user.len() + self.text.len()
    }
}

impl Weigh for Import {
    fn weight(&self) -> usize {
        let error = self.error_message.as_ref().map_or(0, String::len);
        350 + self.branch.as_str().len() + self.started_by.len() + error
    }
}

impl Weigh for MultipartUpload {
    fn weight(&self) -> usize {
        let texts = [
            self.branch.as_str(),
            self.path.as_str(),
            &self.upload_id,
            &self.physical_address,
            &self.content_type,
        ];
        64 + texts.map(str::len).iter().sum::<usize>() + self.metadata.weight()
    }
}

impl Weigh for Policy {
    fn weight(&self) -> usize {
        32 + self.name.len() + self.document.len() + self.revision.len()
    }
}

impl Weigh for Group {
    fn weight(&self) -> usize {
        32 + self.name.len() + self.description.len()
    }
}

impl Weigh for SubjectGrant {
    fn weight(&self) -> usize {
        1024 + self.grant.path.len()
    }
}

impl Weigh for AuditReport {
    fn weight(&self) -> usize {
        512 + self.finding.as_ref().map_or(0, |finding| finding.subject.len())
    }
}

impl Weigh for AuditRecord {
    fn weight(&self) -> usize {
        1024 + self.path.len() + self.resource.len() + self.detail.len()
    }
}

impl Weigh for braid_wire::Erasure {
    fn weight(&self) -> usize {
        let optional = self.approved_by.iter().chain(&self.error).map(String::len).sum::<usize>();
        224 + self.reason.len() + self.requested_by.len() + optional
    }
}

impl Weigh for braid_wire::ErasureObject {
    fn weight(&self) -> usize {
        let texts = [&self.repository, &self.path, &self.address, &self.checksum];
        80 + texts.into_iter().chain(&self.refs).map(|text| 4 + text.len()).sum::<usize>()
    }
}

impl Weigh for braid_wire::ErasureReport {
    fn weight(&self) -> usize {
        let texts = [
            self.progress.as_ref().map(String::len),
            self.reference.as_ref().map(|reference| reference.repository.len() + reference.name.len()),
            self.remnant.as_ref().map(|remnant| remnant.subject.len() + remnant.what.len()),
            self.finding.as_ref().map(|finding| finding.subject.len() + finding.what.len()),
            self.summary.as_ref().map(|summary| 96 + 72 * summary.repositories.len()),
        ];
        48 + self.object.weight() + self.erasure.weight() + texts.into_iter().flatten().sum::<usize>()
    }
}

impl Weigh for braid_wire::ReceiptPart {
    fn weight(&self) -> usize {
        16 + self.text.len()
    }
}

impl Weigh for wire::TokenInfo {
    fn weight(&self) -> usize {
        512 + self.scopes.iter().map(|scope| 512 + scope.path.len()).sum::<usize>()
    }
}

impl Weigh for WarmDataProgress {
    fn weight(&self) -> usize {
        64
    }
}
