//! The generators of one run.
//!
//! All of them make the same plan for all clients, and each takes its share. So they make exactly the calls that one
//! generator with all clients would make.

use std::time::Duration;

use anyhow::{Context, ensure};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use crate::rendezvous::{DONE, JOIN_WAIT, Lines, Rank};

const CONNECT_PAUSE: Duration = Duration::from_millis(250);
const BROKEN: &str = "another generator or the rendezvous has failed";

/// A point of a run that all generators pass together.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Step {
    /// They compare their options.
    Join,
    /// Unmeasured work has ended: setup, a check or a clean-up.
    Ready,
    /// A turn begins. The value is its round.
    Begin,
    /// A turn has ended. The value is its result.
    End,
}

#[derive(Serialize, Deserialize)]
struct Message<T> {
    step: Step,
    value: T,
}

/// This generator's view of the group.
pub(crate) struct Group {
    rank: Rank,
    rendezvous: Option<Mutex<Lines>>,
}

impl Group {
    pub(crate) fn alone() -> Self {
        Self { rank: Rank { number: 0, generators: 1 }, rendezvous: None }
    }

    /// Waits for the rendezvous, which may start later, and for all other generators.
    pub(crate) async fn join(address: &str) -> anyhow::Result<Self> {
        eprintln!("waiting for the other generators at {address}");
        let deadline = Instant::now() + JOIN_WAIT;
        let mut lines = loop {
            match TcpStream::connect(address).await {
                Err(_) if Instant::now() < deadline => sleep(CONNECT_PAUSE).await,
                stream => break Lines::new(stream.with_context(|| format!("cannot reach {address}"))?)?,
            }
        };
        let rank = serde_json::from_str::<Rank>(&lines.receive().await.context(BROKEN)?).ok();
        let rank = rank.filter(|rank| rank.number < rank.generators);
        let rank = rank.with_context(|| format!("{address} is not a rendezvous"))?;
        Ok(Self { rank, rendezvous: Some(Mutex::new(lines)) })
    }

    pub(crate) fn generators(&self) -> usize {
        self.rank.generators
    }

    /// Returns this generator's share of items that all of them have.
    pub(crate) fn share<T>(&self, items: Vec<T>) -> Vec<T> {
        items.into_iter().skip(self.rank.number).step_by(self.rank.generators).collect()
    }

    /// Checks that all generators have the same options, and returns the first one's name for the run.
    pub(crate) async fn agree(&self, options: &str, run: String) -> anyhow::Result<String> {
        let mut all = self.exchange(Step::Join, (options.to_owned(), run)).await?;
        for (other, _) in &all {
            ensure!(other == options, "the generators have different options:\n{options}\n{other}");
        }
        Ok(all.swap_remove(0).1)
    }

    /// Does some work on the first generator only, and returns its result to all.
    pub(crate) async fn once<T: Default + Serialize + DeserializeOwned>(
        &self,
        work: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        let own = if self.rank.number == 0 { work.await? } else { T::default() };
        Ok(self.exchange(Step::Ready, own).await?.swap_remove(0))
    }

    /// Waits until all generators are at this step, and returns their values in order.
    pub(crate) async fn exchange<T: Serialize + DeserializeOwned>(
        &self,
        step: Step,
        value: T,
    ) -> anyhow::Result<Vec<T>> {
        let Some(lines) = &self.rendezvous else { return Ok(vec![value]) };
        let all = ask(lines, &serde_json::to_string(&Message { step, value })?).await?;
        let all: Vec<Message<T>> = serde_json::from_str(&all).context(BROKEN)?;
        ensure!(all.len() == self.generators(), BROKEN);
        Ok(all.into_iter().map(|message| message.value).collect())
    }

    /// Tells the rendezvous that the run has succeeded.
    pub(crate) async fn leave(&self) -> anyhow::Result<()> {
        let Some(lines) = &self.rendezvous else { return Ok(()) };
        ask(lines, DONE).await.map(drop)
    }
}

async fn ask(lines: &Mutex<Lines>, line: &str) -> anyhow::Result<String> {
    let mut lines = lines.lock().await;
    lines.send(line).await.context(BROKEN)?;
    lines.receive().await.context(BROKEN)
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;
    use tokio::task::JoinHandle;
    use tokio::{join, try_join};

    use super::*;
    use crate::rendezvous::relay;

    async fn pair() -> ([Group; 2], JoinHandle<anyhow::Result<()>>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let rendezvous = tokio::spawn(relay(listener, 2));
        let mut pair: [Group; 2] = try_join!(Group::join(&address), Group::join(&address)).unwrap().into();
        pair.sort_by_key(|group| group.rank.number);
        (pair, rendezvous)
    }

    #[tokio::test]
    async fn generators_share_the_work_and_its_results() {
        let ([first, second], rendezvous) = pair().await;
        assert_eq!((first.share(vec![1, 2, 3]), second.share(vec![1, 2, 3])), (vec![1, 3], vec![2]));
        let names = try_join!(first.agree("same", "a".into()), second.agree("same", "b".into()));
        assert_eq!(names.unwrap(), ("a".into(), "a".into()));
        let once = try_join!(first.once(async { Ok(7) }), second.once(async { anyhow::bail!("not here") }));
        assert_eq!(once.unwrap(), (7, 7));
        let all = try_join!(first.exchange(Step::End, 1), second.exchange(Step::End, 2));
        assert_eq!(all.unwrap(), (vec![1, 2], vec![1, 2]));
        try_join!(first.leave(), second.leave()).unwrap();
        rendezvous.await.unwrap().unwrap();
    }

    #[tokio::test]
    async fn different_options_are_refused() {
        let ([first, second], _) = pair().await;
        let (one, other) = join!(first.agree("stat", "a".into()), second.agree("put", "a".into()));
        for refused in [one, other] {
            assert!(refused.unwrap_err().to_string().contains("different options"));
        }
    }

    #[tokio::test]
    async fn a_lost_generator_fails_the_run() {
        let ([first, second], rendezvous) = pair().await;
        drop(second);
        assert_eq!(first.exchange(Step::Begin, 1).await.unwrap_err().to_string(), BROKEN);
        assert!(rendezvous.await.unwrap().unwrap_err().to_string().contains("a generator has failed"));
    }
}
