//! Resolving a ref for a caller. Permissions are asked for by a ref's name, so they must also hold for what the name turns out to mean.

use braid_boxed::boxed;
use braid_kv::ScanOptions;
use braid_policy::{Action, Resource, Rights};
use braid_types::{BranchName, Code, CommitId, Error, Reason, RefExpression, RefKind, Result, View};

use super::refs::RefSelection;
use crate::context::Context;
use crate::guards::refs::find_ref_with;
use crate::model::restriction::ChangeGuard;
use crate::record::{self, RepositoryRecord};
use crate::scope::Scope;
use crate::transaction::resolve::{ResolvedExpression, look_up, resolve_name};
use crate::view::Reads;

/// The fewest digits at which a ref's name is suspected of standing for a commit. Shorter names, such as the number of a ticket,
/// begin some commit's id by chance.
const SUSPECT_DIGITS: usize = 7;

/// Resolves an expression that is only read.
pub async fn resolve(
    context: &Context,
    scope: &dyn Scope,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    expression: &RefExpression,
) -> Result<ResolvedExpression> {
    let found = look_up(context, reads, repository, expression).await?;
    if let Some(name) = &found.direct_name {
        Resolution { context, scope, reads, repository, expression }
            .check_caller(found.commit, name, None)
            .await?;
    }
    Ok(found)
}

/// Resolves an expression whose commit the caller puts on a ref.
#[boxed]
pub(crate) async fn resolve_source(
    context: &Context,
    scope: &dyn Scope,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    expression: &RefExpression,
) -> Result<ResolvedExpression> {
    let found = resolve(context, scope, reads, repository, expression).await?;
    Resolution { context, scope, reads, repository, expression }
        .refuse_ambiguous(&found, SUSPECT_DIGITS)
        .await?;
    Ok(found)
}

/// What a caller says of a commit or a branch.
#[derive(Clone, Copy)]
pub enum Annotation {
    /// It lets a commit land, so no name of it may be in doubt.
    Status,
    /// An edit of the attributes of a branch or a commit.
    Attributes,
}

/// Resolves an expression that gets an annotation.
#[boxed]
pub async fn resolve_annotated(
    context: &Context,
    scope: &dyn Scope,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    expression: &RefExpression,
    annotation: Annotation,
) -> Result<ResolvedExpression> {
    let found = look_up(context, reads, repository, expression).await?;
    let resolution = Resolution { context, scope, reads, repository, expression };
    if let Some(name) = &found.direct_name {
        resolution.check_caller(found.commit, name, Some(Action::WriteRefAttributes)).await?;
    }
    let digits = match annotation {
        Annotation::Status => braid_types::limits::COMMIT_PREFIX_CHARS,
        Annotation::Attributes => SUSPECT_DIGITS,
    };
    resolution.refuse_ambiguous(&found, digits).await.map(|()| found)
}

/// Refuses a commit that a record names as a former head of a branch, unless the caller could read it by a time too.
#[boxed]
pub async fn check_former_head(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryRecord,
    branch: &BranchName,
    commit: CommitId,
) -> Result<()> {
    let (reads, expression) = (&context.snapshot().await?, &RefExpression::parse(branch.as_str())?);
    Resolution { context, scope, reads, repository, expression }
        .check_caller(commit, &commit.to_hex(), None)
        .await
}

#[derive(Clone, Copy)]
pub(crate) struct Resolution<'a> {
    context: &'a Context,
    pub scope: &'a dyn Scope,
    reads: &'a dyn Reads,
    repository: &'a RepositoryRecord,
    expression: &'a RefExpression,
}

#[boxed]
impl Resolution<'_> {
    /// Refuses a commit that the caller reaches only through the spelling of the name, and neither by its `direct_name` nor in the
    /// present history of a ref. `also` is what the caller does to it besides reading.
    async fn check_caller(&self, commit: CommitId, direct_name: &str, also: Option<Action>) -> Result<()> {
        let Self { context, scope, reads, repository, expression } = *self;
        let Some(rights) = scope.guard().map(ChangeGuard::rights) else { return Ok(()) };
        let (name, base) = (repository.name.as_str(), expression.base());
        let gives_as_much = |other: &str| withheld(rights, name, [base, other], also).is_none();
        let Some(action) = withheld(rights, name, [base, direct_name], also) else { return Ok(()) };
        let mut prefixes = vec![base.to_owned()];
        prefixes.extend(rights.ref_prefixes(action).into_iter().filter(|prefix| prefix != base));
        let selection = RefSelection { prefixes: &prefixes, accepts: &gives_as_much };
        if find_ref_with(context, reads, repository, commit, selection).await?.is_some() {
            return Ok(());
        }
        let action = action.name();
        let message = format!(
            "'{expression}' leads to a commit that is in the history of no ref on which the user has the permission {action}: \
             that needs it on all refs of '{name}'"
        );
        Err(Error::new(Code::PermissionDenied, action, message).with_reason(Reason::MissingPermission))
    }

    /// Refuses a ref whose name also begins the id of another commit. Whoever created it would decide what the caller meant.
    async fn refuse_ambiguous(&self, found: &ResolvedExpression, digits: usize) -> Result<()> {
        let Self { reads, repository, expression, .. } = *self;
        // Only a ref can have a time, '@' or '$'.
        let may_be_id =
            found.kind != RefKind::Commit && found.direct_name.is_none() && found.view == View::Unspecified;
        let base = expression.base();
        let range =
            record::commit::prefix_range(&repository.id, base).filter(|_| may_be_id && base.len() >= digits);
        let Some(range) = range else { return Ok(()) };
        let own = resolve_name(reads, repository, base).await?.map(|(_, commit, _)| commit);
        for (key, _) in reads.scan(&range, ScanOptions::first(2).keys_only()).await? {
            let other = record::commit::parse_key(&repository.id, &key)?;
            if Some(other) != own {
                let (kind, way) = match found.kind {
                    RefKind::Branch => ("branch", format!(", or '{base}@' for the branch")),
                    _ => ("tag", String::new()),
                };
                let message = format!(
                    "'{base}' is both a {kind} and the beginning of commit {}: give a commit's full id{way}",
                    other.to_hex()
                );
                return Err(Error::new(Code::AmbiguousRef, base, message));
            }
        }
        Ok(())
    }
}

/// Returns an action of which the caller has more on the ref `named` than on `other`.
fn withheld(
    rights: &Rights,
    repository: &str,
    [named, other]: [&str; 2],
    also: Option<Action>,
) -> Option<Action> {
    let paths = |action, name| rights.paths(action, repository, name, "");
    let allows = |action: Action, name| rights.allows(&action.on(Resource::Ref(repository, name)));
    // Each of these shows what a commit says.
    let of_commits = |name| {
        [Action::ReadCommit, Action::ListCommits, Action::ReadBranch]
            .into_iter()
            .find(|action| allows(*action, name))
    };
    [Action::ReadObject, Action::ListObjects]
        .into_iter()
        .find(|action| !paths(*action, named).is_within(&paths(*action, other)))
        .or_else(|| of_commits(named).filter(|_| of_commits(other).is_none()))
        .or_else(|| also.filter(|action| allows(*action, named) && !allows(*action, other)))
}
