//! The answers to the kernel. One thread takes its requests, and tasks answer those that may wait.

use std::collections::{BTreeMap, HashMap};
use std::ffi::OsStr;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, UNIX_EPOCH};

use braid_types::{Code, Error, Time};
use bytes::Bytes;
use fuser::{
    Errno, FileAttr, FileHandle, FileType, Filesystem, FopenFlags, Generation, INodeNo, InitFlags,
    IoctlFlags, KernelConfig, LockOwner, OpenFlags, ReplyAttr, ReplyData, ReplyDirectory, ReplyDirectoryPlus,
    ReplyEmpty, ReplyEntry, ReplyIoctl, ReplyOpen, ReplyXattr, Request,
};
use parking_lot::Mutex;
use tokio::runtime::Handle;

use crate::blocks::Blocks;
use crate::inodes::{self, Inode, Inodes};
use crate::listing::{Item, Listings, Page, Position};
use crate::read_ahead;
use crate::source::Version;

/// The longest name of an extended attribute.
const XATTR_NAME_BYTES: usize = 255;
/// Offsets 1 and 2 of a directory follow `.` and `..`.
const DOTS: [&str; 2] = [".", ".."];

type Answer<T> = Result<T, Errno>;

/// What all requests share.
pub(crate) struct State {
    pub(crate) version: Mutex<Version>,
    pub(crate) listings: Listings,
    pub(crate) blocks: Arc<Blocks>,
    pub(crate) inodes: Mutex<Inodes>,
    /// Time for which the kernel may keep a name or its absence.
    pub(crate) lifetime: Duration,
    pub(crate) follows: bool,
    pub(crate) owner: (u32, u32),
}

pub(crate) struct FileSystem {
    state: Arc<State>,
    runtime: Handle,
    directories: Mutex<HashMap<u64, Arc<tokio::sync::Mutex<Cursor>>>>,
    handles: AtomicU64,
    /// Whether the kernel can open files without asking.
    opens_alone: bool,
}

/// An open directory. It stays at one commit until it is rewound.
struct Cursor {
    directory: Arc<str>,
    version: Version,
    /// The current page, and the number of items before it.
    page: Option<(Arc<Page>, usize)>,
}

fn errno(error: &Error) -> Errno {
    tracing::warn!("a read of the mount has failed: {error}");
    match error.code() {
        Code::PermissionDenied | Code::Unauthenticated => Errno::EACCES,
        Code::InvalidPath => Errno::ENAMETOOLONG,
        _ => Errno::EIO,
    }
}

impl State {
    fn inode(&self, number: INodeNo) -> Answer<Inode> {
        self.inodes.lock().get(number.0).ok_or(Errno::ESTALE)
    }

    fn directory(&self, number: INodeNo) -> Answer<Arc<str>> {
        match self.inode(number)?.item {
            Item::Directory(path) => Ok(path),
            Item::File(_) => Err(Errno::ENOTDIR),
        }
    }

