//! The mounted tree: its names, attributes and data, by the kernel's inodes.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Weak};
use std::time::{Duration, UNIX_EPOCH};

use braid_types::{Code, Error, Time};
use bytes::Bytes;
use fuser::{Errno, FileAttr, FileType, INodeNo};
use parking_lot::Mutex;

use crate::attributes::{extended, file_mode};
use crate::blocks::Blocks;
use crate::inodes::{self, Inode, Inodes};
use crate::listing::{Item, Listings, Page};
use crate::source::Version;

/// Offsets 1 and 2 of a directory follow `.` and `..`.
pub(crate) const DOTS: [&str; 2] = [".", ".."];

pub(crate) type Answer<T> = Result<T, Errno>;

/// What all requests share.
pub(crate) struct State {
    /// What is mounted and for whom, for the log.
    pub(crate) address: String,
    pub(crate) reader: Option<String>,
    pub(crate) version: Mutex<Version>,
    pub(crate) listings: Listings,
    pub(crate) blocks: Arc<Blocks>,
    pub(crate) inodes: Mutex<Inodes>,
    /// Time for which the kernel may keep a name or its absence.
    pub(crate) name_lifetime: Duration,
    /// The same for attributes, of which only a directory's time ever changes.
    pub(crate) attribute_lifetime: Duration,
    pub(crate) follows: bool,
    pub(crate) owner: (u32, u32),
}

/// An open directory. It stays at one commit until it is rewound.
pub(crate) struct Cursor {
    directory: Arc<str>,
    /// The page that has the directory as an item, while that is kept.
    listed_in: Weak<Page>,
    version: Version,
    /// The current page, and the number of items before it.
    page: Option<(Arc<Page>, usize)>,
}

impl State {
    /// No failure is `ENOENT`: a program would take a deleted repository or commit for a file that was never written.
    fn errno(&self, error: &Error) -> Errno {
        tracing::warn!(mount = self.address, reader = self.reader, "a read of the mount has failed: {error}");
        match error.code() {
            Code::PermissionDenied | Code::Unauthenticated => Errno::EACCES,
            Code::InvalidPath => Errno::ENAMETOOLONG,
            _ => Errno::EIO,
        }
    }

    pub(crate) fn inode(&self, number: INodeNo) -> Answer<Inode> {
        self.inodes.lock().get(number.0).ok_or(Errno::ESTALE)
    }

    fn directory(&self, number: INodeNo) -> Answer<Arc<str>> {
        match self.inode(number)?.item {
            Item::Directory(path) => Ok(path),
            Item::File(_) => Err(Errno::ENOTDIR),
        }
    }

    pub(crate) fn open_directory(&self, number: INodeNo) -> Answer<Cursor> {
        let (directory, listed_in) = (self.directory(number)?, self.inode(number)?.page);
        Ok(Cursor { directory, listed_in, version: *self.version.lock(), page: None })
    }

    pub(crate) fn attributes(&self, number: u64, item: &Item) -> FileAttr {
        let (kind, perm, size, time) = match item {
            Item::File(object) => (
                FileType::RegularFile,
                file_mode(&object.entry.metadata),
                object.entry.size,
                object.entry.mtime,
            ),
            Item::Directory(_) => (FileType::Directory, 0o555, 0, self.version.lock().time),
        };
        let (time, (uid, gid)) = (UNIX_EPOCH + time.since(Time::default()), self.owner);
        let (ino, blocks, blksize) = (INodeNo(number), size.div_ceil(512), 1 << 17);
        // One link tells `find` that the number of subdirectories is not known.
        FileAttr {
            ino,
            size,
            blocks,
            atime: time,
            mtime: time,
            ctime: time,
            crtime: time,
            kind,
            perm,
            nlink: 1,
            uid,
            gid,
            rdev: 0,
            blksize,
            flags: 0,
        }
    }

    pub(crate) async fn look_up(&self, parent: INodeNo, name: Option<String>) -> Answer<FileAttr> {
        let (directory, commit) = (self.directory(parent)?, self.version.lock().commit);
        let found = self.listings.find(commit, &directory, &name.ok_or(Errno::ENOENT)?).await;
        Ok(match found.map_err(|error| self.errno(&error))? {
            Some((item, page)) => {
                let number = self.inodes.lock().add(Inode::new(item.clone(), commit, page.as_ref()));
                self.attributes(number, &item)
            }
            // With inode 0, the kernel keeps that the name is absent.
            None => self.attributes(0, &Item::Directory(directory)),
        })
    }

    /// Moves a cursor to the page that has the item after `offset`, and returns the rest of that page with their offsets.
    pub(crate) async fn seek(&self, cursor: &mut Cursor, offset: u64) -> Answer<Vec<(u64, Inode)>> {
        let index = (offset as usize).saturating_sub(DOTS.len());
        if offset == 0 {
            (cursor.version, cursor.page) = (*self.version.lock(), None);
            self.listings.fetch_ahead(cursor.version.commit, &cursor.directory, &cursor.listed_in).await;
        }
        loop {
            let (after, before) = match cursor.page.as_ref().filter(|(_, before)| *before <= index) {
                None => (String::new(), 0),
                Some((page, before)) => {
                    match page.next.clone().filter(|_| index >= before + page.items.len()) {
                        Some(next) => (next, before + page.items.len()),
                        None => {
                            let inode =
                                |item: &Item| Inode::new(item.clone(), cursor.version.commit, Some(page));
                            let first = (index + DOTS.len() + 1) as u64;
                            return Ok((first..)
                                .zip(page.items.iter().skip(index - before).map(inode))
                                .collect());
                        }
                    }
                }
            };
            let page = self.listings.page(cursor.version.commit, &cursor.directory, &after).await;
            cursor.page = Some((page.map_err(|error| self.errno(&error))?, before));
        }
    }

    /// Reads a range, and fetches the blocks `ahead` in the background.
    pub(crate) async fn read(&self, number: INodeNo, range: Range<u64>, ahead: Range<u64>) -> Answer<Bytes> {
        let Inode { item, commit, page } = self.inode(number)?;
        let Item::File(object) = &item else {
            return Err(Errno::EISDIR);
        };
        let range = range.start..object.entry.size.min(range.end);
        if range.is_empty() {
            return Ok(Bytes::new());
        }
        ahead.for_each(|block| self.blocks.fetch_ahead(commit, object, block));
        if let Some(page) = page.upgrade().filter(|_| range.start == 0)
            && let Some(index) = page.find(item.name())
        {
            for item in page.streak.after(index).filter_map(|index| page.items.get(index)) {
                if let Item::File(next) = item {
                    self.blocks.fetch_ahead(page.commit, next, 0);
                }
            }
        }
        self.blocks.read(commit, object, range).await.map_err(|error| self.errno(&error))
    }

    pub(crate) async fn extended_attributes(&self, number: INodeNo) -> Answer<BTreeMap<String, String>> {
        let directory = match self.inode(number)?.item {
            Item::File(object) => {
                return Ok(extended(
                    &object.entry.metadata,
                    Some(("checksum", object.entry.checksum.clone())),
                ));
            }
            Item::Directory(path) => path,
        };
        let commit = self.version.lock().commit;
        let status = match directory.strip_suffix('/') {
            Some(path) => self.listings.status(commit, path).await.map_err(|error| self.errno(&error))?,
            None => None,
        };
        let given =
            status.filter(|found| found.item.path() == &*directory).map(|found| found.attributes.clone());
        Ok(extended(
            &given.unwrap_or_default(),
            (number.0 == inodes::ROOT).then(|| ("commit", commit.to_hex())),
        ))
    }
}
