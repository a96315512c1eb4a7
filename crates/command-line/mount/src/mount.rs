//! Mounting, following a branch, and the end of a mount.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Code, CommitId, Error, RefKind, Result};
use fuser::{Session, SessionACL, SessionUnmounter};
use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;
use tokio_util::task::AbortOnDropHandle;

use crate::attach::{attach, attach_over, drop_kernel_cache, prepare_folder};
use crate::blocks::Blocks;
use crate::directories::{Directories, Status};
use crate::file_system::FileSystem;
use crate::inodes::{Inode, Inodes};
use crate::listing::{Item, Listings};
use crate::resources::MountResources;
use crate::source::Source;
use crate::state::State;
use crate::unmount::resolve_parent;

/// Time between two looks at a branch that is followed, and for which the kernel then keeps attributes.
const FOLLOW: Duration = Duration::from_secs(1);
const FOR_EVER: Duration = Duration::from_secs(365 * 86_400);
/// Time that the kernel gets to report the inodes that it has dropped.
const FORGETTING: Duration = Duration::from_millis(100);

/// A directory of a commit that the client may list. Nothing is mounted yet.
pub struct PreparedMount {
    source: Source,
    state: Arc<State>,
}

/// A mounted commit.
pub struct Mount {
    source: Source,
    state: Arc<State>,
    /// `None` for a mount that stays when this is dropped.
    unmounter: Option<SessionUnmounter>,
    ended: oneshot::Receiver<io::Result<()>>,
    _inode_limiter: AbortOnDropHandle<()>,
}

/// Returns the error for an action on a local path that has failed. `what` names the action, as in `mount at`.
pub fn describe_local_failure(path: &Path, what: &str, error: &io::Error) -> Error {
    let path = path.display().to_string();
    Error::new(Code::InvalidArgument, &path, format!("cannot {what} '{path}': {error}"))
}

impl PreparedMount {
    /// Resolves the ref, and lists the directory. If it `follows`, the mount moves to each new commit of the branch.
    #[boxed]
    pub async fn new(source: Source, follows: bool, resources: &Arc<MountResources>) -> Result<Self> {
        if follows {
            check_branch(&source).await?;
        }
        let (version, root) = (source.head().await?, Arc::<str>::from(source.directory.as_str()));
        let directories = Directories::new(source.clone());
        if !directories.open_root(version.commit).await? && !follows {
            let path = root.trim_end_matches('/');
            if let Ok(Some(Status { item: Item::File(_), .. })) =
                directories.status(version.commit, path).await
            {
                let message = format!("'{path}' is a file: mount the directory that has it");
                return Err(Error::new(Code::InvalidArgument, path, message));
            }
            let message = format!("there is no directory '{root}' in the commit of '{}'", source.reference);
            return Err(Error::new(Code::ObjectNotFound, &*root, message));
        }
        let id = resources.issue_mount_id();
        let listings = Listings::new(directories, id, Arc::clone(resources));
        // A user who may not list is told before anything is mounted.
        listings.page(version.commit, &root, "").await?;
        let root = Inode::new(Item::Directory(root), version.commit, None);
        let state = Arc::new(State {
            address: format!("braid://{}/{}/{}", source.repository, source.reference, source.directory),
            reader: source.reader.clone(),
            version: Mutex::new(version),
            listings,
            blocks: Arc::new(Blocks::new(source.clone(), id, Arc::clone(resources))),
            inodes: Mutex::new(Inodes::new(root, Arc::clone(&resources.inodes))),
            // Names that the kernel keeps would expire one by one. Without them, replacing `version` switches all at once.
            name_lifetime: if follows { Duration::ZERO } else { FOR_EVER },
            attribute_lifetime: if follows { FOLLOW } else { FOR_EVER },
            follows,
            owner: (rustix::process::getuid().as_raw(), rustix::process::getgid().as_raw()),
        });
        Ok(Self { source, state })
    }

    /// Returns the commit that the ref has named.
    pub fn commit(&self) -> CommitId {
        self.state.version.lock().commit
    }

