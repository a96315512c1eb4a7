//! The fields of a query or a form.

use std::str::FromStr;

use braid_types::{Code, Error, PathPrefix, Result};
use percent_encoding::percent_decode_str;

#[derive(Debug, Default)]
pub(crate) struct Fields(pub(crate) Vec<(String, String)>);

/// Returns the error for a field that is filled in wrongly.
pub(crate) fn invalid(message: impl Into<String>) -> Error {
    Error::new(Code::InvalidArgument, "", message)
}

impl Fields {
    pub(crate) fn parse(encoded: &[u8]) -> Self {
        Self(form_urlencoded::parse(encoded).into_owned().collect())
    }

    pub(crate) fn all<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(known, _)| known == key).map(|(_, value)| value.as_str())
    }

    /// Returns a field as it was sent; empty if it is missing.
    pub(crate) fn get(&self, key: &str) -> &str {
        self.0.iter().find(|(known, _)| known == key).map_or("", |(_, value)| value)
    }

    pub(crate) fn has(&self, key: &str) -> bool {
        !self.get(key).is_empty()
    }

    /// Returns what a user typed, without the blanks around it and with plain line ends.
    pub(crate) fn text(&self, key: &str) -> String {
        self.get(key).trim().replace("\r\n", "\n")
    }

    pub(crate) fn optional_text(&self, key: &str) -> Option<String> {
        Some(self.text(key)).filter(|text| !text.is_empty())
    }

    pub(crate) fn parsed<T: FromStr<Err = Error>>(&self, key: &str) -> Result<T> {
        self.get(key).trim().parse()
    }

    pub(crate) fn optional<T: FromStr<Err = Error>>(&self, key: &str) -> Result<Option<T>> {
        self.optional_text(key).map(|text| text.parse()).transpose()
    }

    pub(crate) fn number<T: FromStr>(&self, key: &str) -> Result<Option<T>> {
        self.optional_text(key).map(|text| number(&text)).transpose()
    }

    pub(crate) fn prefix(&self, key: &str) -> Result<PathPrefix> {
        PathPrefix::new(self.get(key))
    }

    /// Returns the name after which a list goes on.
    pub(crate) fn after(&self) -> Result<Option<PathPrefix>> {
        Ok(Some(self.prefix("after")?).filter(|after| !after.is_empty()))
    }

    /// Returns the paths whose boxes are checked. Those of folders end in `/`, and none is empty.
    pub(crate) fn selection(&self) -> Result<Vec<String>> {
        let paths = self.all("item").map(decoded).collect::<Result<Vec<_>>>()?;
        if paths.is_empty() || paths.iter().any(String::is_empty) {
            return Err(invalid("nothing is selected: check the boxes of the objects or folders first"));
        }
        Ok(paths)
    }
}

pub(crate) fn number<T: FromStr>(text: &str) -> Result<T> {
    text.parse().map_err(|_| invalid(format!("'{text}' is not a whole number in the allowed range")))
}

/// Decodes a path from a form.
pub(crate) fn decoded(text: &str) -> Result<String> {
    Ok(percent_decode_str(text)
        .decode_utf8()
        .map_err(|_| invalid("a path in the form is not UTF-8"))?
        .into_owned())
}
