//! Reading one repository of lakeFS: first an *outline*, which is enough for the plan, and then its *contents*.

use std::collections::{BTreeMap, BTreeSet};

use braid_boxed::boxed;
use braid_catalog::{Protection, RefsManifest, RetentionRules};
use braid_checks::ACTIONS_DIRECTORY;
use braid_feature_exchange::LakeFsRepository;
use braid_feature_review::{PullRecord, PullState};
use braid_types::{
    AddressType, BranchName, ChecksumSource, Code, CommitId, Entry, Error, IdentityHasher, MetarangeId,
    ObjectPath, RepositoryName, Result, TagName, Time,
};
use futures::{StreamExt, TryStreamExt, stream, try_join};
use serde::Deserialize;

use crate::hooks::{self, Hooks, KnownHooks, Variables};
use crate::lakefs::{Call, PAGE, Page, absent};
use crate::plan::Findings;
use crate::{LakeFs, dump, patterns, refusal};

/// The number of branches or pull requests of a repository that are read at once.
const AT_ONCE: usize = 4;

/// The most patterns that a note of the plan spells out.
const NAMED_PATTERNS: usize = 8;

pub(crate) type Changes = Vec<(ObjectPath, Option<Entry>)>;

/// A repository in lakeFS's listing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
pub(crate) struct Repository {
    #[serde(rename = "id")]
    pub(crate) name: String,
    pub(crate) storage_namespace: String,
    default_branch: String,
    #[serde(default)]
    pub(crate) read_only: bool,
}

/// An object or a difference in a listing.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Listed {
    pub(crate) path: String,
    #[serde(rename = "type")]
    change: String,
    physical_address: String,
    checksum: String,
    /// lakeFS takes any number as the size of a link.
    size_bytes: i64,
    mtime: i64,
    content_type: String,
    metadata: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct Ref {
    id: String,
    commit_id: String,
}

#[derive(Deserialize)]
struct Rule {
    pattern: String,
}

#[derive(Deserialize)]
struct GcRules {
    default_retention_days: i64,
    branches: Option<Vec<GcRule>>,
}

#[derive(Deserialize)]
struct GcRule {
    branch_id: String,
    retention_days: i64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Pull {
    id: String,
    title: String,
    description: String,
    author: String,
    status: String,
    creation_date: String,
    closed_date: Option<String>,
    source_branch: String,
    destination_branch: String,
    merged_commit_id: Option<String>,
}

/// The refs and rules of a repository.
pub(crate) struct Outline {
    pub(crate) branches: BTreeMap<BranchName, CommitId>,
    pub(crate) tags: BTreeMap<TagName, CommitId>,
    pub(crate) pulls: Vec<String>,
    protection: Protection,
    pub(crate) retention: Option<RetentionRules>,
    has_hooks: bool,
    /// What the committed hooks of its branches name.
    pub(crate) variables: Variables,
    /// What changes, and what cannot move.
    pub(crate) findings: Findings,
}

/// All of a repository.
pub(crate) struct Contents {
    pub(crate) outline: Outline,
    pub(crate) repository: LakeFsRepository,
    pub(crate) digest: Vec<u8>,
    /// It is false if the reading has noticed that lakeFS changed meanwhile.
    pub(crate) is_exact: bool,
}

impl Contents {
    pub(crate) fn count_changes(&self) -> usize {
        self.repository.changes.values().map(Vec::len).sum()
    }
}

/// The purpose for which a repository is read.
#[derive(Clone, Copy)]
pub(crate) enum Reading {
    /// lakeFS may change. A branch whose changes vanish as they are read is taken without them, which the next pass corrects.
    FirstPass,
    LastPass,
    /// It looks for changes since this dump. A new commit moves a ref, so it needs no further dump, which is the slowest request.
    Again(RefsManifest),
}

/// A repository, and the way to it.
#[derive(Clone, Copy)]
pub(crate) struct Reader<'a> {
    pub(crate) lakefs: &'a LakeFs,
    pub(crate) hooks: &'a KnownHooks,
    pub(crate) listed: &'a Repository,
    /// Whether lakeFS's configuration turns all hooks off.
    pub(crate) are_hooks_off: bool,
}

