//! The plan and the passes of a migration.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use braid_auth::{Bindable, BindingChange, Keys, SecretOwner};
use braid_boxed::boxed;
use braid_catalog::{Catalog, Migration as Record, RefsManifest, RepositoryState, RequestContext};
use braid_metadata::Metadata;
use braid_objects::Stores;
use braid_types::{Code, Error, Random, RepositoryName, RequestId, Result};
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, TryStreamExt, stream};
use serde::Serialize;

use crate::access::Wanted;
use crate::hooks::KnownHooks;
use crate::lakefs::{Call, absent};
use crate::plan::{Findings, Plan, PlannedRepository};
use crate::repository::{Contents, Reader, Reading, Repository};
use crate::verify::Verification;
use crate::{Accounts, LakeFs, all_pages, refusal};

/// The number of repositories that are worked on at once. Each has its uncommitted changes in memory.
const AT_ONCE: usize = 4;

/// The same for steps that only wait.
const CHEAP_AT_ONCE: usize = 64;

/// The installation of Braid that takes over.
pub struct Destination {
    /// Its service, without background tasks.
    pub metadata: Metadata,
    /// Its users.
    pub keys: Arc<Keys>,
    /// Its object stores.
    pub stores: Arc<dyn Stores>,
    /// The source of request ids.
    pub random: Arc<dyn Random>,
}

/// What the operator has chosen.
pub struct Options {
    /// If there are any, only these repositories move.
    pub only: Vec<RepositoryName>,
    /// These stay behind.
    pub skip: Vec<RepositoryName>,
    /// Whether storage namespaces may be taken from another installation of Braid.
    pub takes_over: bool,
}

/// A step that is done for a repository.
#[derive(Debug, Clone, Copy)]
pub struct Progress<'a> {
    /// The number of repositories that have passed this part of the pass.
    pub done: usize,
    /// The number of all.
    pub total: usize,
    /// The repository's name.
    pub repository: &'a str,
    /// What was done.
    pub step: &'a str,
}

