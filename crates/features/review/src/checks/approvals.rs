//! Whether an approval counts. Required checks and the list of a pull request's approvals both ask here.

use braid_auth::Subject;
use braid_catalog::extend::Approval;
use braid_catalog::{get_branch, get_repository, load_created_commit};
use braid_checks::{Approvers, Rule};
use braid_policy::{Action, Resource};
use braid_service::Service;
use braid_service::extend::PathVisibility;
use braid_types::{Code, CommitId, Error, RepositoryName, Result};
use tokio::sync::OnceCell;

use super::authorship::Authorship;
use super::changed_files::ChangedFiles;
use crate::checks::get_shared_checks;
use crate::checks::settings::read_check_settings;

/// The name of a check, and whose approvals it asks for.
type Check<'a> = (&'a str, &'a Approvers);

/// What a pull request proposes.
pub(crate) struct Proposal<'a> {
    service: &'a Service,
    repository: &'a RepositoryName,
    source: &'a str,
    destination: &'a str,
    /// The head of the source.
    head: CommitId,
    /// The commit that it is merged into, if that need not be the destination's present head.
    onto: Option<CommitId>,
    authorship: OnceCell<Authorship<'a>>,
    committer: String,
    files: &'a ChangedFiles,
}

/// What a check makes of an approval.
#[derive(PartialEq, Eq)]
pub(super) enum Validity {
    Counts,
    /// The check does not ask for its user.
    NotAsked,
    /// It is of another commit.
    Outdated,
    /// It does not count, for this reason.
    Rejected(&'static str),
}

impl<'a> Proposal<'a> {
    pub(crate) async fn new(
        service: &'a Service,
        repository: &'a RepositoryName,
        [source, destination]: [&'a str; 2],
        head: CommitId,
        files: &'a ChangedFiles,
    ) -> Result<Self> {
        let committer = load_created_commit(&service.catalog, repository, head).await?.committer.clone();
        Ok(Self {
            service,
            repository,
            source,
            destination,
            head,
            onto: None,
            authorship: OnceCell::new(),
            committer,
            files,
        })
    }

    pub(super) fn onto(self, onto: Option<CommitId>) -> Self {
        Self { onto, ..self }
    }

    pub(super) async fn authorship(&self) -> Result<&Authorship<'a>> {
        let catalog = &self.service.catalog;
        let load = async {
            let onto = match self.onto {
                Some(onto) => onto,
                None => get_branch(catalog, self.repository, &self.destination.parse()?).await?.head,
            };
            Authorship::load(catalog, get_repository(catalog, self.repository).await?, onto, self.head).await
        };
        self.authorship.get_or_try_init(|| Box::pin(load)).await
    }

    /// Returns for each approval whether one of the checks that apply to the proposal counts it.
    pub(crate) async fn counted(&self, approvals: &[Approval]) -> Result<Vec<bool>> {
        let settings = read_check_settings(&self.service.catalog, self.repository).await?;
        let (all, mut applying) =
            (get_shared_checks(self.service).required(&settings.required.document)?, Vec::new());
        for check in all.iter() {
            if let Rule::Approvals { approvers, .. } = &check.rule
                && check.guards(self.destination)
                && are_needed(approvers, self.files).await?
            {
                applying.push(Some((check.name.as_str(), approvers)));
            }
        }
        if applying.is_empty() {
            applying.push(None);
        }
        let mut counted = Vec::new();
        for approval in approvals {
            let mut counts = false;
            for check in &applying {
                counts = counts || self.judge(approval, *check).await? == Validity::Counts;
            }
            counted.push(counts);
        }
        Ok(counted)
    }

    /// Judges an approval. No check asks for the committer of the head. Without a check, any reviewer is asked for.
    pub(super) async fn judge(&self, approval: &Approval, check: Option<Check<'_>>) -> Result<Validity> {
        if let Some((_, wanted)) = check
            && (approval.user == self.committer || !self.is_named(&approval.user, wanted).await?)
        {
            return Ok(Validity::NotAsked);
        }
        if approval.commit != self.head.to_hex() {
            return Ok(Validity::Outdated);
        }
        Ok(self.objection(approval, check).await?.map_or(Validity::Counts, Validity::Rejected))
    }

    /// Returns whether a check asks for this user's approval.
    async fn is_named(&self, user: &str, wanted: &Approvers) -> Result<bool> {
        if wanted.are_anyone() || wanted.users.iter().any(|named| named == user) {
            return Ok(true);
        } else if wanted.groups.is_empty() {
            return Ok(false);
        }
        match self.service.keys.access(&Subject::User(user.to_owned()), false).await.map_err(Error::from) {
            Err(deleted) if deleted.code() == Code::UserNotFound => Ok(false),
            access => Ok(access?.groups.iter().any(|group| wanted.groups.contains(&group.name))),
        }
    }

    /// Returns why an approval of the right commit does not count. Its user must have seen the change, and still be able to.
    async fn objection(&self, approval: &Approval, check: Option<Check<'_>>) -> Result<Option<&'static str>> {
        const UNSEEN: &str = "that user may not read all of the change";
        let (name, wanted) = check.unzip();
        let Some(id) = approval.user_id else {
            return Ok(Some("an earlier release stored it without what its user could see: approve again"));
        };
        if !(approval.saw_all || approval.saw_checks.iter().any(|seen| Some(seen.as_str()) == name)) {
            return Ok(Some(UNSEEN));
        }
        let Some(approver) = self.service.present_user(&approval.user, id).await? else {
            return Ok(Some("that user was deleted or suspended"));
        };
        let rights = approver.rights.from_address(approval.address.parse().ok());
        let may = |action: Action| rights.allows(&action.on(Resource::Repository(self.repository.as_str())));
        if !may(Action::ReviewPullRequest) {
            return Ok(Some("that user may no longer review pull requests"));
        } else if wanted.is_some_and(Approvers::are_anyone) && !may(Action::WritePullRequest) {
            return Ok(Some("a reader must be named in the check's users or groups"));
        }
        let visibility = PathVisibility::new(&rights, self.repository, &[self.source, self.destination], "");
        let paths = wanted.and_then(|wanted| wanted.paths.as_ref());
        if !self.files.are_shown_by(&visibility, paths).await? {
            return Ok(Some(UNSEEN));
        }
        let is_own =
            check.is_some() && Box::pin(self.authorship().await?.is_all_by(&approval.user, paths)).await?;
        Ok(is_own.then_some("that user staged or committed the change"))
    }
}

/// Returns whether a change needs these approvers.
pub(super) async fn are_needed(approvers: &Approvers, files: &ChangedFiles) -> Result<bool> {
    match &approvers.paths {
        Some(paths) => files.include(paths).await,
        None => Ok(true),
    }
}
