//! Selection of the node for the next call, and of nodes to probe.

use std::time::Duration;

use braid_types::Error;
use tokio::time::Instant;

/// Time from a failed probe to the next one of that node; it doubles with each failure.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// Time for which waiting calls count on one probe, before another node is probed as well.
pub(crate) const HEAD_START: Duration = Duration::from_millis(250);

/// Round-robin selection of nodes by index. Only a node that has answered a probe gets calls, so no call waits for a connection
/// to one node while another can serve it. Calls set off the probes: an idle client makes none.
#[derive(Debug)]
pub(crate) struct Rotation {
    nodes: Vec<Standing>,
    next: usize,
}

#[derive(Debug, Clone, Default)]
struct Standing {
    answers: bool,
    /// The start of the probe that is under way.
    probed_since: Option<Instant>,
    /// Set if the latest probe failed.
    failure: Option<Failure>,
}

#[derive(Debug, Clone)]
struct Failure {
    at: Instant,
    pause: Duration,
    error: Error,
}

/// What a call does next.
#[derive(Debug, PartialEq)]
pub(crate) enum Step {
    /// It goes to this node.
    Send(usize),
    /// It picks again when a probe ends, or after [`HEAD_START`].
    Wait,
    /// It fails: so has a probe of each node since the call began.
    Fail(Error),
}

impl Rotation {
    /// Creates a rotation of `count` nodes, at least one, that starts at `first` modulo `count`.
    pub(crate) fn new(count: usize, first: usize) -> Self {
        assert!(count > 0, "there is a node");
        Self { nodes: vec![Standing::default(); count], next: first % count }
    }

    /// Returns the step of a call that `began`, and a node that the caller must probe and report with [`Self::probed`].
    pub(crate) fn pick(&mut self, began: Instant, now: Instant) -> (Step, Option<usize>) {
        let answering = self.in_turn().find(|&node| self.nodes[node].answers);
        let (step, probe) = if let Some(node) = answering {
            self.next = (node + 1) % self.nodes.len();
            (Step::Send(node), self.due(now))
        } else if let Some(error) = self.all_failed_since(began) {
            (Step::Fail(error.clone()), None)
        } else {
            (Step::Wait, self.most_promising(began, now))
        };
        if let Some(node) = probe {
            self.nodes[node].probed_since = Some(now);
        }
        (step, probe)
    }

    /// Records the end of a probe.
    pub(crate) fn probed(&mut self, node: usize, result: Result<(), Error>, now: Instant) {
        let last = self.nodes[node].failure.as_ref();
        let pause = last.map_or(FIRST_PAUSE, |last| (last.pause * 2).min(LONGEST_PAUSE));
        let failure = result.err().map(|error| Failure { at: now, pause, error });
        self.nodes[node] = Standing { answers: failure.is_none(), probed_since: None, failure };
    }

    /// Gives `node` no more calls until it has answered a probe.
    pub(crate) fn doubt(&mut self, node: usize) {
        self.nodes[node].answers = false;
    }

    fn in_turn(&self) -> impl Iterator<Item = usize> {
        (self.next..self.nodes.len()).chain(0..self.next)
    }

    /// Returns the nodes that could be probed, each with its latest failure.
    fn unprobed(&self) -> impl Iterator<Item = (usize, Option<&Failure>)> {
        self.in_turn()
            .filter(|&node| !self.nodes[node].answers && self.nodes[node].probed_since.is_none())
            .map(|node| (node, self.nodes[node].failure.as_ref()))
    }

    /// Returns a node to probe while others serve the calls.
    fn due(&self, now: Instant) -> Option<usize> {
        let is_due = |failure: &Failure| failure.at + failure.pause <= now;
        self.unprobed().find(|(_, failure)| failure.is_none_or(is_due)).map(|(node, _)| node)
    }

    /// Returns a node to probe for a call that waits. Pauses do not grow for it.
    fn most_promising(&self, began: Instant, now: Instant) -> Option<usize> {
        if self.nodes.iter().filter_map(|node| node.probed_since).any(|since| now < since + HEAD_START) {
            return None;
        }
        self.unprobed()
            .map(|(node, failure)| (node, failure.map(|failure| failure.at)))
            .filter(|(_, failed)| failed.is_none_or(|at| at < began || at + FIRST_PAUSE <= now))
            .min_by_key(|(_, failed)| *failed)
            .map(|(node, _)| node)
    }

