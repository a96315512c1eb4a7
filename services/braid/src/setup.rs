//! What a server sets up before it serves: the first access key, and required roles.

use anyhow::{Context, bail, ensure};
use braid_auth::{AuthError, FIRST_ADMIN_USER, Keys, NewKey, Secret};

/// They are no options, because a secret must not appear on a command line.
const ID: &str = "BRAID_FIRST_ACCESS_KEY_ID";
const SECRET: &str = "BRAID_FIRST_SECRET_ACCESS_KEY";
const ROLES_REFUSED: &str = "--require-roles cannot be applied";
/// Number of earlier keys that are named.
const NAMED_KEYS: usize = 5;

/// What the operator has asked for.
#[derive(Debug, Clone, Default)]
pub struct Setup {
    first_key: Option<NewKey>,
    requires_roles: bool,
    /// Whether lakeFS's setup route creates no key.
    pub is_route_closed: bool,
}

impl Setup {
    /// Looks up the first key with `variable`. A secret that was made from a file often ends in a line break.
    pub(crate) fn new(
        requires_roles: bool,
        variable: impl Fn(&str) -> Option<String>,
    ) -> anyhow::Result<Self> {
        let given = |name| variable(name).map(|value| value.trim().to_owned());
        let first_key = match (given(ID), given(SECRET)) {
            (None, None) => None,
            (Some(id), Some(secret)) if !id.is_empty() && !secret.is_empty() => {
                Some(NewKey { id, secret: Secret::new(secret) })
            }
            _ => bail!("set both {ID} and {SECRET} to a value, or neither"),
        };
        Ok(Self { first_key, requires_roles, is_route_closed: false })
    }

    /// Refuses, without a change, what [`apply`](Self::apply) cannot do.
    pub(crate) async fn check(&self, keys: &Keys, generates_key: bool) -> anyhow::Result<()> {
        if let Some(key) = &self.first_key {
            key.check().context(format!("cannot create the key of {ID} and {SECRET}"))?;
        }
        if self.requires_roles {
            check_roles(keys, generates_key || self.first_key.is_some()).await.context(ROLES_REFUSED)?;
        }
        Ok(())
    }

    /// Sets up what is missing, after a [check](Self::check). With `generates_key`, an installation without a key gets a random one, which is returned.
    pub(crate) async fn apply(&self, keys: &Keys, generates_key: bool) -> anyhow::Result<Option<NewKey>> {
        let mut generated = None;
        if let Some(key) = &self.first_key {
            match keys.set_up(FIRST_ADMIN_USER, Some(key.clone())).await {
                Ok(_) => {}
                Err(AuthError::AlreadySetUp) => warn_if_ignored(keys, key).await?,
                Err(error) => {
                    return Err(error).context(format!("cannot create the key of {ID} and {SECRET}"));
                }
            }
        } else if generates_key {
            generated = keys.create_first_admin().await?;
        }
        if self.requires_roles && check_roles(keys, false).await.context(ROLES_REFUSED)? {
            keys.require_roles(FIRST_ADMIN_USER, &[]).await.context(ROLES_REFUSED)?;
        }
        Ok(generated)
    }

    /// Warns if anyone who reaches the REST API can become its administrator.
    pub(crate) async fn warn_of_open_route(&self, keys: &Keys) -> anyhow::Result<()> {
        if !self.is_route_closed && !keys.is_set_up().await? {
            tracing::warn!(
                "there is no access key yet, so whoever first calls POST /api/v1/setup_lakefs becomes the administrator: run \
                 `braid key create`, or start with --setup-route closed"
            );
        }
        Ok(())
    }
}

async fn warn_if_ignored(keys: &Keys, configured: &NewKey) -> anyhow::Result<()> {
    match keys.signing_key(&configured.id).await {
        Ok(stored) if stored.secret.is(configured.secret.expose()) => {}
        Ok(_) => tracing::warn!(
            "{SECRET} is ignored, because the key {} exists with another secret",
            configured.id
        ),
        Err(AuthError::Unauthenticated) => tracing::warn!(
            "{ID} is ignored, because the installation was set up before. Unless you have deleted that key, check who did it. {}",
            describe_keys(keys).await?.unwrap_or_default()
        ),
        Err(error) => return Err(error.into()),
    }
    Ok(())
}

/// Returns a sentence that names the oldest access keys; `None` if there are none.
pub(crate) async fn describe_keys(keys: &Keys) -> anyhow::Result<Option<String>> {
    let all = keys.all_keys().await?;
    let named: Vec<_> = all
        .iter()
        .take(NAMED_KEYS)
        .map(|(created, id, user)| {
            format!("{id} of '{}' since {}", user.escape_debug(), created.whole_seconds())
        })
        .collect();
    let more = all.len() - named.len();
    let more = if more == 0 { String::new() } else { format!(", and {more} newer ones") };
    Ok((!all.is_empty()).then(|| format!("These access keys exist already: {}{more}.", named.join(", "))))
}

/// Returns whether roles are yet to be required. Fails if that would take access from someone, or leave no administrator.
async fn check_roles(keys: &Keys, gets_first_key: bool) -> anyhow::Result<bool> {
    let mut users = keys.unrestricted_users().await?;
    if users.are_roles_required {
        return Ok(false);
    }
    ensure!(
        gets_first_key || keys.is_set_up().await?,
        "there is no administrator yet: set {ID} and {SECRET}"
    );
    users.names.retain(|name| name != FIRST_ADMIN_USER);
    if let Some(name) = users.names.first() {
        bail!(
            "user '{name}' has no role and would lose its access: start without the option, and run `braid user require-roles`"
        );
    }
    Ok(true)
}
