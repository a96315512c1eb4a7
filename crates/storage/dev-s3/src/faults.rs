//! Random fault injection, reproducible from a seed.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use braid_types::{Random, SeededRandom};
use serde::{Deserialize, Serialize};

use crate::bucket::BucketKind;
use crate::operation::Operation;

/// A fault that can be injected into a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    /// 503 `SlowDown`; the request has no effect.
    SlowDown,
    /// The write is applied, then the connection closes without a response.
    LostReply,
    /// The connection closes in the middle of a download.
    CutBody,
    /// 200 with an error in the body, for `CompleteMultipartUpload` and copies; the request has no effect.
    ErrorInAnswer,
    /// 409 `ConditionalRequestConflict` for a conditional write; the request has no effect.
    Conflict,
    /// The request's session expires early.
    EndedSession,
    /// One bit of a downloaded object is flipped.
    FlippedBit,
}

/// Error for an unknown fault name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "unknown fault \"{0}\": expected one of slow-down, lost-reply, cut-body, error-in-answer, conflict, ended-session, flipped-bit"
)]
pub struct UnknownFault(String);

impl Fault {
    /// All faults.
    pub const ALL: [Self; 7] = [
        Self::SlowDown,
        Self::LostReply,
        Self::CutBody,
        Self::ErrorInAnswer,
        Self::Conflict,
        Self::EndedSession,
        Self::FlippedBit,
    ];

    /// Returns the name used in settings.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::SlowDown => "slow-down",
            Self::LostReply => "lost-reply",
            Self::CutBody => "cut-body",
            Self::ErrorInAnswer => "error-in-answer",
            Self::Conflict => "conflict",
            Self::EndedSession => "ended-session",
            Self::FlippedBit => "flipped-bit",
        }
    }

    fn applies_to(self, request: &FaultTarget) -> bool {
        match self {
            Self::SlowDown => true,
            Self::LostReply => request.operation.writes(),
            Self::CutBody | Self::FlippedBit => request.operation == Operation::GetObject,
            Self::ErrorInAnswer => {
                request.operation.copies() || request.operation == Operation::CompleteMultipartUpload
            }
            Self::Conflict => request.is_conditional && request.operation.writes(),
            Self::EndedSession => request.kind == BucketKind::Directory && request.has_session,
        }
    }
}

impl FromStr for Fault {
    type Err = UnknownFault;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL.into_iter().find(|fault| fault.name() == text);
        found.ok_or_else(|| UnknownFault(text.to_owned()))
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The properties of a request that determine which faults apply to it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FaultTarget {
    pub(crate) kind: BucketKind,
    pub(crate) operation: Operation,
    pub(crate) is_conditional: bool,
    pub(crate) has_session: bool,
}

/// Draws faults. Each fault has its own random sequence, which advances with every request it applies to, so
/// one fault's rate does not affect the others.
#[derive(Debug)]
pub(crate) struct Faults {
    sequences: BTreeMap<Fault, SeededRandom>,
}

impl Faults {
    pub(crate) fn new(seed: u64) -> Self {
        let sequence = |(number, fault): (u64, Fault)| (fault, SeededRandom::new(seed ^ (number << 56)));
        Self { sequences: (1..).zip(Fault::ALL).map(sequence).collect() }
    }

    /// Draws the faults for a request at these rates.
    pub(crate) fn draw(&self, rates: &BTreeMap<Fault, f64>, request: &FaultTarget) -> BTreeSet<Fault> {
        let mut drawn = BTreeSet::new();
        for (fault, sequence) in &self.sequences {
            if fault.applies_to(request) && chance(sequence) < rates.get(fault).copied().unwrap_or_default() {
                drawn.insert(*fault);
            }
        }
        drawn
    }
}

/// Returns a random number in `0.0..1.0`.
pub(crate) fn chance(random: &dyn Random) -> f64 {
    f64::from(u32::from_be_bytes(random.bytes())) / (f64::from(u32::MAX) + 1.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    const READ: FaultTarget = FaultTarget {
        kind: BucketKind::Directory,
        operation: Operation::GetObject,
        is_conditional: false,
        has_session: true,
    };

    fn sequence(seed: u64, rates: &[(Fault, f64)]) -> Vec<bool> {
        let (faults, rates) = (Faults::new(seed), rates.iter().copied().collect());
        (0..1000).map(|_| faults.draw(&rates, &READ).contains(&Fault::SlowDown)).collect()
    }

    #[test]
    fn a_seed_gives_the_same_faults_whatever_the_other_rates_are() {
        let drawn = sequence(7, &[(Fault::SlowDown, 0.1)]);
        assert_eq!(drawn, sequence(7, &[(Fault::SlowDown, 0.1), (Fault::CutBody, 1.0)]));
        assert_ne!(drawn, sequence(8, &[(Fault::SlowDown, 0.1)]));
        let count = drawn.iter().filter(|drawn| **drawn).count();
        assert!((60..140).contains(&count), "{count}");
        assert_eq!(sequence(7, &[]), [false; 1000]);
    }

    #[test]
    fn a_fault_happens_only_where_it_can() {
        let always = Fault::ALL.map(|fault| (fault, 1.0)).into();
        let drawn = |request| Faults::new(1).draw(&always, &request);
        let read = [Fault::SlowDown, Fault::CutBody, Fault::EndedSession, Fault::FlippedBit];
        assert_eq!(drawn(READ), read.into());
        let put =
            FaultTarget { operation: Operation::PutObject, is_conditional: true, has_session: false, ..READ };
        assert_eq!(drawn(put), [Fault::SlowDown, Fault::LostReply, Fault::Conflict].into());
        for fault in Fault::ALL {
            assert_eq!(fault.name().parse(), Ok(fault));
        }
    }
}
