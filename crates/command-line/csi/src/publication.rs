//! What a pod asks for, read from the kubelet's request.
//!
//! Whoever writes a pod chooses its attributes and its secret. They can therefore name only a directory and credentials, and never
//! a server or a folder of the machine. Refusals appear in the pod's events, so they never quote a value of the secret.

use std::collections::BTreeMap;
use std::path::PathBuf;

use braid_cli::parse_mount_address;
use braid_client::Credentials;
use braid_types::{PathPrefix, RefExpression, RepositoryName};
use serde::Deserialize;
use tonic::Status;

use crate::proto::csi::{NodePublishVolumeRequest, VolumeCapability};

const URI: &str = "uri";
/// The keys that the kubelet adds begin with this.
const KUBELET_PREFIX: &str = "csi.storage.k8s.io/";
const POD_NAME: &str = "csi.storage.k8s.io/pod.name";
const POD_NAMESPACE: &str = "csi.storage.k8s.io/pod.namespace";
const SERVICE_ACCOUNT: &str = "csi.storage.k8s.io/serviceAccount.name";
/// A JSON object with a token for each audience. The CSIDriver decides whether it is in the context or among the secrets.
const TOKENS: &str = "csi.storage.k8s.io/serviceAccount.tokens";

const KEY_ID: &str = "BRAID_ACCESS_KEY_ID";
const KEY_SECRET: &str = "BRAID_SECRET_ACCESS_KEY";
const TOKEN: &str = "BRAID_TOKEN";
const ENDPOINT: &str = "BRAID_ENDPOINT";

type Fields = BTreeMap<String, String>;

/// A checked request to publish a volume.
#[derive(Debug)]
pub(crate) struct Publication {
    pub(crate) volume_id: String,
    pub(crate) target: PathBuf,
    /// The address as the pod has it, and its parts.
    pub(crate) uri: String,
    pub(crate) repository: RepositoryName,
    pub(crate) reference: RefExpression,
    pub(crate) directory: PathPrefix,
    /// `namespace/name`, for the log.
    pub(crate) pod: String,
    /// Whose credentials they are, for messages.
    pub(crate) signer: String,
    /// Unusable credentials are an error only for a volume that is not mounted yet.
    pub(crate) credentials: Result<Credentials, Status>,
}

#[derive(Deserialize)]
struct IssuedToken {
    token: String,
}

impl Publication {
    /// `audience` and `endpoints` are the driver's.
    pub(crate) fn parse(
        request: NodePublishVolumeRequest,
        audience: &str,
        endpoints: &[String],
    ) -> Result<Self, Status> {
        let NodePublishVolumeRequest {
            volume_id,
            target_path,
            volume_capability,
            mut secrets,
            volume_context,
        } = request;
        let target = parse_target(&volume_id, &target_path)?;
        check_capability(volume_capability)?;
        let uri = find_uri(&volume_context)?.to_owned();
        let (repository, reference, directory) = parse_mount_address(&uri).map_err(|error| {
            Status::invalid_argument(format!("cannot mount '{uri}': {}", error.message()))
        })?;
        let of_pod = |key| volume_context.get(key).map_or("?", String::as_str);
        let tokens = secrets.remove(TOKENS).or_else(|| volume_context.get(TOKENS).cloned());
        // A pod with a secret never falls back to its service account, which may have other rights.
        let (signer, credentials) = if secrets.is_empty() {
            let account =
                format!("the service account {}/{}", of_pod(POD_NAMESPACE), of_pod(SERVICE_ACCOUNT));
            (account, read_token(tokens.as_deref(), audience))
        } else {
            ("the credentials of nodePublishSecretRef".to_owned(), read_secret(&secrets, endpoints))
        };
        let pod = format!("{}/{}", of_pod(POD_NAMESPACE), of_pod(POD_NAME));
        Ok(Self { volume_id, target, uri, repository, reference, directory, pod, signer, credentials })
    }
}

pub(crate) fn parse_target(volume_id: &str, path: &str) -> Result<PathBuf, Status> {
    let target = PathBuf::from(path);
    if volume_id.is_empty() {
        return Err(Status::invalid_argument("the volume's id is missing"));
    }
    if !target.is_absolute() || target.file_name().is_none() {
        return Err(Status::invalid_argument(format!(
            "the target '{path}' is not the absolute path of a folder"
        )));
    }
    Ok(target.components().collect())
}

