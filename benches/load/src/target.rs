//! The servers under test, as specified on the command line.

use std::str::FromStr;

/// The API used to call a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Api {
    /// Braid's gRPC API.
    Grpc,
    /// lakeFS's REST API.
    LakeFs,
    /// The S3 API.
    S3,
}

/// A server and its name in tables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) name: String,
    pub(crate) api: Api,
    pub(crate) tls: bool,
    /// Host and port; for gRPC, a comma-separated list.
    pub(crate) address: String,
    /// For S3: the bucket and an optional key prefix.
    pub(crate) place: Option<Place>,
}

/// A bucket and key prefix in an S3-compatible store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) bucket: String,
    /// Empty, or ends with a slash.
    pub(crate) prefix: String,
}

/// An error from parsing a target.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum InvalidTarget {
    #[error(
        "invalid target '{0}': expected grpc://HOST:PORT, lakefs+http://HOST:PORT or s3+http://HOST:PORT/BUCKET, optionally as NAME=URL; with TLS, grpcs://, lakefs+https:// or s3+https://"
    )]
    Scheme(String),
    #[error("'{0}' is not HOST:PORT")]
    Address(String),
    #[error("'{0}' has a path, which only S3 targets may have")]
    Path(String),
    #[error("'{0}' names no bucket: s3+http://HOST:PORT/BUCKET")]
    Bucket(String),
    #[error("the URL must not contain a key: use --key or environment variables")]
    Key,
    #[error("'{0}' is not a valid name: use letters, digits and '-'")]
    Name(String),
}

impl Api {
    const ALL: [Self; 3] = [Self::Grpc, Self::LakeFs, Self::S3];

    fn scheme(self, tls: bool) -> &'static str {
        match (self, tls) {
            (Self::Grpc, false) => "grpc://",
            (Self::Grpc, true) => "grpcs://",
            (Self::LakeFs, false) => "lakefs+http://",
            (Self::LakeFs, true) => "lakefs+https://",
            (Self::S3, false) => "s3+http://",
            (Self::S3, true) => "s3+https://",
        }
    }

    /// Returns the default name of a target.
    fn name(self) -> &'static str {
        match self {
            Self::Grpc => "braid",
            Self::LakeFs => "lakefs",
            Self::S3 => "s3",
        }
    }
}

impl Target {
    /// Returns the URL as it was given.
    pub(crate) fn url(&self) -> String {
        let place = self.place.as_ref().map(|Place { bucket, prefix }| format!("/{bucket}/{prefix}"));
        format!(
            "{}{}{}",
            self.api.scheme(self.tls),
            self.address,
            place.unwrap_or_default().trim_end_matches('/')
        )
    }
}

impl FromStr for Target {
    type Err = InvalidTarget;

    fn from_str(text: &str) -> Result<Self, InvalidTarget> {
        let (name, url) = match text.split_once('=') {
            Some((name, url)) if !name.contains("://") => (Some(name), url),
            _ => (None, text),
        };
        let mut schemes = Api::ALL.into_iter().flat_map(|api| [(api, false), (api, true)]);
        let found = schemes.find_map(|(api, tls)| Some((api, tls, url.strip_prefix(api.scheme(tls))?)));
        let (api, tls, rest) = found.ok_or_else(|| InvalidTarget::Scheme(url.to_owned()))?;
        let name = name.unwrap_or_else(|| api.name());
        if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-') {
            return Err(InvalidTarget::Name(name.to_owned()));
        }
        let (address, path) = rest.split_once('/').unwrap_or((rest, ""));
        check_address(api, address)?;
        let place = place(api, url, path)?;
        Ok(Self { name: name.to_owned(), api, tls, address: address.to_owned(), place })
    }
}

/// Returns whether a text has the form `HOST:PORT`.
pub(crate) fn is_address(text: &str) -> bool {
    text.rsplit_once(':')
        .is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok_and(|port| port > 0))
}

fn check_address(api: Api, address: &str) -> Result<(), InvalidTarget> {
    if address.contains('@') {
        return Err(InvalidTarget::Key);
    }
    let valid = match api {
        Api::Grpc => address.split(',').all(is_address),
        Api::LakeFs | Api::S3 => !address.contains(',') && is_address(address),
    };
    valid.then_some(()).ok_or_else(|| InvalidTarget::Address(address.to_owned()))
}

fn place(api: Api, url: &str, path: &str) -> Result<Option<Place>, InvalidTarget> {
    let path = path.trim_end_matches('/');
    match api {
        Api::S3 if path.is_empty() => Err(InvalidTarget::Bucket(url.to_owned())),
        Api::S3 => {
            let (bucket, prefix) = path.split_once('/').unwrap_or((path, ""));
            let prefix = if prefix.is_empty() { String::new() } else { format!("{prefix}/") };
            Ok(Some(Place { bucket: bucket.to_owned(), prefix }))
        }
        Api::Grpc | Api::LakeFs if path.is_empty() => Ok(None),
        Api::Grpc | Api::LakeFs => Err(InvalidTarget::Path(url.to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_name_api_and_address() {
        let target: Target = "grpc://127.0.0.1:8001".parse().unwrap();
        assert_eq!((target.name.as_str(), target.api), ("braid", Api::Grpc));
        assert_eq!(target.address, "127.0.0.1:8001");
        let target: Target = "rest-1=lakefs+http://[::1]:8000/".parse().unwrap();
        assert_eq!((target.name.as_str(), target.api), ("rest-1", Api::LakeFs));
        assert_eq!(target.url(), "lakefs+http://[::1]:8000");
        let target: Target = "s3+http://localhost:9000/lake/main/a".parse().unwrap();
        assert_eq!(target.place, Some(Place { bucket: "lake".into(), prefix: "main/a/".into() }));
        assert_eq!(target.url(), "s3+http://localhost:9000/lake/main/a");
    }

    #[test]
    fn each_api_has_a_scheme_with_tls() {
        for url in ["grpcs://a:1,b:2", "lakefs+https://a:1", "s3+https://a:1/lake"] {
            let target: Target = url.parse().unwrap();
            assert_eq!((target.tls, target.url().as_str()), (true, url));
        }
    }

    #[test]
    fn nodes_of_one_service_are_one_target() {
        let target: Target = "grpc://a:1,b:2".parse().unwrap();
        assert_eq!(target.address, "a:1,b:2");
        assert_eq!("lakefs+http://a:1,b:2".parse::<Target>(), Err(InvalidTarget::Address("a:1,b:2".into())));
    }

    #[test]
    fn what_is_no_target_is_refused_with_the_reason() {
        let refused = |text: &str| text.parse::<Target>().unwrap_err();
        for text in ["", "127.0.0.1:8001", "http://a:1", "ftp://a:1", "a=b"] {
            assert!(matches!(refused(text), InvalidTarget::Scheme(_)), "{text}");
        }
        for address in ["", "a", "a:", ":1", "a:0", "a:99999", "a:b", "a:1,"] {
            assert_eq!(refused(&format!("grpc://{address}")), InvalidTarget::Address(address.into()));
        }
        assert!(matches!(refused("grpc://a:1/lake"), InvalidTarget::Path(_)));
        assert!(matches!(refused("s3+http://a:1/"), InvalidTarget::Bucket(_)));
        assert_eq!(refused("lakefs+http://id:secret@a:1"), InvalidTarget::Key);
        assert_eq!(refused("a b=grpc://a:1"), InvalidTarget::Name("a b".into()));
        assert_eq!(refused("=grpc://a:1"), InvalidTarget::Name(String::new()));
    }
}