    fn attributes(&self, number: u64, item: &Item) -> FileAttr {
        let (kind, perm, size, time) = match item {
            Item::File(object) => (FileType::RegularFile, 0o444, object.entry.size, object.entry.mtime),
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

    async fn look_up(&self, parent: INodeNo, name: Option<String>) -> Answer<FileAttr> {
        let (directory, commit) = (self.directory(parent)?, self.version.lock().commit);
        let found = self.listings.find(commit, &directory, &name.ok_or(Errno::ENOENT)?).await;
        Ok(match found.map_err(|error| errno(&error))? {
            Some((item, page)) => {
                let number = self.inodes.lock().add(Inode::new(item.clone(), commit, page.as_ref()));
                self.attributes(number, &item)
            }
            // With inode 0, the kernel keeps that the name is absent.
            None => self.attributes(0, &Item::Directory(directory)),
        })
    }

    /// Moves a cursor to the page that has the item after `offset`, and returns the rest of that page with their offsets.
    async fn seek(&self, cursor: &mut Cursor, offset: u64) -> Answer<Vec<(u64, Inode)>> {
        let index = (offset as usize).saturating_sub(DOTS.len());
        if offset == 0 {
            (cursor.version, cursor.page) = (*self.version.lock(), None);
        }
        loop {
            let (position, before) = match cursor.page.as_ref().filter(|(_, before)| *before <= index) {
                None => (Position::default(), 0),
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
            let page = self.listings.page(cursor.version.commit, &cursor.directory, position).await;
            cursor.page = Some((page.map_err(|error| errno(&error))?, before));
        }
    }

    async fn read(&self, number: INodeNo, offset: u64, length: u32) -> Answer<Bytes> {
        let Inode { item: Item::File(object), commit, page } = self.inode(number)? else {
            return Err(Errno::EISDIR);
        };
        let range = offset..object.entry.size.min(offset.saturating_add(length.into()));
        if range.is_empty() {
            return Ok(Bytes::new());
        }
        read_ahead::blocks(&range, object.entry.size)
            .for_each(|block| self.blocks.fetch_ahead(commit, &object, block));
        if let Some(page) = page.upgrade().filter(|_| offset == 0)
            && let Some(index) = page.find(object.path.as_str())
        {
            for item in page.streak.after(index).filter_map(|index| page.items.get(index)) {
                if let Item::File(next) = item {
                    self.blocks.fetch_ahead(commit, next, 0);
                }
            }
        }
        self.blocks.read(commit, &object, range).await.map_err(|error| errno(&error))
    }

    async fn extended_attributes(&self, number: INodeNo) -> Answer<BTreeMap<String, String>> {
        let commit = self.version.lock().commit;
        let (own, given) = match self.inode(number)?.item {
            Item::File(object) => {
                (Some(("checksum", object.entry.checksum.clone())), object.entry.metadata.clone())
            }
            Item::Directory(path) => {
                let page = self
                    .listings
                    .page(commit, &path, Position::default())
                    .await
                    .map_err(|error| errno(&error))?;
                let given =
                    page.marker.as_ref().map(|marker| marker.entry.metadata.clone()).unwrap_or_default();
                ((number.0 == inodes::ROOT).then(|| ("commit", commit.to_hex())), given)
            }
        };
        let all = given.into_iter().chain(own.map(|(name, value)| (format!("braid.{name}"), value)));
        let named = all.map(|(name, value)| (format!("user.{name}"), value));
        Ok(named.filter(|(name, _)| name.len() <= XATTR_NAME_BYTES && !name.contains('\0')).collect())
    }
}

impl FileSystem {
    pub(crate) fn new(state: Arc<State>) -> Self {
        let (directories, handles) = Default::default();
        Self { state, runtime: Handle::current(), directories, handles, opens_alone: false }
    }

    fn spawn<F: Future<Output = ()> + Send + 'static>(&self, work: impl FnOnce(Arc<State>) -> F) {
        self.runtime.spawn(work(Arc::clone(&self.state)));
    }

    /// Returns the entries after an offset.
    fn entries(
        &self,
        handle: FileHandle,
        offset: u64,
    ) -> impl Future<Output = Answer<Vec<(u64, Inode)>>> + use<> {
        let (state, cursor) = (Arc::clone(&self.state), self.directories.lock().get(&handle.0).cloned());
        async move { state.seek(&mut *cursor.ok_or(Errno::EBADF)?.lock().await, offset).await }
    }
}

fn dots(offset: u64) -> impl Iterator<Item = (u64, &'static str)> {
    (1..).zip(DOTS).skip(offset as usize)
}

fn reply_xattr(reply: ReplyXattr, room: u32, data: Answer<Vec<u8>>) {
    match data {
        Ok(data) if room == 0 => reply.size(data.len() as u32),
        Ok(data) if data.len() > room as usize => reply.error(Errno::ERANGE),
        Ok(data) => reply.data(&data),
        Err(errno) => reply.error(errno),
    }
}

impl Filesystem for FileSystem {
    fn init(&mut self, _: &Request, config: &mut KernelConfig) -> io::Result<()> {
        // Each only makes the mount faster, so a kernel may lack it.
        let wanted = InitFlags::FUSE_DO_READDIRPLUS | InitFlags::FUSE_PARALLEL_DIROPS;
        config.add_capabilities(wanted & config.capabilities()).ok();
        config.set_max_background(256).ok();
        self.opens_alone = config.capabilities().contains(InitFlags::FUSE_NO_OPEN_SUPPORT);
        Ok(())
    }

    fn lookup(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        let name = name.to_str().map(str::to_owned);
        self.spawn(|state| async move {
            match state.look_up(parent, name).await {
                Ok(attributes) => reply.entry(&state.lifetime, &attributes, Generation(0)),
                Err(errno) => reply.error(errno),
            }
        });
    }

    fn forget(&self, _: &Request, number: INodeNo, count: u64) {
        self.state.inodes.lock().forget(number.0, count);
    }

    fn getattr(&self, _: &Request, number: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        match self.state.inode(number) {
            Ok(inode) => reply.attr(&self.state.lifetime, &self.state.attributes(number.0, &inode.item)),
            Err(errno) => reply.error(errno),
        }
    }

    fn open(&self, _: &Request, _: INodeNo, _: OpenFlags, _: bool, reply: ReplyOpen) {
        // After this error, the kernel opens all files by itself and keeps their data.
        if self.opens_alone {
            reply.error(Errno::ENOSYS);
        } else {
            reply.opened(FileHandle(0), FopenFlags::FOPEN_KEEP_CACHE);
        }
    }

    fn read(
        &self,
        _: &Request,
        number: INodeNo,
        _: FileHandle,
        offset: u64,
        length: u32,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        self.spawn(|state| async move {
            match state.read(number, offset, length).await {
                Ok(data) => reply.data(&data),
                Err(errno) => reply.error(errno),
            }
        });
    }

    fn flush(&self, _: &Request, _: INodeNo, _: FileHandle, _: LockOwner, reply: ReplyEmpty) {
        reply.error(Errno::ENOSYS);
    }

    fn ioctl(
        &self,
        _: &Request,
        _: INodeNo,
        _: FileHandle,
        _: IoctlFlags,
        _: u32,
        _: &[u8],
        _: u32,
        reply: ReplyIoctl,
    ) {
        reply.error(Errno::ENOTTY);
    }

    fn opendir(&self, _: &Request, number: INodeNo, _: OpenFlags, reply: ReplyOpen) {
        let directory = match self.state.directory(number) {
            Ok(directory) => directory,
            Err(errno) => return reply.error(errno),
        };
        let (cursor, handle) = (
            Cursor { directory, version: *self.state.version.lock(), page: None },
            self.handles.fetch_add(1, Ordering::Relaxed),
        );
        self.directories.lock().insert(handle, Arc::new(cursor.into()));
        let kept = FopenFlags::FOPEN_CACHE_DIR | FopenFlags::FOPEN_KEEP_CACHE;
        reply.opened(FileHandle(handle), if self.state.follows { FopenFlags::empty() } else { kept });
    }

    fn readdir(
        &self,
        _: &Request,
        number: INodeNo,
        handle: FileHandle,
        offset: u64,
        mut reply: ReplyDirectory,
    ) {
        let entries = self.entries(handle, offset);
        self.spawn(|state| async move {
            let entries = match entries.await {
                Ok(entries) => entries,
                Err(errno) => return reply.error(errno),
            };
            let _is_full = dots(offset)
                .any(|(next, name)| reply.add(number, next, FileType::Directory, name))
                || entries.iter().any(|(next, Inode { item, .. })| {
                    reply.add(
                        INodeNo(inodes::number(item)),
                        *next,
                        state.attributes(0, item).kind,
                        item.name(),
                    )
                });
            reply.ok();
        });
    }

    fn readdirplus(
        &self,
        _: &Request,
        number: INodeNo,
        handle: FileHandle,
        offset: u64,
        mut reply: ReplyDirectoryPlus,
    ) {
        let entries = self.entries(handle, offset);
        self.spawn(|state| async move {
            let entries = match entries.await {
                Ok(entries) => entries,
                Err(errno) => return reply.error(errno),
            };
            let mut add = |number, next, name: &str, item: &Item| {
                reply.add(
                    INodeNo(number),
                    next,
                    name,
                    &state.lifetime,
                    &state.attributes(number, item),
                    Generation(0),
                )
            };
            let _is_full = dots(offset)
                .any(|(next, name)| add(number.0, next, name, &Item::Directory("".into())))
                || entries.iter().any(|(next, inode)| {
                    // The kernel takes a reference to each entry that fits.
                    let number = state.inodes.lock().add(inode.clone());
                    let is_full = add(number, *next, inode.item.name(), &inode.item);
                    state.inodes.lock().forget(number, is_full.into());
                    is_full
                });
            reply.ok();
        });
    }

    fn releasedir(&self, _: &Request, _: INodeNo, handle: FileHandle, _: OpenFlags, reply: ReplyEmpty) {
        self.directories.lock().remove(&handle.0);
        reply.ok();
    }

    fn getxattr(&self, _: &Request, number: INodeNo, name: &OsStr, room: u32, reply: ReplyXattr) {
        let Some(name) = name.to_str().filter(|name| name.starts_with("user.")).map(str::to_owned) else {
            return reply.error(Errno::NO_XATTR);
        };
        self.spawn(|state| async move {
            let value = state
                .extended_attributes(number)
                .await
                .and_then(|mut all| all.remove(&name).ok_or(Errno::NO_XATTR));
            reply_xattr(reply, room, value.map(String::into_bytes));
        });
    }

    fn listxattr(&self, _: &Request, number: INodeNo, room: u32, reply: ReplyXattr) {
        self.spawn(|state| async move {
            let all = state.extended_attributes(number).await;
            reply_xattr(
                reply,
                room,
                all.map(|all| all.keys().flat_map(|name| name.bytes().chain([0])).collect()),
            );
        });
    }
}
