//! The metadata service, which joins the core and all features into one typed [`Service`], and serves it
//! by gRPC.
//!
//! `startup.rs` creates the service, and connects the features to the catalog's ports. `grpc.rs` has the server. `background.rs`
//! starts a node's background tasks, and `background/scheduler.rs` lists the periodic ones. The handlers of requests are not here:
//! `braid-service` and each feature name theirs in a `requests.rs`.
//!
//! Tests that need private items are in `src/tests/`. Black-box tests of the whole service are in `tests/`.

mod background;
mod grpc;
mod startup;
#[cfg(test)]
mod tests;

#[cfg(test)]
#[path = "../tests/metadata/installation.rs"]
mod installation;

pub use background::role::find_role;
pub use braid_auth::{AnswerTicket, MAX_KEPT_ANSWER_BYTES};
pub use braid_cache::{CacheHost, DataError, EXTENT_BYTES};
pub use braid_catalog::{
    InstallationRole, PageRequest, Settings as CatalogSettings, UnitPatterns, UploadAddress, spread_layout,
};
pub use braid_checks::{
    HookSettings, RequiredCheck, Rule as CheckRule, parse_required, parse_stored_required,
};
pub use braid_feature_access::{
    AccessRequests, BrowserLogin, BrowserRedirect, OwnLoss, RightsChange, convert_access, issuers_for_people,
};
pub use braid_feature_admin::{
    AdminRequests, BackupFault, CheckScope, CheckTotals, StoreUsage, check_restored,
    check_restored_audit_log, find_holder_of_namespaces,
};
pub use braid_feature_erasure::{ErasureRequests, adopt_all_erasures, adopt_erasures, honour_erasures};
pub use braid_feature_exchange::{ExchangeRequests, inspect_namespace};
pub use braid_feature_feed::FeedRequests;
pub use braid_feature_files::{FilesRequests, name_version, rewrite_file, write_file};
pub use braid_feature_gc::GcRequests;
pub use braid_feature_review::{ListOpenPulls, ListPullsOfRuns, RestApi, ReviewRequests};
pub use braid_feature_tables::{
    CommitTables, CreateTable, DropNamespace, DropTable, FileAccess, GetNamespace, GetTable, ListTables,
    LoadedTable, NAMESPACE_LOCATION, OpenTableFile, ReadRows, RenameTable, TABLE_KEY_PREFIX, TableGrant,
    TableKeys, TableObject, TableSource, TablesRequests, Warehouse, WriteNamespace, table_key_secret,
    table_signer,
};
pub use braid_service::{
    AuditSettings, Batches, BeginUpload, Caller, Cluster, CopyData, EditFile, FileAddress, FindIntent,
    FinishBrowserLogin, GetOwnUser, GetPolicyHolders, GetServerInfo, HookChain, LinkDatedUpload,
    ListCoordinators, ListDownloads, ListGrants, ListWorkers, ListedDownload, LoadSettings, LogIn,
    MARKER as NAMESPACE_MARKER, Messages, ObjectData, OpenMultipartUpload, PartSource, PeerSettings,
    PendingUpload, PolicyHolders, ReadTreeFile, ReadVersion, ReopenFile, Reply, ResetPaths, Rewrite,
    Schedule, Service, Settings, Staging, StartBackup, StartBrowserLogin, TakeOver, TreeFile, UploadedPart,
    UploadedParts, UrlForm, Warnings, WhoAmI, WithChecksums, WriteFile, holder_named_in, prepare_issuers,
};
pub use grpc::{InProcess, ServeError};
pub use startup::part_workers::PartComputer;
pub use startup::{Metadata, Parts};
