//! Conversions between catalog and wire types.

pub(crate) mod list_options;
pub(crate) mod objects;
pub(crate) mod stored_items;

use std::collections::BTreeMap;

use braid_catalog::{
    BranchInfo, Choices, CommitRequest, CommitText, DiffQuery, MergeConflict, MergeRequest, Names,
    PageRequest, PickRequest, PromoteRequest, RepositoryRecord, RepositoryState, RequestContext,
    RetentionRules, RollbackRequest, SetAction, SetMember, Side, TagInfo,
};
use braid_tree::{DifferenceKind, Side as MergeSide, Strategy, Usage};
use braid_types::erasure::ErasedData;
use braid_types::{Commit, CommitId, Error, PathPrefix, Time};
use braid_wire as wire;

pub(crate) use self::objects::{
    Conversion, entry, object, object_for, object_summary, object_with_tombstone, object_without_generation,
};

pub fn page_request(size: Option<u32>, token: Option<String>) -> PageRequest {
    PageRequest { token: token.unwrap_or_default(), size: wire::page_items(size), unpinned: false }
}

/// Returns the name filter of a listing.
pub fn names<'a>(prefix: &'a str, after: Option<&'a str>) -> Names<'a> {
    Names { prefix, after: after.unwrap_or_default(), hidden: false }
}

pub fn page<T, U>(
    page: braid_catalog::Page<T>,
    item: impl Fn(T) -> Result<U, Error>,
) -> Result<wire::Page<U>, Error> {
    let items = page.items.into_iter().map(item).collect::<Result<_, _>>()?;
    Ok(wire::Page { items, next_page_token: Some(page.next_token).filter(|token| !token.is_empty()) })
}

pub fn repository(record: RepositoryRecord) -> wire::Repository {
    wire::Repository {
        name: record.name,
        id: record.id,
        storage_namespace: record.storage_namespace.to_string(),
        default_branch: record.default_branch,
        created_at: record.created,
        read_only: record.state != RepositoryState::Active,
    }
}

pub(crate) fn retention(rules: RetentionRules) -> wire::Retention {
    let own = |(branch, days)| wire::BranchRetention { branch, days };
    let branches = rules.branches.into_iter().map(own).collect();
    wire::Retention { default_days: rules.default_days, branches }
}

/// Converts retention rules. If a branch has several, the last wins.
pub(crate) fn retention_rules(retention: &wire::Retention) -> RetentionRules {
    let branches = retention.branches.iter().map(|rule| (rule.branch.clone(), rule.days)).collect();
    RetentionRules { default_days: retention.default_days, branches }
}

pub(crate) fn branch(info: BranchInfo) -> wire::Branch {
    wire::Branch { name: info.name, commit_id: info.head, last_activity: None, is_protected: None }
}

pub(crate) fn tag(info: TagInfo) -> wire::Tag {
    wire::Tag { name: info.name, commit_id: info.commit }
}

pub fn commit(id: CommitId, commit: &Commit) -> wire::CommitInfo {
    wire::CommitInfo { id, commit: commit.clone() }
}

pub fn strategy(strategy: wire::MergeStrategy) -> Strategy {
    match strategy {
        wire::MergeStrategy::Refuse => Strategy::Refuse,
        wire::MergeStrategy::SourceWins => Strategy::SourceWins,
        wire::MergeStrategy::DestinationWins => Strategy::DestWins,
    }
}

/// Converts the resolutions of conflicts.
pub fn choices(choices: Vec<wire::ConflictChoice>) -> Choices {
    let choice = |choice: wire::ConflictChoice| {
        let side = match choice.side {
            wire::MergeSide::Destination => MergeSide::Dest,
            wire::MergeSide::Source => MergeSide::Source,
        };
        (choice.pattern, side)
    };
    Choices::new(choices.into_iter().map(choice).collect())
}

/// Builds the query of a diff.
pub(crate) fn diff_query(
    prefix: PathPrefix,
    delimiter: Option<String>,
    after: Option<PathPrefix>,
) -> DiffQuery {
    let after = after.map(|after| after.to_string()).unwrap_or_default();
    DiffQuery { prefix, delimiter: delimiter.unwrap_or_default(), after }
}

pub fn usage(usage: Usage) -> wire::Usage {
    wire::Usage { objects: usage.entries, bytes: usage.data_bytes }
}

