//! Random histories that the real `git` judges, by the trees of merges, reverts and cherry-picks. It needs Git 2.38 or newer.
//!
//! Git forgets what it has squashed. So as the model of a squash, it is given a merge commit.

use std::collections::HashMap;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::Duration;

use braid_test_inputs::number;
use braid_tree::Strategy;
use braid_types::{Code, CommitId, DiffMode, Result, SeededRandom};

use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::PickRequest;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::testing::merge_history::Dice;

const LONG_LIVED: [&str; 3] = ["main", "staging", "dev"];
const STEPS: usize = 70;

/// What a history has beside commits, merges and reverts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Extra {
    Nothing,
    Picks,
    Squashes,
}

#[derive(Debug, Default)]
struct Counts {
    merges: usize,
    with_several_bases: usize,
    conflicts_of_both: usize,
    conflicts_of_braid_alone: usize,
    reverts_and_picks: usize,
}

/// A bare repository.
struct Git {
    folder: tempfile::TempDir,
    blobs: HashMap<String, String>,
    seconds: i64,
}

impl Git {
    fn new() -> Self {
        let git =
            Self { folder: tempfile::tempdir().unwrap(), blobs: HashMap::new(), seconds: 1_700_000_000 };
        git.run(&["init", "--quiet", "--bare", "--template="], "");
        git
    }

    /// Returns the lines of the output. The exit code 1 stands for a conflict.
    fn run(&self, arguments: &[&str], input: &str) -> Vec<String> {
        let mut command = Command::new("git");
        command.args(arguments).env("GIT_DIR", self.folder.path());
        command.env("GIT_CONFIG_GLOBAL", "/dev/null").env("GIT_CONFIG_NOSYSTEM", "1");
        for role in ["AUTHOR", "COMMITTER"] {
            command
                .env(format!("GIT_{role}_NAME"), "test")
                .env(format!("GIT_{role}_EMAIL"), "test@example.com");
            command.env(format!("GIT_{role}_DATE"), format!("{} +0000", self.seconds));
        }
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("git is installed");
        child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
        let output = child.wait_with_output().unwrap();
        let lines: Vec<_> = String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned).collect();
        assert!(
            output.status.success() || output.status.code() == Some(1) && lines.len() > 1,
            "git {arguments:?}"
        );
        lines
    }

    fn tree(&mut self, content: &Content) -> String {
        let mut listing = String::new();
        for (path, text) in content {
            if !self.blobs.contains_key(text) {
                let blob = self.run(&["hash-object", "-w", "--stdin"], text).remove(0);
                self.blobs.insert(text.clone(), blob);
            }
            listing += &format!("100644 blob {}\t{path}\n", self.blobs[text]);
        }
        self.run(&["mktree"], &listing).remove(0)
    }

    fn commit(&mut self, tree: &str, parents: &[&str]) -> String {
        self.seconds += 1;
        let mut arguments = vec!["commit-tree", tree, "-m", "commit"];
        arguments.extend(parents.iter().flat_map(|parent| ["-p", parent]));
        self.run(&arguments, "").remove(0)
    }

    /// Returns the merged tree, and the conflicting paths.
    fn merge(&self, ours: &str, theirs: &str) -> (String, Vec<String>) {
        let mut lines =
            self.run(&["merge-tree", "--write-tree", "--name-only", "--no-messages", ours, theirs], "");
        (lines.remove(0), lines)
    }
}

/// A commit in Git, with its tree.
#[derive(Clone)]
struct Twin {
    commit: String,
    tree: String,
}

struct History<'a> {
    lake: Lake,
    git: Git,
    dice: Dice,
    extra: Extra,
    twins: HashMap<CommitId, Twin>,
    /// The commits that changed files directly, with their parents.
    edits: Vec<(CommitId, CommitId)>,
    branches: Vec<String>,
    counts: &'a mut Counts,
}

