//! Dumps of references, and restoring them.

use braid_types::{BranchName, Code, Error, MetarangeId, RefsProgress, RepositoryName};

use crate::Repository;
use crate::field::{Field, conversions, in_field, message};
use crate::page::batch;
use crate::proto;

/// The trees of a dump, named as in lakeFS's manifests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RefsManifest {
    /// The tree of commits.
    pub commits_meta_range_id: MetarangeId,
    /// The tree of branches.
    pub branches_meta_range_id: MetarangeId,
    /// The tree of tags.
    pub tags_meta_range_id: MetarangeId,
}

/// Dumps a repository's references.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DumpRefs {
    /// The repository.
    pub repository: RepositoryName,
}

/// [`DumpRefs`] with its options.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WriteDump {
    /// The repository.
    pub repository: RepositoryName,
    /// Whether all commits get flat copies of their paged trees, and not only those of branches and tags.
    pub all_commits: bool,
}

/// The result of a dump.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DumpedRefs {
    /// Its trees.
    pub manifest: RefsManifest,
    /// The URI of the manifest.
    pub manifest_uri: String,
    /// Number of commits in the dump.
    pub commits: u64,
    /// Number of branches in the dump.
    pub branches: u64,
    /// Number of tags in the dump.
    pub tags: u64,
    /// Number of branches with uncommitted changes. Those changes are not in the dump.
    pub uncommitted: u64,
    /// Some of those branches.
    pub uncommitted_branches: Vec<BranchName>,
}

/// An event reported by a dump.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DumpEvent {
    /// The progress so far.
    Progress(RefsProgress),
    /// The result. This is the last event.
    Done(DumpedRefs),
}

/// Restores references from a dump.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RestoreRefs {
    /// The repository. It must be empty, unless the restore creates it.
    pub repository: RepositoryName,
    /// The dump to restore. Defaults to the one named by the manifest in the storage namespace.
    pub manifest: Option<RefsManifest>,
    /// Creates the repository over this storage namespace, which holds the dump and the trees.
    pub storage_namespace: Option<String>,
    /// The default branch of the created repository. Defaults to `main` or the only branch.
    pub default_branch: Option<BranchName>,
    /// Whether to take the storage namespace from another installation that holds it.
    pub take_over: bool,
}

/// The result of a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RestoredRefs {
    /// The repository.
    pub repository: Repository,
    /// Number of commits.
    pub commits: u64,
    /// Number of branches.
    pub branches: u64,
    /// Number of tags.
    pub tags: u64,
}

/// An event reported by a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RestoreEvent {
    /// The progress so far.
    Progress(RefsProgress),
    /// The result. This is the last event.
    Done(RestoredRefs),
}

message!(RefsManifest = RefsManifest { commits_meta_range_id, branches_meta_range_id, tags_meta_range_id });
message!(RefsProgress = RefsProgress { commits, commits_total, branches, tags, checked });
message!(WriteDump = DumpRefsRequest { repository, all_commits });
message!(DumpRefs = DumpRefsRequest { repository; all_commits });
message!(
    DumpedRefs = DumpedRefs {
        manifest: required,
        manifest_uri,
        commits,
        branches,
        tags,
        uncommitted,
        uncommitted_branches,
    }
);
message!(
    RestoreRefs = RestoreRefsRequest {
        repository,
        manifest: optional,
        storage_namespace,
        default_branch,
        take_over,
    } mutation
);
message!(RestoredRefs = RestoredRefs { repository: required, commits, branches, tags });
batch!(DumpEvent = DumpRefsResponse.events);
batch!(RestoreEvent = RestoreRefsResponse.events);

/// Implements the conversions of events that are either progress or the final result.
macro_rules! events {
    ($name:ident = $proto:ident in $module:ident) => {
        conversions!($name = $proto);

        impl Field for $name {
            type Wire = proto::$proto;

            fn read(wire: proto::$proto) -> Result<Self, Error> {
                use proto::$module::Event;
                match wire.event {
                    Some(Event::Progress(progress)) => {
                        in_field("progress", Field::read(progress)).map(Self::Progress)
                    }
                    Some(Event::Done(done)) => in_field("done", Field::read(done)).map(Self::Done),
                    None => Err(Error::new(
                        Code::InvalidArgument,
                        "event",
                        "event: one of 'progress' and 'done' must be given",
                    )),
                }
            }

            fn write(self) -> proto::$proto {
                use proto::$module::Event;
                let event = match self {
                    Self::Progress(progress) => Event::Progress(progress.write()),
                    Self::Done(done) => Event::Done(done.write()),
                };
                proto::$proto { event: Some(event) }
            }
        }
    };
}

events!(DumpEvent = DumpRefsEvent in dump_refs_event);
events!(RestoreEvent = RestoreRefsEvent in restore_refs_event);
