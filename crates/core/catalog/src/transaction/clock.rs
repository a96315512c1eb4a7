//! Checking the key-value store's clock against the object store's, before anything expires by it.

use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::ScanOptions;
use braid_types::{CLOCK_SKEW, Code, Error, Result, Time};

use crate::context::Context;
use crate::record::{self, RepositoryRecord};

/// A time within this many seconds of a confirmed one needs no new check.
const CONFIRMED_SECONDS: u64 = 60;

/// Number of repositories whose storage is asked for the time if the default storage does not answer.
const FALLBACKS: usize = 3;

/// Returns whether a wait that lasts at most `longest` is still going on. Times are Unix seconds.
///
/// An end that lies further ahead was written by a wrong clock, and is ignored. It could stop a task for years. The
/// exception is `i64::MAX`, which means forever, as for a stopped webhook.
pub fn is_waiting(until: i64, now: i64, longest: Duration) -> bool {
    let latest = now.saturating_add_unsigned(longest.as_secs()).saturating_add(2 * CLOCK_SKEW);
    until == i64::MAX || (now < until && until <= latest)
}

/// Like [`is_waiting`], but exact to a fraction of a second.
pub(crate) fn is_before(end: Time, now: Time, longest: Duration) -> bool {
    now < end && is_waiting(end.seconds.saturating_add(1), now.seconds, longest)
}

impl Context {
    /// Returns the current time, after [checking](Context::check_time) it.
    #[boxed]
    pub async fn checked_now(&self) -> Result<Time> {
        let now = self.now();
        self.check_time(now).await.map(|()| now)
    }

    /// Checks a time that was just read from the key-value store's clock. This may write to the object store, so call it only
    /// once something is due.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if the object store has another time, and the store's error if it tells none.
    #[boxed]
    pub async fn check_time(&self, time: Time) -> Result<()> {
        self.compare_time(time, self.time_to_compare(time).await?)
    }

    /// Returns the object store's time if that of a cluster is too far ahead of it. A cluster's time cannot be set back, so what
    /// destroys nothing must go on. Otherwise it [checks](Context::check_time) the time.
    #[boxed]
    pub async fn earlier_time_of_bucket(&self, time: Time) -> Result<Option<Time>> {
        let of_store = self.time_to_compare(time).await?;
        match self.compare_time(time, of_store) {
            Err(_) if self.parts.kv.is_remote() && of_store < Some(time) => Ok(of_store),
            checked => checked.map(|()| None),
        }
    }

    /// Returns the object store's time; `None` if `time` needs no check.
    async fn time_to_compare(&self, time: Time) -> Result<Option<Time>> {
        let Some(namespace) = &self.settings.clock_namespace else { return Ok(None) };
        let confirmed = *self.confirmed_time.lock();
        if confirmed.is_some_and(|confirmed| confirmed.seconds.abs_diff(time.seconds) <= CONFIRMED_SECONDS) {
            return Ok(None);
        }
        match self.parts.storage.now(namespace, self.random()).await {
            Err(error) => self.time_of_repositories(error).await,
            of_store => of_store,
        }
    }

    /// Checks a time against the store of one namespace, even if it was confirmed before.
    pub async fn check_time_in(&self, namespace: &str, time: Time) -> Result<()> {
        self.compare_time(time, self.parts.storage.now(namespace, self.random()).await?)
    }

    /// An installation whose repositories all have their own namespaces may have no access to its default storage.
    async fn time_of_repositories(&self, of_default: Error) -> Result<Option<Time>> {
        let all = record::repository::range("");
        let rows = self.snapshot().await?.scan(&all, ScanOptions::first(FALLBACKS)).await?;
        for (key, row) in rows {
            let repository = RepositoryRecord::decode(record::repository::parse_key(&key)?, &row)?;
            if let Ok(Some(time)) = self.parts.storage.now(&repository.storage_namespace, self.random()).await
            {
                return Ok(Some(time));
            }
        }
        let message = format!("cannot check the clock against the object store: {of_default}");
        Err(Error::new(of_default.code(), "clock", message))
    }

    fn compare_time(&self, time: Time, of_store: Option<Time>) -> Result<()> {
        let Some(of_store) = of_store else { return Ok(()) };
        let is_right = (time.seconds - of_store.seconds).abs() <= CLOCK_SKEW;
        *self.confirmed_time.lock() = is_right.then_some(time);
        if is_right {
            return Ok(());
        }
        let owner = if self.parts.kv.is_remote() { "the key-value store" } else { "this server" };
        let advice = match self.is_clock_standing() {
            true => "the former stands still until then, so wait, or restore a backup into a new cluster",
            false => "set the wrong one",
        };
        let message = format!(
            "the clock of {owner} says {}, that of the object store {of_store}: {advice}",
            time.whole_seconds()
        );
        Err(Error::new(Code::PreconditionFailed, "clock", message))
    }
}
