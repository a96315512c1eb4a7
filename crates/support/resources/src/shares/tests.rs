use futures::FutureExt;

use crate::shares::{Capacity, Slots, Tenant};

fn user(name: &str) -> Tenant {
    Tenant::new(name, None)
}

#[tokio::test]
async fn a_user_with_both_of_two_slots_keeps_no_other_waiting() {
    let slots = Slots::new(Capacity::of_tasks(2));
    let _heavy = ["a", "b"].map(|name| slots.try_take(Tenant::new("heavy", Some(name)), 1).unwrap());
    assert!(slots.try_take(Tenant::new("heavy", Some("c")), 1).is_none());
    let mut third = slots.take(user("heavy"), 1);
    assert!((&mut third).now_or_never().is_none());

    let light = slots.try_take(user("light"), 1).unwrap();
    let mut next = slots.take(user("next"), 1);
    assert!((&mut next).now_or_never().is_none(), "the reserve is bounded");
    drop(light);
    assert!(next.now_or_never().is_some());
    assert!(third.now_or_never().is_none());
}

#[tokio::test]
async fn a_free_slot_goes_to_the_user_with_the_fewest() {
    let slots = Slots::new(Capacity::of_tasks(4));
    let mut held = Vec::from(["light", "heavy", "heavy", "heavy"].map(|name| slots.try_take(user(name), 1)));
    let mut turns = ["heavy", "light"].map(|name| slots.take(user(name), 1));
    assert!(turns.iter_mut().all(|turn| turn.now_or_never().is_none()));
    held.pop();
    assert_eq!(turns.each_mut().map(FutureExt::now_or_never).map(|slot| slot.is_some()), [false, true]);
}

#[tokio::test]
async fn a_light_user_takes_and_grows_an_amount_within_the_reserve() {
    let slots = Slots::new(Capacity::of_amounts(100));
    let mut heavy = slots.try_take(user("heavy"), 90).unwrap();
    assert!(heavy.grow_to(100) && !heavy.grow_to(101));
    let first = slots.try_take(user("light"), 10).unwrap();
    let mut second = slots.try_take(user("light"), 10).unwrap();
    assert!(second.grow_to(15) && !second.grow_to(16));
    assert!(heavy.grow_to(100), "it has them already");
    drop((heavy, first, second));
    assert_eq!(slots.used(), 0);
}

#[tokio::test]
async fn a_large_request_is_passed_only_by_light_users_and_blocks_nobody_once_given_up() {
    let slots = Slots::new(Capacity::of_amounts(100));
    let _held = slots.try_take(user("heavy"), 50).unwrap();
    let mut large = slots.take(user("large"), 80);
    let mut small = slots.take(user("heavy"), 1);
    assert!((&mut large).now_or_never().is_none() && (&mut small).now_or_never().is_none());
    assert!(slots.try_take(user("light"), 5).is_some());
    assert!(slots.try_take(user("medium"), 30).is_none());
    drop(large);
    assert!(small.now_or_never().is_some());
    assert!(!slots.is_queueing());
}

#[tokio::test]
async fn a_slot_that_is_granted_to_a_caller_who_leaves_is_free_again() {
    let slots = Slots::new(Capacity::of_tasks(1));
    let held = slots.try_take(user("ada"), 1);
    let mut turn = slots.take(user("ada"), 1);
    assert!((&mut turn).now_or_never().is_none());
    drop(held);
    assert_eq!(slots.used(), 1);
    drop(turn);
    assert_eq!(slots.used(), 0);
}

#[tokio::test]
async fn work_knows_its_tenant_within_a_scope() {
    assert_eq!(user("ada").scope(async { Tenant::current() }).await, user("ada"));
    assert_eq!(Tenant::current(), Tenant::default());
}