fn check_capability(capability: Option<VolumeCapability>) -> Result<(), Status> {
    let Some(mount) = capability.and_then(|capability| capability.mount) else {
        return Err(Status::invalid_argument(
            "the volume's capability must ask for a mount: Braid has no block devices",
        ));
    };
    if !mount.fs_type.is_empty() || mount.mount_flags.iter().any(|flag| flag != "ro") {
        return Err(Status::invalid_argument(
            "a volume of Braid takes no fsType and no mount options: leave them out",
        ));
    }
    Ok(())
}

fn find_uri(context: &Fields) -> Result<&str, Status> {
    let example = "volumeAttributes: {uri: \"braid://repository/ref/path\"}";
    if let Some(unknown) = context.keys().find(|key| *key != URI && !key.starts_with(KUBELET_PREFIX)) {
        let message = format!("the attribute '{unknown}' is unknown: a volume has only {example}");
        return Err(Status::invalid_argument(message));
    }
    let uri = context.get(URI).map(String::as_str);
    uri.ok_or_else(|| {
        Status::invalid_argument(format!("the volume names nothing to mount: give it {example}"))
    })
}

fn read_token(tokens: Option<&str>, audience: &str) -> Result<Credentials, Status> {
    let by_audience: Option<BTreeMap<String, IssuedToken>> =
        tokens.and_then(|text| serde_json::from_str(text).ok());
    let credentials = by_audience.and_then(|all| Credentials::token(&all.get(audience)?.token).ok());
    credentials.ok_or_else(|| {
        Status::unauthenticated(format!(
            "the volume has no credentials: give it a nodePublishSecretRef, or add the audience '{audience}' to the CSIDriver's tokenRequests"
        ))
    })
}

fn read_secret(secret: &Fields, endpoints: &[String]) -> Result<Credentials, Status> {
    let refuse =
        |reason: &str| Status::invalid_argument(format!("the secret of nodePublishSecretRef {reason}"));
    let needs = format!("it needs either {KEY_ID} and {KEY_SECRET}, or {TOKEN}");
    if let Some(unknown) =
        secret.keys().find(|key| ![KEY_ID, KEY_SECRET, TOKEN, ENDPOINT].contains(&key.as_str()))
    {
        return Err(refuse(&format!("has the unknown key '{unknown}': {needs}")));
    }
    // A secret that was made from a file often ends with a line break.
    let value = |key| secret.get(key).map(|value| value.trim());
    let own = endpoints.join(",");
    if value(ENDPOINT).is_some_and(|endpoint| endpoint.trim_end_matches('/') != own.trim_end_matches('/')) {
        return Err(refuse(&format!("has another {ENDPOINT} than the driver, which mounts only from {own}")));
    }
    match (value(KEY_ID), value(KEY_SECRET), value(TOKEN)) {
        (Some(id), Some(secret), None) => {
            Credentials::new(id, secret).map_err(|_| refuse(&format!("has an invalid {KEY_ID}")))
        }
        (None, None, Some(token)) => {
            Credentials::token(token).map_err(|_| refuse(&format!("has an invalid {TOKEN}")))
        }
        _ => Err(refuse(&format!("has no usable credentials: {needs}"))),
    }
}

#[cfg(test)]
mod tests {
    use tonic::Code;

    use super::*;
    use crate::proto::csi::MountVolume;

