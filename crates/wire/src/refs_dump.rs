//! Dumps of references, and restoring them.

use braid_types::{BranchName, Code, Error, MetarangeId, RefsProgress, RepositoryName};

use crate::Repository;
use crate::field::{Field, conversions, in_field, message, record};
use crate::page::batch;
use crate::proto;

record! {
    /// The trees of a dump, named as in lakeFS's manifests.
    #[derive(Copy)]
    RefsManifest = RefsManifest {
        /// The tree of commits.
        commits_meta_range_id: MetarangeId,
        /// The tree of branches.
        branches_meta_range_id: MetarangeId,
        /// The tree of tags.
        tags_meta_range_id: MetarangeId,
    };

    /// The result of a dump.
    DumpedRefs = DumpedRefs {
        /// Its trees.
        manifest: RefsManifest as required,
        /// The URI of the manifest.
        manifest_uri: String,
        /// Number of commits in the dump.
        commits: u64,
        /// Number of branches in the dump.
        branches: u64,
        /// Number of tags in the dump.
        tags: u64,
        /// Number of branches with uncommitted changes. Those changes are not in the dump.
        uncommitted: u64,
        /// Some of those branches.
        uncommitted_branches: Vec<BranchName>,
    };
}

record! {
    /// Dumps a repository's references.
    DumpRefs = DumpRefsRequest {
        /// The repository.
        repository: RepositoryName,
        /// Whether all commits get flat copies of their paged trees, which lakeFS can read, and not only those of branches and tags.
        all_commits: bool,
    }, new(repository: RepositoryName) without all_commits
}

/// An event reported by a dump.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DumpEvent {
    /// The progress so far.
    Progress(RefsProgress),
    /// The result. This is the last event.
    Done(DumpedRefs),
}

record! {
    /// Restores references from a dump.
    RestoreRefs = RestoreRefsRequest {
        /// The repository. It must be empty, unless the restore creates it.
        repository: RepositoryName,
        /// The dump to restore. Defaults to the one named by the manifest in the storage namespace.
        manifest: Option<RefsManifest> as optional,
        /// Creates the repository over this storage namespace, which holds the dump and the trees.
        storage_namespace: Option<String>,
        /// The default branch of the created repository. Defaults to `main` or the only branch.
        default_branch: Option<BranchName>,
        /// Whether to take the storage namespace from another installation that holds it.
        take_over: bool,
    } mutation;

    /// The result of a restore.
    RestoredRefs = RestoredRefs {
        /// The repository.
        repository: Repository as required,
        /// Number of commits.
        commits: u64,
        /// Number of branches.
        branches: u64,
        /// Number of tags.
        tags: u64,
    };
}

/// An event reported by a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RestoreEvent {
    /// The progress so far.
    Progress(RefsProgress),
    /// The result. This is the last event.
    Done(RestoredRefs),
}

message!(RefsProgress = RefsProgress { commits, commits_total, branches, tags, checked });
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
