//! Handling of region errors.

use std::time::Duration;

use crate::proto::errorpb::{self, EpochNotMatch, NotLeader};
use crate::proto::metapb::{self, Peer, RegionEpoch};
use crate::region::{Epoch, Region};
use crate::retry::Pause;

/// Longest delay that a store can ask for.
const MAX_BUSY_PAUSE: Duration = Duration::from_secs(1);

/// Routing information in a region error.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum RoutingHint {
    /// No information.
    None,
    /// The current leader.
    Leader(Peer),
    /// The store is too busy to check whether it still leads; another replica knows the leader.
    Busy,
    /// The regions that now cover the region's range.
    Current(Vec<metapb::Region>),
    /// The cached region is stale and must be fetched from PD.
    Stale,
    /// Another store now has the store's address.
    StoreMoved,
}

/// The reaction to a region error.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Reaction {
    /// The error's name in metrics and messages.
    pub(super) kind: &'static str,
    pub(super) news: RoutingHint,
    pub(super) pause: Pause,
    /// Whether the request may have been executed, or may still be: it was proposed to the region's peers
    /// before the error.
    pub(super) unsure: bool,
}

/// Returns the reaction to a region error from a request to `region`.
pub(super) fn react(error: &errorpb::Error, region: &Region) -> Reaction {
    let sure = |kind, news, pause| Reaction { kind, news, pause, unsure: false };
    if let Some(NotLeader { leader, .. }) = &error.not_leader {
        return match leader.as_ref().filter(|leader| leader.id != 0) {
            Some(leader) => sure("not_leader", RoutingHint::Leader(*leader), Pause::None),
            None => sure("no_leader", RoutingHint::Stale, Pause::Growing),
        };
    }
    if let Some(EpochNotMatch { current_regions }) = &error.epoch_not_match {
        let (news, pause) = after_epoch(current_regions, region);
        return sure("epoch_not_match", news, pause);
    }
    if let Some(busy) = &error.server_is_busy {
        let asked = busy.backoff_ms.max(u64::from(busy.estimated_wait_ms));
        // Most stores suggest no delay.
        let pause = match asked {
            0 => Pause::Overload,
            asked => Pause::AtLeast(Duration::from_millis(asked).min(MAX_BUSY_PAUSE)),
        };
        return sure("server_is_busy", RoutingHint::Busy, pause);
    }
    other(error)
}

fn after_epoch(current: &[metapb::Region], asked: &Region) -> (RoutingHint, Pause) {
    let epoch = |region: &metapb::Region| {
        let RegionEpoch { conf_ver, version } = region.region_epoch.unwrap_or_default();
        Epoch { version, conf_ver }
    };
    let behind = |region: &metapb::Region| {
        let epoch = epoch(region);
        region.id == asked.id
            && (epoch.version < asked.epoch.version || epoch.conf_ver < asked.epoch.conf_ver)
    };
    if current.is_empty() {
        return (RoutingHint::Stale, Pause::None);
    }
    // The peer is behind this client's view of the region.
    if current.iter().any(behind) {
        return (RoutingHint::None, Pause::Growing);
    }
    (RoutingHint::Current(current.to_vec()), Pause::None)
}

