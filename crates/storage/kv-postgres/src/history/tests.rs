use super::*;

fn found(began: u64, common: u64, timeline: i64) -> ServerHistory {
    ServerHistory {
        history: History { began, after: common.min(began - 1), lineage: 0, lost: 0 },
        common,
        timeline: Some(Timeline { system: 1, number: timeline }),
        is_open: true,
    }
}

/// Has seen a commit at 150 in the history 100, and a heartbeat at 160.
fn after_following(next: &ServerHistory) -> Option<Known> {
    let mut known = Known::begin_with(&found(100, 100, 2));
    known.note(150, true);
    let before = known;
    known.follow(&before, next, 160.into()).then_some(known)
}

#[test]
fn a_history_that_lacks_only_heartbeats_is_followed() {
    let known = after_following(&found(200, 150, 3)).unwrap();
    assert_eq!((known.check(), known.history.began), (Ok(()), 200));
    assert_eq!(known.opening("s", 160.into()), None);
    assert_eq!([150, 160, 200].map(|at| known.history.has_skipped(at.into())), [false, true, false]);
}

#[test]
fn a_missing_commit_is_recorded_before_the_process_leaves() {
    for next in [found(200, 149, 3), found(100, 149, 3), found(50, 60, 2)] {
        let mut known = after_following(&next).unwrap();
        assert!(known.check().is_err_and(|error| error.is_retryable()));
        assert_eq!(known.opening("s", 160.into()).unwrap(), "select s.open_history(160, 0)");
        known.note_opened(&known.clone());
        assert_eq!(known.check(), Err(KvError::WentBack));
    }
}

#[test]
fn a_process_leaves_after_the_loss_of_another_a_late_clock_or_the_return_of_the_old_schema() {
    let mut recorded = found(200, 160, 3);
    recorded.history.lost = 200;
    for next in [recorded, found(155, 150, 3), ServerHistory::default()] {
        let known = after_following(&next).unwrap();
        assert_eq!((known.check(), known.opening("s", 160.into())), (Err(KvError::WentBack), None));
    }
}

#[test]
fn a_former_primary_is_refused_and_another_system_is_not() {
    let mut former = found(100, 300, 1);
    assert!(after_following(&former).is_none());
    former.timeline = Some(Timeline { system: 2, number: 1 });
    assert!(after_following(&former).is_some());
}

#[test]
fn a_commit_that_is_seen_during_the_question_counts_only_against_another_history() {
    for (began, is_missing) in [(100, false), (200, true)] {
        let before = Known::begin_with(&found(100, 100, 2));
        let mut known = before;
        known.note(170, false);
        assert!(known.follow(&before, &found(began, 160, 2), 170.into()));
        assert_eq!(known.check().is_err(), is_missing);
    }
}
