//! Writes that wait in memory until a full disk has space again.
//!
//! After one failed write, redb refuses all further reads and writes. So it is never told that the disk is full: that write, and
//! every later write and sync of the database and the log, join a *backlog*, which is carried out in order once there is space.
//! Until then the files are as a killed process would have left them, and reads see the backlog.
//!
//! A sync therefore proves nothing while there is a backlog. The writer checks for one before it acknowledges or publishes a
//! commit, and then takes no more work, so a backlog holds about one batch.

use parking_lot::RwLock;
use redb::{BackendError, StorageBackend};
use std::{collections::VecDeque, io, ops::Bound, sync::Arc};

/// The number of the log. Database files are numbered from 1.
const LOG: u64 = 0;

/// The backlog of one store. Clones share it.
#[derive(Clone, Debug, Default)]
pub(super) struct Backlog(Arc<RwLock<State>>);

#[derive(Debug, Default)]
struct State {
    waiting: VecDeque<Waiting>,
    /// The error that began the backlog.
    cause: String,
    newest_database: u64,
    /// The database whose writes may wait. While a store is opened, and in a copy for compaction, a full disk is an error.
    live_database: Option<u64>,
}

#[derive(Debug)]
struct Waiting {
    number: u64,
    file: Arc<dyn StorageBackend>,
    operation: Operation<Vec<u8>>,
}

#[derive(Debug, Clone, Copy)]
enum Operation<D> {
    Write(u64, D),
    SetLength(u64),
    Sync,
}

/// A file whose writes join the backlog when the disk is full.
#[derive(Debug)]
pub(super) struct BackloggedFile {
    backlog: Backlog,
    number: u64,
    file: Arc<dyn StorageBackend>,
}

impl Backlog {
    pub(super) fn log(&self, file: Arc<dyn StorageBackend>) -> BackloggedFile {
        BackloggedFile { backlog: self.clone(), number: LOG, file }
    }

    /// Wraps a database file. Its writes wait only after [`switch_to_newest_database`](Self::switch_to_newest_database).
    pub(super) fn database(&self, file: Arc<dyn StorageBackend>) -> BackloggedFile {
        let mut state = self.0.write();
        state.newest_database += 1;
        BackloggedFile { backlog: self.clone(), number: state.newest_database, file }
    }

    /// Notes that commits now go to the database that was wrapped last.
    pub(super) fn switch_to_newest_database(&self) {
        let mut state = self.0.write();
        state.live_database = Some(state.newest_database);
    }

    /// Returns why writes are waiting, if any are.
    pub(super) fn cause(&self) -> Option<String> {
        let state = self.0.read();
        (!state.waiting.is_empty()).then(|| state.cause.clone())
    }

    /// Carries out as much as the disk has space for. It must not be called again after an error.
    pub(super) fn write_out(&self) -> io::Result<()> {
        loop {
            let mut state = self.0.write();
            let Some(Waiting { file, operation, .. }) = state.waiting.front() else { return Ok(()) };
            match operation.apply(&**file) {
                Ok(()) => drop(state.waiting.pop_front()),
                Err(error) if operation.can_wait_after(&error) => return Ok(()),
                Err(error) => return Err(error),
            }
        }
    }
}

impl State {
    fn of_file(&self, number: u64) -> impl Iterator<Item = &Operation<Vec<u8>>> {
        self.waiting.iter().filter(move |waiting| waiting.number == number).map(|waiting| &waiting.operation)
    }

    fn is_live(&self, number: u64) -> bool {
        self.live_database.is_some_and(|live| number == live || number == LOG)
    }

    /// Returns whether an operation on this file would overtake an earlier one.
    fn must_wait(&self, number: u64) -> bool {
        !self.waiting.is_empty() && (self.is_live(number) || self.of_file(number).next().is_some())
    }

    /// Returns the length that a file of `stored` bytes will have.
    fn length(&self, number: u64, stored: u64) -> u64 {
        self.of_file(number).fold(stored, |length, operation| match operation {
            Operation::Write(offset, data) => length.max(offset + data.len() as u64),
            Operation::SetLength(length) => *length,
            Operation::Sync => length,
        })
    }
}

impl<D: AsRef<[u8]>> Operation<D> {
    fn apply(&self, file: &dyn StorageBackend) -> io::Result<()> {
        match self {
            Self::Write(offset, data) => file.write(*offset, data.as_ref()),
            Self::SetLength(length) => file.set_len(*length),
            Self::Sync => file.sync_data(),
        }
    }

    /// A failed sync is never repeated, because the system may have discarded the data.
    fn can_wait_after(&self, error: &io::Error) -> bool {
        use io::ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
        !matches!(self, Self::Sync) && matches!(error.kind(), StorageFull | QuotaExceeded | FileTooLarge)
    }
}

impl BackloggedFile {
    fn perform(&self, operation: Operation<&[u8]>) -> io::Result<()> {
        let (must_wait, is_live) = {
            let state = self.backlog.0.read();
            (state.must_wait(self.number), state.is_live(self.number))
        };
        if !must_wait {
            match operation.apply(&*self.file) {
                Err(error) if is_live && operation.can_wait_after(&error) => {
                    self.backlog.0.write().cause = error.to_string();
                }
                result => return result,
            }
        }
        let operation = match operation {
            Operation::Write(offset, data) => Operation::Write(offset, data.to_vec()),
            Operation::SetLength(length) => Operation::SetLength(length),
            Operation::Sync => Operation::Sync,
        };
        let waiting = Waiting { number: self.number, file: Arc::clone(&self.file), operation };
        self.backlog.0.write().waiting.push_back(waiting);
        Ok(())
    }

    fn read_through(&self, state: &State, start: u64, out: &mut [u8]) -> io::Result<()> {
        let (end, stored) = (start + out.len() as u64, self.file.len()?);
        if end > state.length(self.number, stored) {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let index = |offset: u64| (offset.clamp(start, end) - start) as usize;
        out.fill(0);
        if start < stored {
            self.file.read(start, &mut out[..index(stored)])?;
        }
        for operation in state.of_file(self.number) {
            match operation {
                Operation::Write(offset, data) => {
                    let (from, to) = (index(*offset), index(offset + data.len() as u64));
                    if from < to {
                        let skipped = start.saturating_sub(*offset) as usize;
                        out[from..to].copy_from_slice(&data[skipped..skipped + to - from]);
                    }
                }
                Operation::SetLength(length) => out[index(*length)..].fill(0),
                Operation::Sync => {}
            }
        }
        Ok(())
    }
}

impl StorageBackend for BackloggedFile {
    fn len(&self) -> io::Result<u64> {
        let state = self.backlog.0.read();
        Ok(state.length(self.number, self.file.len()?))
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let state = self.backlog.0.read();
        if state.waiting.is_empty() {
            self.file.read(offset, out)
        } else {
            self.read_through(&state, offset, out)
        }
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        self.perform(Operation::SetLength(length))
    }

    fn sync_data(&self) -> io::Result<()> {
        self.perform(Operation::Sync)
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.perform(Operation::Write(offset, data))
    }

    fn close(&self) -> io::Result<()> {
        self.file.close()
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.try_lock_range(start, end)
    }

    fn try_lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.try_lock_shared_range(start, end)
    }

    fn lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.lock_range(start, end)
    }

    fn lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.lock_shared_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.unlock_range(start, end)
    }

    fn query_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.query_lock_range(start, end)
    }
}
