//! Whose permissions a script has.
//!
//! | script | in its own repository | in any other |
//! |---|---|---|
//! | a hook | what its trigger and the authors of its files all have | what they and the repository's group all have |
//! | a hook that looks up what to export | what the authors of its files all have | as for any other call |
//! | a required check | a reader's, and what the repository's group has | what that group has |
//!
//! The trigger of a hook may be another hook, with all the limits of that one.

use std::pin::pin;
use std::sync::Arc;

use braid_auth::{Principal, Subject};
use braid_catalog::extend::{CheckPhase, HookAuthor, find_script_author, is_script_path};
use braid_catalog::{Creator, HookLimits, SystemScope, blame};
use braid_policy::{Document, Grant, RefFact, Relation, Rights, Rules};
use braid_service::Service;
use braid_service::extend::{HOOKS_GROUP_PREFIX, is_creator};
use braid_types::{Error, PathPrefix, Reason, RefExpression, Result};
use bytes::Bytes;
use futures::TryStreamExt;

use super::run::RunningChecks;

/// An action file, or a script that one names.
#[derive(Debug, Clone)]
pub(super) struct ScriptFile {
    /// The ref at which it was read.
    pub(super) at: String,
    pub(super) path: String,
    pub(super) data_id: String,
    pub(super) content: Bytes,
}

/// Who has written a file.
pub(super) struct Authors {
    /// At least one, with its present permissions. An unknown author is anonymous.
    pub(super) users: Vec<Principal>,
    /// The reason to give for what those refuse.
    pub(super) limit: String,
    /// Whether none is known to be deleted or suspended.
    pub(super) are_active: bool,
    /// Whether a committer stands in, who may have committed the file for someone else.
    pub(super) are_presumed: bool,
}

impl Authors {
    pub(super) fn known(users: Vec<Principal>, limit: String) -> Self {
        Self { users, limit, are_active: true, are_presumed: false }
    }

    pub(super) fn unknown(are_active: bool, limit: String) -> Self {
        Self { users: vec![Principal::anonymous()], limit, are_active, are_presumed: false }
    }
}

/// Who makes a script's call.
#[derive(Debug, Clone)]
pub(super) struct ScriptCaller {
    pub(super) principal: Principal,
    /// What has narrowed its permissions, to narrow those of the `post-` hooks that the call triggers.
    pub(super) limits: HookLimits,
}

/// Returns the rules of a repository's group; none if no administrator has created it.
async fn load_group_rules(service: &Service, group: &str) -> Result<Vec<Arc<Rules>>> {
    let access =
        match service.keys.access(&Subject::Group(group.to_owned()), false).await.map_err(Error::from) {
            Err(missing) if missing.reason() == Some(Reason::GroupNotFound) => return Ok(Vec::new()),
            access => access?,
        };
    let mut rules: Vec<_> = access.grants.iter().map(|grant| Arc::new(grant.rules(group))).collect();
    for policy in &access.policies {
        rules.push(Arc::new(Document::parse(&policy.json)?.rules(&policy.name, group)));
    }
    Ok(rules)
}

/// Narrows the user who has triggered a chain of hooks to what the last of them could do now.
pub(super) async fn narrow_to_limits(
    service: &Service,
    mut trigger: Principal,
    limits: &HookLimits,
) -> Result<Principal> {
    for HookAuthor { user, id } in &limits.authors {
        let author = service.present_user(user, *id).await?.unwrap_or_else(Principal::anonymous);
        let limit = format!("'{user}', whose hook led to this one, does not have it");
        trigger.rights = trigger.rights.and(&author.rights, &limit);
    }
    for group in &limits.groups {
        trigger.rights = narrow_to_group(service, &trigger.rights, group).await?;
    }
    Ok(trigger)
}

async fn narrow_to_group(service: &Service, rights: &Rights, group: &str) -> Result<Rights> {
    let limit = format!("a hook reaches another repository only with what the group '{group}' has there");
    Ok(rights.and(&Rights::new(load_group_rules(service, group).await?), &limit))
}