impl<'a> Reader<'a> {
    fn path<'p>(&self, rest: &[&'p str]) -> Vec<&'p str>
    where
        'a: 'p,
    {
        [&["repositories", &self.listed.name], rest].concat()
    }

    async fn get<T: serde::de::DeserializeOwned>(&self, rest: &[&str]) -> Result<T> {
        self.lakefs.get(Call::to(&self.path(rest))).await
    }

    async fn list<T: serde::de::DeserializeOwned>(
        &self,
        rest: &[&str],
        query: &[(&str, &str)],
    ) -> Result<Vec<T>> {
        self.lakefs.list(Call { path: &self.path(rest), query }).await
    }

    /// Returns a hash of the repository's line in the listing, and of an outline.
    pub(crate) fn digest_outline(&self, outline: &Outline) -> Vec<u8> {
        let Outline { branches, tags, pulls, protection, retention, .. } = outline;
        let settings = format!("{:?}", (self.listed, self.are_hooks_off, pulls, protection, retention));
        let branches = branches.iter().map(|(name, commit)| (name.as_str(), commit));
        let refs = branches.chain(tags.iter().map(|(name, commit)| (name.as_str(), commit)));
        let hasher = IdentityHasher::new().string(&settings).int64(tags.len() as i64);
        refs.fold(hasher, |hasher, (name, commit)| hasher.string(name).bytes(commit.as_bytes()))
            .finish()
            .to_vec()
    }

    /// Gives contents the commits of a later dump.
    pub(crate) fn replace_commits(&self, contents: &mut Contents, commits: MetarangeId) {
        contents.repository.manifest.commits = commits;
        contents.digest = digest(&contents.repository, &contents.outline, self.listed.read_only);
        contents.is_exact = false;
    }
}

