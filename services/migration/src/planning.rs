//! Making a plan.
//!
//! A plan has no list of its own of what a pass may refuse. It runs the pass's code in a scratch installation.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_catalog::{Migration as Record, check_writable, get_repository};
use braid_feature_exchange::check_vacancy;
use braid_metadata::inspect_namespace;
use braid_types::{RepositoryName, Result};
use futures::{StreamExt, stream};

use crate::access::Wanted;
use crate::copy::Copier;
use crate::database::State;
use crate::plan::{Findings, Plan, PlannedRepository};
use crate::repository::Repository;
use crate::{AT_ONCE, Accounts, Destination, Migration, Step, refusal, rehearsal, settings};

/// An empty installation over the same object stores, in which a plan tries what a pass would do.
#[derive(Clone, Copy)]
pub struct Trial<'a> {
    /// The installation.
    pub scratch: &'a Destination,
    /// Whether repositories are tried, besides users. A first pass that follows without a question is their trial itself.
    pub has_repositories: bool,
}

/// What the plan of each repository needs.
#[derive(Clone, Copy)]
struct Survey<'a> {
    step: Step,
    trial: Option<Trial<'a>>,
    records: &'a BTreeMap<RepositoryName, Record>,
}

#[boxed]
impl Migration {
    /// Reads lakeFS and Braid, and changes no repository or user of either. lakeFS writes dumps for it.
    pub async fn plan(
        &self,
        step: Step,
        accounts: Option<&Accounts>,
        trial: Option<Trial<'_>>,
    ) -> Result<Plan> {
        let mut plan = Plan {
            step,
            source: self.source().to_owned(),
            lakefs_version: self.lakefs.version.clone(),
            settings: settings::advise(&self.lakefs.config, self.options.settings.as_ref()),
            ..Plan::default()
        };
        plan.refusals
            .extend(check_writable(self.catalog()).await.err().map(|error| error.message().to_owned()));
        let (all, records) = (self.list_repositories().await?, self.destination.load_records().await?);
        self.plan_repositories(&all, Survey { step, trial, records: &records }, &mut plan).await?;
        self.plan_discards(&all, &records, &mut plan).await?;
        let has_moved_users = records.values().any(|record| record.has_moved_users);
        self.plan_access(accounts, has_moved_users, trial, &mut plan).await?;
        plan.notes.extend((step == Step::Rehearsal).then(|| rehearsal::TERMS.to_owned()));
        plan.finish();
        Ok(plan)
    }

    async fn plan_repositories(&self, all: &[Repository], survey: Survey<'_>, plan: &mut Plan) -> Result<()> {
        let named = self.options.only.iter().chain(&self.options.skip);
        let unknown = named.filter(|name| all.iter().all(|listed| listed.name != name.as_str()));
        plan.refusals.extend(unknown.map(|name| format!("lakeFS has no repository '{name}'")));
        let (chosen, left): (Vec<_>, Vec<_>) = all.iter().partition(|listed| self.is_chosen(&listed.name));
        plan.notes.extend(
            left.iter().map(|listed| format!("{}: it stays behind, as you have chosen", listed.name)),
        );
        let mut states = match self.database() {
            Some(database) => database.read_proven_states(&self.lakefs, &chosen, &mut plan.notes).await?,
            None => BTreeMap::new(),
        };
        let planning: Vec<_> = chosen
            .iter()
            .map(|listed| self.plan_repository(listed, states.remove(&listed.name), survey))
            .collect();
        let found: Vec<_> = stream::iter(planning).buffered(AT_ONCE).collect().await;
        let mut namespaces = BTreeMap::new();
        for (mut planned, mut findings) in found.into_iter().flatten() {
            if let Some(other) = namespaces.insert(planned.storage_namespace.clone(), planned.name.clone()) {
                findings.refusals = vec![format!(
                    "it shares its storage namespace with '{other}', and in Braid only one of them can have that"
                )];
            }
            plan.add(&format!("{}: ", planned.name), &findings);
            planned.refusals = findings.refusals;
            plan.repositories.push(planned);
        }
        Ok(())
    }

    /// Returns `None` if the repository has just been deleted. Any other failure is a refusal of this repository alone.
    async fn plan_repository(
        &self,
        listed: &Repository,
        state: Option<State>,
        survey: Survey<'_>,
    ) -> Option<(PlannedRepository, Findings)> {
        let mut planned = PlannedRepository {
            name: listed.name.clone(),
            storage_namespace: listed.storage_namespace.clone(),
            listed: listed.clone(),
            state,
            ..PlannedRepository::default()
        };
        let mut findings = Findings::default();
        match self.examine(&mut planned, survey, &mut findings).await {
            Err(error) if self.reader(listed).is_deleted(&error).await => return None,
            Err(error) => findings.refusals.push(error.message().to_owned()),
            Ok(()) => {}
        }
        Some((planned, findings))
    }

