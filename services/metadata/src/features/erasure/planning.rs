//! Making the plan of an erasure, and refusing one that must not run.

use std::collections::HashSet;
use std::sync::atomic::AtomicU64;

use braid_auth::Principal;
use braid_boxed::boxed;
use braid_catalog::{AffectedRepository, DataVersion, ErasedPaths, RepositoryRecord, Sharing};
use braid_types::erasure::ErasedData;
use braid_types::{BranchName, Code, Error, IdentityHasher, Reason, RefKind, RepositoryName, Result, inline};

use super::checksums::UncheckedFiles;
use super::documents::{Plan, PlannedObject, PlannedRef, Relation, Storage};
use super::remnants::Remnant;
use super::selection::Selection;
use crate::permissions::{authorize, explained, to_erase};
use crate::service::Service;

/// Number of refs that are named with each object.
const NAMED_REFS: usize = 20;

pub(super) struct Planner<'a> {
    pub(super) service: &'a Service,
    /// The repository of the selection.
    pub(super) home: &'a RepositoryRecord,
    /// The number of entries that were read.
    pub(super) progress: &'a AtomicU64,
}

pub(super) fn plan_changed(what: &str) -> Error {
    let message = format!("{what} since the plan was made, so nothing was erased: make a new plan");
    Error::new(Code::PreconditionFailed, "plan", message).with_reason(Reason::PlanChanged)
}

/// Refuses a caller who may not erase in another repository that shares the data.
pub(super) fn authorize_in(principal: &Principal, repository: &RepositoryName) -> Result<()> {
    authorize(principal, &to_erase(repository))
        .map_err(|refusal| explained(&format!("repository '{repository}' shares the data"), &refusal))
}

#[boxed]
impl Planner<'_> {
    /// Makes a plan. The rules of its repositories are [checked apart](Self::erased_paths).
    pub(super) async fn plan(&self, principal: &Principal, selection: Selection) -> Result<Plan> {
        let mut selected = self.select_strictly(&selection).await?;
        let mut unchecked = UncheckedFiles::default();
        let sharing = self.complete(&mut selected.versions, &mut unchecked).await?;
        let has_tables = self.check_sharing(principal, &sharing).await?;
        let mut plan = describe(selection, &selected.versions, &sharing, &self.service.namespaces.erased());
        plan.remnants = self.expected_remnants(&plan, &selected, &sharing).await?;
        plan.remnants.extend(unchecked.remnant());
        plan.remnants.extend(has_tables.then(Remnant::table_statistics));
        if plan.objects.iter().any(|object| object.erased_by.is_some()) {
            // The user may have deleted what the earlier receipt lists.
            self.service.drop_vanished(&mut plan.remnants).await;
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

    pub(super) async fn sharing(&self, selected: &[DataVersion]) -> Result<Sharing> {
        self.service.catalog.find_sharing(self.home, selected, &*self.service.namespaces, self.progress).await
    }

    /// Checks the permissions, and then the tables. Returns whether any file belongs to a table.
    async fn check_sharing(&self, principal: &Principal, sharing: &Sharing) -> Result<bool> {
        for affected in &sharing.repositories {
            authorize_in(principal, &affected.repository.name)?;
        }
        let mut has_tables = false;
        for AffectedRepository { repository, objects, refs } in &sharing.repositories {
            let mut on_branches = Vec::new();
            for branch in refs.iter().filter(|found| found.kind == RefKind::Branch) {
                on_branches.push((BranchName::new(branch.name.clone())?, branch.objects.to_vec()));
            }
            has_tables |= self.service.refuse_needed_files(repository, objects, &on_branches).await?;
        }
        Ok(has_tables)
    }
}

impl Planner<'_> {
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

    /// Returns the paths of a plan by repository, by which the catalog checks the rules.
    pub(super) async fn erased_paths<'p>(&self, plan: &'p Plan) -> Result<Vec<ErasedPaths<'p>>> {
        let mut all = Vec::new();
        for (name, namespace) in &plan.namespaces {
            let repository = self.service.catalog.repository(&name.parse()?).await?;
            if *repository.storage_namespace != **namespace {
                return Err(plan_changed(&format!("repository '{name}' was replaced")));
            }
            let objects = plan.objects.iter().filter(|object| object.repository == *name);
            all.push(ErasedPaths { repository, paths: objects.map(|object| object.path.as_str()).collect() });
        }
        Ok(all)
    }
}

/// Returns a plan without its remnants.
fn describe(selection: Selection, selected: &[DataVersion], sharing: &Sharing, erased: &ErasedData) -> Plan {
    let selected: HashSet<&DataVersion> = selected.iter().collect();
    let mut plan = Plan {
        digest: String::new(),
        selection,
        namespaces: Default::default(),
        objects: Vec::new(),
        refs: Vec::new(),
        remnants: Vec::new(),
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
    plan.digest = digest(&plan);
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
    hex::encode(&hash[..16])
}
