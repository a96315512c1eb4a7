//! Output formats of results: JSON with the names of the gRPC contract, and human-readable text.

mod access;
mod audit;
mod audit_verdict;
mod backup;
mod change;
mod check;
mod cluster;
mod commit;
mod conflict;
mod data;
mod erasure;
mod fsck;
mod gc;
mod import;
mod job;
mod local_diff;
mod login;
mod object;
mod protection;
mod pull;
mod reference;
mod reflog;
mod refs_dump;
mod repository;
mod row_conflicts;
mod row_diff;
mod secret;
mod server;
mod space;
mod table;
mod usage;
mod user;
mod working_copy;

pub(crate) use access::{
    AccessView, AttachedView, BoundView, DecisionView, GrantLine, GrantView, GroupLine, MemberView,
    PolicyLine, PolicyView, ReboundView,
};
pub(crate) use audit::AuditLine;
pub(crate) use audit_verdict::{AuditFindingView, AuditVerdict};
pub use backup::BackupLine;
pub(crate) use change::{ChangeView, SummaryView};
pub(crate) use check::{ApprovalLine, ChecksView, FileVerdict, RunLine, RunView, StatusLine};
pub(crate) use cluster::{CoordinatorLine, CoordinatorView, DrainedView, NodeLine, WorkerLine};
pub(crate) use commit::{CommitLine, CommitView};
pub(crate) use conflict::ConflictView;
pub(crate) use data::{DataView, DeletedDataView};
pub(crate) use erasure::{
    ErasureApprovalView, ErasureDetails, ErasureLine, ErasureOutcome, ErasurePlan, ErasureVerdict, HoldLine,
    ReleasedHoldView,
};
pub(crate) use fsck::{FaultView, FsckSummary};
pub(crate) use gc::{GcPlanView, GcStatusView, RulesView, UndoView};
pub(crate) use import::ImportView;
pub(crate) use job::{CancelledJobView, JobLine, JobView};
pub(crate) use local_diff::{LocalChangeView, LocalDiffSummary};
pub(crate) use login::{HadoopTokenView, LoginView, RevokedView, TokenLine, TokenView};
pub(crate) use object::{ListLine, ObjectJson, ObjectView};
pub(crate) use protection::ProtectionView;
pub(crate) use pull::{CommentView, PullCheckLine, PullLine, PullView};
pub(crate) use reference::{
    BranchLine, DeletedRefView, DeletedView, MergeBaseView, MovedView, RefDetails, RefLine, RefView,
};
pub(crate) use reflog::ReflogLine;
pub(crate) use refs_dump::{DumpView, RefsProgressView, RestoreView};
pub(crate) use repository::{RepositoryLine, RepositoryView};
pub(crate) use row_conflicts::RowConflictsView;
pub(crate) use row_diff::RowDiffView;
pub(crate) use secret::{DeletedSecretView, SecretLine, ServerBindingLine};
pub(crate) use server::{IdentityView, ServerView};
pub(crate) use space::SpaceView;
pub(crate) use table::{SnapshotLine, TableLine, TableView};
pub(crate) use usage::UsageLine;
pub(crate) use user::{KeyLine, NewKeyView, SuspendedView, UserLine};
pub(crate) use working_copy::{BroughtView, FileChangeView, SelectionView, StatusView};