#[boxed]
impl Reader<'_> {
    pub(crate) async fn outline(&self) -> Result<Outline> {
        let (branches, tags, rules, gc_rules, pulls) = try_join!(
            self.list(&["branches"], &[("show_hidden", "true")]),
            self.list(&["tags"], &[]),
            self.get::<Option<Vec<Rule>>>(&["settings", "branch_protection"]),
            async { absent(self.get(&["settings", "gc_rules"]).await) },
            async { absent(self.list::<Pull>(&["pulls"], &[("status", "all")]).await) },
        )?;
        let mut findings = Findings::default();
        let (branches, tags) =
            (refs(branches, BranchName::new, &mut findings)?, refs(tags, TagName::new, &mut findings)?);
        findings.refusals.extend(find_missing_default(self.listed, &branches));
        let heads: BTreeSet<CommitId> = branches.values().copied().collect();
        let looks: Vec<_> =
            heads.into_iter().map(|head| self.hooks.at(self.lakefs, &self.listed.name, head)).collect();
        let hooks: Vec<_> = stream::iter(looks).buffered(AT_ONCE).try_collect().await?;
        findings.notes.extend(hooks.iter().flat_map(|hooks| &hooks.notes).cloned().collect::<BTreeSet<_>>());
        let variables = gather_variables(&hooks, &mut findings);
        Ok(Outline {
            variables,
            branches,
            tags,
            pulls: pulls.into_iter().flatten().map(|pull| pull.id).collect(),
            protection: protection(&rules.unwrap_or_default(), &mut findings),
            retention: gc_rules.and_then(|rules| retention(rules, &mut findings)),
            has_hooks: hooks.iter().any(|hooks| hooks.exist),
            findings,
        })
    }

    pub(crate) async fn read_retention(&self) -> Result<Option<RetentionRules>> {
        let rules = absent(self.get::<GcRules>(&["settings", "gc_rules"]).await)?;
        Ok(rules.and_then(|rules| retention(rules, &mut Findings::default())))
    }

    /// Returns whether the cause of an error is that lakeFS has deleted the repository.
    pub(crate) async fn is_deleted(&self, error: &Error) -> bool {
        error.code() == Code::DataNotFound && self.is_absent(&[]).await
    }

    async fn is_absent(&self, rest: &[&str]) -> bool {
        matches!(absent(self.get::<serde_json::Value>(rest).await), Ok(None))
    }

    /// Returns the number of uncommitted changes, and adds the notes on the action files among them.
    pub(crate) async fn survey_changes(&self, outline: &mut Outline) -> Result<usize> {
        let survey = async |branch: &BranchName| {
            let changes = absent(self.differences(branch).await)?.unwrap_or_default();
            let has_hooks = changes.iter().any(|change| change.path.starts_with(ACTIONS_DIRECTORY));
            let hooks = if has_hooks {
                hooks::read(self.lakefs, &self.listed.name, branch.as_str()).await?
            } else {
                Hooks::default()
            };
            let mut notes = hooks.notes.clone();
            for (path, name, files) in hooks.uses() {
                if !outline.variables.get(name).is_some_and(|vouched| vouched.is_superset(files)) {
                    notes.insert(format!(
                        "{path} is not committed as it is on '{branch}', so the migration does not give it {name}: commit it in lakeFS"
                    ));
                }
            }
            Ok::<_, Error>((changes.len(), notes))
        };
        let surveys: Vec<_> = outline.branches.keys().map(survey).collect();
        let found: Vec<_> = stream::iter(surveys).buffered(AT_ONCE).try_collect().await?;
        for note in found.iter().flat_map(|(_, notes)| notes) {
            if !outline.findings.notes.contains(note) {
                outline.findings.notes.push(note.clone());
            }
        }
        Ok(found.iter().map(|(count, _)| count).sum())
    }

    /// Reads all that a dump lacks. `namespace` is the storage namespace in Braid's form.
    pub(crate) async fn contents(&self, namespace: &str, reading: Reading) -> Result<Contents> {
        let outline = self.outline().await?;
        if let Some(first) = outline.findings.refusals.first() {
            return Err(refusal(first));
        }
        let manifest = if let Reading::Again(manifest) = reading { manifest } else { self.dump().await? };
        let shown: BTreeSet<String> =
            self.list::<Ref>(&["branches"], &[]).await?.into_iter().map(|found| found.id).collect();
        let changes: Vec<_> = outline
            .branches
            .keys()
            .map(async |branch| {
                self.changes_unless_vanished(branch, reading).await.map(|found| (branch.clone(), found))
            })
            .collect();
        let changes: Vec<_> = stream::iter(changes).buffered(AT_ONCE).try_collect().await?;
        let is_exact = changes.iter().all(|(_, found)| found.is_some());
        let mut changes: BTreeMap<_, _> =
            changes.into_iter().map(|(branch, found)| (branch, found.unwrap_or_default())).collect();
        changes.retain(|_, changes| !changes.is_empty());
        let pulls: Vec<_> =
            outline.pulls.iter().map(async |id| self.get::<Pull>(&["pulls", id]).await?.record()).collect();
        let pulls = stream::iter(pulls).buffered(AT_ONCE).try_collect().await?;
        let repository = LakeFsRepository {
            name: RepositoryName::new(&self.listed.name)?,
            storage_namespace: namespace.to_owned(),
            default_branch: BranchName::new(&self.listed.default_branch)?,
            manifest,
            hidden_branches: outline
                .branches
                .keys()
                .filter(|name| !shown.contains(name.as_str()))
                .cloned()
                .collect(),
            has_hooks: outline.has_hooks
                || changes.values().flatten().any(|(path, _)| path.as_str().starts_with(ACTIONS_DIRECTORY)),
            are_hooks_off: self.are_hooks_off,
            changes,
            protection: outline.protection.clone(),
            retention: outline.retention.clone(),
            metadata: absent(self.get::<Option<_>>(&["metadata"]).await)?.flatten().unwrap_or_default(),
            pulls,
        };
        Ok(Contents {
            digest: digest(&repository, &outline, self.listed.read_only),
            outline,
            repository,
            is_exact,
        })
    }

    pub(crate) async fn dump(&self) -> Result<RefsManifest> {
        dump::write(self.lakefs, &self.listed.name).await
    }

    /// Returns `None` if a first pass has met the deletion of the branch, or of one of its changes.
    async fn changes_unless_vanished(
        &self,
        branch: &BranchName,
        reading: Reading,
    ) -> Result<Option<Changes>> {
        let found = self.changes(branch).await;
        let has_vanished = match found.as_ref().map_err(Error::code) {
            Err(Code::Conflict) => true,
            Err(Code::DataNotFound) => self.is_absent(&["branches", branch.as_str()]).await,
            _ => false,
        };
        if has_vanished && matches!(reading, Reading::FirstPass) { Ok(None) } else { found.map(Some) }
    }

    async fn differences(&self, branch: &BranchName) -> Result<Vec<Listed>> {
        self.list(&["branches", branch.as_str(), "diff"], &[]).await
    }

    /// A diff has only paths. Their entries come from listings, which need far fewer requests than one for each path.
    async fn changes(&self, branch: &BranchName) -> Result<Changes> {
        let differences = self.differences(branch).await?;
        let written: Vec<&str> =
            differences.iter().filter(|found| found.change != "removed").map(|found| &*found.path).collect();
        let path = self.path(&["refs", branch.as_str(), "objects", "ls"]);
        let (mut search, mut entries) = (PathSearch::new(&written), BTreeMap::new());
        while let Some((after, amount)) = search.next_page() {
            let query = [("after", &*after), ("amount", &amount.to_string()), ("user_metadata", "true")];
            let page: Page<Listed> = self.lakefs.get(Call { path: &path, query: &query }).await?;
            search.passed(page.results.last().filter(|_| page.pagination.has_more).map(|last| &*last.path));
            let wanted =
                page.results.into_iter().filter(|found| written.binary_search(&&*found.path).is_ok());
            for found in wanted {
                if found.size_bytes < 0 {
                    let path = &found.path;
                    return Err(refusal(format!(
                        "{path:?} in '{branch}' has a negative size: link it again in lakeFS"
                    )));
                }
                entries.insert(found.path.clone(), found.entry(&self.listed.storage_namespace));
            }
        }
        if let Some(lost) = written.iter().find(|path| !entries.contains_key(**path)) {
            let message = format!(
                "lakeFS has {lost:?} among the changes of '{branch}', but does not list it: stop its writes, and run this again"
            );
            return Err(Error::new(Code::Conflict, *lost, message));
        }
        differences
            .iter()
            .map(|found| Ok((ObjectPath::existing(&found.path)?, entries.remove(&found.path))))
            .collect()
    }

    /// Returns the first objects of a ref.
    pub(crate) async fn first_objects(&self, reference: &str, amount: usize) -> Result<Changes> {
        let path = self.path(&["refs", reference, "objects", "ls"]);
        let page: Page<Listed> =
            self.lakefs.get(Call { path: &path, query: &[("amount", &amount.to_string())] }).await?;
        let object = |found: Listed| {
            Ok((ObjectPath::existing(&found.path)?, Some(found.entry(&self.listed.storage_namespace))))
        };
        // Neither server can read these by the name and the size that it shows.
        let is_sound = |found: &Listed| {
            found.size_bytes >= 0 && !found.path.is_empty() && !found.path.contains('\u{fffd}')
        };
        page.results.into_iter().filter(is_sound).map(object).collect()
    }
}

