//! `mount` and `umount`: a commit as a read-only folder.

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf, absolute};
use std::process::{Child, Command, Stdio};
use std::{fmt, io};

use braid_mount::{MountLimits, MountResources, PreparedMount, Source};
use braid_resources::system_memory::find_default_budget;
use braid_types::{Code, Error, PathPrefix, RefExpression, RepositoryName, View, parse_size};
use clap::Args;
use serde::Serialize;

use super::clone::note_uncommitted;
use crate::address::{TreeAddress, directory};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::ShortId;
use crate::working_copy;

const READ_ONLY: &str = "a mount is read-only: to change files, make a working copy with `braid clone`";
const ONLY_COMMITS: &str = "a mount shows a commit, without uncommitted changes: leave out the '$'";

/// Arguments of `mount`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid mount braid://lake/v1.0/images/ images
  braid mount braid://lake/main/ /mnt/lake --follow --cache-size 100GiB

It runs until it is interrupted, or until `braid umount`. It shows a commit, without uncommitted changes. Attributes are
extended attributes: user.NAME. To change files, make a working copy with `braid clone`.")]
pub struct Mount {
    /// braid://repository/ref/directory
    tree: TreeAddress,

    /// An empty folder; created if it does not exist
    #[arg(value_name = "DIR")]
    folder: PathBuf,

    /// Move to each new commit of the branch; open files keep their version
    #[arg(long)]
    follow: bool,

    /// Folder for the cache, which ends with the mount [default: the user's cache folder]
    #[arg(long, value_name = "DIR")]
    cache_dir: Option<PathBuf>,

    /// The most that the cache takes of the disk
    #[arg(long, value_name = "SIZE", default_value = "10GiB", value_parser = size)]
    cache_size: u64,

    /// Memory that the mount divides among transfers, data and listings [default: the container's limit, or else the
    /// machine's memory]
    #[arg(long, value_name = "SIZE", value_parser = size)]
    memory_budget: Option<u64>,

    /// Let other users of this machine read it
    #[arg(long)]
    allow_other: bool,

    /// Read from workers that cache data; from the object store where none does, or one fails
    #[arg(long)]
    cached: bool,

    /// Zone of this machine: workers there are preferred
    #[arg(long, value_name = "ZONE", requires = "cached")]
    zone: Option<String>,

    /// Refused, with the way to write
    #[arg(long, alias = "rw", hide = true)]
    write: bool,
}

/// Arguments of `umount`.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  braid umount images

Files that are open stay readable until they are closed. It also removes a mount whose process was killed.")]
pub struct Umount {
    /// The folder of the mount
    #[arg(value_name = "DIR")]
    folder: PathBuf,

    /// Wait for the end of the standard input, then remove the mount only if its process has ended
    #[arg(long, hide = true)]
    when_dead: bool,
}

#[derive(Serialize)]
struct Mounted {
    folder: String,
    commit: String,
}

impl fmt::Display for Mounted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "'{}' shows commit {}", self.folder, ShortId(&self.commit))
    }
}

fn size(text: &str) -> Result<u64, &'static str> {
    parse_size(text).ok_or("it must be a size such as 500MiB or 10GiB")
}

/// Starts the process that removes the mount if this one is killed: its input ends with this process.
///
/// FUSE's own `auto_unmount` misses a process that is still ending, and in libfuse 3.14 all mounts of users other than root.
fn start_watchdog(folder: &Path) -> io::Result<Child> {
    let mut watchdog = Command::new(std::env::current_exe()?);
    watchdog.args(["umount", "--when-dead", "--"]).arg(folder).process_group(0);
    watchdog.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()
}

/// Parses the address of a directory that is to be mounted.
///
/// # Errors
/// `invalid_argument` says what is wrong with it.
pub fn parse_mount_address(text: &str) -> Result<(RepositoryName, RefExpression, PathPrefix), Error> {
    let refuse = |reason: &dyn fmt::Display| Error::new(Code::InvalidArgument, text, reason.to_string());
    let TreeAddress { repository, reference, path } = text.parse().map_err(|error| refuse(&error))?;
    if reference.view() == View::Staged {
        return Err(refuse(&ONLY_COMMITS));
    }
    Ok((repository, reference, directory(&path)?))
}

impl Mount {
    /// Removes what a killed mount has left at the folder. Its watchdog cannot, if it was killed too, as in a container.
    pub(crate) fn remove_dead_mount(&self) -> Result<(), Failure> {
        let what = format!("remove the dead mount at '{}'", self.folder.display());
        braid_mount::unmount_if_dead(&self.folder).map_err(Failure::local(what))
    }

    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let TreeAddress { repository, reference, path } = self.tree;
        if self.write {
            return Err(Failure::Usage(READ_ONLY.to_owned()));
        }
        if reference.view() == View::Staged {
            return Err(Failure::Usage(ONLY_COMMITS.to_owned()));
        }
        let mut client = if self.cached { session.client.preferring_cache() } else { session.client };
        if let Some(zone) = &self.zone {
            client = client.in_zone(zone)?;
        }
        let cache_folder = self.cache_dir.or(session.cache).unwrap_or_else(std::env::temp_dir);
        if let (Ok(cache), Ok(folder)) = (absolute(&cache_folder), absolute(&self.folder))
            && cache.starts_with(folder)
        {
            return Err(Failure::Usage(
                "the cache cannot be within the mount: give another --cache-dir".to_owned(),
            ));
        }
        let resources = MountResources::new(&MountLimits {
            memory_bytes: self.memory_budget.unwrap_or_else(find_default_budget),
            cache_folder,
            cache_bytes: self.cache_size,
            max_mounts: 1,
        })?;
        let selection = working_copy::FileSelection::default();
        let followed = working_copy::Source { repository, reference, prefix: directory(&path)?, selection };
        note_uncommitted(&followed, &client, session.console).await;
        let working_copy::Source { repository, reference, prefix: directory, .. } = followed;
        let source =
            Source { client, repository, reference, directory, reader: None, random: session.random };
        let _watchdog = start_watchdog(&self.folder).map_err(Failure::local("start the mount's watchdog"))?;
        let mut mount = PreparedMount::new(source, self.follow, &resources)
            .await?
            .mount(&self.folder, self.allow_other)?;
        session.console.note(READ_ONLY);
        let (folder, mut shown) = (self.folder.display(), Some(mount.commit()));
        while let Some(commit) = shown {
            // Programs go on reading the mount when nobody reads this output any more.
            session.console.show(&Mounted { folder: folder.to_string(), commit: commit.to_hex() }).await.ok();
            session.console.flush().await.ok();
            shown = mount
                .next_commit()
                .await
                .map_err(Failure::local(format!("serve the mount at '{folder}'")))?;
        }
        Ok(Exit::Done)
    }
}

impl Umount {
    pub(crate) fn run(&self) -> Result<Exit, Failure> {
        let unmounted = if self.when_dead {
            io::copy(&mut io::stdin(), &mut io::sink())
                .and_then(|_| braid_mount::unmount_if_dead(&self.folder))
        } else {
            braid_mount::unmount(&self.folder)
        };
        unmounted.map_err(Failure::local(format!("unmount '{}'", self.folder.display())))?;
        Ok(Exit::Done)
    }
}