    /// Returns the latest error, if each node has failed since `began`.
    fn all_failed_since(&self, began: Instant) -> Option<&Error> {
        let failures = self.nodes.iter().map(|node| node.failure.as_ref().filter(|last| last.at >= began));
        let latest = failures.collect::<Option<Vec<_>>>()?.into_iter().max_by_key(|failure| failure.at);
        latest.map(|failure| &failure.error)
    }
}

#[cfg(test)]
mod tests {
    use braid_types::Code;

    use super::Step::{Fail, Send, Wait};
    use super::*;

    const MOMENT: Duration = Duration::from_millis(1);

    fn refused() -> Error {
        Error::new(Code::Unavailable, "server", "refused")
    }

    fn answering(count: usize, first: usize, now: Instant) -> Rotation {
        let mut rotation = Rotation::new(count, first);
        (0..count).for_each(|node| rotation.probed(node, Ok(()), now));
        rotation
    }

    #[test]
    fn calls_go_round() {
        let now = Instant::now();
        let mut rotation = answering(3, 7, now);
        for node in [1, 2, 0, 1, 2] {
            assert_eq!(rotation.pick(now, now), (Send(node), None));
        }
    }

    #[test]
    fn a_lost_node_gets_one_probe_at_a_time_and_no_call_until_it_answers() {
        let mut now = Instant::now();
        let mut rotation = answering(2, 0, now);
        rotation.doubt(0);
        for pause in [250, 500, 1000, 2000, 4000, 5000, 5000].map(Duration::from_millis) {
            assert_eq!(rotation.pick(now, now), (Send(1), Some(0)));
            now += LONGEST_PAUSE * 2;
            assert_eq!(rotation.pick(now, now), (Send(1), None));
            rotation.probed(0, Err(refused()), now);
            now += pause.saturating_sub(MOMENT);
            assert_eq!(rotation.pick(now, now), (Send(1), None));
            now += MOMENT;
        }
        rotation.probed(0, Ok(()), now);
        assert_eq!(rotation.pick(now, now), (Send(0), None));
    }

    #[test]
    fn a_first_call_takes_the_node_that_answers_first() {
        let began = Instant::now();
        let mut rotation = Rotation::new(3, 0);
        assert_eq!(rotation.pick(began, began), (Wait, Some(0)));
        assert_eq!(rotation.pick(began, began + MOMENT), (Wait, None));
        let now = began + HEAD_START;
        assert_eq!(rotation.pick(began, now), (Wait, Some(1)));
        rotation.probed(1, Err(refused()), now);
        assert_eq!(rotation.pick(began, now), (Wait, Some(2)), "a failure ends a head start");
        rotation.probed(0, Ok(()), now);
        assert_eq!(rotation.pick(began, now), (Send(0), None));
    }

    #[test]
    fn each_call_tries_all_nodes_before_it_fails() {
        let mut now = Instant::now();
        let mut rotation = Rotation::new(3, 0);
        for _ in 0..3 {
            now += MOMENT;
            for node in 0..3 {
                assert_eq!(rotation.pick(now, now), (Wait, Some(node)));
                rotation.probed(node, Err(refused()), now);
            }
            assert_eq!(rotation.pick(now, now), (Fail(refused()), None));
        }
    }

    #[test]
    fn a_node_that_restarts_is_found_while_the_other_is_silent() {
        let began = Instant::now();
        let mut rotation = Rotation::new(2, 0);
        assert_eq!(rotation.pick(began, began), (Wait, Some(0)));
        let mut now = began + HEAD_START;
        for _ in 0..10 {
            assert_eq!(rotation.pick(began, now), (Wait, Some(1)));
            rotation.probed(1, Err(refused()), now);
            assert_eq!(rotation.pick(began, now), (Wait, None));
            now += FIRST_PAUSE;
        }
    }
}
