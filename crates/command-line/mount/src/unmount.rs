//! Unmounting from another process, also after the mount's own was killed.

use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::attach::SUBTYPE;

/// Removes a mount of Braid from a folder. Files that are open stay readable until they are closed.
pub fn unmount(folder: &Path) -> io::Result<()> {
    let folder = resolved(folder)?;
    if !has_mount(&folder)? {
        return Err(io::Error::other("Braid has mounted nothing there"));
    }
    detach(&folder)
}

/// Removes the mounts of Braid whose processes have ended. One that answers stays: it may be a later mount at the same folder.
pub fn unmount_if_dead(folder: &Path) -> io::Result<()> {
    let is_left = || -> io::Result<bool> {
        Ok(folder.read_dir().is_err_and(|error| is_dead(&error)) && has_mount(&resolved(folder)?)?)
    };
    while is_left()? {
        // The watchdog of the dead mount and the next start may both be at work.
        if let Err(error) = unmount(folder)
            && is_left()?
        {
            return Err(error);
        }
    }
    Ok(())
}

/// Removes all mounts of Braid that lie on top of each other at a folder, which need not exist.
pub fn unmount_all(folder: &Path) -> io::Result<()> {
    let folder = match resolve_parent(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        folder => folder?,
    };
    while has_mount(&folder)? {
        detach(&folder)?;
    }
    Ok(())
}

fn detach(folder: &Path) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    match nix::mount::umount2(folder, nix::mount::MntFlags::MNT_DETACH) {
        Err(nix::Error::EPERM) => {}
        ended => return Ok(ended?),
    }
    let helper = Command::new("fusermount3").args(["-u", "-z", "--"]).arg(folder).output()?;
    if helper.status.success() {
        Ok(())
    } else {
        Err(io::Error::other(String::from_utf8_lossy(&helper.stderr).trim()))
    }
}

/// A request is aborted if it was made while the process was still ending.
pub(crate) fn is_dead(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotConnected | io::ErrorKind::ConnectionAborted)
}

/// The folder of a dead mount cannot be looked at, but the one above it can.
fn resolved(folder: &Path) -> io::Result<PathBuf> {
    folder.canonicalize().or_else(|_| resolve_parent(folder))
}

/// Returns the path that the table of mounts has for a folder, without a request to what is mounted there.
pub(crate) fn resolve_parent(folder: &Path) -> io::Result<PathBuf> {
    let folder = std::path::absolute(folder)?;
    match folder.parent().zip(folder.file_name()) {
        Some((parent, name)) => Ok(parent.canonicalize()?.join(name)),
        None => folder.canonicalize(),
    }
}

/// Returns whether the topmost mount at a resolved folder is Braid's.
pub(crate) fn has_mount(folder: &Path) -> io::Result<bool> {
    Ok(is_mounted(&std::fs::read("/proc/self/mounts")?, folder))
}

/// Returns whether the topmost mount at a folder is Braid's.
fn is_mounted(table: &[u8], folder: &Path) -> bool {
    let escaped = |byte: &u8| {
        if b" \t\n\\".contains(byte) { format!("\\{byte:03o}").into_bytes() } else { vec![*byte] }
    };
    let folder: Vec<u8> = folder.as_os_str().as_bytes().iter().flat_map(escaped).collect();
    let mut mounts =
        table.rsplit(|byte| *byte == b'\n').map(|line| line.split(|byte| *byte == b' ').collect::<Vec<_>>());
    let topmost = mounts.find(|fields| fields.get(1) == Some(&folder.as_slice()));
    topmost.is_some_and(|fields| {
        fields[0].starts_with(format!("{SUBTYPE}://").as_bytes())
            && fields.get(2).is_some_and(|kind| kind.starts_with(b"fuse"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_mount_of_braid_is_removed() {
        let table =
            b"braid://a/b /x\\040y fuse.braid ro 0 0\nbraid://a/b /z fuse ro 0 0\n/dev/sda /z ext4 rw 0 0\n";
        assert_eq!(
            ["/x y", "/z", "/x"].map(|folder| is_mounted(table, Path::new(folder))),
            [true, false, false]
        );
    }
}
