//! The clients' workload, and checks that acknowledged operations survive a power loss.
//!
//! Each branch has its own pairs of paths; a pair is put or deleted in one transaction. Merges go both ways
//! and bring one branch's pairs to the other without conflicts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use braid_catalog::{
    Choices, CommitRequest, CommitText, Condition, MergeRequest, StagedOperation, Strategy, SystemScope,
};
use braid_feature_admin::clean_up;
use braid_objects::PutOptions;
use braid_types::{AddressType, ChecksumSource, Code, CommitId, Entry, Error, SeededRandom};
use futures::future::join_all;

use super::below;
use super::machine::{Content, Machine};
use crate::lake::{branch, lake, path, reference};

const BRANCHES: [&str; 2] = ["main", "side"];

/// Pairs per branch.
const PAIRS: usize = 12;

/// Number of concurrent transactions.
const WRITERS: usize = 3;

/// A branch and the number of one of its pairs.
type Pair = (&'static str, usize);

/// The operations acknowledged to clients.
#[derive(Default)]
pub(super) struct Acknowledged {
    /// The allowed values of each pair: the last acknowledged one, and later writes with an unknown outcome.
    pairs: BTreeMap<Pair, Vec<Option<String>>>,
    /// Commits and merges, with their branch and observed content.
    pub(super) commits: Vec<(&'static str, CommitId, Option<Content>)>,
    /// Number of merges among them.
    pub(super) merges: usize,
    texts: usize,
}

impl Acknowledged {
    fn text(&mut self) -> String {
        self.texts += 1;
        format!("text {}", self.texts)
    }
}

/// The error of an operation interrupted by a power loss.
#[derive(Debug)]
pub(super) struct Dead(Error);

/// Distinguishes ordinary rejections from a power loss.
fn alive<T>(result: Result<T, Error>) -> Result<Option<T>, Dead> {
    use Code::{Conflict, DirtyBranch, NothingToCommit, NothingToMerge};
    match result {
        Ok(done) => Ok(Some(done)),
        Err(error) if [Conflict, DirtyBranch, NothingToCommit, NothingToMerge].contains(&error.code()) => {
            assert!(!error.may_have_happened(), "{error}");
            Ok(None)
        }
        Err(error) => Err(Dead(error)),
    }
}

impl Machine {
    pub(super) async fn work_until_death(&self, random: &SeededRandom, told: &mut Acknowledged) {
        while let Ok(()) = self.step(random, told).await {
            self.clock.advance(Duration::from_secs(1));
        }
    }

    async fn step(&self, random: &SeededRandom, told: &mut Acknowledged) -> Result<(), Dead> {
        match below(random, 10) {
            0..7 => self.write_and_commit(random, told).await,
            7..9 => {
                let from = below(random, 2);
                self.merge(BRANCHES[from], BRANCHES[1 - from], told).await
            }
            _ => {
                self.clock.advance(Duration::from_secs(3600));
                alive(clean_up(&self.catalog).await).map(|_| ())
            }
        }
    }

    /// Runs several transactions concurrently with a commit.
    async fn write_and_commit(&self, random: &SeededRandom, told: &mut Acknowledged) -> Result<(), Dead> {
        let pairs: BTreeSet<Pair> =
            (0..WRITERS).map(|_| (BRANCHES[below(random, 2)], below(random, PAIRS))).collect();
        let wanted = pairs.into_iter().map(|pair| (pair, (below(random, 5) > 0).then(|| told.text())));
        let wanted: Vec<(Pair, Option<String>)> = wanted.collect();
        let writes = join_all(wanted.iter().map(|(pair, text)| self.write(*pair, text.as_deref())));
        let commits = below(random, 2) == 0;
        let committed =
            async { if commits { self.commit(BRANCHES[below(random, 2)], told).await } else { Ok(()) } };
        let (answers, committed) = futures::join!(writes, committed);
        let mut ended = committed;
        for ((pair, text), answer) in wanted.into_iter().zip(answers) {
            ended = ended.and(told.learn(pair, text, answer));
        }
        ended
    }

    /// Puts both paths of a pair, or deletes them.
    async fn write(&self, pair: Pair, text: Option<&str>) -> Result<(), Error> {
        let operations: Vec<StagedOperation> = match text {
            None => names(pair)
                .map(|at| StagedOperation::Delete { path: path(&at), condition: Condition::Always })
                .into(),
            Some(text) => {
                let address = format!("data/{text}");
                let put = self.objects.put(&address, text.to_owned().into(), PutOptions::if_absent());
                put.await.map_err(|error| Error::new(Code::Unavailable, &address, error.to_string()))?;
                names(pair)
                    .map(|at| StagedOperation::Put {
                        path: path(&at),
                        entry: entry(&address, text),
                        condition: Condition::Always,
                    })
                    .into()
            }
        };
        self.catalog.stage(&SystemScope, &lake(), &branch(pair.0), &operations, &self.by()).await.map(|_| ())
    }

    async fn commit(&self, on: &'static str, told: &mut Acknowledged) -> Result<(), Dead> {
        let request = CommitRequest {
            branch: branch(on),
            text: CommitText::new("tester", "commit"),
            allow_empty: false,
        };
        let id = alive(self.catalog.commit(&SystemScope, &lake(), &request, &self.by()).await)?;
        self.remember(on, id, told).await;
        Ok(())
    }

    /// Merges, once nothing is staged on either branch.
    async fn merge(
        &self,
        from: &'static str,
        into: &'static str,
        told: &mut Acknowledged,
    ) -> Result<(), Dead> {
        self.commit(from, told).await?;
        self.commit(into, told).await?;
        let request = MergeRequest {
            source: reference(from),
            destination: branch(into),
            strategy: Strategy::Refuse,
            choices: Choices::default(),
            text: CommitText::new("tester", ""),
            squash: false,
            allow_empty: false,
        };
        let id = alive(self.catalog.merge(&SystemScope, &lake(), &request, &self.by()).await)?;
        told.merges += usize::from(id.is_some());
        self.remember(into, id, told).await;
        Ok(())
    }

    async fn remember(&self, on: &'static str, id: Option<CommitId>, told: &mut Acknowledged) {
        if let Some(id) = id {
            // The power may be off by now, but the commit was acknowledged.
            told.commits.push((on, id, self.content(&id.to_hex()).await.ok()));
        }
    }

    /// Checks the recovered state against the acknowledged operations.
    pub(super) async fn check(&self, told: &Acknowledged) -> Result<(), String> {
        for on in BRANCHES {
            let found = self.content(on).await?;
            self.check_data(on).await?;
            for ((_, number), may_be) in told.pairs.iter().filter(|((of, _), _)| *of == on) {
                let name = &names((on, *number))[0];
                if !may_be.contains(&found.get(name).cloned()) {
                    return Err(format!("'{name}' is {:?} and may be {may_be:?}", found.get(name)));
                }
            }
            self.check_whole(on).await?;
            self.check_history(on, told).await?;
        }
        Ok(())
    }

    /// Checks that every commit from the head backwards is readable, and that none is missing or altered.
    async fn check_history(&self, on: &str, told: &Acknowledged) -> Result<(), String> {
        let history = self.history(on).await?;
        for id in &history {
            self.check_whole(&id.to_hex()).await?;
        }
        for (_, id, seen) in told.commits.iter().filter(|(of, _, _)| *of == on) {
            if !history.contains(id) {
                return Err(format!("commit {id} of '{on}' is lost"));
            }
            let found = self.content(&id.to_hex()).await?;
            if seen.as_ref().is_some_and(|seen| *seen != found) {
                return Err(format!("commit {id} of '{on}' is another: {seen:?}, now {found:?}"));
            }
        }
        Ok(())
    }

    /// Checks that no transaction is partially visible.
    async fn check_whole(&self, at: &str) -> Result<(), String> {
        let found = self.content(at).await?;
        let side = |folder: &str| -> Vec<(String, String)> {
            let inside = found.iter().filter_map(|(path, text)| Some((path.strip_prefix(folder)?, text)));
            inside.map(|(name, text)| (name.to_owned(), text.clone())).collect()
        };
        if side("left/") == side("right/") { Ok(()) } else { Err(format!("half a transaction: {found:?}")) }
    }

    /// Checks that writes, commits and merges succeed after recovery.
    pub(super) async fn go_on(&self, told: &mut Acknowledged) -> Result<(), String> {
        self.settle(told).await?;
        for on in BRANCHES {
            let (pair, text) = ((on, 0), Some(told.text()));
            let answer = self.write(pair, text.as_deref()).await;
            told.learn(pair, text, answer).map_err(|Dead(error)| error.to_string())?;
        }
        let before = told.merges;
        self.merge("side", "main", told).await.map_err(|Dead(error)| error.to_string())?;
        if told.merges != before + 1 {
            return Err("the next merge does not go through".to_owned());
        }
        self.check(told).await
    }

    /// Records the outcome of the writes that got no response.
    async fn settle(&self, told: &mut Acknowledged) -> Result<(), String> {
        for on in BRANCHES {
            let found = self.content(on).await?;
            for (pair, may_be) in told.pairs.iter_mut().filter(|((of, _), _)| *of == on) {
                *may_be = vec![found.get(&names(*pair)[0]).cloned()];
            }
        }
        Ok(())
    }
}

impl Acknowledged {
    fn learn(&mut self, pair: Pair, text: Option<String>, answer: Result<(), Error>) -> Result<(), Dead> {
        let may_be = self.pairs.entry(pair).or_insert_with(|| vec![None]);
        match &answer {
            Ok(()) => *may_be = vec![text],
            Err(error) if error.may_have_happened() => may_be.push(text),
            Err(_) => {}
        }
        alive(answer).map(|_| ())
    }
}

/// Returns the two paths of a pair.
fn names((on, number): Pair) -> [String; 2] {
    ["left", "right"].map(|folder| format!("{folder}/{on}-{number:02}"))
}

fn entry(address: &str, text: &str) -> Entry {
    Entry {
        address: address.to_owned(),
        address_type: AddressType::Relative,
        size: text.len() as u64,
        checksum: text.to_owned(),
        checksum_source: ChecksumSource::Unknown,
        content_type: String::new(),
        metadata: BTreeMap::new(),
        mtime: braid_types::Time::from_seconds(1),
    }
}