/// Takes the progress of a pass.
type Observer<'a> = &'a (dyn Fn(Progress<'_>) + Sync);

/// What a last pass has moved and verified.
#[derive(Debug, Default, Serialize)]
pub struct Summary {
    repositories: usize,
    /// Those of them that the last pass had to copy.
    copied: usize,
    refs: usize,
    uncommitted_changes: usize,
    sampled_objects: usize,
    keys: usize,
}

/// A migration from one lakeFS.
pub struct Migration {
    lakefs: LakeFs,
    destination: Destination,
    options: Options,
    hooks: KnownHooks,
}

/// What a pass has found a repository to need.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Update {
    Copied,
    UpToDate,
    MigratedBefore,
}

/// A repository whose copy is verified.
struct Verified {
    name: RepositoryName,
    manifest: RefsManifest,
    digest: Vec<u8>,
    was_copied: bool,
    refs: usize,
    changes: usize,
    samples: usize,
}

impl Migration {
    /// Prepares a migration, and reads nothing yet.
    pub fn new(lakefs: LakeFs, destination: Destination, options: Options) -> Self {
        Self { lakefs, destination, options, hooks: KnownHooks::default() }
    }

    /// Returns the URL of lakeFS.
    pub fn source(&self) -> &str {
        self.lakefs.url()
    }

    fn catalog(&self) -> &Catalog {
        self.destination.metadata.catalog()
    }

    fn reader<'a>(&'a self, listed: &'a Repository) -> Reader<'a> {
        Reader { lakefs: &self.lakefs, hooks: &self.hooks, listed }
    }

    fn request(&self) -> RequestContext {
        RequestContext {
            principal: "(migration)".to_owned(),
            request: RequestId::random(&*self.destination.random),
            user_id: None,
            id_use: None,
        }
    }

    fn is_chosen(&self, name: &str) -> bool {
        let names = |list: &[RepositoryName]| list.iter().any(|chosen| chosen.as_str() == name);
        (self.options.only.is_empty() || names(&self.options.only)) && !names(&self.options.skip)
    }
}

#[boxed]
impl Migration {
    /// Reads lakeFS and Braid, and changes neither. Counting the uncommitted changes takes a listing of them.
    pub async fn plan(&self, accounts: Option<&Accounts>, counts_changes: bool) -> Result<Plan> {
        let all: Vec<Repository> = self.lakefs.list(Call::to(&["repositories"])).await?;
        let mut plan = Plan {
            source: self.source().to_owned(),
            lakefs_version: self.lakefs.version.clone(),
            ..Plan::default()
        };
        let named = self.options.only.iter().chain(&self.options.skip);
        let unknown = named.filter(|name| all.iter().all(|listed| listed.name != name.as_str()));
        plan.refusals.extend(unknown.map(|name| format!("lakeFS has no repository '{name}'")));
        let (chosen, left): (Vec<_>, Vec<_>) = all.iter().partition(|listed| self.is_chosen(&listed.name));
        plan.notes.extend(
            left.iter().map(|listed| format!("{}: it stays behind, as you have chosen", listed.name)),
        );
        let planning: Vec<_> =
            chosen.iter().map(|listed| self.plan_repository(listed, counts_changes)).collect();
        let mut namespaces = BTreeMap::new();
        for (planned, mut findings) in
            stream::iter(planning).buffered(AT_ONCE).try_collect::<Vec<_>>().await?.into_iter().flatten()
        {
            if let Some(other) = namespaces.insert(planned.storage_namespace.clone(), planned.name.clone()) {
                findings.refusals.push(format!("it shares its storage namespace with '{other}', and in Braid only one of them can have that"));
            }
            plan.add(&format!("{}: ", planned.name), &findings);
            plan.repositories.push(planned);
        }
        let records = self.records().await?;
        plan.has_moved_users = records.values().any(|record| record.has_moved_users);
        for (name, record) in records {
            if !record.is_finished
                && record.source == self.source()
                && all.iter().all(|listed| listed.name != name.as_str())
            {
                plan.notes.push(format!("{name}: lakeFS has deleted it, so the last pass deletes its copy"));
                plan.discarded.push(name);
            }
        }
        let mut findings = Findings::default();
        if let Some(wanted) = self.wanted_access(accounts, &plan, &mut findings).await? {
            (plan.users, plan.groups, plan.policies) =
                (wanted.users.len(), wanted.groups.len(), wanted.policies.len());
            plan.keys = wanted.users.values().map(|user| user.keys.len()).sum();
        }
        plan.add("", &findings);
        plan.finish();
        Ok(plan)
    }

    /// Returns `None` if the repository has just been deleted.
    async fn plan_repository(
        &self,
        listed: &Repository,
        counts_changes: bool,
    ) -> Result<Option<(PlannedRepository, Findings)>> {
        let Some(mut outline) = absent(self.reader(listed).outline().await)? else { return Ok(None) };
        let mut planned = PlannedRepository {
            name: listed.name.clone(),
            storage_namespace: listed.storage_namespace.clone(),
            branches: outline.branches.len(),
            tags: outline.tags.len(),
            uncommitted_changes: if counts_changes {
                Some(self.reader(listed).survey_changes(&mut outline).await?)
            } else {
                None
            },
            pull_requests: outline.pulls.len(),
            is_held_by_braid: false,
            variables: outline.variables,
        };
        let mut findings = outline.findings;
        match self.check_place(&mut planned).await {
            Err(error) if !error.is_retryable() => findings.refusals.push(error.message().to_owned()),
            checked => checked?,
        }
        Ok(Some((planned, findings)))
    }

    /// Fails unless Braid can have the repository's name and storage namespace.
    async fn check_place(&self, planned: &mut PlannedRepository) -> Result<()> {
        let (name, namespace) = (RepositoryName::new(&planned.name)?, &planned.storage_namespace);
        if braid_objects::split_source(&format!("{namespace}/")).is_none() {
            return Err(refusal(format!(
                "its storage namespace '{namespace}' is not in S3 or Azure, and Braid serves no other cloud and no local folder"
            )));
        }
        (planned.storage_namespace, planned.is_held_by_braid) =
            self.destination.metadata.service().inspect_namespace(namespace).await?;
        if planned.is_held_by_braid && !self.options.takes_over {
            return Err(refusal(
                "another installation of Braid holds its storage namespace: add --take-over to make that one read-only there",
            ));
        }
        match self.record_of(&name).await? {
            Some(record) if !record.is_finished && record.source == self.source() => Ok(()),
            Some(_)
                if *self.catalog().repository(&name).await?.storage_namespace
                    == planned.storage_namespace =>
            {
                Ok(())
            }
            _ => self.catalog().check_vacancy(&name, &planned.storage_namespace).await,
        }
    }

    async fn wanted_access(
        &self,
        accounts: Option<&Accounts>,
        plan: &Plan,
        findings: &mut Findings,
    ) -> Result<Option<Wanted>> {
        let Some(accounts) = accounts else {
            findings.notes.push("users, keys, groups and policies stay behind, and so does any repository that your key may not list".to_owned());
            return Ok(None);
        };
        Wanted::plan(accounts, &self.lakefs, &self.destination.keys, plan.has_moved_users, findings).await
    }

    /// Makes or updates the read-only copies, while lakeFS may change. Returns how many it had to copy.
    pub async fn first_pass(&self, plan: &Plan, observer: Observer<'_>) -> Result<usize> {
        let mut listed = self.chosen().await?;
        listed.retain(|listed| plan.repositories.iter().any(|planned| planned.name == listed.name));
        let copied = for_each(&listed, plan, observer, |listed, planned| {
            Box::pin(async move {
                let Some(contents) = absent(
                    self.reader(listed).contents(&planned.storage_namespace, Reading::FirstPass).await,
                )?
                else {
                    return Ok((false, "it was deleted".to_owned()));
                };
                let (update, step) = self.update_copy(&contents).await?;
                Ok((update == Update::Copied, step))
            })
        });
        Ok(copied.await?.into_iter().filter(|was_copied| *was_copied).count())
    }

    /// Updates and verifies the copies, makes sure that lakeFS has not changed meanwhile, moves the users, and opens the repositories.
    pub async fn last_pass(
        &self,
        plan: &Plan,
        accounts: Option<&Accounts>,
        observer: Observer<'_>,
    ) -> Result<Summary> {
        let listed = self.chosen().await?;
        if !listed.iter().map(|listed| &listed.name).eq(plan.repositories.iter().map(|planned| &planned.name))
        {
            return Err(changed("the list of repositories"));
        }
        let verified =
            for_each(&listed, plan, observer, |listed, planned| self.copy_and_verify(listed, planned))
                .await?;
        let by_name: &BTreeMap<_, _> = &verified.iter().map(|found| (found.name.as_str(), found)).collect();
        for_each(&listed, plan, observer, |listed, planned| {
            Box::pin(async move {
                let Verified { manifest, digest, .. } = by_name[&*listed.name];
                let again = absent(
                    self.reader(listed).contents(&planned.storage_namespace, Reading::Again(*manifest)).await,
                )?;
                let is_same = again.is_some_and(|again| again.digest == *digest);
                if is_same { Ok(((), "it has not changed".to_owned())) } else { Err(changed("it")) }
            })
        })
        .await?;
        if self.chosen().await? != listed {
            return Err(changed("the list of repositories"));
        }
        let keys = self.move_access(accounts, plan).await?;
        self.bind_variables(plan).await?;
        self.open_all(&listed, plan, &verified, accounts.is_some()).await?;
        let sum = |part: fn(&Verified) -> usize| verified.iter().map(part).sum();
        Ok(Summary {
            repositories: verified.len(),
            copied: sum(|found| found.was_copied.into()),
            refs: sum(|found| found.refs),
            uncommitted_changes: sum(|found| found.changes),
            sampled_objects: sum(|found| found.samples),
            keys,
        })
    }

    async fn copy_and_verify(
        &self,
        listed: &Repository,
        planned: &PlannedRepository,
    ) -> Result<(Verified, String)> {
        let reader = self.reader(listed);
        let contents = reader.contents(&planned.storage_namespace, Reading::LastPass).await?;
        let (update, step) = self.update_copy(&contents).await?;
        let name = contents.repository.name.clone();
        let mut verified = Verified {
            name,
            manifest: contents.repository.manifest,
            digest: contents.digest.clone(),
            was_copied: update == Update::Copied,
            refs: 0,
            changes: 0,
            samples: 0,
        };
        // An open repository may have changed in Braid.
        if update == Update::MigratedBefore {
            return Ok((verified, step));
        }
        verified.samples = Verification {
            reader,
            catalog: self.catalog(),
            stores: &*self.destination.stores,
            contents: &contents,
        }
        .run()
        .await?;
        verified.refs = contents.outline.branches.len() + contents.outline.tags.len();
        verified.changes = contents.repository.changes.values().map(Vec::len).sum();
        Ok((verified, format!("{step}, and verified")))
    }

    /// Replaces a copy that is out of date. Returns what it did, also in words.
    async fn update_copy(&self, contents: &Contents) -> Result<(Update, String)> {
        let (original, service) = (&contents.repository, self.destination.metadata.service());
        match self.record_of(&original.name).await? {
            Some(record) if record.digest == contents.digest => {
                return Ok(match record.is_finished {
                    true => (Update::MigratedBefore, "it was migrated before".to_owned()),
                    false => (Update::UpToDate, "its copy is up to date".to_owned()),
                });
            }
            Some(record) if record.is_finished => {
                return Err(refusal(
                    "it was migrated before, and has changed in lakeFS since: leave it with --skip, or release its hold and delete it in Braid, without --data",
                ));
            }
            Some(_) => self.catalog().discard_copy(&original.name, &self.request()).await?,
            None => {}
        }
        service.honour_erasures(&original.storage_namespace).await?;
        let record =
            Record { source: self.source().to_owned(), digest: contents.digest.clone(), ..Record::default() };
        let counts = self.catalog().copy_from_lakefs(original, &record, &self.request()).await?;
        service.adopt_erasures(&original.storage_namespace).await?;
        let changes: usize = original.changes.values().map(Vec::len).sum();
        Ok((
            Update::Copied,
            format!("copied with its commits ({}) and uncommitted changes ({changes})", counts.commits),
        ))
    }

    /// Returns the number of keys.
    async fn move_access(&self, accounts: Option<&Accounts>, plan: &Plan) -> Result<usize> {
        let mut findings = Findings::default();
        let Some(wanted) = self.wanted_access(accounts, plan, &mut findings).await? else { return Ok(0) };
        if let Some(first) = findings.refusals.first() {
            return Err(refusal(first));
        }
        wanted.create(&self.destination.keys).await?;
        Ok(wanted.users.values().map(|user| user.keys.len()).sum())
    }

    /// Gives the server's variables to the hooks that the plan names, as they were when it was made.
    async fn bind_variables(&self, plan: &Plan) -> Result<()> {
        for planned in plan.repositories.iter().filter(|planned| !planned.variables.is_empty()) {
            let name = &RepositoryName::new(&planned.name)?;
            let owner = SecretOwner { name, id: self.catalog().repository(name).await?.id };
            for (variable, files) in &planned.variables {
                let change = BindingChange::Vouch(owner, files);
                self.destination.keys.change_server_binding(Bindable::Variable, variable, change).await?;
            }
        }
        Ok(())
    }

    /// Opens the verified copies, and deletes those of repositories that lakeFS has deleted since.
    async fn open_all(
        &self,
        listed: &[Repository],
        plan: &Plan,
        verified: &[Verified],
        has_moved_users: bool,
    ) -> Result<()> {
        for name in &plan.discarded {
            self.catalog().discard_copy(name, &self.request()).await?;
        }
        let mut openings = Vec::new();
        for ((listed, planned), Verified { name, digest, .. }) in
            listed.iter().zip(&plan.repositories).zip(verified)
        {
            let state = if listed.read_only { RepositoryState::ReadOnly } else { RepositoryState::Active };
            let finished =
                Record { digest: digest.clone(), is_finished: true, has_moved_users, ..Record::default() };
            openings.push(async move {
                self.catalog().finish_copy(name, &finished, state, planned.is_held_by_braid).await
            });
        }
        // A take-over waits for seconds, and does little else.
        stream::iter(openings).buffer_unordered(CHEAP_AT_ONCE).try_collect().await
    }

    async fn chosen(&self) -> Result<Vec<Repository>> {
        let all: Vec<Repository> = self.lakefs.list(Call::to(&["repositories"])).await?;
        Ok(all.into_iter().filter(|listed| self.is_chosen(&listed.name)).collect())
    }

    async fn record_of(&self, name: &RepositoryName) -> Result<Option<Record>> {
        match self.catalog().migration(name).await {
            Err(error) if error.code() == Code::RepositoryNotFound => Ok(None),
            found => found,
        }
    }

    /// Returns the repositories of Braid that come from a lakeFS.
    async fn records(&self) -> Result<BTreeMap<RepositoryName, Record>> {
        let all =
            all_pages(|page| Box::pin(async move { self.catalog().list_repositories("", &page).await }))
                .await?;
        let kept = all.into_iter().filter(|repository| repository.state != RepositoryState::Deleting);
        let reads: Vec<_> = kept
            .map(async |repository| {
                Ok::<_, Error>(
                    self.record_of(&repository.name).await?.map(|record| (repository.name, record)),
                )
            })
            .collect();
        let records: Vec<_> = stream::iter(reads).buffer_unordered(CHEAP_AT_ONCE).try_collect().await?;
        Ok(records.into_iter().flatten().collect())
    }
}

/// Runs a step for each repository of a plan, reports it, and puts the repository's name before an error.
async fn for_each<'a, T: Send>(
    listed: &'a [Repository],
    plan: &'a Plan,
    observer: Observer<'_>,
    step: impl Fn(&'a Repository, &'a PlannedRepository) -> BoxFuture<'a, Result<(T, String)>>,
) -> Result<Vec<T>> {
    let planned: BTreeMap<_, _> = plan.repositories.iter().map(|planned| (&planned.name, planned)).collect();
    let (done, total) = (&AtomicUsize::new(0), listed.len());
    let mut steps = Vec::new();
    for (index, listed) in listed.iter().enumerate() {
        steps.push(step(listed, planned[&listed.name]).map(move |result| {
            let repository = &listed.name;
            let (value, step) = result.map_err(|error| {
                Error::new(error.code(), repository, format!("{repository}: {}", error.message()))
            })?;
            observer(Progress {
                done: done.fetch_add(1, Ordering::Relaxed) + 1,
                total,
                repository,
                step: &step,
            });
            Ok::<_, Error>((index, value))
        }));
    }
    let results: BTreeMap<usize, T> = stream::iter(steps).buffer_unordered(AT_ONCE).try_collect().await?;
    Ok(results.into_values().collect())
}

fn changed(what: &str) -> Error {
    refusal(format!(
        "{what} has changed in lakeFS during the last pass, so no repository was opened: stop lakeFS's writes, and run the last pass again"
    ))
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { repositories, copied, refs, uncommitted_changes, sampled_objects, keys } = self;
        writeln!(f, "Braid has taken over from lakeFS.")?;
        writeln!(f, "repositories:        {repositories}, of which the last pass copied {copied}")?;
        writeln!(f, "branches and tags:   {refs}, all verified")?;
        writeln!(f, "uncommitted changes: {uncommitted_changes}, all verified")?;
        writeln!(f, "contents compared:   {sampled_objects}")?;
        write!(f, "keys:                {keys}, all tried")
    }
}
