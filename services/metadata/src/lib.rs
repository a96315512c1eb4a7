//! The metadata service: one typed [`Service`] over the catalog, and gRPC over that.

mod admission;
mod apply;
mod audit;
mod background;
mod blocking;
mod caller;
mod change_metrics;
mod checks;
mod cluster;
mod convert;
mod copies;
mod data;
mod deadline;
mod downloads;
mod events;
mod foreign_links;
mod grpc;
mod intent;
mod list_options;
mod metadata;
mod multipart;
mod outcome;
mod part_workers;
mod permissions;
mod refs_dump;
mod restore_check;
mod rows;
mod service;
mod storage;
mod stored_items;
mod stream;
mod tables;
#[cfg(feature = "testing")]
mod testing;
mod uploads;
mod visible_page;
mod weight;
mod write_once;

#[cfg(test)]
#[path = "../tests/metadata/installation.rs"]
mod installation;

pub use admission::LoadSettings;
pub use audit::AuditSettings;
pub use background::backups::Schedule;
pub use braid_cache::{CacheHost, EXTENT_BYTES};
pub use braid_catalog::{
    InstallationRole, Settings as CatalogSettings, StoreUsage, spread_layout, table_of_log_file,
};
pub use braid_checks::HookSettings;
pub use caller::{Caller, Warnings};
pub use checks::RestApi;
pub use cluster::Cluster;
pub use data::{DataError, ObjectData, OpenMultipartUpload, PendingUpload, Staging, TreeFile, UrlForm};
pub use grpc::{InProcess, ServeError};
pub use metadata::{Metadata, Parts, Settings};
pub use part_workers::PartComputer;
pub use restore_check::{BackupFault, CheckScope, CheckTotals};
pub use rows::ReadRows;
pub use service::files::{EditFile, FileAddress, ReadVersion, ReopenFile, Rewrite, WriteFile};
pub use service::requests::{
    BeginUpload, CopyData, FinishBrowserLogin, GetOwnUser, GetServerInfo, ListCoordinators, ListDownloads,
    ListGrants, ListUnrestrictedUsers, ListWorkers, LogIn, ReadTreeFile, ResetPaths, StartBrowserLogin,
    UploadedPart, UploadedParts, WhoAmI, WithChecksums,
};
pub use service::{BrowserLogin, BrowserRedirect, ListedDownload, Reply, Service};
pub use stream::{Batches, Messages};
pub use tables::requests::{
    CommitTables, CreateTable, DropNamespace, DropTable, FileAccess, GetNamespace, GetTable, ListTables,
    LoadedTable, OpenTableFile, RenameTable, TableSource, Warehouse, WriteNamespace,
};
pub use tables::{TABLE_KEY_PREFIX, TableGrant, TableKeys, TableObject, combined_tables};
