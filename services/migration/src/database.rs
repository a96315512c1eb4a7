//! Telling from lakeFS's PostgreSQL which repositories have not changed, so that the last pass need not read them again.
//!
//! lakeFS's API cannot tell that. It shows a commit of a deleted branch only in a dump, and an overwritten uncommitted object only in
//! a listing of all of them. The database can, for these reasons:
//!
//! 1. A repository's commits, refs, protection, metadata and pull requests are the rows of one partition. Its uncommitted changes are
//!    the rows of the partitions that its branches name. A [`State`] has a hash of each of these partitions, from one snapshot. The hash
//!    covers the transaction that wrote each row, so a row that was changed and changed back still differs.
//! 2. A copy gets a *stamp* only if it was verified, and the state after it was read equals the one before. So the rows of that state
//!    were there all the time. The reading can still have seen a row that came and went. lakeFS never deletes a commit, a setting or a
//!    pull request, so that row was an uncommitted object, which [`Database::confirm`] rules out, or a ref.
//! 3. The stamp also covers the outline that was read by the API: the refs, and the rules of GC, which lakeFS keeps in the bucket. The
//!    last pass reads that again for every repository.
//! 4. The last pass skips a repository only if the present state and outline give the copy's stamp. Before it opens anything, it reads
//!    all states once more, which shows a writer that was not stopped.
//! 5. A copy does not change in Braid, except in a rehearsal, which takes its stamp away.
//! 6. A backup or a lagging replica of the database would show no change. So each plan lets lakeFS write a row, and looks for it. If lakeFS
//!    cannot write that row, no state is used.

use std::collections::{BTreeMap, BTreeSet};

use braid_boxed::boxed;
use braid_kv_postgres::{PostgresUri, read_foreign_rows};
use braid_types::{BranchName, IdentityHasher, Result};
use prost::Message;

use crate::repository::{Changes, Repository};
use crate::{LakeFs, dump, refusal};

/// Gives a row for each partition, with the number of its rows and the sum of their hashes. Tasks, such as our own dumps, do not count.
/// Only the partitions of uncommitted changes have a colon in their names, and there a key is any path.
const SUMS: &str = "select 'sum'::bytea, partition_key, int8send(count(*)) || convert_to(sum(\
        ('x' || encode(substr(sha256(key || value || xidsend(xmin)), 1, 8), 'hex'))::bit(64)::bigint)::text, 'UTF8') \
    from kv where (key not like 'tasks/%' or partition_key like '%:%')";

/// lakeFS's database.
#[derive(Clone, Copy)]
pub(crate) struct Database<'a>(pub(crate) &'a PostgresUri);

/// The rows of one repository at one time.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct State {
    partition: Vec<u8>,
    /// The partitions with the uncommitted changes of each branch.
    tokens: BTreeMap<String, Vec<Vec<u8>>>,
    /// The sums of those of its partitions that have rows. Each begins with their number, big endian.
    sums: BTreeMap<Vec<u8>, Vec<u8>>,
}

#[derive(Message)]
struct StoredRepository {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "6")]
    instance: String,
}

#[derive(Message)]
struct StoredBranch {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(bytes = "vec", tag = "3")]
    open: Vec<u8>,
    #[prost(bytes = "vec", repeated, tag = "4")]
    sealed: Vec<Vec<u8>>,
}

/// The rows of one statement by their first column, which is their kind, and their second, which is a partition.
#[derive(Default)]
struct Rows(BTreeMap<(Column, Column), Vec<Column>>);

type Column = Vec<u8>;

