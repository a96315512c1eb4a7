//! Options for storage in Azure.

use anyhow::{Context, bail};
use braid_objects::{AzureConfig, AzureCredentials, InvalidStorageUri, StorageUri, azure_host, respell};
use clap::{Args, ValueEnum};

use crate::values::{switch, url};

const ACCOUNT: &str = "AZURE_STORAGE_ACCOUNT_NAME";
const KEY: &str = "AZURE_STORAGE_ACCOUNT_KEY";
const SAS: &str = "AZURE_STORAGE_SAS_TOKEN";
const TOKEN_FILE: &str = "AZURE_FEDERATED_TOKEN_FILE";
const CLIENT: &str = "AZURE_CLIENT_ID";

/// Options for connecting to Azure.
#[derive(Debug, Args)]
pub(crate) struct AzureOptions {
    /// Credentials for Azure [default: those whose variable is set; a managed identity must be chosen]
    #[arg(long, value_name = "KIND", env = "BRAID_AZURE_CREDENTIALS", requires = "storage")]
    azure_credentials: Option<Kind>,

    /// URL that issues the tokens of a managed identity [default: IDENTITY_ENDPOINT]
    #[arg(long, value_name = "URL", env = "BRAID_AZURE_IDENTITY_ENDPOINT", requires = "azure_credentials", value_parser = url)]
    azure_identity_endpoint: Option<String>,

    /// URL of the storage account, if it is not that in its addresses, such as http://127.0.0.1:10000/ACCOUNT for Azurite
    #[arg(long, value_name = "URL", env = "BRAID_AZURE_ENDPOINT", requires = "storage", value_parser = url)]
    azure_endpoint: Option<String>,

    /// URL of the storage account as clients reach it, if it differs
    #[arg(long, value_name = "URL", env = "BRAID_AZURE_PUBLIC_URL", requires = "storage", value_parser = url)]
    azure_public_url: Option<String>,

    /// Declare that no object replication or backup vault copies the containers; without it, no erasure is complete
    #[arg(long, env = "BRAID_AZURE_UNREPLICATED", value_parser = switch)]
    azure_unreplicated: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Kind {
    /// The account key in AZURE_STORAGE_ACCOUNT_KEY
    Key,
    /// The SAS in AZURE_STORAGE_SAS_TOKEN; clients then get no presigned URLs
    Sas,
    /// AZURE_FEDERATED_TOKEN_FILE, AZURE_CLIENT_ID, AZURE_TENANT_ID and AZURE_AUTHORITY_HOST, as AKS sets them
    WorkloadIdentity,
    /// The identity of this machine, or among several that of AZURE_CLIENT_ID
    ManagedIdentity,
}

fn from_environment(name: &str) -> Option<String> {
    std::env::var(name).ok().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
}

/// Parses the address of a storage. `az://CONTAINER` is in the account that the environment names.
pub(crate) fn storage_uri(text: &str) -> Result<StorageUri, InvalidStorageUri> {
    respell(text, from_environment(ACCOUNT).and_then(|account| azure_host(&account)).as_deref()).parse()
}

impl AzureOptions {
    /// Returns the first of these options that is given.
    pub(crate) fn first_given(&self) -> Option<&'static str> {
        let options = [
            ("--azure-credentials", self.azure_credentials.is_some()),
            ("--azure-endpoint", self.azure_endpoint.is_some()),
            ("--azure-public-url", self.azure_public_url.is_some()),
            ("--azure-unreplicated", self.azure_unreplicated),
        ];
        options.into_iter().find_map(|(option, is_given)| is_given.then_some(option))
    }

    /// Returns the configuration for the account at `host`.
    pub(crate) fn config(&self, host: &str) -> anyhow::Result<AzureConfig> {
        Ok(AzureConfig {
            endpoint_url: self.azure_endpoint.clone(),
            public_url: self.azure_public_url.clone(),
            is_unreplicated: self.azure_unreplicated,
            ..AzureConfig::new(host, self.credentials(from_environment)?)
        })
    }

    fn credentials(&self, variable: impl Fn(&str) -> Option<String>) -> anyhow::Result<AzureCredentials> {
        let sources = [(Kind::Key, KEY), (Kind::Sas, SAS), (Kind::WorkloadIdentity, TOKEN_FILE)];
        let set: Vec<_> = sources.into_iter().filter(|(_, name)| variable(name).is_some()).collect();
        let kind = match (self.azure_credentials, &set[..]) {
            (Some(kind), _) | (None, &[(kind, _)]) => kind,
            (None, []) => bail!(
                "Azure needs credentials: set {KEY} or {SAS}, give this pod a workload identity, or choose \
                 --azure-credentials managed-identity"
            ),
            (None, [(_, one), (_, other), ..]) => {
                bail!("both {one} and {other} are set: choose with --azure-credentials")
            }
        };
        if kind != Kind::ManagedIdentity && self.azure_identity_endpoint.is_some() {
            bail!("--azure-identity-endpoint needs --azure-credentials managed-identity");
        }
        let needed =
            |name: &str| variable(name).with_context(|| format!("these credentials for Azure need {name}"));
        Ok(match kind {
            Kind::Key => AzureCredentials::Key(needed(KEY)?),
            Kind::Sas => AzureCredentials::Sas(needed(SAS)?),
            Kind::WorkloadIdentity => AzureCredentials::WorkloadIdentity {
                token_file: needed(TOKEN_FILE)?,
                authority: needed("AZURE_AUTHORITY_HOST")?,
                tenant: needed("AZURE_TENANT_ID")?,
                client: needed(CLIENT)?,
            },
            Kind::ManagedIdentity => AzureCredentials::ManagedIdentity {
                endpoint: self.azure_identity_endpoint.clone().or_else(|| variable("IDENTITY_ENDPOINT")).context(
                    "a managed identity needs the URL that issues its tokens: give --azure-identity-endpoint",
                )?,
                client: variable(CLIENT),
            },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_never_guessed_and_a_managed_identity_has_no_default_address() {
        for (azure_credentials, set, expected) in [
            (None, &[KEY][..], "Ok(Key)"),
            (Some(Kind::Sas), &[KEY, SAS], "Ok(Sas)"),
            (None, &[KEY, SAS], "choose with --azure-credentials"),
            (None, &["IDENTITY_ENDPOINT"], "Azure needs credentials"),
            (None, &[TOKEN_FILE, CLIENT], "need AZURE_AUTHORITY_HOST"),
            (Some(Kind::ManagedIdentity), &[], "give --azure-identity-endpoint"),
            (Some(Kind::ManagedIdentity), &["IDENTITY_ENDPOINT"], "Ok(ManagedIdentity)"),
        ] {
            let options = AzureOptions {
                azure_credentials,
                azure_identity_endpoint: None,
                azure_endpoint: None,
                azure_public_url: None,
                azure_unreplicated: false,
            };
            let chosen = options.credentials(|name| set.contains(&name).then(|| "value".to_owned()));
            let shown = format!("{:?}", chosen.map_err(|error| error.to_string()));
            assert!(shown.contains(expected), "{set:?}: {shown}");
        }
    }
}
