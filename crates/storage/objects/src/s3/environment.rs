//! AWS settings from the process environment, read as AWS's own tools read them.

use aws_config::imds::region::ImdsRegionProvider;
use aws_config::meta::region::{ProvideRegion, RegionProviderChain};
use aws_config::profile::ProfileFileRegionProvider;
use aws_config::provider_config::ProviderConfig;
use aws_config::{BehaviorVersion, Region, SdkConfig};
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider};
use aws_sdk_s3::error::DisplayErrorContext;
use braid_boxed::boxed;

use super::client::http_client;
use super::error::root;
use super::renewal::{ProfileFiles, Rereading};
use super::{S3Config, S3Credentials};

/// The region used if none is configured.
const DEFAULT_REGION: &str = "us-east-1";

/// Error for an environment that provides no credentials for S3.
#[derive(Debug, thiserror::Error)]
#[error("no credentials found: {0}")]
pub struct NoCredentials(String);

impl S3Config {
    /// Builds the configuration from the environment of this process. Credentials come from the first of
    /// these sources that has any: the variables `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and
    /// `AWS_SESSION_TOKEN`; the profile in AWS's files; a web identity; the container; the instance. They are
    /// refreshed from that source before they expire, and when a profile file changes.
    ///
    /// `region` and `endpoint_url` override the environment. The region of a profile or an instance applies
    /// to AWS only.
    ///
    /// # Errors
    /// [`NoCredentials`] if there are none, or their settings are invalid. A temporary failure of a source is
    /// not an error: requests retry it.
    #[boxed]
    pub async fn from_environment(
        region: Option<String>,
        endpoint_url: Option<String>,
    ) -> Result<Self, NoCredentials> {
        let files = ProfileFiles::read();
        let (found, credentials) = load(regions(region, endpoint_url.is_none())).await;
        check(credentials.provide_credentials().await.err())?;
        let region = found.region().map_or(DEFAULT_REGION, Region::as_ref);
        let (fips, dual_stack) = (found.use_fips(), found.use_dual_stack());
        Ok(Self {
            endpoint_url,
            fips: fips.unwrap_or_default(),
            dual_stack: dual_stack.unwrap_or_default(),
            ..Self::aws(region, Rereading::new(Region::new(region.to_owned()), files, credentials))
        })
    }
}

/// Returns the environment's settings, and its chain of sources for credentials.
pub(super) async fn load(region: impl ProvideRegion + 'static) -> (SdkConfig, SharedCredentialsProvider) {
    let loader = aws_config::defaults(BehaviorVersion::latest()).http_client(http_client());
    let found = loader.region(region).load().await;
    let credentials = found.credentials_provider().expect("the loader makes a chain of sources");
    (found, credentials)
}

/// Returns the chain of region providers. Instance metadata is not queried if keys are set in variables,
/// because such a process may run anywhere.
fn regions(given: Option<String>, on_aws: bool) -> RegionProviderChain {
    let variables = ["AWS_REGION", "AWS_DEFAULT_REGION"].map(|name| std::env::var(name).ok());
    let given = std::iter::once(given).chain(variables).flatten().find(|region| !region.is_empty());
    let mut regions = RegionProviderChain::first_try(given.map(Region::new));
    if on_aws {
        regions = regions.or_else(ProfileFileRegionProvider::new());
        if S3Credentials::from_env().is_none() {
            let config = ProviderConfig::without_region().with_http_client(http_client());
            regions = regions.or_else(ImdsRegionProvider::builder().configure(&config).build());
        }
    }
    regions.or_else(DEFAULT_REGION)
}

fn check(error: Option<CredentialsError>) -> Result<(), NoCredentials> {
    match error {
        None => Ok(()),
        Some(CredentialsError::CredentialsNotLoaded(_)) => {
            let sources = "tried environment variables, profile, web identity, container and instance";
            Err(NoCredentials(sources.to_owned()))
        }
        Some(error @ CredentialsError::InvalidConfiguration(_)) => Err(NoCredentials(root(&error))),
        Some(error) => {
            tracing::warn!(error = %DisplayErrorContext(&error), "cannot get S3 credentials; will retry");
            Ok(())
        }
    }
}