impl History<'_> {
    async fn mirror(&mut self, id: CommitId, parents: &[CommitId]) {
        let tree = self.git.tree(&self.lake.content(&id.to_hex()).await);
        let parents: Vec<_> = parents.iter().map(|parent| self.twins[parent].commit.as_str()).collect();
        let commit = self.git.commit(&tree, &parents);
        self.twins.insert(id, Twin { commit, tree });
    }

    async fn edit(&mut self, on: &str) {
        let parent = self.lake.branch_head(on).await;
        for _ in 0..1 + self.dice.below(2) {
            let path = format!("f{}", self.dice.below(16));
            match self.dice.below(3) {
                0 if self.lake.get(on, &path).await.is_some() => self.lake.delete(on, &path).await,
                _ => self.lake.put(on, &path, &format!("{path}={}", self.dice.below(3))).await,
            }
        }
        if let Ok(id) = self.lake.try_commit(on).await {
            self.edits.push((id, parent));
            self.mirror(id, &[parent]).await;
        }
    }

    async fn merge(&mut self, source: CommitId, into: &str) {
        let head = self.lake.branch_head(into).await;
        let (ours, theirs) = (self.twins[&head].clone(), self.twins[&source].clone());
        let bases = self.git.run(&["merge-base", "--all", &ours.commit, &theirs.commit], "");
        if bases == [theirs.commit.as_str()] {
            return;
        }
        let (tree, conflicts) = self.git.merge(&ours.commit, &theirs.commit);
        let name = source.to_hex();
        let listed = self.lake.conflicting_paths(&name, into).await;
        let shown = self.lake.diff(into, &name, DiffMode::ThreeDot).await;
        assert_eq!(self.lake.preview(&name, into).await.0, listed);
        let squash = self.extra == Extra::Squashes && self.dice.below(2) == 0;
        let mut request = MergeRequest { squash, ..self.lake.merge_request(&name, into, Strategy::Refuse) };
        let mut merged = self.send(&request).await;
        assert_eq!(
            merged.as_ref().err().map(braid_types::Error::code),
            listed.first().map(|_| Code::MergeConflict)
        );
        assert!(conflicts.iter().all(|path| listed.contains(path)), "{listed:?}, but Git has {conflicts:?}");
        if bases.len() == 1 && self.extra == Extra::Nothing {
            assert_eq!(listed, conflicts);
        }
        if !listed.is_empty() {
            request.strategy = *self.dice.one_of(&[Strategy::SourceWins, Strategy::DestWins]);
            merged = self.send(&request).await;
        }
        let merged = merged.unwrap();
        self.mirror(merged, &[head, source]).await;
        if listed.is_empty() {
            assert_eq!(self.twins[&merged].tree, tree, "the merge of {source} into {head}");
            if self.extra != Extra::Picks {
                assert_eq!(self.lake.diff(&head.to_hex(), into, DiffMode::TwoDot).await, shown);
            }
        }
        self.counts.merges += 1;
        self.counts.with_several_bases += usize::from(bases.len() > 1);
        self.counts.conflicts_of_both += usize::from(!conflicts.is_empty());
        self.counts.conflicts_of_braid_alone += usize::from(conflicts.is_empty() && !listed.is_empty());
    }

    async fn send(&self, request: &MergeRequest) -> Result<CommitId> {
        self.lake.world.clock.advance(Duration::from_secs(1));
        self.lake.catalog.merge(&SystemScope, &repo(), request, &self.lake.by()).await
    }

    /// Reverts or cherry-picks one of the last edits.
    async fn pick(&mut self, on: &str, is_revert: bool) {
        let Some(&(commit, parent)) = self.edits.iter().rev().nth(self.dice.below(6)) else { return };
        let head = self.lake.branch_head(on).await;
        let (from, to) = if is_revert { (commit, parent) } else { (parent, commit) };
        let base = self.git.commit(&self.twins[&from].tree, &[]);
        let ours = self.git.commit(&self.twins[&head].tree, &[&base]);
        let theirs = self.git.commit(&self.twins[&to].tree, &[&base]);
        let (tree, conflicts) = self.git.merge(&ours, &theirs);
        let request = PickRequest { allow_empty: true, ..self.lake.pick_request(on, &commit.to_hex()) };
        self.lake.world.clock.advance(Duration::from_secs(1));
        let picked = match is_revert {
            true => self.lake.catalog.revert(&SystemScope, &repo(), &request, &self.lake.by()).await,
            false => self.lake.catalog.cherry_pick(&SystemScope, &repo(), &request, &self.lake.by()).await,
        };
        assert_eq!(picked.is_ok(), conflicts.is_empty(), "{picked:?}");
        if let Ok(picked) = picked {
            self.mirror(picked, &[head]).await;
            assert_eq!(self.twins[&picked].tree, tree);
        }
        self.counts.reverts_and_picks += 1;
    }

    async fn step(&mut self) {
        let on = self.dice.one_of(&self.branches).clone();
        let other = *self.dice.one_of(&LONG_LIVED);
        match self.dice.below(12) {
            0..3 => self.edit(&on).await,
            3..6 => {
                // A job that is promoted to two branches.
                let job = format!("job-{}", self.twins.len());
                if self.branches.contains(&job) {
                    return;
                }
                self.lake.branch(&job, &on).await;
                self.edit(&job).await;
                let source = self.lake.branch_head(&job).await;
                self.merge(source, other).await;
                let second = *self.dice.one_of(&LONG_LIVED);
                self.merge(source, second).await;
                self.branches.truncate(LONG_LIVED.len() + 1);
                self.branches.insert(LONG_LIVED.len(), job);
            }
            6..9 => self.merge(self.lake.branch_head(&on).await, other).await,
            9 => self.merge(self.lake.branch_head(other).await, &on).await,
            _ => self.pick(&on, self.extra != Extra::Picks || self.dice.below(3) == 0).await,
        }
    }
}

