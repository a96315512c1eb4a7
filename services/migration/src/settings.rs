//! lakeFS's settings, and what Braid's servers need in their place. The guide has the same table.

use std::collections::BTreeMap;

use braid_types::Result;
use serde_json::Value;

use crate::refusal;

/// Settings and their counterparts. `{}` stands for the value, so no secret may have it. A name covers all settings below it, and the first
/// line that fits counts.
const COUNTERPARTS: &[(&str, &str)] = &[
    ("listen_address", "--http {}"),
    ("tls.cert_file", "--http-tls-cert {}"),
    ("tls.key_file", "--http-tls-key {}"),
    ("blockstore.default_namespace_prefix", "--storage {}, if new repositories are to go there"),
    ("blockstore.s3.endpoint", "--s3-endpoint {}"),
    ("blockstore.s3.region", "--s3-region {}"),
    ("blockstore.s3.force_path_style", "--s3-addressing path"),
    ("blockstore.s3.pre_signed_endpoint", "--s3-public-url {}"),
    ("blockstore.s3.server_side_encryption", "--s3-encryption {}"),
    ("blockstore.s3.server_side_encryption_kms_key_id", "--s3-kms-key {}"),
    ("blockstore.s3.profile", "AWS_PROFILE={}"),
    ("blockstore.s3.credentials_file", "AWS_SHARED_CREDENTIALS_FILE={}"),
    ("blockstore.s3.credentials", "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"),
    ("blockstore.azure.storage_access_key", "AZURE_STORAGE_ACCOUNT_KEY"),
    ("blockstore.azure.test_endpoint_url", "--azure-endpoint {}"),
    ("gateways.s3.domain_name", "--s3-domain, which takes one of {}"),
    ("actions.network.allowed_hosts", "--webhook-hosts with the hosts among {}"),
    ("actions.env.prefix", "nothing can change the prefix LAKEFSACTION_, so hooks get no other variables"),
    ("auth.login_duration", "--session-lifetime {}"),
    ("auth.oidc", "--oidc-issuers"),
    ("auth.cookie_auth_verification", "--oidc-issuers, since Braid has no SAML"),
    ("auth.remote_authenticator", "--oidc-issuers, since Braid asks no LDAP server"),
    ("auth.authentication_api", "--oidc-issuers"),
];

/// The same for settings that are on unless they are turned off.
const TURNED_OFF: &[(&str, &str)] = &[
    (
        HOOKS,
        "nothing, because the copies have their hooks off; a new repository needs `braid check hooks REPOSITORY off`",
    ),
    ("actions.env.enabled", "no LAKEFSACTION_ variable"),
];

/// These concern only lakeFS's own database, caches, logs and calls home, or they are covered by another line of the plan.
const NEEDLESS: &[&str] = &[
    "actions.enabled",
    "actions.env.enabled",
    "auth.api",
    "auth.cache",
    "auth.encrypt",
    "auth.ui_config",
    "blockstore.azure.disable_pre_signed",
    "blockstore.azure.storage_account",
    "blockstore.s3.disable_pre_signed",
    "blockstore.s3.discover_bucket_region",
    "blockstore.signing",
    "blockstore.type",
    "committed.local_cache",
    "committed.sstable",
    "database",
    "email_subscription",
    "graveler",
    "installation",
    "logging",
    "security",
    "stats",
    "tls.enabled",
    "ugc",
    "usage_report",
];

const HOOKS: &str = "actions.enabled";

/// lakeFS's configuration file: its values as text, by dotted names.
pub struct LakeFsSettings(BTreeMap<String, String>);

impl LakeFsSettings {
    /// Reads the file's YAML.
    ///
    /// # Errors
    /// If it is no mapping. The error quotes nothing, because the file has secrets.
    pub fn read(text: &str) -> Result<Self> {
        let root = serde_saphyr::from_str::<Value>(text).ok().filter(Value::is_object);
        let mut settings = Self(BTreeMap::new());
        settings.add("", &root.ok_or_else(|| refusal("it is not a YAML file with lakeFS's settings"))?);
        Ok(settings)
    }

    fn add(&mut self, name: &str, value: &Value) {
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let value = match value {
            Value::Null => return,
            Value::Object(section) => {
                let dot = if name.is_empty() { "" } else { "." };
                return section
                    .iter()
                    .for_each(|(part, value)| self.add(&format!("{name}{dot}{part}"), value));
            }
            Value::Array(items) => items.iter().map(text).collect::<Vec<_>>().join(","),
            other => text(other),
        };
        self.0.insert(name.to_lowercase(), value);
    }

    pub(crate) fn are_hooks_off(&self) -> bool {
        self.0.get(HOOKS).is_some_and(|value| is_off(value))
    }
}

/// Returns a line for each setting, from the answer of lakeFS's `/config` and from its file.
pub(crate) fn advise(served: &Value, file: Option<&LakeFsSettings>) -> Vec<String> {
    let (storage, mut lines) = (&served["storage_config"], Vec::new());
    if storage["pre_sign_support"] == false {
        lines.push(
            "disable_pre_signed: --no-presign; without it, clients get presigned URLs and must reach the bucket".to_owned(),
        );
    }
    let mut settings = file.map(|file| file.0.clone()).unwrap_or_default();
    if let Some(prefix) = storage["default_namespace_prefix"].as_str() {
        settings.insert("blockstore.default_namespace_prefix".to_owned(), prefix.to_owned());
    }
    lines.extend(settings.iter().filter_map(|(name, value)| advise_on(name, value)));
    lines.dedup();
    if file.is_none() {
        lines.push(
            "lakeFS's API tells no other settings: give its configuration file with --lakefs-config"
                .to_owned(),
        );
    }
    lines
}

fn advise_on(name: &str, value: &str) -> Option<String> {
    let covers = |section: &str| {
        name.strip_prefix(section).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    };
    let table = if is_off(value) { TURNED_OFF } else { COUNTERPARTS };
    match table.iter().find(|(section, _)| covers(section)) {
        _ if value.is_empty() => None,
        Some((section, advice)) => Some(format!("{section}: {}", advice.replace("{}", value))),
        None if NEEDLESS.iter().any(|section| covers(section)) => None,
        None if is_off(value) && COUNTERPARTS.iter().any(|(section, _)| covers(section)) => None,
        None => Some(format!("{name}: Braid has no such setting")),
    }
}

fn is_off(value: &str) -> bool {
    ["false", "f", "0"].iter().any(|off| value.eq_ignore_ascii_case(off))
}