/// Chooses the pages of a listing that cover some sorted paths: large ones where they are dense, and small ones where they are not.
pub(crate) struct PathSearch<'a> {
    left: &'a [&'a str],
    /// The last path of the last page.
    reached: String,
    amount: usize,
}

impl<'a> PathSearch<'a> {
    const SMALLEST: usize = 16;

    pub(crate) fn new(paths: &'a [&'a str]) -> Self {
        Self { left: paths, reached: String::new(), amount: (2 * paths.len()).clamp(Self::SMALLEST, PAGE) }
    }

    /// Returns the path after which the next page begins, and its size.
    pub(crate) fn next_page(&self) -> Option<(String, usize)> {
        let mut before = (*self.left.first()?).to_owned();
        // No text comes right before another, but hardly any path is between these two.
        if let Some(smaller) = before
            .pop()
            .and_then(|last| char::from_u32(u32::from(last).checked_sub(1)?))
            .filter(|c| *c != '\0')
        {
            before.extend([smaller, char::MAX]);
        }
        Some((before.max(self.reached.clone()), self.amount))
    }

    /// Takes the last path of a page, or `None` if no page follows.
    pub(crate) fn passed(&mut self, last: Option<&str>) {
        let covered = last.map_or(self.left.len(), |last| self.left.partition_point(|path| *path <= last));
        self.amount = (4 * covered).clamp(Self::SMALLEST, PAGE);
        self.left = &self.left[covered..];
        last.unwrap_or_default().clone_into(&mut self.reached);
    }
}

