//! The number of requests that the object store gets at once. It follows the store's answers, as TCP's window follows the network.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use http::StatusCode;
use parking_lot::Mutex;
use reqwest::Response;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};

/// An answer that takes longer shows that the link is full already, so the window does not grow.
const PROMPT: Duration = Duration::from_secs(2);

/// Number of prompt answers for which the window grows by one, once it has been halved. Before that, each answer counts.
const ANSWERS_PER_STEP: usize = 8;

/// How long a deferred request keeps its slot. Without this, even a window of one would flood a store that refuses quickly.
const PAUSE: Duration = Duration::from_millis(50);

/// A URL that is throttled again and again has a trouble of its own, and must not slow the others for good. Only its first refusals
/// halve the window, and only a few more are deferred.
const HALVINGS_PER_URL: u32 = 2;
const DEFERRALS_PER_URL: u32 = 8;

/// The least size after the first halving, which may come before the other requests have been sent.
const LEAST_AT_FIRST: usize = 8;

#[derive(Debug)]
pub(crate) struct Window {
    most: usize,
    free: Semaphore,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    size: usize,
    in_flight: usize,
    /// Slots that were in use when the window shrank, and that are not given out again.
    surplus: usize,
    halvings: u64,
    /// Prompt answers since the size last changed.
    prompt: usize,
    /// All successful answers.
    served: u64,
    /// How often in a row each URL was throttled, if its last answer was.
    throttled: HashMap<String, u32>,
}

impl Window {
    pub(super) fn new(size: usize, most: usize) -> Self {
        Self { most, free: Semaphore::new(size), state: Mutex::new(State { size, ..State::default() }) }
    }

    /// Waits for a slot.
    pub(super) async fn enter(self: &Arc<Self>, url: &str) -> Slot {
        let served = self.state.lock().served;
        self.free.acquire().await.expect("it is never closed").forget();
        let mut state = self.state.lock();
        state.in_flight += 1;
        let (window, halvings) = (Arc::clone(self), state.halvings);
        Slot(Some(Arc::new(Taken { window, url: url.to_owned(), halvings, served, sent_at: Instant::now() })))
    }

    fn add_slot(&self, state: &mut State) {
        match state.surplus {
            0 => self.free.add_permits(1),
            _ => state.surplus -= 1,
        }
    }
}

/// The place of one request in a window, until the last clone is dropped. The default belongs to no window.
#[derive(Debug, Clone, Default)]
pub(super) struct Slot(Option<Arc<Taken>>);

#[derive(Debug)]
struct Taken {
    window: Arc<Window>,
    url: String,
    /// The window's halvings when the request was sent.
    halvings: u64,
    /// The window's successful answers when the request began to wait.
    served: u64,
    sent_at: Instant,
}

/// How a request ended, as far as that concerns the window.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    Served,
    Throttled,
    TimedOut,
    Other,
}

impl Ending {
    /// Classifies the result of a request, which is an error if it stalled.
    pub(super) fn of<Stalled>(sent: &Result<reqwest::Result<Response>, Stalled>) -> Self {
        match sent {
            Ok(Ok(response)) => match response.status() {
                StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS => Self::Throttled,
                status if status.is_success() => Self::Served,
                _ => Self::Other,
            },
            Ok(Err(error)) if !error.is_timeout() => Self::Other,
            _ => Self::TimedOut,
        }
    }
}

impl Slot {
    /// Adapts the window to the end of the request. Returns whether the request is deferred: it was throttled while the store
    /// served others, so it is to be sent again without counting as an attempt.
    pub(super) async fn settle(&self, ending: Ending) -> bool {
        let Some(taken) = &self.0 else { return false };
        let refusals = taken.count_refusals(ending);
        match ending {
            Ending::Served => taken.grow(),
            Ending::Throttled | Ending::TimedOut if refusals <= HALVINGS_PER_URL => taken.halve(),
            _ => {}
        }
        let is_deferred =
            (1..=DEFERRALS_PER_URL).contains(&refusals) && taken.window.state.lock().served != taken.served;
        if is_deferred {
            sleep(PAUSE).await;
        }
        is_deferred
    }
}

impl Taken {
    /// Returns how often in a row its URL has now been throttled.
    fn count_refusals(&self, ending: Ending) -> u32 {
        let throttled = &mut self.window.state.lock().throttled;
        if ending != Ending::Throttled {
            throttled.remove(&self.url);
            return 0;
        }
        *throttled.entry(self.url.clone()).and_modify(|count| *count += 1).or_insert(1)
    }

    fn grow(&self) {
        let mut state = self.window.state.lock();
        state.served += 1;
        if state.halvings != self.halvings || self.sent_at.elapsed() > PROMPT {
            return;
        }
        state.prompt += 1;
        if state.size < self.window.most && (state.halvings == 0 || state.prompt >= ANSWERS_PER_STEP) {
            (state.size, state.prompt) = (state.size + 1, 0);
            self.window.add_slot(&mut state);
        }
    }

