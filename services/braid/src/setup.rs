//! What a server sets up before it serves: the first access key.

use anyhow::{Context, bail};
use braid_auth::{AuthError, Keys, NewKey, Secret};

/// They are no options, because a secret must not appear on a command line.
const ID: &str = "BRAID_FIRST_ACCESS_KEY_ID";
const SECRET: &str = "BRAID_FIRST_SECRET_ACCESS_KEY";
/// Number of earlier keys that are named.
const NAMED_KEYS: usize = 5;

/// What the operator has asked for.
#[derive(Debug, Clone, Default)]
pub struct Setup {
    first_key: Option<NewKey>,
}

impl Setup {
    /// Looks up the first key with `variable`. A secret that was made from a file often ends in a line break.
    pub(crate) fn new(variable: impl Fn(&str) -> Option<String>) -> anyhow::Result<Self> {
        let given = |name| variable(name).map(|value| value.trim().to_owned());
        let first_key = match (given(ID), given(SECRET)) {
            (None, None) => None,
            (Some(id), Some(secret)) if !id.is_empty() && !secret.is_empty() => {
                Some(NewKey { id, secret: Secret::new(secret) })
            }
            _ => bail!("set both {ID} and {SECRET} to a value, or neither"),
        };
        Ok(Self { first_key })
    }

    /// Refuses, without a change, what [`apply`](Self::apply) cannot do.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        self.first_key.iter().try_for_each(NewKey::check).with_context(refusal)
    }

    /// Sets up what is missing. With `generates_key`, an installation without a key gets a random one, which is returned.
    pub(crate) async fn apply(&self, keys: &Keys, generates_key: bool) -> anyhow::Result<Option<NewKey>> {
        let Some(key) = &self.first_key else {
            return Ok(if generates_key { keys.create_first_admin().await? } else { None });
        };
        if !keys.set_up(key).await.with_context(refusal)? {
            warn_if_ignored(keys, key).await?;
        }
        Ok(None)
    }
}

fn refusal() -> String {
    format!("cannot create the key of {ID} and {SECRET}")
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
