//! Attaching a file system to a folder, and making the kernel forget its files.

use std::io;
use std::path::{Path, PathBuf};

use fuser::{Config, MountOption, Session, SessionACL};

use crate::file_system::FileSystem;
use crate::unmount::{has_mount, is_dead};

/// What the table of mounts has after `fuse.`.
pub(crate) const SUBTYPE: &str = "braid";

fn configure(name: &str, acl: SessionACL) -> Config {
    let mut config = Config::default();
    config.acl = acl;
    config.mount_options = vec![
        MountOption::RO,
        MountOption::DefaultPermissions,
        MountOption::FSName(name.to_owned()),
        MountOption::Subtype(SUBTYPE.to_owned()),
    ];
    config
}

/// Creates a folder if it is missing, checks that it is empty, and returns its canonical path.
pub(crate) fn prepare_folder(folder: &Path) -> io::Result<PathBuf> {
    match folder.read_dir().map(|mut entries| entries.next().is_none()) {
        Ok(true) => {}
        Ok(false) if has_mount(&folder.canonicalize()?).unwrap_or(false) => {
            return Err(io::Error::other("it is already a mount: `braid umount` removes that"));
        }
        Ok(false) => return Err(io::Error::other("it is not empty, and a mount would hide what it holds")),
        Err(error) if error.kind() == io::ErrorKind::NotFound => std::fs::create_dir_all(folder)?,
        Err(error) if is_dead(&error) => {
            return Err(io::Error::other(
                "a mount whose process has ended is there: `fusermount3 -u` removes it",
            ));
        }
        Err(error) => return Err(error),
    }
    folder.canonicalize()
}

/// Mounts at a folder. The session unmounts when it ends.
pub(crate) fn attach(
    file_system: FileSystem,
    folder: &Path,
    name: &str,
    acl: SessionACL,
) -> io::Result<Session<FileSystem>> {
    Session::new(file_system, folder, &configure(name, acl)).map_err(|error| {
        io::Error::other(format!("{error}. A mount needs /dev/fuse, and either root or the package fuse3"))
    })
}

#[cfg(target_os = "linux")]
pub(crate) use self::linux::{attach_over, drop_kernel_cache};

#[cfg(target_os = "linux")]
mod linux {
    use std::fs::File;
    use std::io;
    use std::os::fd::AsRawFd;
    use std::path::Path;

    use fuser::{Session, SessionACL};
    use nix::mount::{MntFlags, MsFlags, mount, umount2};

    use super::{SUBTYPE, configure};
    use crate::file_system::FileSystem;
    use crate::unmount::has_mount;

    const FLAGS: MsFlags = MsFlags::MS_RDONLY.union(MsFlags::MS_NOSUID).union(MsFlags::MS_NODEV);

    /// Mounts for all users, on top of whatever the folder has. It needs root, and the mount outlasts its session.
    ///
    /// `fuser` opens the folder before it mounts, which fails on a dead mount.
    pub(crate) fn attach_over(
        file_system: FileSystem,
        folder: &Path,
        name: &str,
    ) -> io::Result<Session<FileSystem>> {
        let device = File::options().read(true).write(true).open("/dev/fuse");
        let device = device.map_err(|error| io::Error::other(format!("cannot open /dev/fuse: {error}")))?;
        let (descriptor, kind) = (device.as_raw_fd(), format!("fuse.{SUBTYPE}"));
        let options =
            format!("fd={descriptor},rootmode=40555,user_id=0,group_id=0,default_permissions,allow_other");
        mount(Some(name), folder, Some(kind.as_str()), FLAGS, Some(options.as_str()))?;
        Session::from_fd(file_system, device.into(), SessionACL::All, configure(name, SessionACL::All))
            .inspect_err(|_| {
                umount2(folder, MntFlags::MNT_DETACH).ok();
            })
    }

    /// Makes the kernel forget the files and directories of a mount that nobody has open. It needs root.
    ///
    /// Mounting again with the same flags does that. FUSE's own notification would need no root, but it waits for a lock that a
    /// request to this very process can hold, so a process that was killed at that moment could never end.
    pub(crate) fn drop_kernel_cache(folder: &Path) -> io::Result<()> {
        // Any other file system at that folder would become read-only.
        if !has_mount(folder)? {
            return Err(io::Error::other("the mount has left its folder"));
        }
        Ok(mount(None::<&str>, folder, None::<&str>, FLAGS | MsFlags::MS_REMOUNT, None::<&str>)?)
    }
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn attach_over(_: FileSystem, _: &Path, _: &str) -> io::Result<Session<FileSystem>> {
    Err(io::Error::new(io::ErrorKind::Unsupported, "it needs Linux"))
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn drop_kernel_cache(_: &Path) -> io::Result<()> {
    Err(io::Error::new(io::ErrorKind::Unsupported, "it needs Linux"))
}
