//! Making the plan of an erasure, and refusing one that must not run.

use std::collections::HashSet;
use std::sync::atomic::AtomicU64;

use braid_auth::Principal;
use braid_boxed::boxed;
use braid_catalog::{Folder, RepositoryRecord, get_repository, list_all_repositories};
use braid_packs::DataVersion;
use braid_resources::memory_budget::{Reservation, budget};
use braid_service::Service;
use braid_service::extend::{authorize, explain_refusal, list_erasure_permissions};
use braid_types::erasure::ErasedData;
use braid_types::{Code, Error, IdentityHasher, Reason, RefKind, RepositoryName, Result, inline};
use parking_lot::Mutex;

use crate::bucket::drop_vanished;
use crate::check_logs::{CheckLogs, check_logs_since};
use crate::checksums::UncheckedFiles;
use crate::documents::{Plan, PlannedObject, PlannedRef, Relation, Storage};
use crate::rules::ErasedPaths;
use crate::selection::Selection;
use crate::sharing::{AffectedRepository, Sharing, find_sharing};
use crate::survey::Survey;
use crate::tables::branches::Branches;

/// Number of refs that are named with each object.
const NAMED_REFS: usize = 20;
/// The memory that each object takes at the peak, which is when the receipt is signed.
const OBJECT_BYTES: u64 = 6 << 10;
/// A plan with fewer objects waits for no memory.
const SMALL_PLAN: u64 = 256;

pub(super) struct Planner<'a> {
    pub(super) service: &'a Service,
    /// The repository of the selection.
    pub(super) home: &'a RepositoryRecord,
    /// The number of entries that were read.
    pub(super) progress: &'a AtomicU64,
    pub(super) memory: &'a PlanMemory,
}

/// The share of the memory budget that one plan has.
#[derive(Default)]
pub(super) struct PlanMemory(Mutex<Option<Reservation>>);

impl PlanMemory {
    /// Makes it fit a plan with this number of objects. It gives up its share before it waits, so that two plans cannot block each other.
    #[boxed]
    pub(super) async fn fit(&self, objects: u64) -> Result<()> {
        drop(self.0.lock().take());
        if objects >= SMALL_PLAN {
            let exhausted = |_| {
                let message = "the server has no memory left for the plan of an erasure: try again later, or raise its --memory-budget";
                Error::new(Code::Busy, "plan", message).with_reason(Reason::Overloaded)
            };
            let reservation = budget().merges.reserve(objects * OBJECT_BYTES).await.map_err(exhausted)?;
            *self.0.lock() = Some(reservation);
        }
        Ok(())
    }
}

pub(super) fn plan_changed(what: &str) -> Error {
    let message = format!("{what} since the plan was made, so nothing was erased: make a new plan");
    Error::new(Code::PreconditionFailed, "plan", message).with_reason(Reason::PlanChanged)
}

/// Refuses a caller who may not erase in another repository that shares the data.
pub(super) fn authorize_in(principal: &Principal, repository: &RepositoryName) -> Result<()> {
    authorize(principal, &list_erasure_permissions(repository))
        .map_err(|refusal| explain_refusal(&format!("repository '{repository}' shares the data"), &refusal))
}

