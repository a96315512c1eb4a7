//! Mounting, following a branch, and the end of a mount.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Code, CommitId, Error, RefKind, Result};
use fuser::{Config, MountOption, Session, SessionACL, SessionUnmounter};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::blocks::Blocks;
use crate::directories::Directories;
use crate::disk_cache::DiskCache;
use crate::file_system::FileSystem;
use crate::inodes::{Inode, Inodes};
use crate::listing::{Item, Listings};
use crate::source::Source;
use crate::state::State;
use crate::unmount::is_dead;

/// What the table of mounts has after `fuse.`.
pub(crate) const SUBTYPE: &str = "braid";
/// Time between two looks at a branch that is followed, and for which the kernel then keeps attributes.
const FOLLOW: Duration = Duration::from_secs(1);
const FOR_EVER: Duration = Duration::from_secs(365 * 86_400);

/// How to mount.
#[derive(Debug, Clone)]
pub struct Options {
    /// The folder for the cache.
    pub cache_folder: PathBuf,
    /// The cache's size.
    pub cache_bytes: u64,
    /// Whether to move to each new commit of the branch.
    pub follows: bool,
    /// Whether other users of this machine may read.
    pub allows_others: bool,
}

/// A mounted commit. Dropping it unmounts.
pub struct Mount {
    source: Source,
    state: Arc<State>,
    unmounter: SessionUnmounter,
    ended: oneshot::Receiver<io::Result<()>>,
}

fn local(folder: &Path, what: &str, error: &io::Error) -> Error {
    let folder = folder.display().to_string();
    Error::new(Code::InvalidArgument, &folder, format!("cannot {what} '{folder}': {error}"))
}

impl Mount {
    /// Mounts at a folder, which is created if it is missing and must be empty.
    #[boxed]
    pub async fn new(source: Source, folder: &Path, options: &Options) -> Result<Self> {
        if options.follows {
            check_branch(&source).await?;
        }
        let (version, root) = (source.head().await?, Arc::<str>::from(source.directory.as_str()));
        let directories = Directories::new(source.clone());
        if !directories.open_root(version.commit).await? && !options.follows {
            let message = format!("there is no directory '{root}' in the commit of '{}'", source.reference);
            return Err(Error::new(Code::ObjectNotFound, &*root, message));
        }
        let listings = Listings::new(directories);
        // A user who may not list is told before anything is mounted.
        listings.page(version.commit, &root, "").await?;
        let disk = DiskCache::create(&options.cache_folder, options.cache_bytes)
            .map_err(|error| local(&options.cache_folder, "keep a cache in", &error))?;
        let state = Arc::new(State {
            version: Mutex::new(version),
            listings,
            blocks: Arc::new(Blocks::new(source.clone(), disk)),
            inodes: Mutex::new(Inodes::new(Inode::new(Item::Directory(root), version.commit, None))),
            // Names that the kernel keeps would expire one by one. Without them, replacing `version` switches all at once.
            name_lifetime: if options.follows { Duration::ZERO } else { FOR_EVER },
            attribute_lifetime: if options.follows { FOLLOW } else { FOR_EVER },
            follows: options.follows,
            owner: (rustix::process::getuid().as_raw(), rustix::process::getgid().as_raw()),
        });
        let name = format!("braid://{}/{}", source.repository, source.reference);
        let mut session = prepare(folder)
            .and_then(|()| open(&state, folder, name, options))
            .map_err(|error| local(folder, "mount at", &error))?;
        let (unmounter, (end, ended)) = (session.unmount_callable(), oneshot::channel());
        std::thread::spawn(move || end.send(session.run()));
        Ok(Self { source, state, unmounter, ended })
    }

    /// Returns the commit that is shown.
    pub fn commit(&self) -> CommitId {
        self.state.version.lock().commit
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
        if let Err(error) = self.unmounter.unmount() {
            tracing::debug!(%error, "there was nothing to unmount");
        }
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

fn prepare(folder: &Path) -> io::Result<()> {
    match folder.read_dir().map(|mut entries| entries.next().is_none()) {
        Ok(true) => Ok(()),
        Ok(false) => Err(io::Error::other("it is not empty, and a mount would hide what it holds")),
        Err(error) if error.kind() == io::ErrorKind::NotFound => std::fs::create_dir_all(folder),
        Err(error) if is_dead(&error) => {
            Err(io::Error::other("an earlier mount was killed there: `braid umount` removes it"))
        }
        Err(error) => Err(error),
    }
}

fn open(
    state: &Arc<State>,
    folder: &Path,
    name: String,
    options: &Options,
) -> io::Result<Session<FileSystem>> {
    let mut config = Config::default();
    config.acl = if options.allows_others { SessionACL::All } else { SessionACL::Owner };
    config.mount_options = vec![
        MountOption::RO,
        MountOption::DefaultPermissions,
        MountOption::FSName(name),
        MountOption::Subtype(SUBTYPE.to_owned()),
    ];
    Session::new(FileSystem::new(Arc::clone(state)), folder, &config).map_err(|error| {
        io::Error::other(format!("{error}. A mount needs /dev/fuse, and either root or the package fuse3"))
    })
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