/// Handles errors without details.
fn other(error: &errorpb::Error) -> Reaction {
    let sure = |kind, news, pause| Reaction { kind, news, pause, unsure: false };
    let unsure = |kind, news| Reaction { kind, news, pause: Pause::Growing, unsure: true };
    let (grow, stale) = (Pause::Growing, RoutingHint::Stale);
    match error {
        e if e.region_not_found.is_some() => unsure("region_not_found", stale),
        e if e.stale_command.is_some() => unsure("stale_command", stale),
        e if e.undetermined_result.is_some() => unsure("undetermined_result", RoutingHint::None),
        e if e.store_not_match.is_some() => sure("store_not_match", RoutingHint::StoreMoved, grow),
        e if e.key_not_in_region.is_some() => sure("key_not_in_region", stale, grow),
        e if e.mismatch_peer_id.is_some() => sure("mismatch_peer_id", stale, grow),
        e if e.is_witness.is_some() => sure("is_witness", stale, grow),
        e if e.region_not_initialized.is_some() => sure("region_not_initialized", stale, grow),
        e if e.max_timestamp_not_synced.is_some() => {
            sure("max_timestamp_not_synced", RoutingHint::None, grow)
        }
        e if e.read_index_not_ready.is_some() => sure("read_index_not_ready", RoutingHint::None, grow),
        e if e.proposal_in_merging_mode.is_some() => {
            sure("proposal_in_merging_mode", RoutingHint::None, grow)
        }
        e if e.data_is_not_ready.is_some() => sure("data_is_not_ready", RoutingHint::None, grow),
        e if e.disk_full.is_some() => sure("disk_full", RoutingHint::None, grow),
        e if e.recovery_in_progress.is_some() => sure("recovery_in_progress", RoutingHint::None, grow),
        e if e.flashback_in_progress.is_some() => sure("flashback_in_progress", RoutingHint::None, grow),
        e if e.flashback_not_prepared.is_some() => sure("flashback_not_prepared", RoutingHint::None, grow),
        e if e.bucket_version_not_match.is_some() => {
            sure("bucket_version_not_match", RoutingHint::None, grow)
        }
        e if e.raft_entry_too_large.is_some() => sure("raft_entry_too_large", RoutingHint::None, grow),
        _ => unsure("unknown", stale),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::errorpb::{
        BucketVersionNotMatch, DataIsNotReady, DiskFull, Error, FlashbackInProgress, FlashbackNotPrepared,
        IsWitness, KeyNotInRegion, MaxTimestampNotSynced, MismatchPeerId, ProposalInMergingMode,
        RaftEntryTooLarge, ReadIndexNotReady, RecoveryInProgress, RegionNotFound, RegionNotInitialized,
        ServerIsBusy, StaleCommand, StoreNotMatch, UndeterminedResult,
    };

    fn described(version: u64, conf_ver: u64) -> metapb::Region {
        metapb::Region {
            id: 7,
            region_epoch: Some(RegionEpoch { conf_ver, version }),
            peers: vec![Peer { id: 71, store_id: 1, ..Peer::default() }],
            ..metapb::Region::default()
        }
    }

    fn reaction(error: &Error) -> Reaction {
        react(error, &Region::read(described(5, 5), None).unwrap())
    }

    fn epoch(current_regions: Vec<metapb::Region>) -> (RoutingHint, Pause) {
        let error = Error { epoch_not_match: Some(EpochNotMatch { current_regions }), ..Error::default() };
        let Reaction { news, pause, unsure, .. } = reaction(&error);
        assert!(!unsure);
        (news, pause)
    }

    #[test]
    fn a_hint_is_followed_at_once_and_an_election_waited_for() {
        let leader = Peer { id: 72, store_id: 2, ..Peer::default() };
        let told = |leader| {
            reaction(&Error { not_leader: Some(NotLeader { region_id: 7, leader }), ..Error::default() })
        };
        let hint = told(Some(leader));
        assert_eq!((hint.news, hint.pause, hint.unsure), (RoutingHint::Leader(leader), Pause::None, false));
        for nobody in [told(None), told(Some(Peer::default()))] {
            assert_eq!((nobody.news, nobody.pause), (RoutingHint::Stale, Pause::Growing));
        }
    }

    #[test]
    fn what_a_store_says_of_an_epoch_is_learnt_unless_it_is_behind() {
        let newer = vec![described(6, 5)];
        assert_eq!(epoch(newer.clone()), (RoutingHint::Current(newer), Pause::None));
        assert_eq!(epoch(Vec::new()), (RoutingHint::Stale, Pause::None));
        assert_eq!(epoch(vec![described(4, 5)]), (RoutingHint::None, Pause::Growing));
        assert_eq!(epoch(vec![described(5, 4)]), (RoutingHint::None, Pause::Growing));
    }

    #[test]
    fn a_busy_store_says_how_long_within_reason() {
        let busy = |backoff_ms, estimated_wait_ms| {
            let busy = ServerIsBusy { backoff_ms, estimated_wait_ms, ..ServerIsBusy::default() };
            reaction(&Error { server_is_busy: Some(busy), ..Error::default() }).pause
        };
        assert_eq!(busy(0, 0), Pause::Overload);
        assert_eq!(busy(30, 0), Pause::AtLeast(Duration::from_millis(30)));
        assert_eq!(busy(30, 40), Pause::AtLeast(Duration::from_millis(40)));
        assert_eq!(busy(3_600_000, 0), Pause::AtLeast(Duration::from_secs(1)));
    }

    /// Checks the routing information of every other kind, and whether the request may have been executed.
    #[test]
    fn every_kind_is_told_apart() {
        macro_rules! table {
            ($($field:ident: $kind:ty => $news:ident, $unsure:literal;)*) => {$(
                let error = Error { $field: Some(<$kind>::default()), ..Error::default() };
                let expected =
                    Reaction { kind: stringify!($field), news: RoutingHint::$news, pause: Pause::Growing, unsure: $unsure };
                assert_eq!(reaction(&error), expected);
            )*};
        }
        table! {
            region_not_found: RegionNotFound => Stale, true;
            stale_command: StaleCommand => Stale, true;
            undetermined_result: UndeterminedResult => None, true;
            store_not_match: StoreNotMatch => StoreMoved, false;
            key_not_in_region: KeyNotInRegion => Stale, false;
            mismatch_peer_id: MismatchPeerId => Stale, false;
            is_witness: IsWitness => Stale, false;
            region_not_initialized: RegionNotInitialized => Stale, false;
            max_timestamp_not_synced: MaxTimestampNotSynced => None, false;
            read_index_not_ready: ReadIndexNotReady => None, false;
            proposal_in_merging_mode: ProposalInMergingMode => None, false;
            data_is_not_ready: DataIsNotReady => None, false;
            disk_full: DiskFull => None, false;
            recovery_in_progress: RecoveryInProgress => None, false;
            flashback_in_progress: FlashbackInProgress => None, false;
            flashback_not_prepared: FlashbackNotPrepared => None, false;
            bucket_version_not_match: BucketVersionNotMatch => None, false;
            raft_entry_too_large: RaftEntryTooLarge => None, false;
        }
        let unknown = Error { message: "new kind".into(), ..Error::default() };
        assert_eq!((reaction(&unknown).kind, reaction(&unknown).unsure), ("unknown", true));
    }
}