impl Listed {
    fn entry(self, namespace: &str) -> Entry {
        let relative = self
            .physical_address
            .strip_prefix(namespace.trim_end_matches('/'))
            .and_then(|rest| rest.strip_prefix('/'));
        let (address, address_type) = match relative {
            Some(relative) => (relative.to_owned(), AddressType::Relative),
            // lakeFS's API decodes the key of an address in Azure.
            None => (braid_types::blob_url::in_entry(self.physical_address), AddressType::Full),
        };
        let Self { size_bytes, checksum, content_type, metadata, .. } = self;
        Entry {
            address,
            address_type,
            size: size_bytes.unsigned_abs(),
            checksum,
            checksum_source: ChecksumSource::Unknown,
            content_type,
            metadata,
            mtime: Time::from_seconds(self.mtime),
        }
    }
}

impl Pull {
    fn record(self) -> Result<PullRecord> {
        let time = |text: &str| {
            Time::parse_rfc3339(text)
                .ok_or_else(|| refusal(format!("pull request {} has the time {text:?}", self.id)))
        };
        let (created, closed) =
            (time(&self.creation_date)?, self.closed_date.as_deref().map(time).transpose()?);
        let at = closed.unwrap_or(created);
        let state = match (&*self.status.to_lowercase(), &self.merged_commit_id) {
            ("open", _) => PullState::Open,
            ("merged", Some(commit)) => PullState::Merged { at, commit: commit.parse()? },
            _ => PullState::Closed { at },
        };
        Ok(PullRecord {
            id: self.id.parse()?,
            number: None,
            title: self.title,
            description: self.description,
            author: self.author,
            author_id: None,
            source: BranchName::new(self.source_branch)?,
            destination: BranchName::new(self.destination_branch)?,
            created,
            state,
            source_head: None,
            destination_head: None,
        })
    }
}

/// Returns the variables that the migration binds, and notes each hook that gets one.
fn gather_variables(hooks: &[Hooks], findings: &mut Findings) -> Variables {
    let (mut variables, mut notes) = (Variables::new(), BTreeSet::new());
    for (path, name, files) in hooks.iter().flat_map(Hooks::uses) {
        variables.entry(name.clone()).or_default().extend(files);
        notes.insert(format!(
            "{path} gets the variable {name}, whoever wrote it, and the last pass binds that to this repository: give it to Braid's servers too"
        ));
    }
    findings.notes.extend(notes);
    variables
}

fn find_missing_default(listed: &Repository, branches: &BTreeMap<BranchName, CommitId>) -> Option<String> {
    let name = &listed.default_branch;
    if branches.is_empty() {
        return Some(
            "it is a bare repository, which has no branch: restore or delete it in lakeFS".to_owned(),
        );
    }
    branches.keys().all(|branch| branch.as_str() != name).then(|| {
        format!("Braid cannot have it without its default branch {name:?}, which is missing or has an invalid name")
    })
}

fn refs<N: Ord>(
    listed: Vec<Ref>,
    name: impl Fn(String) -> Result<N>,
    findings: &mut Findings,
) -> Result<BTreeMap<N, CommitId>> {
    let mut refs = BTreeMap::new();
    for Ref { id, commit_id } in listed {
        match name(id) {
            Ok(name) => drop(refs.insert(name, commit_id.parse()?)),
            Err(error) => findings.refusals.push(format!("{}: rename it in lakeFS", error.message())),
        }
    }
    Ok(refs)
}

