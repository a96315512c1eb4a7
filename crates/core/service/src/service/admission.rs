//! Admission control: how much work is in flight, whose request runs next, and which are refused.

pub(crate) mod lag;
mod pool;
mod rates;

use std::time::Duration;

use braid_resources::memory_budget::budget;
use braid_resources::shares::{Slot, Tenant};
use braid_types::{Code, Error, Reason};
use tokio::time::Instant;

use self::lag::{LagMeter, Probe};
use self::pool::Pool;
use self::rates::Rates;
use crate::settings::LoadSettings;

/// Longest time that a request waits for a slot.
const LONGEST_WAIT: Duration = Duration::from_secs(30);
/// Longest time that a background task waits for requests to stop queueing.
const BACKGROUND_WAIT: Duration = Duration::from_secs(60);
/// Bounds of the number of scans in flight, for each core.
const SCANS_PER_CORE: (usize, usize) = (1, 128);
/// The memory budget has at least this much for each scan in flight.
const BUDGET_PER_SCAN: u64 = 16 << 20;

/// Why a request is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shed {
    QueueFull,
    Timeout,
    UserRate,
    RepositoryRate,
}

impl Shed {
    /// Counts the refusal, and returns its error.
    pub(crate) fn report(self, api: &'static str) -> Error {
        let (label, reason, message) = match self {
            Self::QueueFull => ("queue_full", Reason::Overloaded, "the server is overloaded"),
            Self::Timeout => ("timeout", Reason::Overloaded, "the server is overloaded"),
            Self::UserRate => {
                ("rate", Reason::RateLimited, "the user's rate of requests is above the server's --user-rate")
            }
            Self::RepositoryRate => (
                "rate",
                Reason::RateLimited,
                "the repository's rate of requests is above the server's --repository-rate",
            ),
        };
        metrics::counter!("braid_requests_shed_total", "api" => api, "reason" => label).increment(1);
        Error::new(Code::Busy, "request", format!("{message}: try again later")).with_reason(reason)
    }
}

/// Limits the requests in flight, and the rates of users and repositories.
pub struct Admission {
    requests: Pool,
    /// Requests that read many entries. Few of them use up the processor or the key-value store.
    scans: Pool,
    lag: LagMeter,
    user_rates: Rates,
    repository_rates: Rates,
}

impl Admission {
    /// Sizes the limits by the settings, the cores and the memory budget. `probe` measures how slow the store is.
    pub fn new(settings: LoadSettings, probe: Probe) -> Self {
        let (cores, most) =
            (std::thread::available_parallelism().map_or(1, usize::from), settings.max_requests);
        let affordable = (budget().bytes() / BUDGET_PER_SCAN).max(1) as usize;
        let [fewest_scans, most_scans] =
            [SCANS_PER_CORE.0, SCANS_PER_CORE.1].map(|scans| most.min(scans * cores).min(affordable));
        Self {
            requests: Pool::new(most..=most, most),
            scans: Pool::new(fewest_scans..=most_scans, most),
            lag: LagMeter::new(probe),
            user_rates: Rates::new(settings.user_rate),
            repository_rates: Rates::new(settings.repository_rate),
        }
    }

    /// Waits for a slot, or refuses the request. An `applicant` stands for the user in the rate of a sign-in.
    pub(crate) async fn admit(
        &self,
        tenant: Tenant,
        applicant: Option<u64>,
        is_scan: bool,
    ) -> Result<Slot, Shed> {
        // Applicants can be made up, so all of them have one share of the slots.
        if !self.user_rates.take(applicant.unwrap_or(tenant.user)) {
            return Err(Shed::UserRate);
        }
        if tenant.repository.is_some_and(|repository| !self.repository_rates.take(repository)) {
            return Err(Shed::RepositoryRate);
        }
        let pool = if is_scan { &self.scans } else { &self.requests };
        let slot = match pool.enter(tenant)? {
            Ok(slot) => slot,
            Err(waiter) => {
                tokio::time::timeout(LONGEST_WAIT, waiter).await.ok().flatten().ok_or(Shed::Timeout)?
            }
        };
        if is_scan {
            self.measure_lag().await;
        }
        Ok(slot)
    }

    /// Waits for a slot for the next message of a stream. A stream that has begun is not refused.
    pub(crate) async fn continue_scan(&self, tenant: Tenant) -> Slot {
        let slot = self.scans.slots.take(tenant, 1).await;
        self.measure_lag().await;
        slot
    }

    /// Fits the number of scans to the lag. A few scans cause no probe.
    async fn measure_lag(&self) {
        if self.scans.is_busy()
            && let Some(is_lagging) = self.lag.is_lagging().await
        {
            self.scans.adapt(is_lagging);
        }
    }

    /// Waits, for a limited time, until no request is queued.
    pub async fn yield_to_requests(&self) {
        let begun = Instant::now();
        while (self.requests.slots.is_queueing() || self.scans.slots.is_queueing())
            && begun.elapsed() < BACKGROUND_WAIT
        {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
}

#[cfg(test)]
mod tests;