async fn run(seed: u64, counts: &mut Counts) {
    let extra = [Extra::Nothing, Extra::Picks, Extra::Squashes][seed as usize % 3];
    let mut history = History {
        lake: Lake::new().await,
        git: Git::new(),
        dice: Dice(SeededRandom::new(seed)),
        extra,
        twins: HashMap::new(),
        edits: Vec::new(),
        branches: LONG_LIVED.map(str::to_owned).to_vec(),
        counts,
    };
    println!("seed {seed}: {extra:?}");
    history.mirror(history.lake.branch_head("main").await, &[]).await;
    for name in &LONG_LIVED[1..] {
        history.lake.branch(name, "main").await;
    }
    for step in 0..STEPS {
        if step == STEPS / 2 && seed.is_multiple_of(2) {
            history.lake = history.lake.packed().await;
        }
        history.step().await;
    }
}

/// `GIT_MERGES=5000` makes a long run, and `FIRST_SEED` another one.
#[tokio::test]
async fn a_merge_gives_the_tree_that_git_gives_or_a_conflict() {
    let mut counts = Counts::default();
    let mut seed = number("FIRST_SEED", 0);
    while (counts.merges as u64) < number("GIT_MERGES", braid_test_inputs::short_or_full(30, 250)) {
        run(seed, &mut counts).await;
        seed += 1;
    }
    println!("{counts:?}");
    assert!(
        !braid_test_inputs::is_full_run() || counts.with_several_bases * 10 >= counts.merges,
        "{counts:?}"
    );
    assert!(
        !braid_test_inputs::is_full_run() || counts.conflicts_of_braid_alone * 10 <= counts.merges,
        "{counts:?}"
    );
}

mod long {
    braid_test_inputs::full_runs!(a_merge_gives_the_tree_that_git_gives_or_a_conflict);
}
