//! The metadata service: one typed [`Service`] over the catalog, and gRPC over that.

mod access;
mod background;
mod call;
mod convert;
mod data;
mod features;
mod grpc;
mod operation;
mod permissions;
mod requests;
mod service;
mod settings;
mod startup;
mod storage;
mod uploads;

#[cfg(test)]
#[path = "../tests/metadata/installation.rs"]
mod installation;

pub use access::bindings::prepare_issuers;
pub use access::login::{BrowserLogin, BrowserRedirect, issuers_for_people};
pub use access::own_loss::{OwnLoss, RightsChange};
pub use access::upgrade::convert_access;
pub use braid_auth::{AnswerTicket, MAX_KEPT_ANSWER_BYTES};
pub use braid_cache::{CacheHost, EXTENT_BYTES};
pub use braid_catalog::{
    InstallationRole, PageRequest, Settings as CatalogSettings, StoreUsage, UnitPatterns, UploadAddress,
    spread_layout,
};
pub use braid_checks::{
    HookSettings, RequiredCheck, Rule as CheckRule, parse_required, parse_stored_required,
};
pub use call::Reply;
pub use call::stream::{Batches, Messages};
pub use data::{DataError, ObjectData, OpenMultipartUpload, PendingUpload, Staging, TreeFile, UrlForm};
pub use features::backups::restore_check::{
    BackupFault, CheckScope, CheckTotals, check_restored, check_restored_audit_log, find_holder_of_namespaces,
};
pub use features::checks::RestApi;
pub use features::erasure::adoption::{adopt_all_erasures, adopt_erasures, honour_erasures};
pub use features::exchange::dumps::inspect_namespace;
pub use features::pulls::branches::ListOpenPulls;
pub use features::pulls::of_runs::ListPullsOfRuns;
pub use features::rows::ReadRows;
pub use features::tables::access::{table_key_secret, table_signer};
pub use features::tables::requests::{
    CommitTables, CreateTable, DropNamespace, DropTable, FileAccess, GetNamespace, GetTable, ListTables,
    LoadedTable, NAMESPACE_LOCATION, OpenTableFile, RenameTable, TableSource, Warehouse, WriteNamespace,
};
pub use features::tables::{TABLE_KEY_PREFIX, TableGrant, TableKeys, TableObject};
pub use grpc::{InProcess, ServeError};
pub use operation::data::ListedDownload;
pub use service::caller::{Caller, HookChain, Warnings};
pub use service::cluster::Cluster;
pub use service::file_requests::{EditFile, FileAddress, ReadVersion, ReopenFile, Rewrite, WriteFile};
pub use service::requests::{
    BeginUpload, CopyData, FindIntent, FinishBrowserLogin, GetOwnUser, GetPolicyHolders, GetServerInfo,
    LinkDatedUpload, ListCoordinators, ListDownloads, ListGrants, ListWorkers, LogIn, PartSource,
    PolicyHolders, ReadTreeFile, ResetPaths, StartBackup, StartBrowserLogin, TakeOver, UploadedPart,
    UploadedParts, WhoAmI, WithChecksums,
};
pub use service::{Metadata, Service};
pub use settings::{AuditSettings, LoadSettings, PeerSettings, Schedule, Settings};
pub use startup::Parts;
pub use startup::part_workers::PartComputer;
pub use storage::namespaces::{MARKER as NAMESPACE_MARKER, holder_named_in};