pub(crate) fn diff_entry(
    side: Side,
    object: impl Fn(braid_catalog::Object) -> wire::Object,
) -> wire::DiffEntry {
    wire::DiffEntry {
        path: side.path,
        kind: diff_kind(side.kind),
        left: side.left.map(&object),
        right: side.right.map(object),
        conflict: side.conflict,
    }
}

pub(crate) fn diff_kind(kind: DifferenceKind) -> wire::DiffKind {
    match kind {
        DifferenceKind::Added => wire::DiffKind::Added,
        DifferenceKind::Removed => wire::DiffKind::Removed,
        DifferenceKind::Changed => wire::DiffKind::Changed,
    }
}

pub(crate) fn conflict(conflict: MergeConflict, erased: &ErasedData) -> wire::MergeConflict {
    let object = |side| object(side, erased);
    wire::MergeConflict {
        path: conflict.path,
        base: conflict.base.map(object),
        source: conflict.source.map(object),
        destination: conflict.destination.map(object),
    }
}

/// Builds the text of a commit by `committer`.
pub fn commit_text(
    committer: &str,
    message: String,
    metadata: BTreeMap<String, String>,
    time: Option<Time>,
) -> CommitText {
    CommitText { committer: committer.to_owned(), message, metadata, time }
}

pub(crate) fn commit_request(asked: wire::CommitBranch, by: &RequestContext) -> CommitRequest {
    CommitRequest {
        branch: asked.branch,
        text: commit_text(&by.principal, asked.message, asked.metadata, asked.date),
        allow_empty: asked.allow_empty,
    }
}

pub fn merge_request(asked: wire::Merge, committer: &str) -> MergeRequest {
    MergeRequest {
        source: asked.source,
        destination: asked.destination,
        strategy: strategy(asked.strategy),
        choices: choices(asked.choices),
        text: commit_text(committer, asked.message.unwrap_or_default(), asked.metadata, None),
        squash: asked.squash,
        allow_empty: asked.allow_empty,
    }
}

pub fn promote(asked: wire::Promote, committer: &str) -> PromoteRequest {
    PromoteRequest {
        source: asked.source,
        destination: asked.destination,
        path: asked.path,
        text: commit_text(committer, asked.message.unwrap_or_default(), asked.metadata, None),
        allow_empty: asked.allow_empty,
    }
}

pub(crate) fn set_member(asked: wire::SetMember, by: &RequestContext) -> SetMember {
    let (repository, action) = match asked {
        wire::SetMember::Commit(asked) => {
            (asked.repository.clone(), SetAction::Commit(commit_request(asked, by)))
        }
        wire::SetMember::Merge(asked) => {
            (asked.repository.clone(), SetAction::Merge(merge_request(asked, &by.principal)))
        }
        wire::SetMember::HardReset(asked) => {
            (asked.repository, SetAction::HardReset { branch: asked.branch, to: asked.reference })
        }
        wire::SetMember::Tag(asked) => {
            (asked.repository, SetAction::Tag { name: asked.name, reference: asked.reference })
        }
    };
    SetMember { repository, action }
}

/// Converts a cherry-pick request.
pub fn cherry_pick(asked: wire::CherryPick, committer: &str) -> PickRequest {
    PickRequest {
        branch: asked.branch,
        commit: asked.reference,
        parent_number: asked.parent_number.unwrap_or_default(),
        text: commit_text(committer, asked.message.unwrap_or_default(), asked.metadata, None),
        strategy: strategy(asked.strategy),
        choices: choices(asked.choices),
        allow_empty: asked.allow_empty,
    }
}

/// Converts a revert request, which has the fields of a cherry-pick.
pub fn revert(asked: wire::Revert, committer: &str) -> PickRequest {
    let wire::Revert {
        repository,
        branch,
        reference,
        parent_number,
        allow_empty,
        message,
        metadata,
        strategy,
        choices,
    } = asked;
    let pick = wire::CherryPick {
        repository,
        branch,
        reference,
        parent_number,
        allow_empty,
        message,
        metadata,
        strategy,
        choices,
    };
    cherry_pick(pick, committer)
}

pub fn rollback(asked: wire::Rollback, committer: &str) -> RollbackRequest {
    RollbackRequest {
        branch: asked.branch,
        target: asked.reference,
        text: commit_text(committer, asked.message.unwrap_or_default(), asked.metadata, None),
        strategy: strategy(asked.strategy),
    }
}
