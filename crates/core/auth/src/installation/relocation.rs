//! Moving an installation into another store, so that at no time both can be served.
//!
//! In place of its home, the installation record of each store has a mark, with which no server opens it. The source is first
//! *leaving*, which can be undone. The target is *arriving* while it is filled like a restore. Then the source becomes *moved*, for
//! good, and only after that does the target get its own home. A run that ends at any point can be repeated.

use braid_boxed::boxed;
use braid_kv::{Kv, Mode};
use braid_types::{Code, DataFormat, Error, Random, Result};
use bytes::Bytes;

use super::{Installation, InstallationError, KEY, Occupant, Restore, load, written};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Leaving,
    Moved,
    Arriving,
}

/// A mark is stored as `a store that STAGE OTHER (move ID)`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Mark {
    pub(super) stage: Stage,
    /// The address of the other store.
    pub(super) other: String,
    /// It is the same in both stores. That of an arriving one goes on with `-` and the run.
    pub(super) id: String,
}

impl Stage {
    fn words(self) -> &'static str {
        match self {
            Self::Leaving => "a store that is moving to ",
            Self::Moved => "a store that has moved to ",
            Self::Arriving => "a store that is moving from ",
        }
    }
}

impl Mark {
    pub(super) fn parse(home: &str) -> Option<Self> {
        [Stage::Leaving, Stage::Moved, Stage::Arriving].into_iter().find_map(|stage| {
            let (other, id) = home.strip_prefix(stage.words())?.strip_suffix(')')?.rsplit_once(" (move ")?;
            Some(Self { stage, other: other.to_owned(), id: id.to_owned() })
        })
    }

    pub(super) fn text(&self) -> String {
        format!("{}{} (move {})", self.stage.words(), self.other, self.id)
    }

    pub(super) fn refusal(self, home: &str) -> InstallationError {
        let home = home.to_owned();
        match self.stage {
            Stage::Leaving => InstallationError::Leaving { home, to: self.other },
            Stage::Moved => InstallationError::Moved { home, to: self.other },
            Stage::Arriving => InstallationError::Arriving { home, from: self.other },
        }
    }
}

/// A move in progress.
pub struct Move {
    mark: Mark,
    data_format: DataFormat,
}

#[boxed]
impl Move {
    /// Marks the source, which has the identity `home`, as leaving for `target`, whose address is `to`. Of two moves from one
    /// store, only the later can finish.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if no server could open the source, unless that is because of an unfinished move.
    pub async fn begin(
        source: &dyn Kv,
        home: &str,
        target: &dyn Kv,
        to: &str,
        random: &dyn Random,
    ) -> Result<Self> {
        let record = load(source).await?.ok_or_else(|| refused(format!("{home} holds no installation")))?;
        let data_format = record.data_format;
        match record.compare(home) {
            Ok(()) | Err(InstallationError::Older { .. } | InstallationError::Leaving { .. }) => {}
            Err(error) => {
                let (mark, arrival) = (
                    Mark::parse(&record.home),
                    load(target).await?.and_then(|found| Mark::parse(&found.home)),
                );
                return match mark.zip(arrival) {
                    // The last run has ended between its last two steps.
                    Some((mark, arrival))
                        if mark.stage == Stage::Moved && arrival.id.starts_with(&format!("{}-", mark.id)) =>
                    {
                        Ok(Self { mark, data_format })
                    }
                    _ => Err(refused(error.to_string())),
                };
            }
        }
        let mark = Mark { stage: Stage::Leaving, other: to.to_owned(), id: hex::encode(random.bytes::<8>()) };
        replace(source, &record, mark.text()).await.map(|()| Self { mark, data_format })
    }

    /// Takes the target as [`Restore::begin`] does. `from` is the address of the source.
    pub async fn take(
        &self,
        target: &dyn Kv,
        inspected: &Occupant,
        from: &str,
        random: &dyn Random,
    ) -> Result<Restore> {
        let id = format!("{}-{}", self.mark.id, hex::encode(random.bytes::<4>()));
        let mark = Mark { stage: Stage::Arriving, other: from.to_owned(), id };
        Restore::begin_as(target, inspected, mark.text()).await
    }

    /// Gives the source its `home` back, and returns whether it did. It does not once another run has marked or closed the source.
    pub async fn withdraw(&self, source: &dyn Kv, home: &str) -> Result<bool> {
        if self.mark.stage != Stage::Leaving {
            return Ok(false);
        }
        let record = Installation { data_format: self.data_format, home: self.mark.text() };
        match replace(source, &record, home.to_owned()).await {
            Err(error) if error.code() == Code::Conflict => Ok(false),
            replaced => replaced.map(|()| true),
        }
    }

    /// Closes the source for good, and then opens the target, which has the identity `home`.
    pub async fn finish(&self, source: &dyn Kv, filled: &Restore, target: &dyn Kv, home: &str) -> Result<()> {
        let record = Installation { data_format: self.data_format, home: self.mark.text() };
        replace(source, &record, Mark { stage: Stage::Moved, ..self.mark.clone() }.text()).await?;
        filled.finish_in(target, home, self.data_format).await
    }