    const ADDRESS: (&str, &str) = (URI, "braid://photos/v1/2026");
    const ISSUED: (&str, &str) = (TOKENS, r#"{"braid": {"token": "ours"}, "vault": {"token": "theirs"}}"#);

    fn request(context: &[(&str, &str)], secrets: &[(&str, &str)]) -> NodePublishVolumeRequest {
        let fields = |pairs: &[(&str, &str)]| {
            pairs.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect()
        };
        NodePublishVolumeRequest {
            volume_id: "volume".to_owned(),
            target_path: "/pods/a//mount/".to_owned(),
            volume_capability: Some(VolumeCapability { mount: Some(MountVolume::default()) }),
            secrets: fields(secrets),
            volume_context: fields(context),
        }
    }

    fn parse(request: NodePublishVolumeRequest) -> Result<Publication, Status> {
        Publication::parse(request, "braid", &["https://braid:8001".to_owned()])
    }

    #[test]
    fn a_pod_signs_in_with_its_token_for_our_audience_unless_it_has_a_secret() {
        let by_account = parse(request(&[ADDRESS, ISSUED], &[])).unwrap();
        assert_eq!(
            (by_account.target.to_str(), by_account.directory.as_str()),
            (Some("/pods/a/mount"), "2026/")
        );
        assert_eq!(by_account.credentials.unwrap(), Credentials::token("ours").unwrap());
        let credentials = |secrets| parse(request(&[ADDRESS, ISSUED], secrets)).unwrap().credentials.unwrap();
        assert_eq!(
            credentials(&[(TOKENS, r#"{"braid": {"token": "newer"}}"#)]),
            Credentials::token("newer").unwrap()
        );
        assert_eq!(credentials(&[(TOKEN, "given\n")]), Credentials::token("given").unwrap());
        let key = [(KEY_ID, "id\n"), (KEY_SECRET, "secret\r\n"), (ENDPOINT, "https://braid:8001/")];
        assert_eq!(credentials(&key), Credentials::new("id", "secret").unwrap());
    }

    #[test]
    fn a_wrong_secret_is_refused_without_its_values_and_without_a_fallback() {
        for (secret, cause) in [
            (&[(KEY_ID, "hidden")][..], "no usable credentials"),
            (&[(KEY_ID, "hidden"), (KEY_SECRET, "hidden"), (TOKEN, "hidden")], "no usable credentials"),
            (&[(KEY_ID, "hidden:"), (KEY_SECRET, "hidden")], "an invalid BRAID_ACCESS_KEY_ID"),
            (&[(TOKEN, "hidden words")], "an invalid BRAID_TOKEN"),
            (&[(TOKEN, "hidden"), (ENDPOINT, "https://hidden")], "another BRAID_ENDPOINT"),
            (&[("password", "hidden")], "the unknown key 'password'"),
        ] {
            let refusal = parse(request(&[ADDRESS, ISSUED], secret)).unwrap().credentials.unwrap_err();
            assert!(refusal.message().contains(cause) && !refusal.message().contains("hidden"), "{refusal}");
        }
    }

    #[test]
    fn a_token_for_another_audience_is_not_used() {
        for context in [
            &[ADDRESS][..],
            &[ADDRESS, (TOKENS, r#"{"vault": {"token": "theirs"}}"#)],
            &[ADDRESS, (TOKENS, "{")],
        ] {
            assert_eq!(
                parse(request(context, &[])).unwrap().credentials.unwrap_err().code(),
                Code::Unauthenticated
            );
        }
    }

    #[test]
    fn what_the_driver_cannot_do_is_refused_by_its_cause() {
        let valid = || request(&[ADDRESS], &[]);
        let with_mount = |mount| NodePublishVolumeRequest {
            volume_capability: Some(VolumeCapability { mount }),
            ..valid()
        };
        for (wrong, cause) in [
            (request(&[], &[]), "names nothing to mount"),
            (request(&[ADDRESS, ("endpoint", "https://other")], &[]), "'endpoint' is unknown"),
            (request(&[(URI, "s3://photos/v1")], &[]), "looks like braid://"),
            (request(&[(URI, "braid://photos")], &[]), "the ref is missing"),
            (request(&[(URI, "braid://photos/main$/")], &[]), "uncommitted"),
            (NodePublishVolumeRequest { volume_id: String::new(), ..valid() }, "id is missing"),
            (NodePublishVolumeRequest { target_path: "mount".to_owned(), ..valid() }, "absolute"),
            (with_mount(None), "block devices"),
            (with_mount(Some(MountVolume { fs_type: "ext4".to_owned(), mount_flags: Vec::new() })), "fsType"),
            (
                with_mount(Some(MountVolume { fs_type: String::new(), mount_flags: vec!["rw".to_owned()] })),
                "mount options",
            ),
        ] {
            let refusal = parse(wrong).unwrap_err();
            assert!(
                refusal.code() == Code::InvalidArgument && refusal.message().contains(cause),
                "{refusal}"
            );
        }
    }
}
