//! A peekable stream of changes.

use std::mem;

use bytes::Bytes;
use futures::{Stream, StreamExt};

use crate::{Change, TreeError};

/// # Errors
/// [`TreeError::Unordered`] if `key` does not come after `previous`.
pub(crate) fn check_order(previous: &Bytes, key: &Bytes) -> Result<(), TreeError> {
    match key > previous {
        true => Ok(()),
        false => Err(TreeError::Unordered { previous: previous.clone(), key: key.clone() }),
    }
}

/// Changes in strictly ascending key order, with the first one buffered.
pub(crate) struct Changes<S> {
    stream: S,
    head: Option<Change>,
}

impl<S> Changes<S>
where
    S: Stream<Item = Result<Change, TreeError>> + Send + Unpin,
{
    /// Waits for the first change.
    pub(crate) async fn new(mut stream: S) -> Result<Self, TreeError> {
        let head = stream.next().await.transpose()?;
        Ok(Self { stream, head })
    }

    /// Takes the next change, and waits for the one after it.
    ///
    /// # Errors
    /// [`TreeError::Unordered`] if the following change is out of order, and errors of the stream.
    pub(crate) async fn take(&mut self) -> Result<Option<Change>, TreeError> {
        let next = match self.head {
            Some(_) => self.stream.next().await.transpose()?,
            None => None,
        };
        let taken = mem::replace(&mut self.head, next);
        if let (Some(taken), Some(next)) = (&taken, &self.head) {
            check_order(&taken.key, &next.key)?;
        }
        Ok(taken)
    }
}