    /// Mounts at a folder, which is created if it is missing and must be empty. Dropping the mount unmounts.
    ///
    /// `allows_others` lets other users of this machine read.
    pub fn mount(self, folder: &Path, allows_others: bool) -> Result<Mount> {
        let name = format!("braid://{}/{}", self.source.repository, self.source.reference);
        let acl = if allows_others { SessionACL::All } else { SessionACL::Owner };
        let serve = || {
            let folder = prepare_folder(folder)?;
            let mut session = attach(FileSystem::new(Arc::clone(&self.state)), &folder, &name, acl)?;
            let unmounter = session.unmount_callable();
            self.serve(session, folder, Some(unmounter))
        };
        serve().map_err(|error| describe_local_failure(folder, "mount at", &error))
    }

    /// Mounts for all users of this machine, as root, on top of whatever the folder has. The table of mounts shows the commit.
    ///
    /// The mount stays until [`unmount_all`](crate::unmount_all) removes it, also after the end of this process. A program that
    /// reads the folder then gets errors, and never sees it empty.
    pub fn mount_over(self, folder: &Path) -> Result<Mount> {
        let name = format!("braid://{}/{}/{}", self.source.repository, self.commit(), self.source.directory);
        let serve = || {
            let folder = resolve_parent(folder)?;
            let session = attach_over(FileSystem::new(Arc::clone(&self.state)), &folder, &name)?;
            self.serve(session, folder, None)
        };
        serve().map_err(|error| describe_local_failure(folder, "mount at", &error))
    }

    fn serve(
        self,
        session: Session<FileSystem>,
        folder: PathBuf,
        unmounter: Option<SessionUnmounter>,
    ) -> io::Result<Mount> {
        let (Self { source, state }, (end, ended)) = (self, oneshot::channel());
        std::thread::Builder::new().spawn(move || end.send(session.run()))?;
        let limiter = AbortOnDropHandle::new(tokio::spawn(limit_inodes(Arc::clone(&state), folder)));
        Ok(Mount { source, state, unmounter, ended, _inode_limiter: limiter })
    }
}

impl Mount {
    /// Returns the commit that is shown.
    pub fn commit(&self) -> CommitId {
        self.state.version.lock().commit
    }

    /// Returns whether it has stopped to answer, because it was unmounted.
    pub fn has_ended(&mut self) -> bool {
        !matches!(self.ended.try_recv(), Err(oneshot::error::TryRecvError::Empty))
    }

    /// Waits until the mount moves to another commit and returns that, or until it is unmounted.
    #[boxed]
    pub async fn next_commit(&mut self) -> io::Result<Option<CommitId>> {
        tokio::select! {
            ended = &mut self.ended => ended.map_err(io::Error::other)?.map(|()| None),
            commit = follow(&self.source, &self.state), if self.state.follows => Ok(Some(commit)),
        }
    }
}

impl Drop for Mount {
    fn drop(&mut self) {
        if let Some(Err(error)) = self.unmounter.as_mut().map(SessionUnmounter::unmount) {
            tracing::debug!(%error, "there was nothing to unmount");
        }
    }
}

/// Makes the kernel drop its inodes whenever those of all mounts exceed their budget and this mount has more than its share.
///
/// The kernel does so by itself only when the readers run out of memory, and they may be in another container.
async fn limit_inodes(state: Arc<State>, folder: PathBuf) {
    loop {
        state.blocks.resources.inodes.wait_until_exceeded().await;
        if state.inodes.lock().is_above_share() {
            let folder = folder.clone();
            if let Ok(Err(error)) = spawn_blocking(move || drop_kernel_cache(&folder)).await {
                tracing::warn!(%error, "the mount may exceed its memory budget: the kernel cannot be made to drop its files");
                return;
            }
        }
        tokio::time::sleep(FORGETTING).await;
    }
}

async fn check_branch(Source { client, repository, reference, .. }: &Source) -> Result<()> {
    if reference.is_at_head() && client.resolve_ref(repository, reference).await?.kind == RefKind::Branch {
        return Ok(());
    }
    Err(Error::new(
        Code::InvalidArgument,
        reference.text(),
        format!("only a branch can be followed, and '{reference}' is none"),
    ))
}

/// While the branch cannot be read, the mount stays at its commit.
async fn follow(source: &Source, state: &State) -> CommitId {
    let mut has_warned = false;
    loop {
        tokio::time::sleep(FOLLOW).await;
        match source.head().await {
            Ok(head) if std::mem::replace(&mut *state.version.lock(), head) != head => return head.commit,
            Ok(_) => has_warned = false,
            Err(error) if !std::mem::replace(&mut has_warned, true) => {
                tracing::warn!("the mount stays at its commit: {error}");
            }
            Err(_) => {}
        }
    }
}