fn protection(rules: &[Rule], findings: &mut Findings) -> Protection {
    let mut all = Vec::new();
    // lakeFS lists them in any order.
    for pattern in rules.iter().map(|rule| &rule.pattern).collect::<BTreeSet<_>>() {
        let Some(mut translated) = patterns::translate(pattern) else {
            findings.refusals.push(format!("the protection of '{pattern}' cannot be written with '*' and '?' alone: simplify it in lakeFS"));
            continue;
        };
        match (&translated.patterns[..], translated.is_wider) {
            ([], _) => findings
                .notes
                .push(format!("the protection of '{pattern}' stays behind, because no branch can match it")),
            ([same], _) if same == pattern => {}
            (patterns, is_wider) => findings.notes.push(format!(
                "the protection of '{pattern}' becomes {}, for {}",
                if patterns.len() > NAMED_PATTERNS {
                    format!("{} patterns", patterns.len())
                } else {
                    patterns.join(" ")
                },
                if is_wider { "these names and further ones" } else { "the same names" }
            )),
        }
        translated.patterns.retain(|pattern| !all.contains(pattern));
        all.append(&mut translated.patterns);
    }
    Protection::new(all).unwrap_or_else(|error| {
        findings.refusals.push(format!("its protection cannot move: {}", error.message()));
        Protection::default()
    })
}

fn retention(rules: GcRules, findings: &mut Findings) -> Option<RetentionRules> {
    let rule =
        |rule: GcRule| Some((BranchName::new(rule.branch_id).ok()?, rule.retention_days.try_into().ok()?));
    let branches = rules.branches.into_iter().flatten().map(rule).collect::<Option<_>>();
    let found = branches.zip(rules.default_retention_days.try_into().ok());
    if found.is_none() {
        findings.notes.push("its GC rules have negative days or an invalid branch, and stay behind, so that all commits are kept".to_owned());
    }
    found.map(|(branches, default_days)| RetentionRules { default_days, branches })
}

/// Returns a hash of all that is copied. Two readings of an unchanged repository have the same, since dumps are named by content.
fn digest(repository: &LakeFsRepository, outline: &Outline, is_read_only: bool) -> Vec<u8> {
    let LakeFsRepository {
        name,
        storage_namespace,
        default_branch,
        manifest,
        hidden_branches,
        changes,
        protection,
        retention,
        metadata,
        has_hooks,
        are_hooks_off,
        pulls,
    } = repository;
    let settings = (
        name,
        storage_namespace,
        default_branch,
        hidden_branches,
        protection,
        retention,
        metadata,
        has_hooks,
        is_read_only,
        pulls,
    );
    let trees = [manifest.commits, manifest.branches, manifest.tags].map(|tree| tree.to_hex());
    let mut hasher = IdentityHasher::new().strings(&trees).string(&format!("{settings:?}"));
    if *are_hooks_off {
        hasher = hasher.string("hooks are off");
    }
    let branches = outline.branches.iter().map(|(name, commit)| (name.as_str(), commit));
    for (name, commit) in branches.chain(outline.tags.iter().map(|(name, commit)| (name.as_str(), commit))) {
        hasher = hasher.string(name).bytes(commit.as_bytes());
    }
    for (branch, changes) in changes {
        hasher = hasher.string(branch.as_str()).int64(changes.len() as i64);
        for (path, entry) in changes {
            hasher = hasher.string(path.as_str()).string(&format!("{entry:?}"));
        }
    }
    hasher.finish().to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the numbers of pages and of listed paths by which a search finds every `step`th of 20,000 paths.
    fn cost(step: usize) -> (usize, usize) {
        let mut all: Vec<String> = (0..20_000).map(|number| format!("d/{number}.csv")).collect();
        all.extend(["\u{1}", "a\u{e000}", "d/0.csu\u{10ffff}\u{10ffff}", "é"].map(str::to_owned));
        all.sort();
        let wanted: Vec<&str> = all.iter().step_by(step).map(String::as_str).collect();
        let (mut search, mut seen, mut pages) = (PathSearch::new(&wanted), BTreeSet::new(), 0);
        while let Some((after, amount)) = search.next_page() {
            let rest = &all[all.partition_point(|path| *path <= after)..];
            seen.extend(rest.iter().take(amount).map(String::as_str));
            search.passed((rest.len() > amount).then(|| &*rest[amount - 1]));
            pages += 1;
        }
        assert!(wanted.iter().all(|path| seen.contains(path)));
        (pages, seen.len())
    }

    #[test]
    fn a_search_finds_every_path_at_a_cost_that_follows_their_number() {
        assert_eq!(cost(1), (21, 20_004));
        assert!(cost(3).0 <= 21);
        let (pages, listed) = cost(1000);
        assert!(pages <= 21 && listed <= 400, "{pages} pages, {listed} paths");
    }
}
