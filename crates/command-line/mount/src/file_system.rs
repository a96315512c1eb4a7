//! The answers to the kernel. One thread takes its requests, and tasks answer those that may wait.

use std::collections::HashMap;
use std::ffi::OsStr;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use fuser::{
    Errno, FileHandle, FileType, Filesystem, FopenFlags, Generation, INodeNo, InitFlags, IoctlFlags,
    KernelConfig, LockOwner, OpenFlags, ReplyAttr, ReplyData, ReplyDirectory, ReplyDirectoryPlus, ReplyEmpty,
    ReplyEntry, ReplyIoctl, ReplyOpen, ReplyStatfs, ReplyXattr, Request,
};
use futures::FutureExt;
use parking_lot::Mutex;
use tokio::runtime::Handle;

use crate::inodes::{self, Inode};
use crate::listing::Item;
use crate::state::{Answer, Cursor, DOTS, State};

/// The unit of the sizes in `statfs`.
const SPACE_UNIT: u32 = 4096;
/// The longest name that every kernel passes on.
const NAME_BYTES: u32 = 1024;

pub(crate) struct FileSystem {
    state: Arc<State>,
    runtime: Handle,
    directories: Mutex<HashMap<u64, Arc<tokio::sync::Mutex<Cursor>>>>,
    handles: AtomicU64,
    /// Whether the kernel can open files without asking.
    opens_alone: bool,
}

impl FileSystem {
    pub(crate) fn new(state: Arc<State>) -> Self {
        let (directories, handles) = Default::default();
        Self { state, runtime: Handle::current(), directories, handles, opens_alone: false }
    }

    fn spawn<F: Future<Output = ()> + Send + 'static>(&self, work: impl FnOnce(Arc<State>) -> F) {
        self.runtime.spawn(work(Arc::clone(&self.state)));
    }

    /// Like [`spawn`](Self::spawn), but saves the switch of threads if the work does not have to wait.
    fn run<F: Future<Output = ()> + Send + 'static>(&self, work: impl FnOnce(Arc<State>) -> F) {
        let (_entered, mut work) = (self.runtime.enter(), Box::pin(work(Arc::clone(&self.state))));
        if work.as_mut().now_or_never().is_none() {
            self.runtime.spawn(work);
        }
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
        self.run(|state| async move {
            match state.look_up(parent, name).await {
                Ok(attributes) => reply.entry_with_ttls(
                    &state.attribute_lifetime,
                    &state.name_lifetime,
                    &attributes,
                    Generation(0),
                ),
                Err(errno) => reply.error(errno),
            }
        });
    }

    fn forget(&self, _: &Request, number: INodeNo, count: u64) {
        self.state.inodes.lock().forget(number.0, count);
    }

    fn getattr(&self, _: &Request, number: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        match self.state.inode(number) {
            Ok(inode) => {
                reply.attr(&self.state.attribute_lifetime, &self.state.attributes(number.0, &inode.item));
            }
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
        let range = offset..offset.saturating_add(length.into());
        // Only this thread sees the reads in the kernel's order.
        let ahead = self.state.inodes.lock().note_read(number.0, &range);
        self.spawn(|state| async move {
            match state.read(number, range, ahead).await {
                Ok(data) => reply.data(&data),
                Err(errno) => reply.error(errno),
            }
        });
    }

    /// Reports the space of the cache. The size of the commit would take a scan of all its files.
    fn statfs(&self, _: &Request, _: INodeNo, reply: ReplyStatfs) {
        let ((size, free), unit) = (self.state.blocks.resources.blocks.disk.space(), u64::from(SPACE_UNIT));
        // `df` leaves out a file system without blocks.
        reply.statfs(
            (size / unit).max(1),
            free / unit,
            free / unit,
            0,
            0,
            SPACE_UNIT,
            NAME_BYTES,
            SPACE_UNIT,
        );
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
        let cursor = match self.state.open_directory(number) {
            Ok(cursor) => cursor,
            Err(errno) => return reply.error(errno),
        };
        let handle = self.handles.fetch_add(1, Ordering::Relaxed);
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
                reply.add(next, name, &state.name_lifetime, &state.attributes(number, item), Generation(0))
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
