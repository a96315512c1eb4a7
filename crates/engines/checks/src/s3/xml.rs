//! The documents of S3's protocol.

use percent_encoding::percent_decode_str;
use quick_xml::escape::escape;
use serde::Deserialize;
use serde::de::DeserializeOwned;

/// A page of `ListObjectsV2`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Listing {
    pub(crate) is_truncated: bool,
    #[serde(default)]
    pub(crate) next_continuation_token: String,
    #[serde(default)]
    pub(crate) contents: Vec<Object>,
    #[serde(default)]
    pub(crate) common_prefixes: Vec<CommonPrefix>,
    #[serde(default)]
    encoding_type: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Object {
    pub(crate) key: String,
    #[serde(default)]
    pub(crate) e_tag: String,
    pub(crate) size: u64,
    pub(crate) last_modified: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CommonPrefix {
    pub(crate) prefix: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Fault {
    pub(super) key: String,
    pub(super) code: String,
    pub(super) message: String,
}

/// The answer to `DeleteObjects`: the errors of single keys, or one of the whole request.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Deleted {
    error: Vec<Fault>,
    code: Option<String>,
    message: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Begun {
    pub(super) upload_id: String,
}

impl Listing {
    /// Decodes the keys, if the store has encoded them.
    pub(super) fn decoded(mut self) -> Self {
        if self.encoding_type == "url" {
            let keys = self.contents.iter_mut().map(|object| &mut object.key);
            for key in keys.chain(self.common_prefixes.iter_mut().map(|common| &mut common.prefix)) {
                *key = percent_decode_str(&key.replace('+', " ")).decode_utf8_lossy().into_owned();
            }
        }
        self
    }
}

impl Deleted {
    pub(super) fn first_fault(self) -> Option<Fault> {
        let of_all = self.code.map(|code| Fault { key: "*".to_owned(), code, message: self.message });
        of_all.or(self.error.into_iter().next())
    }
}

pub(super) fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, String> {
    quick_xml::de::from_str(String::from_utf8_lossy(body).trim_start())
        .map_err(|error| format!("the endpoint's answer is not one of S3: {error}"))
}

pub(super) fn deletion(objects: &[Object]) -> String {
    // A parser would turn a carriage return into a line feed.
    let element = |object: &Object| {
        format!("<Object><Key>{}</Key></Object>", escape(&object.key).replace('\r', "&#13;"))
    };
    format!("<Delete><Quiet>true</Quiet>{}</Delete>", String::from_iter(objects.iter().map(element)))
}

pub(super) fn completion(tags: &[String]) -> String {
    let parts = (1..).zip(tags).map(|(number, tag)| {
        format!("<Part><PartNumber>{number}</PartNumber><ETag>{}</ETag></Part>", escape(tag))
    });
    format!("<CompleteMultipartUpload>{}</CompleteMultipartUpload>", String::from_iter(parts))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_within_a_successful_answer_is_seen() {
        let code =
            |body: &str| parse::<Deleted>(body.as_bytes()).unwrap().first_fault().map(|fault| fault.code);
        let error = "<Error><Key>a</Key><Code>AccessDenied</Code></Error>";
        assert_eq!(code("<DeleteResult/>"), None);
        assert_eq!(code(error).unwrap(), "AccessDenied");
        assert_eq!(code(&format!("<DeleteResult>{error}</DeleteResult>")).unwrap(), "AccessDenied");
        assert!(parse::<Listing>(b"<html><body>Sign in</body></html>").is_err());
    }
}