    /// Gives a leaving store its `home` back, and returns whether it was leaving.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if it has moved, since the other store may be in use.
    pub async fn cancel(source: &dyn Kv, home: &str) -> Result<bool> {
        let Some(record) = load(source).await? else { return Ok(false) };
        match record.compare(home) {
            Ok(()) | Err(InstallationError::Older { .. }) => {
                // It may be the work of an earlier call whose outcome was unknown.
                source.confirm_durable().await?;
                Ok(false)
            }
            Err(InstallationError::Leaving { .. }) => {
                replace(source, &record, home.to_owned()).await.map(|()| true)
            }
            Err(InstallationError::Moved { to, .. }) => Err(refused(format!(
                "the installation has moved to {to}, which cannot be cancelled: move it back, after running that move again if it has not finished"
            ))),
            Err(error) => Err(refused(error.to_string())),
        }
    }

    /// Returns whether a move copies the row with this key.
    pub fn copies(key: &[u8]) -> bool {
        key != KEY
    }
}

/// Gives the record another home, if it is still as `expected`.
async fn replace(kv: &dyn Kv, expected: &Installation, home: String) -> Result<()> {
    let mut txn = kv.begin(Mode::Optimistic).await?;
    if txn.get(KEY).await? != Some(expected.encode()) {
        return Err(Error::new(Code::Conflict, "move", "the move was cancelled, or another one has begun"));
    }
    txn.put(Bytes::from_static(KEY), Installation { home, ..expected.clone() }.encode());
    written(txn).await
}

fn refused(message: String) -> Error {
    Error::new(Code::PreconditionFailed, "move", message)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use braid_kv::{Memory, MemorySettings};
    use braid_types::{SeededRandom, SystemClock};

    use super::*;
    use crate::installation::{claim, occupant, write_record};

    async fn stores() -> (Memory, Memory, SeededRandom) {
        let store = || Memory::new(MemorySettings::default(), Arc::new(SystemClock));
        let source = store();
        write_record(&source, 1, "old").await;
        (source, store(), SeededRandom::new(1))
    }

    #[tokio::test]
    async fn a_late_move_changes_neither_store() {
        let (source, target, random) = stores().await;
        let inspected = occupant(&target).await;
        let late = Move::begin(&source, "old", &target, "to", &random).await.unwrap();
        let again = Move::begin(&source, "old", &target, "to", &random).await.unwrap();
        let filled = again.take(&target, &inspected, "from", &random).await.unwrap();
        again.finish(&source, &filled, &target, "new").await.unwrap();

        let before = (load(&source).await, load(&target).await);
        assert!(late.take(&target, &inspected, "from", &random).await.is_err());
        assert_eq!(late.withdraw(&source, "old").await, Ok(false));
        assert_eq!((load(&source).await, load(&target).await), before);
    }

    #[tokio::test]
    async fn a_cancelled_or_overtaken_move_never_opens_its_target() {
        let (source, target, random) = stores().await;
        let first = Move::begin(&source, "old", &target, "to", &random).await.unwrap();
        let filled = first.take(&target, &occupant(&target).await, "from", &random).await.unwrap();
        assert_eq!(
            claim(&source, "old").await,
            Err(InstallationError::Leaving { home: "old".into(), to: "to".into() })
        );
        let second = Move::begin(&source, "old", &target, "elsewhere", &random).await.unwrap();
        assert_eq!(first.finish(&source, &filled, &target, "new").await.unwrap_err().code(), Code::Conflict);
        assert_eq!(Move::cancel(&source, "old").await, Ok(true));
        assert_eq!(second.finish(&source, &filled, &target, "new").await.unwrap_err().code(), Code::Conflict);
        assert_eq!(
            claim(&source, "old").await,
            Err(InstallationError::Older { home: "old".into(), found: 1 })
        );
        assert_eq!(
            claim(&target, "new").await,
            Err(InstallationError::Arriving { home: "new".into(), from: "from".into() })
        );
    }

    #[tokio::test]
    async fn a_move_that_has_closed_its_source_goes_on_only_into_its_target() {
        let (source, target, random) = stores().await;
        let begin = async |target| Move::begin(&source, "old", target, "to", &random).await;
        let first = begin(&target).await.unwrap();
        let overtaken = first.take(&target, &occupant(&target).await, "from", &random).await.unwrap();
        first.take(&target, &occupant(&target).await, "from", &random).await.unwrap();
        assert!(first.finish(&source, &overtaken, &target, "new").await.is_err());

        let other = stores().await.1;
        assert!(begin(&other).await.is_err() && Move::cancel(&source, "old").await.is_err());
        let again = begin(&target).await.unwrap();
        assert_eq!(again.withdraw(&source, "old").await, Ok(false));
        let filled = again.take(&target, &occupant(&target).await, "from", &random).await.unwrap();
        again.finish(&source, &filled, &target, "new").await.unwrap();
        assert_eq!(
            load(&target).await,
            Ok(Some(Installation { data_format: DataFormat(1), home: "new".into() }))
        );
        assert_eq!(
            claim(&source, "old").await,
            Err(InstallationError::Moved { home: "old".into(), to: "to".into() })
        );
        assert!(begin(&target).await.is_err(), "the target may have newer changes");
    }
}
