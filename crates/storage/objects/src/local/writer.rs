//! The index writer thread, which groups all pending changes into one durable commit.

use std::io;
use std::sync::Arc;
use std::thread::JoinHandle;

use tokio::sync::{mpsc, oneshot};

use super::change::{Answer, Change};
use super::index::{Index, WriteError, is_full};
use super::pins::Pins;
use crate::ObjectError;

/// Maximum number of changes in one commit.
const BATCH: usize = 512;

/// Handle for submitting changes.
#[derive(Debug, Clone)]
pub(super) struct Writer {
    sender: mpsc::Sender<Request>,
}

#[derive(Debug)]
struct Request {
    change: Change,
    reply: oneshot::Sender<Answer>,
}

impl Writer {
    /// Starts the thread. It exits when the last `Writer` is dropped.
    pub(super) fn start(index: Arc<Index>, pins: Arc<Pins>) -> io::Result<(Self, JoinHandle<()>)> {
        let (sender, mut requests) = mpsc::channel(2 * BATCH);
        let thread = std::thread::Builder::new().name("objects-index".to_owned()).spawn(move || {
            let mut batch = Vec::new();
            while requests.blocking_recv_many(&mut batch, BATCH) > 0 {
                commit(&index, &pins, std::mem::take(&mut batch));
            }
        })?;
        Ok((Self { sender }, thread))
    }

    /// Applies a change durably. If the call is cancelled, the change may or may not be applied.
    pub(super) async fn change(&self, change: Change) -> Answer {
        let key = change.key().to_owned();
        let (reply, answer) = oneshot::channel();
        if self.sender.send(Request { change, reply }).await.is_err() {
            return Err(ObjectError::Unavailable { key, reason: "the store is closed".to_owned() }.into());
        }
        let lost = |_| ObjectError::Unknown { key, reason: "the index thread ended".to_owned() };
        answer.await.map_err(lost)?
    }
}

fn commit(index: &Index, pins: &Pins, batch: Vec<Request>) {
    let mut dropped = vec![Vec::new(); batch.len()];
    let answers = index.write(|tables| {
        let requests = batch.iter().zip(&mut dropped);
        requests
            .map(|(request, dropped)| request.change.apply(tables, dropped))
            .collect::<Result<Vec<_>, _>>()
    });
    match answers {
        Ok(answers) => {
            pins.doom(batch.iter().map(|request| request.change.place()).zip(dropped));
            for (request, answer) in batch.into_iter().zip(answers) {
                settle(request, answer);
            }
        }
        Err(error) => {
            if error.may_have_happened {
                pins.doubt(dropped.into_iter().flatten());
            }
            fail(batch, &error);
        }
    }
}

/// Replies to a request. The content of a rejected change is dropped first, so it is already queued for
/// removal when the caller resumes.
fn settle(Request { change, reply }: Request, answer: Answer) {
    match answer {
        Ok(_) => change.keep_content(),
        Err(_) => drop(change),
    }
    // The caller may have gone away.
    let _ = reply.send(answer);
}

fn fail(batch: Vec<Request>, error: &WriteError) {
    tracing::error!(error = %error.cause, may_have_happened = error.may_have_happened, "index not written");
    for Request { change, reply } in batch {
        let key = change.key().to_owned();
        if error.may_have_happened {
            change.keep_content();
        } else {
            drop(change);
        }
        let _ = reply.send(Err(write_error(key, error).into()));
    }
}

fn write_error(key: String, error: &WriteError) -> ObjectError {
    let reason = error.cause.to_string();
    if error.may_have_happened {
        return ObjectError::Unknown { key, reason };
    }
    if is_full(&error.cause) {
        return ObjectError::NoSpace { key };
    }
    ObjectError::Io { key, reason }
}
