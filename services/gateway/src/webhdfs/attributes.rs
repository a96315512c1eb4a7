//! Owner, mode, times and extended attributes. The extended attribute `user.KEY` is Braid's attribute `KEY`.

use axum::response::IntoResponse;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_PAD_INDIFFERENT, URL_SAFE_NO_PAD};
use braid_metadata::{EditFile, FilesRequests, Service};
use braid_types::{AttributeEdit, Code, Error};
use serde_json::json;

use super::error::Exception;
use super::query::invalid;
use super::status::{ACCESSED, GROUP, MODE, MODIFIED, OWNER, PROPERTIES};
use super::{Answer, Call, json_response};

const NAMESPACE: &str = "user.";

/// Returns the key of the attribute with this name.
fn key_of(name: &str) -> Result<String, Error> {
    let key = name
        .split_at_checked(NAMESPACE.len())
        .filter(|(namespace, _)| namespace.eq_ignore_ascii_case(NAMESPACE));
    let key = key
        .map(|(_, key)| key)
        .filter(|key| !key.is_empty() && !key.starts_with(PROPERTIES) && !key.ends_with('*'));
    key.map(str::to_owned).ok_or_else(|| {
        invalid("xattr.name", name, "user.NAME, where NAME neither begins with 'hdfs.' nor ends in '*'")
    })
}

/// Reads a value in quotes, in hexadecimal after `0x`, in Base64 after `0s`, or as it is.
fn decode(value: &str) -> Result<String, Error> {
    let bytes = match value.split_at_checked(2) {
        Some(("0x" | "0X", digits)) => hex::decode(digits).ok(),
        Some(("0s" | "0S", digits)) => {
            STANDARD_PAD_INDIFFERENT.decode(digits).or_else(|_| URL_SAFE_NO_PAD.decode(digits)).ok()
        }
        _ => Some(value.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or(value).into()),
    };
    bytes
        .and_then(|bytes| String::from_utf8(bytes).ok())
        .ok_or_else(|| invalid("xattr.value", value, "text in UTF-8"))
}

impl Call {
    pub(super) async fn set_properties(&self, operation: &str) -> Answer {
        let time = |name| {
            let millis = self.query.parsed::<i64>(name, "milliseconds, or -1")?;
            Ok::<_, Error>(millis.filter(|millis| *millis != -1).map(|millis| millis.to_string()))
        };
        let text = |name| self.query.text(name).map(str::to_owned);
        let set = match operation {
            "SETPERMISSION" => vec![(MODE, Some(format!("{:o}", self.query.mode()?.unwrap_or(0o755))))],
            "SETOWNER" => vec![(OWNER, text("owner")), (GROUP, text("group"))],
            _ => vec![(MODIFIED, time("modificationtime")?), (ACCESSED, time("accesstime")?)],
        };
        let set = set.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))).collect();
        let edit = AttributeEdit { set, remove: Vec::new() };
        if edit.set.is_empty() && operation == "SETOWNER" {
            return Err(Error::new(Code::InvalidArgument, "owner", "give an owner or a group").into());
        }
        self.edit(edit, None).await
    }

    /// Sets an extended attribute, or else removes it.
    pub(super) async fn set_xattr(&self, is_set: bool) -> Answer {
        let (key, mut edit) = (key_of(self.query.required("xattr.name")?)?, AttributeEdit::default());
        if !is_set {
            edit.remove.push(key.clone());
            return self.edit(edit, Some((key, true))).await;
        }
        edit.set.insert(key.clone(), decode(self.query.text("xattr.value").unwrap_or_default())?);
        let exists = match self.query.flags("flag", &["CREATE", "REPLACE"])?[..] {
            [only] => Some(only == "REPLACE"),
            _ => None,
        };
        self.edit(edit, exists.map(|exists| (key, exists))).await
    }

    async fn edit(&self, edit: AttributeEdit, expects: Option<(String, bool)>) -> Answer {
        self.service
            .call(Service::edit_file, EditFile { at: self.location.on_branch()?, edit, expects })
            .await?;
        Ok(().into_response())
    }

    pub(super) async fn xattrs(&self, with_values: bool) -> Answer {
        let mut all = self.status().await?.attributes;
        all.retain(|key, _| !key.starts_with(PROPERTIES));
        if !with_values {
            let names: Vec<_> = all.keys().map(|key| [NAMESPACE, key].concat()).collect();
            return Ok(json_response(&json!({"XAttrNames": json!(names).to_string()})));
        }
        let wanted = self.query.all("xattr.name").map(key_of).collect::<Result<Vec<_>, _>>()?;
        if let Some(missing) = wanted.iter().find(|key| !all.contains_key(*key)) {
            return Err(Exception::io(format!("there is no attribute '{NAMESPACE}{missing}'")));
        }
        let encoding = self.query.flags("encoding", &["TEXT", "HEX", "BASE64"])?;
        let encode = |value: &str| match encoding[..] {
            ["HEX"] => format!("0x{}", hex::encode(value)),
            ["BASE64"] => format!("0s{}", STANDARD.encode(value)),
            _ => format!("\"{value}\""),
        };
        let chosen = all.iter().filter(|(key, _)| wanted.is_empty() || wanted.contains(key));
        let chosen: Vec<_> = chosen
            .map(|(key, value)| json!({"name": format!("{NAMESPACE}{key}"), "value": encode(value)}))
            .collect();
        Ok(json_response(&json!({"XAttrs": chosen})))
    }
}