    /// Halves the requests in flight, which may be fewer than the window allows. Requests that were sent together halve them once.
    fn halve(&self) {
        let mut state = self.window.state.lock();
        if state.halvings != self.halvings {
            return;
        }
        let least = if state.halvings == 0 { LEAST_AT_FIRST.min(state.size / 2) } else { 1 };
        let size = (state.size.min(state.in_flight) / 2).max(least).max(1);
        let removed = state.size - size;
        state.surplus += removed - self.window.free.forget_permits(removed);
        (state.size, state.prompt, state.halvings) = (size, 0, self.halvings + 1);
        tracing::debug!(size, "the object store gets fewer requests at once");
    }
}

impl Drop for Taken {
    fn drop(&mut self) {
        let mut state = self.window.state.lock();
        state.in_flight -= 1;
        self.window.add_slot(&mut state);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use futures::FutureExt;
    use tokio::task::unconstrained;

    use super::*;

    fn fill(window: &Arc<Window>) -> Vec<Slot> {
        static URLS: AtomicU64 = AtomicU64::new(0);
        let url = || URLS.fetch_add(1, Ordering::Relaxed).to_string();
        std::iter::from_fn(|| unconstrained(window.enter(&url())).now_or_never()).collect()
    }

    /// Sends as many requests as fit, and ends them all alike. Returns their number.
    async fn round(window: &Arc<Window>, ending: Ending) -> usize {
        let slots = fill(window);
        for slot in &slots {
            slot.settle(ending).await;
        }
        slots.len()
    }

    #[tokio::test(start_paused = true)]
    async fn it_doubles_at_first_halves_once_a_round_and_recovers_slowly() {
        use Ending::{Other, Served, Throttled, TimedOut};
        let (window, mut sizes) = (Arc::new(Window::new(64, 200)), Vec::new());
        for ending in [Served, Served, Served, Other, Throttled, TimedOut, Served, Served, Other] {
            sizes.push(round(&window, ending).await);
        }
        assert_eq!(sizes, [64, 128, 200, 200, 200, 100, 50, 56, 63]);
        for _ in 0..10 {
            round(&window, Throttled).await;
        }
        assert_eq!(fill(&window).len(), 1);
        for _ in 0..60 {
            round(&window, Served).await;
        }
        assert_eq!(fill(&window).len(), 200);
    }

    #[tokio::test(start_paused = true)]
    async fn a_window_that_is_not_full_shrinks_below_what_is_in_flight() {
        let window = Arc::new(Window::new(64, 64));
        let mut slots = fill(&window);
        slots.truncate(16);
        slots[0].settle(Ending::Throttled).await;
        slots.truncate(8);
        assert_eq!(fill(&window).len(), 0);
        slots.clear();
        assert_eq!(fill(&window).len(), 8);
    }

    #[tokio::test(start_paused = true)]
    async fn a_url_that_is_always_throttled_neither_closes_it_nor_is_deferred_for_ever() {
        let (window, mut deferred) = (Arc::new(Window::new(64, 64)), Vec::new());
        for _ in 0..10 {
            let (bad, others) = (window.enter("bad").await, fill(&window));
            others[0].settle(Ending::Served).await;
            deferred.push(bad.settle(Ending::Throttled).await);
        }
        assert_eq!(deferred, [[true; 8].as_slice(), &[false; 2]].concat());
        assert!(fill(&window).len() >= 16);
    }

    #[tokio::test(start_paused = true)]
    async fn a_refusal_of_the_very_first_request_leaves_room() {
        let window = Arc::new(Window::new(64, 64));
        window.enter("a").await.settle(Ending::Throttled).await;
        assert_eq!(fill(&window).len(), 8);
    }

    #[tokio::test(start_paused = true)]
    async fn late_answers_do_not_widen_it() {
        let window = Arc::new(Window::new(1, 64));
        let slot = window.enter("a").await;
        sleep(PROMPT * 2).await;
        slot.settle(Ending::Served).await;
        drop(slot);
        assert_eq!(fill(&window).len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_throttled_request_is_deferred_only_while_others_are_served() {
        let window = Arc::new(Window::new(4, 4));
        let (slots, start) = (fill(&window), Instant::now());
        assert!(!slots[0].settle(Ending::Throttled).await);
        assert!(!slots[1].settle(Ending::Served).await);
        assert!(!slots[2].settle(Ending::TimedOut).await);
        assert!(slots[3].settle(Ending::Throttled).await);
        assert_eq!(start.elapsed(), PAUSE);
        assert!(!Slot::default().settle(Ending::Throttled).await);
    }
}
