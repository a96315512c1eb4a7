//! The second end of a token, by the clocks of the machines.
//!
//! A cluster's clock stands still after it was ahead, perhaps for a year, and no token would expire by it meanwhile. A timer cannot
//! help, because tokens pass between processes. At all other times a machine's clock is ignored, since it may be wrong.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Clock, Time};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::Keys;

/// Time after its start in which a process cannot tell whether a store's clock that is ahead of its own stands still.
const UNDECIDED: Duration = Duration::from_secs(15);

pub(crate) struct MachineClock {
    clock: Arc<dyn Clock>,
    since: Instant,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct MachineExpiry {
    #[serde(rename = "exp")]
    seconds: i64,
    /// Whether the store's clock stood still when the token was issued. Its first end is then too late for good.
    #[serde(default, rename = "always", skip_serializing_if = "std::ops::Not::not")]
    always_applies: bool,
}

impl Keys {
    /// Lets tokens expire by this clock too while the store's stands still.
    #[must_use]
    pub fn with_machine_clock(self, clock: Arc<dyn Clock>) -> Self {
        Self { machine_clock: Some(MachineClock { clock, since: Instant::now() }), ..self }
    }

    /// Returns the second end of a token that `expires` by the store's clock. It is no later than that of its `maker`.
    pub(crate) fn machine_expiry(
        &self,
        expires: Time,
        maker: Option<MachineExpiry>,
    ) -> Option<MachineExpiry> {
        let own = self.machine_clock.as_ref()?.clock.now().plus(expires.since(self.clock.now())).seconds;
        let is_standing = self.clock.standing_for().is_some();
        let maker = maker.filter(|maker| maker.always_applies || is_standing);
        Some(MachineExpiry {
            seconds: maker.map_or(own, |maker| maker.seconds.min(own)),
            always_applies: maker.is_some() || is_standing,
        })
    }

    /// Returns the second end of a token if it applies and has passed.
    pub(crate) fn passed_by_machine(&self, expiry: Option<MachineExpiry>) -> Option<Time> {
        let end = Time::from_seconds(expiry.filter(|expiry| self.applies(*expiry))?.seconds);
        (end <= self.machine_clock.as_ref()?.clock.now()).then_some(end)
    }

    fn applies(&self, expiry: MachineExpiry) -> bool {
        let is_in_doubt = |machine: &MachineClock| {
            machine.since.elapsed() < UNDECIDED && self.clock.now().since(machine.clock.now()) > UNDECIDED
        };
        expiry.always_applies
            || self.clock.standing_for().is_some()
            || self.machine_clock.as_ref().is_some_and(is_in_doubt)
    }
}