#[boxed]
impl Planner<'_> {
    /// Makes a plan. The rules of its repositories are [checked apart](Self::erased_paths).
    pub(super) async fn plan(&self, principal: &Principal, selection: Selection) -> Result<Plan> {
        let mut selected = self.select_strictly(&selection).await?;
        self.memory.fit(selected.versions.len() as u64).await?;
        let mut unchecked = UncheckedFiles::default();
        let sharing = self.complete(&mut selected.versions, &mut unchecked).await?;
        self.memory
            .fit(sharing.repositories.iter().map(|affected| affected.objects.len() as u64).sum())
            .await?;
        self.check_sharing(principal, &sharing).await?;
        let mut plan = describe(selection, &selected.versions, &sharing, &self.service.namespaces.erased());
        if plan.selection.check_logs {
            for CheckLogs { repository, .. } in
                self.check_logs(&plan).await?.into_iter().filter(|logs| !logs.runs.is_empty())
            {
                authorize_in(principal, &repository.name)?;
                plan.namespaces.insert(repository.name.to_string(), repository.storage_namespace.to_string());
            }
        }
        plan.digest = digest(&plan);
        let survey =
            Survey { planner: self, plan: &plan, search: Ok((&selected, &sharing)), is_final: false };
        let (searched, remnants) = survey.run().await?;
        (plan.searched, plan.remnants) = (Some(searched), remnants);
        plan.remnants.extend(unchecked.remnant());
        if !sharing.originals.is_empty() || plan.objects.iter().any(|object| object.erased_by.is_some()) {
            // An original may be gone, and the user may have deleted what an earlier receipt lists.
            drop_vanished(self.service, &mut plan.remnants).await;
        }
        Ok(plan)
    }

    /// Adds the versions that must be erased together with the selected ones. Returns what shares the data of all of them.
    async fn complete(
        &self,
        selected: &mut Vec<DataVersion>,
        unchecked: &mut UncheckedFiles,
    ) -> Result<Sharing> {
        let mut with_all_checksums = 0;
        loop {
            let searched = selected.len();
            let sharing = self.sharing(selected).await?;
            let others =
                self.with_other_checksums(&selected[with_all_checksums..], &sharing, unchecked).await?;
            selected.extend(others);
            with_all_checksums = selected.len();
            selected.extend(self.repeated_uploads(&sharing));
            if selected.len() == searched {
                return Ok(sharing);
            }
        }
    }

    /// Refuses an earlier plan whose data has come to other paths, or is needed by a table again.
    pub(super) async fn confirm(&self, principal: &Principal, plan: &Plan) -> Result<()> {
        let selected = plan.objects.iter().filter(|object| object.relation == Relation::Selected);
        let selected: Vec<_> = selected.map(PlannedObject::version).collect();
        let sharing = self.sharing(&selected).await?;
        self.check_sharing(principal, &sharing).await?;
        let planned: HashSet<_> = plan
            .objects
            .iter()
            .map(|object| (&*object.repository, &*object.path, plan.id_of(object)))
            .collect();
        let ids: HashSet<_> = planned.iter().map(|(_, _, id)| *id).collect();
        for AffectedRepository { repository, objects, .. } in &sharing.repositories {
            for version in objects {
                let id = version.data(&repository.storage_namespace).id();
                let is_planned = planned.contains(&(repository.name.as_str(), &version.path, id))
                    || (version.path.is_empty() && ids.contains(&id));
                if !is_planned {
                    return Err(plan_changed(&format!(
                        "the data has come to '{}/{}'",
                        repository.name, version.path
                    )));
                }
            }
        }
        Ok(())
    }

    /// Returns all that shares the data. The files of Iceberg tables have the paths of their owners.
    pub(super) async fn sharing(&self, selected: &[DataVersion]) -> Result<Sharing> {
        let mut sharing = find_sharing(
            &self.service.catalog,
            self.home,
            selected,
            &*self.service.namespaces,
            self.progress,
        )
        .await?;
        for AffectedRepository { repository, objects, refs } in &mut sharing.repositories {
            self.tables(repository).add_owners(objects, refs).await?;
        }
        Ok(sharing)
    }

    /// Checks the permissions, and then the tables.
    async fn check_sharing(&self, principal: &Principal, sharing: &Sharing) -> Result<()> {
        for affected in &sharing.repositories {
            authorize_in(principal, &affected.repository.name)?;
        }
        for AffectedRepository { repository, objects, .. } in &sharing.repositories {
            self.tables(repository).refuse_needed_files(objects).await?;
        }
        Ok(())
    }

    /// Returns those repositories of a plan that still exist.
    pub(super) async fn repositories_of(&self, plan: &Plan) -> Result<Vec<RepositoryRecord>> {
        let mut all = list_all_repositories(&self.service.catalog).await?;
        all.retain(|repository| {
            plan.namespace_of(repository.name.as_str()) == &*repository.storage_namespace
        });
        Ok(all)
    }

    /// Returns the runs of hooks and checks that may have quoted a plan's data.
    pub(super) async fn check_logs(&self, plan: &Plan) -> Result<Vec<CheckLogs>> {
        let with_objects: HashSet<_> = plan.objects.iter().map(|object| object.repository.as_str()).collect();
        let repositories = self.repositories_of(plan).await?;
        let affected: Vec<_> = repositories
            .iter()
            .filter(|repository| with_objects.contains(repository.name.as_str()))
            .collect();
        check_logs_since(&self.service.catalog, &affected, plan.uploaded_since()).await
    }
}