/// Each test runs the chain in a child process. Its variables name only the test's own files and endpoints,
/// and disable instance metadata.
#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::process::Command;

    use axum::Router;
    use axum::extract::Request;
    use axum::routing::any;
    use tempfile::TempDir;

    use super::*;
    use crate::testing::serve_router;

    /// Set in the child process.
    const PROBE: &str = "BRAID_TEST_ENVIRONMENT";

    /// `FILE:CONTENT`, which the child process writes after its start.
    const REWRITE: &str = "BRAID_TEST_REWRITE";

    /// Entry point of the child processes of the other tests.
    #[tokio::test]
    async fn probe() {
        let Ok(endpoint) = std::env::var(PROBE) else { return };
        let endpoint = Some(endpoint).filter(|url| !url.is_empty());
        let found = S3Config::from_environment(None, endpoint).await;
        if let Ok(rewrite) = std::env::var(REWRITE) {
            let (file, content) = rewrite.split_once(':').unwrap();
            std::fs::write(Path::new(&std::env::var("HOME").unwrap()).join(file), content).unwrap();
        }
        match found {
            Ok(found) => match found.credentials.provide_credentials().await {
                Ok(credentials) => println!("found {} in {}.", credentials.access_key_id(), found.region),
                Err(error) => println!("found nothing for now: {error}."),
            },
            Err(error) => println!("found {error}."),
        }
    }

    /// Returns the settings that a process with these variables finds, for AWS or for a custom endpoint.
    async fn found_for(endpoint: &str, home: &Path, variables: &[(&str, &str)]) -> String {
        let name = concat!(module_path!(), "::probe").split_once("::").unwrap().1;
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--exact", name, "--nocapture"]).env_clear().envs(variables.iter().copied());
        command.env(PROBE, endpoint).env("HOME", home).env("AWS_EC2_METADATA_DISABLED", "true");
        let output = tokio::task::spawn_blocking(move || command.output()).await.unwrap().unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();
        let line = printed.lines().find_map(|line| line.split_once("found "));
        line.unwrap_or_else(|| panic!("{printed}")).1.to_owned()
    }

    async fn found(home: &TempDir, variables: &[(&str, &str)]) -> String {
        found_for("", home.path(), variables).await
    }

    /// Creates a folder with these files, given by name.
    fn home(files: &[(&str, &str)]) -> TempDir {
        let home = tempfile::tempdir().unwrap();
        for (name, content) in files {
            let path = home.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, content).unwrap();
        }
        home
    }

    const KEYS: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "variable"), ("AWS_SECRET_ACCESS_KEY", "s")];

    const PROFILES: &str = "[default]\naws_access_key_id = default\naws_secret_access_key = s\nregion = eu-north-1\n\
        [profile other]\naws_access_key_id = other\naws_secret_access_key = s\nregion = eu-west-3\n";

    #[tokio::test]
    async fn keys_in_variables_come_before_a_profile() {
        let home = home(&[(".aws/config", PROFILES)]);
        assert_eq!(found(&home, &KEYS).await, "variable in eu-north-1.");
        assert_eq!(found(&home, &[]).await, "default in eu-north-1.");
        assert_eq!(found(&home, &[("AWS_PROFILE", "other")]).await, "other in eu-west-3.");
    }

    #[tokio::test]
    async fn the_region_of_a_variable_comes_first_and_another_endpoint_has_none_of_a_profile() {
        let home = home(&[(".aws/config", PROFILES)]);
        let variables = [("AWS_DEFAULT_REGION", "ap-south-1"), ("AWS_REGION", "")];
        assert_eq!(found(&home, &variables).await, "default in ap-south-1.");
        let endpoint = "http://127.0.0.1:1";
        assert_eq!(found_for(endpoint, home.path(), &KEYS).await, "variable in us-east-1.");
    }

    #[tokio::test]
    async fn a_profile_file_that_changes_is_read_again() {
        let keys = |id: &str| format!("[default]\naws_access_key_id = {id}\naws_secret_access_key = s\n");
        for (file, moved) in [(".aws/credentials", ""), (".aws/config", ""), ("keys", "~/keys")] {
            for (content, expected) in [(keys("new"), "new"), ("[defau".to_owned(), "old")] {
                let rewrite = format!("{file}:{content}");
                let mut variables = vec![(REWRITE, &*rewrite)];
                variables.extend((!moved.is_empty()).then_some(("AWS_SHARED_CREDENTIALS_FILE", moved)));
                let found = found(&home(&[(file, &keys("old"))]), &variables).await;
                assert_eq!(found, format!("{expected} in us-east-1."), "{rewrite}");
            }
        }
    }

    #[tokio::test]
    async fn a_process_without_credentials_is_told_so() {
        let found = found(&home(&[]), &[]).await;
        assert!(found.starts_with("no credentials found: "), "{found}");
    }

    /// As pod identity on EKS and tasks on ECS do.
    #[tokio::test]
    async fn a_container_asks_its_endpoint() {
        let home = home(&[("token", "of the pod")]);
        let answer = any(async |request: Request| {
            assert_eq!(request.headers()["authorization"], "of the pod");
            r#"{"AccessKeyId":"pod","SecretAccessKey":"s","Token":"t","Expiration":"2100-01-01T00:00:00Z"}"#
        });
        let server = serve_router(Router::new().route("/v1/credentials", answer)).await;
        let url = format!("{}/v1/credentials", server.url);
        let token = home.path().join("token").display().to_string();
        let variables = [
            ("AWS_CONTAINER_CREDENTIALS_FULL_URI", &*url),
            ("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", &token),
        ];
        assert_eq!(found(&home, &variables).await, "pod in us-east-1.");
    }

    /// As roles of service accounts on EKS do.
    #[tokio::test]
    async fn a_web_identity_is_exchanged_for_credentials() {
        let home = home(&[("token", "of-the-account")]);
        let answer = any(async |body: String| {
            assert!(body.contains("AssumeRoleWithWebIdentity") && body.contains("of-the-account"), "{body}");
            "<AssumeRoleWithWebIdentityResponse xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\">\
             <AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>role</AccessKeyId>\
             <SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>\
             <Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult>\
             </AssumeRoleWithWebIdentityResponse>"
        });
        let server = serve_router(Router::new().fallback_service(answer)).await;
        let token = home.path().join("token").display().to_string();
        let variables = [
            ("AWS_ENDPOINT_URL_STS", &*server.url),
            ("AWS_WEB_IDENTITY_TOKEN_FILE", &token),
            ("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/lake"),
            ("AWS_REGION", "eu-west-1"),
        ];
        assert_eq!(found(&home, &variables).await, "role in eu-west-1.");
    }

    mod long {
        use super::*;

        #[tokio::test]
        async fn a_source_that_fails_for_now_does_not_keep_a_server_from_starting() {
            let home = home(&[]);
            let broken = any(async || http::StatusCode::INTERNAL_SERVER_ERROR);
            let server = serve_router(Router::new().fallback_service(broken)).await;
            let found = found(&home, &[("AWS_CONTAINER_CREDENTIALS_FULL_URI", &server.url)]).await;
            assert!(found.starts_with("nothing for now"), "{found}");
        }
    }
}