    async fn examine(
        &self,
        planned: &mut PlannedRepository,
        survey: Survey<'_>,
        findings: &mut Findings,
    ) -> Result<()> {
        let (name, listed) = (RepositoryName::new(&planned.name)?, planned.listed.clone());
        let (reader, record) = (self.reader(&listed), survey.records.get(&name));
        let mut outline = reader.outline().await?;
        (planned.branches, planned.tags) = (outline.branches.len(), outline.tags.len());
        (planned.pull_requests, planned.retention) = (outline.pulls.len(), outline.retention.clone());
        planned.outline_digest = reader.digest_outline(&outline);
        if survey.step != Step::LastPass {
            planned.uncommitted_changes = Some(reader.survey_changes(&mut outline).await?);
        }
        (planned.variables, *findings) = (outline.variables, outline.findings);
        self.check_place(&name, record, planned).await?;
        let stamp = planned.state.as_ref().map(|state| state.stamp(&planned.outline_digest));
        let is_proven = |record: &&Record| {
            record.verified.as_ref().is_some_and(|copy| Some(&copy.stamp) == stamp.as_ref())
        };
        planned.proven = record.filter(is_proven).cloned();
        let left_out = match survey.trial {
            Some(Trial { scratch, has_repositories: true })
                if planned.proven.is_none() && findings.refusals.is_empty() =>
            {
                self.try_copy(&name, planned, record, scratch).await?
            }
            _ => record.map_or(0, |record| record.left_out_commits),
        };
        if left_out > 0 {
            findings.notes.push(format!(
                "commits that are damaged or lack a parent stay behind ({left_out}); no branch or tag reaches them"
            ));
        }
        Ok(())
    }

    /// Fails unless Braid can have the repository's name and storage namespace.
    async fn check_place(
        &self,
        name: &RepositoryName,
        record: Option<&Record>,
        planned: &mut PlannedRepository,
    ) -> Result<()> {
        let namespace = &planned.storage_namespace;
        if braid_objects::split_source(&format!("{namespace}/")).is_none() {
            return Err(refusal(format!(
                "its storage namespace '{namespace}' is not in S3 or Azure, and Braid serves no other cloud and no local folder"
            )));
        }
        (planned.storage_namespace, planned.is_held_by_braid) =
            inspect_namespace(&self.destination.metadata.service(), namespace).await?;
        if planned.is_held_by_braid && !self.options.takes_over {
            return Err(refusal(
                "another installation of Braid holds its storage namespace: add --take-over to make that one read-only there",
            ));
        }
        match record {
            Some(record) if !record.is_finished && record.source == self.source() => Ok(()),
            Some(_)
                if *get_repository(self.catalog(), name).await?.storage_namespace
                    == planned.storage_namespace =>
            {
                Ok(())
            }
            _ => check_vacancy(self.catalog(), name, &planned.storage_namespace).await,
        }
    }

    /// Does what a pass would do. Returns the number of commits that it leaves out.
    async fn try_copy(
        &self,
        name: &RepositoryName,
        planned: &PlannedRepository,
        record: Option<&Record>,
        scratch: &Destination,
    ) -> Result<u64> {
        // A repository that was migrated before is only compared with its record.
        let is_finished = record.is_some_and(|record| record.is_finished);
        let into = if is_finished { &self.destination } else { scratch };
        let copier =
            Copier { reader: self.reader(&planned.listed), into, planned, database: None, is_live: true };
        let copied = copier.run().await?;
        if !is_finished {
            scratch.bind_variables(name, &planned.variables).await?;
        }
        Ok(copied.record.left_out_commits)
    }

    /// Names the copies that go, and the writes of a rehearsal.
    async fn plan_discards(
        &self,
        all: &[Repository],
        records: &BTreeMap<RepositoryName, Record>,
        plan: &mut Plan,
    ) -> Result<()> {
        for (name, record) in records.iter().filter(|(_, record)| !record.is_finished) {
            let is_deleted =
                record.source == self.source() && all.iter().all(|listed| listed.name != name.as_str());
            if is_deleted {
                plan.notes.push(format!("{name}: lakeFS has deleted it, so the last pass deletes its copy"));
                plan.discarded.push(name.clone());
            }
            let is_planned = plan.repositories.iter().any(|planned| planned.name == name.as_str());
            if let Some(began) = record.rehearsal.as_ref().filter(|_| record.source == self.source()) {
                if !is_deleted && !is_planned {
                    plan.notes.push(format!("{name}: the rehearsal ends for it too, so its copy is deleted"));
                    plan.abandoned.push(name.clone());
                }
                plan.rehearsed
                    .insert(name.to_string(), rehearsal::name_writes(self.catalog(), name, began).await?);
            }
        }
        plan.notes.extend((!plan.rehearsed.is_empty()).then(|| rehearsal::ENDING.to_owned()));
        Ok(())
    }

    async fn plan_access(
        &self,
        accounts: Option<&Accounts>,
        has_moved_users: bool,
        trial: Option<Trial<'_>>,
        plan: &mut Plan,
    ) -> Result<()> {
        let (keys, mut findings) = (&*self.destination.keys, Findings::default());
        if !keys.provisional_accounts().await?.is_empty() {
            findings.notes.push(
                "the users, keys, groups and policies that a rehearsal or an unfinished pass has made are deleted, with all changes to them"
                    .to_owned(),
            );
        }
        match accounts {
            Some(accounts) => {
                let scratch = trial.map(|trial| &*trial.scratch.keys);
                plan.access = Wanted::plan(accounts, &self.lakefs, keys, scratch, has_moved_users, &mut findings).await?;
            }
            None => findings.notes.push(
                "users, keys, groups and policies stay behind, and so does any repository that your key may not list"
                    .to_owned(),
            ),
        }
        plan.moves_users = accounts.is_some();
        if let Some(wanted) = &plan.access {
            (plan.users, plan.groups) = (wanted.users.len(), wanted.groups.len());
            (plan.policies, plan.keys) = (wanted.policies.len(), wanted.count_keys());
            plan.users_dumped_at = accounts.and_then(|accounts| accounts.dumped_at.clone());
        }
        plan.add("", &findings);
        Ok(())
    }
}