#[boxed]
impl Database<'_> {
    /// Returns the states of all repositories by their names, or none if the database cannot be shown to be the one in use.
    pub(crate) async fn read_proven_states(
        &self,
        lakefs: &LakeFs,
        chosen: &[&Repository],
        notes: &mut Vec<String>,
    ) -> Result<BTreeMap<String, State>> {
        let states = self.read_states().await?;
        // The smallest repository has the cheapest dump, for which nobody waits.
        let size =
            |listed: &&&Repository| states.get(&listed.name).map(|state| state.sums.get(&state.partition));
        let Some(smallest) = chosen.iter().min_by_key(|listed| (size(listed).is_none(), size(listed))) else {
            return Ok(states);
        };
        let Some(task) = dump::submit(lakefs, &smallest.name).await? else {
            notes.push(
                "lakeFS cannot record a task, so nothing shows that --lakefs-database is up to date, and every repository is read again: \
                 stop its writes with the statements that the first pass prints"
                    .to_owned(),
            );
            return Ok(BTreeMap::new());
        };
        let partition = states.get(&smallest.name).map(|state| state.partition.clone());
        let statement = "select 'task'::bytea, partition_key, key from kv where partition_key = any($1) and key = any($2)";
        let lists = [Vec::from_iter(partition), vec![format!("tasks/{task}").into_bytes()]];
        if self.read(statement, &lists).await?.0.is_empty() {
            return Err(refusal(format!(
                "--lakefs-database {} lacks what lakeFS has just written: give the primary of the database that lakeFS uses",
                self.0
            )));
        }
        Ok(states)
    }

    pub(crate) async fn read_states(&self) -> Result<BTreeMap<String, State>> {
        let statement = format!(
            "{SUMS} group by partition_key \
             union all select 'repository', partition_key, value from kv where partition_key = 'graveler' and key like 'repos/%' \
             union all select 'branch', partition_key, value from kv where key like 'branches/%' and partition_key not like '%:%'"
        );
        let rows = self.read(&statement, &[]).await?;
        Ok(rows.get("repository", b"graveler").iter().filter_map(|row| State::find(row, &rows)).collect())
    }

    /// Returns whether a repository still has this state, and that has a row for each of the changes.
    pub(crate) async fn confirm(
        &self,
        state: &State,
        changes: &BTreeMap<BranchName, Changes>,
    ) -> Result<bool> {
        let statement = format!(
            "{SUMS} and partition_key = any($1) group by partition_key \
             union all select 'path', partition_key, key from kv where partition_key = any($2)"
        );
        let tokens = state.tokens.values().flatten().cloned().collect();
        let rows = self.read(&statement, &[state.partitions().cloned().collect(), tokens]).await?;
        let has_rows = |(branch, changes): (&BranchName, &Changes)| {
            let tokens = state.tokens.get(branch.as_str()).into_iter().flatten();
            let paths: BTreeSet<&[u8]> =
                tokens.flat_map(|token| rows.get("path", token)).map(Vec::as_slice).collect();
            changes.iter().all(|(path, _)| paths.contains(path.as_bytes()))
        };
        Ok(state.collect_sums(&rows) == state.sums && changes.iter().all(has_rows))
    }

    async fn read(&self, statement: &str, lists: &[Vec<Vec<u8>>]) -> Result<Rows> {
        let found = read_foreign_rows(self.0, statement, lists).await;
        let mut rows = Rows::default();
        for row in found
            .map_err(|error| refusal(format!("cannot read the table kv of --lakefs-database: {error}")))?
        {
            let [kind, partition, value] =
                <[Column; 3]>::try_from(row).expect("each statement has three columns");
            rows.0.entry((kind, partition)).or_default().push(value);
        }
        Ok(rows)
    }
}

impl Rows {
    fn get(&self, kind: &str, partition: &[u8]) -> &[Vec<u8>] {
        self.0.get(&(kind.into(), partition.to_vec())).map_or(&[], Vec::as_slice)
    }
}

impl State {
    /// Returns the name and the state of the repository with this row; `None` if its rows are not laid out as is known.
    fn find(row: &[u8], rows: &Rows) -> Option<(String, Self)> {
        let StoredRepository { name, instance } = StoredRepository::decode(row).ok()?;
        let mut state = Self { partition: format!("{name}-{instance}").into_bytes(), ..Self::default() };
        for row in rows.get("branch", &state.partition) {
            let StoredBranch { name, open, mut sealed } = StoredBranch::decode(&row[..]).ok()?;
            sealed.push(open);
            state.tokens.insert(name, sealed);
        }
        state.sums = state.collect_sums(rows);
        let is_known =
            !state.tokens.is_empty() && state.tokens.values().flatten().all(|token| token.contains(&b':'));
        is_known.then_some((name, state))
    }

    /// Returns the stamp of a copy that was read in this state, with this digest of its outline.
    pub(crate) fn stamp(&self, outline: &[u8]) -> Vec<u8> {
        let hasher = IdentityHasher::new().bytes(outline);
        self.sums
            .iter()
            .fold(hasher, |hasher, (partition, sum)| hasher.bytes(partition).bytes(sum))
            .finish()
            .to_vec()
    }

    fn partitions(&self) -> impl Iterator<Item = &Vec<u8>> {
        self.tokens.values().flatten().chain([&self.partition])
    }

    fn collect_sums(&self, rows: &Rows) -> BTreeMap<Vec<u8>, Vec<u8>> {
        self.partitions()
            .filter_map(|name| Some((name.clone(), rows.get("sum", name).first()?.clone())))
            .collect()
    }
}