impl RunningChecks<'_> {
    fn group(&self) -> String {
        format!("{HOOKS_GROUP_PREFIX}{}", self.change.repository.name)
    }

    /// Returns who a required check is. That does not depend on the user who makes the change.
    pub(super) async fn required_caller(&self, only_reads_here: bool) -> Result<ScriptCaller> {
        let (group, repository) = (self.group(), self.change.repository.name.as_str());
        let mut rules =
            if only_reads_here { Vec::new() } else { load_group_rules(self.service, &group).await? };
        rules.push(Arc::new(Grant::new("reader", repository, "", "")?.rules(&group)));
        Ok(ScriptCaller {
            principal: Principal::in_process(&group, Rights::new(rules)),
            limits: HookLimits::default(),
        })
    }

    /// Returns who a hook with these files is in its own repository.
    pub(super) async fn hook_caller(&self, files: &[ScriptFile]) -> Result<ScriptCaller> {
        self.within_authors(self.principal.clone(), files).await
    }

    /// Returns who such a hook is where only its authors limit it.
    pub(super) async fn authors_caller(&self, files: &[ScriptFile]) -> Result<ScriptCaller> {
        let mut principal = self.principal.clone();
        principal.rights = Rights::full().from_address(principal.rights.address());
        self.within_authors(principal, files).await
    }

    /// Narrows a caller to what the authors of a hook's files may do. A hook has at least one file.
    async fn within_authors(&self, mut principal: Principal, files: &[ScriptFile]) -> Result<ScriptCaller> {
        let mut limits = self.chain.limits.clone();
        for file in files {
            let Authors { users, limit, .. } = self.authors_of(file).await?;
            for author in users {
                principal.rights = principal.rights.and(&author.rights, &limit);
                limits.authors.extend(author.id().map(|id| HookAuthor { user: author.user, id }));
            }
        }
        // The event's commits are on no ref yet, or the change would have landed.
        principal.rights = principal.rights.for_request();
        if self.change.phase == CheckPhase::Before && self.change.kind.makes_commit() {
            for commit in [self.change.before, self.change.after].into_iter().flatten() {
                let (repository, relation) = (
                    self.change.repository.name.to_string(),
                    Relation::InHistoryOf(self.change.name.clone()),
                );
                principal.rights.learn(RefFact { repository, name: commit.to_hex(), relation });
            }
        }
        Ok(ScriptCaller { principal, limits })
    }

    /// Returns who a hook is in other repositories.
    pub(super) async fn elsewhere(&self, mut hook: ScriptCaller) -> Result<ScriptCaller> {
        hook.principal.rights = narrow_to_group(self.service, &hook.principal.rights, &self.group()).await?;
        hook.limits.groups.push(self.group());
        Ok(hook)
    }

    /// Returns a file's authors.
    pub(super) async fn authors_of(&self, file: &ScriptFile) -> Result<Authors> {
        let path = &file.path;
        let nobody =
            |are_active, reason: &str| Ok(Authors::unknown(are_active, format!("'{path}' {reason}")));
        let author = |author: Principal| {
            let limit = format!("'{}', who wrote '{path}', does not have it", author.user);
            Ok::<_, Error>(Authors::known(vec![author], limit))
        };
        if !is_script_path(path) {
            let is_active = match self.committer_of(file).await? {
                Some((name, time)) => self.may_be_active(&name, time).await?,
                None => true,
            };
            return nobody(
                is_active,
                "has no known author: end its name in .lua, or keep it in _lakefs_actions/",
            );
        }
        let gone =
            "was written with a token, or by a user who is gone: change it and upload it again as a user";
        let mut copier = None;
        if let Some(first) =
            find_script_author(&self.service.catalog, &self.change.repository.id, &file.data_id).await?
        {
            let Some(id) = first.user_id else {
                return nobody(self.service.keys.active_user(&first.user).await?.is_some(), gone);
            };
            let Some(present) = self.service.present_user(&first.user, id).await? else {
                return nobody(false, gone);
            };
            if !first.has_copied {
                return author(present);
            }
            copier = Some(present);
        }
        // The upload is not recorded: it was by an earlier release, outside of Braid, or under another kind of name.
        match (self.committer_of(file).await?, copier) {
            (Some((name, time)), copier) => match (self.present_committer(&name, time).await?, copier) {
                (None, _) => nobody(self.may_be_active(&name, time).await?, gone),
                (Some(committer), None) => author(committer).map(|one| Authors { are_presumed: true, ..one }),
                (Some(committer), Some(copier)) => {
                    let limit =
                        format!("'{name}' or '{}', who committed and copied '{path}', lacks it", copier.user);
                    Ok(Authors::known(vec![committer, copier], limit))
                }
            },
            (None, Some(copier)) => author(copier),
            (None, None) => nobody(true, gone),
        }
    }

    /// Returns whether a committer is active, or is from a history that was brought from elsewhere and is no user here.
    async fn may_be_active(&self, name: &str, time: i64) -> Result<bool> {
        if self.present_committer(name, time).await?.is_some() {
            return Ok(true);
        }
        match self.service.keys.access(&Subject::User(name.to_owned()), false).await.map_err(Error::from) {
            Err(error) if error.is_retryable() => Err(error),
            Err(_) => Ok(time < self.change.repository.created.seconds),
            Ok(_) => Ok(false),
        }
    }

    /// Returns who has last committed a file, and when, in Unix seconds.
    async fn committer_of(&self, ScriptFile { at, path, .. }: &ScriptFile) -> Result<Option<(String, i64)>> {
        let (repository, at) = (self.change.repository.name.clone(), RefExpression::parse(at)?);
        let mut blamed =
            pin!(blame(&self.service.catalog, &SystemScope, repository, at, PathPrefix::new(path)?));
        let first = Box::pin(blamed.try_next()).await?.filter(|first| first.path.as_str() == path);
        Ok(first.map(|first| (first.commit.committer.clone(), first.commit.time.seconds)))
    }

    async fn present_committer(&self, name: &str, time: i64) -> Result<Option<Principal>> {
        // The users of a history that was brought from elsewhere are all younger than it.
        let is_from_elsewhere = time < self.change.repository.created.seconds;
        let committer = Creator { name, id: None, time: Some(time) };
        Ok(self
            .service
            .keys
            .active_user(name)
            .await?
            .filter(|user| is_from_elsewhere || is_creator(user, committer)))
    }
}
