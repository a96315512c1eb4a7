//! The fields of a query or a form.

use std::collections::BTreeMap;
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

    /// Returns what a user typed into a field that must not be blank. `hint` says what belongs there.
    pub(crate) fn required(&self, key: &str, hint: &str) -> Result<String> {
        self.optional_text(key).ok_or_else(|| invalid(format!("a field is blank: enter {hint}")))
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

    /// Returns the metadata for a commit, which is typed as `key=value`, one pair on a line.
    pub(crate) fn metadata(&self) -> Result<BTreeMap<String, String>> {
        let mut metadata = BTreeMap::new();
        for line in self.get("metadata").lines().map(str::trim).filter(|line| !line.is_empty()) {
            let Some((key, value)) = line.split_once('=').filter(|(key, _)| !key.is_empty()) else {
                return Err(invalid(format!(
                    "write each line of the metadata as key=value, not as '{line}'"
                )));
            };
            let key = key.trim_end();
            if metadata.insert(key.to_owned(), value.trim_start().to_owned()).is_some() {
                return Err(invalid(format!("the metadata has the key '{key}' twice: remove one")));
            }
        }
        Ok(metadata)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_line_of_metadata_is_taken_or_refused() {
        let typed = |text: &str| Fields(vec![("metadata".to_owned(), text.to_owned())]).metadata();
        let pairs = [("a b", "1"), ("empty", ""), ("url", "x?y=z")]
            .map(|(key, value)| (key.to_owned(), value.to_owned()));
        assert_eq!(typed(" a b = 1 \r\n\r\nurl=x?y=z\nempty=").unwrap(), BTreeMap::from(pairs));
        for (text, words) in [("a: 1", "'a: 1'"), (" =1", "'=1'"), ("a=1\na =2", "'a' twice")] {
            assert!(typed(text).unwrap_err().message().contains(words), "{text}");
        }
    }
}
