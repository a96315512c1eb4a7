//! The service: what every request passes, and the requests about repositories, refs, objects and commits.
//!
//! Features are crates of their own, which add their requests to [`Service`]. They use the items of [`extend`] besides those here.

mod call;
mod convert;
mod data;
pub mod extend;
mod operation;
mod permissions;
mod requests;
mod service;
mod settings;
mod sign_in;
mod storage;
mod uploads;

pub use call::Reply;
pub use call::stream::{Batches, Messages};
pub use data::cached_urls::UrlForm;
pub use data::object_data::ObjectData;
pub use data::tree_file::TreeFile;
pub use operation::data::ListedDownload;
pub use service::Service;
pub use service::caller::{Caller, HookChain, Warnings};
pub use service::cluster::Cluster;
pub use service::file_requests::{EditFile, FileAddress, ReadVersion, ReopenFile, Rewrite, WriteFile};
pub use service::requests::{
    BeginUpload, CopyData, FindIntent, FinishBrowserLogin, GetOwnUser, GetPolicyHolders, GetServerInfo,
    LinkDatedUpload, ListCoordinators, ListDownloads, ListGrants, ListWorkers, LogIn, PartSource,
    PolicyHolders, ReadTreeFile, ResetPaths, StartBackup, StartBrowserLogin, TakeOver, UploadedPart,
    UploadedParts, WhoAmI, WithChecksums,
};
pub use settings::{AuditSettings, LoadSettings, PeerSettings, Schedule, Settings};
pub use sign_in::prepare_issuers;
pub use storage::namespaces::{MARKER, holder_named_in};
pub use uploads::multipart::open::OpenMultipartUpload;
pub use uploads::pending::{PendingUpload, Staging};