impl Planner<'_> {
    pub(super) fn tables<'r>(&'r self, repository: &'r RepositoryRecord) -> Branches<'r> {
        Branches::new(self.service, repository, self.progress)
    }

    /// Returns the duplicates that are at the path of an affected object with their content. Diffs take the two for one version,
    /// so whoever erases one of them means both.
    fn repeated_uploads(&self, sharing: &Sharing) -> Vec<DataVersion> {
        fn content(version: &DataVersion) -> (&str, u64, &str) {
            (&version.path, version.size, &version.checksum)
        }
        if sharing.duplicates.is_empty() {
            return Vec::new();
        }
        let affected: HashSet<_> = sharing.repositories[0].objects.iter().map(content).collect();
        let erased = self.service.namespaces.erased();
        let is_readable = |version: &DataVersion| {
            !version.address.is_empty() && erased.find(version.data(&self.home.storage_namespace)).is_none()
        };
        let repeated = sharing.duplicates.iter().filter(|version| affected.contains(&content(version)));
        repeated.filter(|version| is_readable(version)).cloned().collect()
    }

    /// Returns the paths of a plan by repository, which are checked against the rules of each.
    pub(super) async fn erased_paths<'p>(&self, plan: &'p Plan) -> Result<Vec<ErasedPaths<'p>>> {
        let mut all = Vec::new();
        for (name, namespace) in &plan.namespaces {
            let repository = get_repository(&self.service.catalog, &name.parse()?).await?;
            if *repository.storage_namespace != **namespace {
                return Err(plan_changed(&format!("repository '{name}' was replaced")));
            }
            let objects = plan.objects.iter().filter(|object| object.repository == *name);
            let is_unowned = |object: &&PlannedObject| {
                object.path.is_empty() && object.address.contains(Folder::Tables.key())
            };
            let unowned = objects.clone().find(is_unowned).map(|object| object.address.as_str());
            all.push(ErasedPaths {
                repository,
                paths: objects.map(|object| object.path.as_str()).collect(),
                unowned,
            });
        }
        Ok(all)
    }
}

/// Returns a plan without its digest and its remnants.
fn describe(selection: Selection, selected: &[DataVersion], sharing: &Sharing, erased: &ErasedData) -> Plan {
    let selected: HashSet<&DataVersion> = selected.iter().collect();
    let mut plan = Plan {
        digest: String::new(),
        selection,
        namespaces: Default::default(),
        objects: Vec::new(),
        refs: Vec::new(),
        remnants: Vec::new(),
        searched: None,
    };
    for (number, AffectedRepository { repository, objects, refs }) in sharing.repositories.iter().enumerate()
    {
        let first = plan.objects.len();
        plan.namespaces.insert(repository.name.to_string(), repository.storage_namespace.to_string());
        for version in objects {
            let is_selected = number == 0 && selected.contains(version);
            plan.objects.push(planned_object(repository, version, is_selected, sharing, erased));
        }
        for holder in refs {
            for index in holder.objects.iter() {
                let named = &mut plan.objects[first + index].refs;
                named.extend((named.len() < NAMED_REFS).then(|| holder.name.clone()));
            }
            plan.refs.push(PlannedRef {
                repository: repository.name.to_string(),
                name: holder.name.clone(),
                kind: if holder.kind == RefKind::Tag { "tag" } else { "branch" }.to_owned(),
                objects: holder.objects.len() as u64,
            });
        }
    }
    plan
}

fn planned_object(
    repository: &RepositoryRecord,
    version: &DataVersion,
    is_selected: bool,
    sharing: &Sharing,
    erased: &ErasedData,
) -> PlannedObject {
    let id = version.data(&repository.storage_namespace).id();
    let data = &sharing.data[&id];
    let is_inline = version.address == inline::PREFIX;
    PlannedObject {
        repository: repository.name.to_string(),
        path: version.path.clone(),
        address: if is_inline { String::new() } else { version.address.clone() },
        size: version.size,
        checksum: version.checksum.clone(),
        relation: match (is_selected, data.is_copy) {
            (true, _) => Relation::Selected,
            (false, true) => Relation::Copy,
            (false, false) => Relation::Shared,
        },
        storage: match (is_inline, &data.owner) {
            (true, _) => Storage::Inline,
            (false, Some(_)) => Storage::Upload,
            (false, None) => Storage::Imported,
        },
        refs: Vec::new(),
        erased_by: erased.get(id).map(|tombstone| tombstone.erasure.to_hex()),
        owner: data.owner.as_ref().map(ToString::to_string),
        inline_copy: data.inline_copy.clone(),
    }
}

/// Covers all that decides what is erased. Refs are left out, so that a new branch or tag does not outdate a plan.
pub(super) fn digest(plan: &Plan) -> String {
    let mut hash = IdentityHasher::new().map(&plan.namespaces).finish();
    for object in &plan.objects {
        let owner = object.owner.as_deref().unwrap_or_default();
        let copy = object.inline_copy.as_deref().unwrap_or_default();
        let texts = [object.repository.as_str(), &object.path, &object.address, owner, copy];
        hash = IdentityHasher::new().bytes(&hash).strings(&texts).bytes(&plan.id_of(object).0).finish();
    }
    if plan.selection.check_logs {
        hash = IdentityHasher::new().bytes(&hash).string("check logs").finish();
    }
    hex::encode(&hash[..16])
}
