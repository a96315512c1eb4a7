//! Permissions that depend on more than the name of a ref. They are looked up only for a request that would be refused, or that
//! would be shown less of a commit by its id than by a name.

use braid_auth::Principal;
use braid_catalog::{RefSelection, find_ref_with_commit, get_branch_origin, is_transaction};
use braid_policy::{Action, Coverage, PathFilter, Permission, RefFact, Relation, Resource};
use braid_types::{BranchName, CommitId, Error, RefExpression, RepositoryName};

use super::{find_missing_permission, is_creator};
use crate::service::Service;

/// Maximum number of refs that are looked up for one request.
const LOOKUPS: usize = 8;

/// Returns a permission of which a lookup could give more. `lacking` is the first that the caller lacks.
pub(crate) fn to_look_up<'a, 'b>(
    principal: &Principal,
    needed: &'a [Permission<'b>],
    lacking: Option<&'a Permission<'b>>,
) -> Option<&'a Permission<'b>> {
    if let Some(lacking) = lacking {
        let name = lacking.resource.reference()?;
        return (lacking.action == Action::DeleteBranch
            || is_transaction(name)
            || CommitId::spelled_by(name).is_some())
        .then_some(lacking);
    }
    needed.iter().find(|given| {
        matches!(given.resource, Resource::Within(_, name, _) if CommitId::spelled_by(name).is_some())
            && principal.rights.coverage(given) != Coverage::All
            && !principal.rights.ref_prefixes(given.action).is_empty()
    })
}

/// Lets a caller who may create a branch of the source's name begin a transaction on it.
pub(crate) fn begin_transaction(
    principal: &Principal,
    repository: &RepositoryName,
    name: &BranchName,
    source: &RefExpression,
) {
    let creation = Action::CreateBranch.on(Resource::Ref(repository.as_str(), name.as_str()));
    if is_transaction(name.as_str()) && source.is_plain() && !principal.rights.allows(&creation) {
        let (repository, name) = (repository.to_string(), name.to_string());
        principal.rights.learn(RefFact {
            repository,
            name,
            relation: Relation::TransactionOn(source.base().to_owned()),
        });
    }
}

impl Service {
    /// Lets a caller's permissions learn the facts about refs that give it what it lacks.
    pub async fn look_up_refs(&self, principal: &Principal, needed: &[Permission<'_>]) -> Result<(), Error> {
        for _ in 0..LOOKUPS {
            let Some(lacking) = to_look_up(principal, needed, find_missing_permission(principal, needed))
            else {
                break;
            };
            match self.fact_for(principal, lacking, needed).await {
                Ok(Some(fact)) => principal.rights.learn(fact),
                Err(error) if error.is_retryable() => return Err(error),
                // The refusal must not tell whether the repository exists.
                Ok(None) | Err(_) => break,
            }
        }
        Ok(())
    }

    async fn fact_for(
        &self,
        principal: &Principal,
        lacking: &Permission<'_>,
        needed: &[Permission<'_>],
    ) -> Result<Option<RefFact>, Error> {
        let Some((repository, name)) = lacking.resource.repository().zip(lacking.resource.reference()) else {
            return Ok(None);
        };
        let fact = |relation| RefFact { repository: repository.to_owned(), name: name.to_owned(), relation };
        let suffices = |relation| {
            let rights = principal.rights.assuming(fact(relation));
            needed
                .iter()
                .filter(|other| other.resource.reference() == Some(name))
                .all(|other| rights.allows(other))
        };
        if let Some(commit) = CommitId::spelled_by(name) {
            let paths = |at: &str| principal.rights.paths(lacking.action, repository, at, "");
            let shown = principal.rights.allows(lacking).then(|| paths(name));
            let accepts = |reference: &str| {
                let shows_more = |shown: &PathFilter| {
                    shown.is_within(&paths(reference)) && !paths(reference).is_within(shown)
                };
                shown.as_ref().is_none_or(shows_more) && suffices(Relation::InHistoryOf(reference.to_owned()))
            };
            let selection =
                RefSelection { prefixes: &principal.rights.ref_prefixes(lacking.action), accepts: &accepts };
            let found = find_ref_with_commit(&self.catalog, &repository.parse()?, commit, selection).await?;
            return Ok(found.map(|reference| fact(Relation::InHistoryOf(reference))));
        }
        let Some(origin) = get_branch_origin(&self.catalog, &repository.parse()?, &name.parse()?).await?
        else {
            return Ok(None);
        };
        if !is_creator(principal, origin.creator()) {
            return Ok(None);
        }
        if suffices(Relation::CreatedByCaller) {
            return Ok(Some(fact(Relation::CreatedByCaller)));
        }
        let transaction = Relation::TransactionOn(origin.branch.clone());
        Ok((is_transaction(name) && !origin.branch.is_empty() && suffices(transaction.clone()))
            .then(|| fact(transaction)))
    }
}
