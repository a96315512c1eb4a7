//! The columns by which a merge matches the rows of files.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use serde_json::{Value, json};

use crate::{Code, Error, PathPattern, ROW_KEYS_KEY, Result};

/// The key columns of the files that match a pattern.
///
/// As text it is `PATTERN=column1,column2`. The last `=` ends the pattern, and `\` takes the character after it literally.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RowKey {
    /// The files.
    pub paths: PathPattern,
    /// The names of the columns that together identify a row.
    pub columns: Vec<String>,
}

/// The keys of a request or of a repository. If several match a path, the last one counts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RowKeys(Vec<RowKey>);

impl RowKey {
    /// Creates a key.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] if there is no column, or a name is empty or repeated.
    pub fn new(paths: PathPattern, columns: Vec<String>) -> Result<Self> {
        let names: BTreeSet<_> = columns.iter().filter(|name| !name.is_empty()).collect();
        if names.is_empty() || names.len() < columns.len() {
            let message = format!("the key of '{paths}' must name at least one column, and each only once");
            return Err(Error::new(Code::InvalidArgument, paths.as_str(), message));
        }
        Ok(Self { paths, columns })
    }
}

impl FromStr for RowKey {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let malformed = || {
            let message = format!("'{text}' is not a key: write PATTERN=COLUMNS, as in 'labels/*.csv=id'");
            Error::new(Code::InvalidArgument, text, message)
        };
        let (mut pattern_end, mut columns) = (None, Vec::new());
        let (mut characters, mut name) = (text.char_indices(), String::new());
        while let Some((at, character)) = characters.next() {
            match character {
                '=' => (pattern_end, columns, name) = (Some(at), Vec::new(), String::new()),
                ',' => columns.push(std::mem::take(&mut name)),
                '\\' => name.push(characters.next().ok_or_else(malformed)?.1),
                _ => name.push(character),
            }
        }
        columns.push(name);
        let pattern_end = pattern_end.filter(|end| *end > 0).ok_or_else(malformed)?;
        Self::new(PathPattern::new(&text[..pattern_end])?, columns)
    }
}

impl fmt::Display for RowKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let escape = |name: &String| name.replace('\\', r"\\").replace(',', r"\,").replace('=', r"\=");
        write!(f, "{}={}", self.paths, self.columns.iter().map(escape).collect::<Vec<_>>().join(","))
    }
}

impl RowKeys {
    /// Reads the keys in the metadata of a merge or of a repository. There are none without [`ROW_KEYS_KEY`].
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] if the value is malformed.
    pub fn from_metadata(metadata: &BTreeMap<String, String>) -> Result<Self> {
        let Some(value) = metadata.get(ROW_KEYS_KEY) else { return Ok(Self::default()) };
        let entries = serde_json::from_str::<Vec<Value>>(value).ok();
        let Some(keys) = entries.and_then(|entries| entries.iter().map(read_key).collect::<Option<Vec<_>>>())
        else {
            let example = r#"[{"paths": "labels/*.csv", "columns": ["id"]}]"#;
            let message = format!("'{ROW_KEYS_KEY}' must be a JSON list such as {example}");
            return Err(Error::new(Code::InvalidArgument, ROW_KEYS_KEY, message));
        };
        keys.into_iter().map(|(paths, columns)| RowKey::new(PathPattern::new(paths)?, columns)).collect()
    }

    /// Returns the value of [`ROW_KEYS_KEY`].
    pub fn to_value(&self) -> String {
        let write_key = |key: &RowKey| json!({"paths": key.paths.as_str(), "columns": key.columns});
        Value::Array(self.0.iter().map(write_key).collect()).to_string()
    }

    /// Adds the keys behind those that the metadata of a merge already has.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] if those are malformed.
    pub fn append_to(self, metadata: &mut BTreeMap<String, String>) -> Result<()> {
        if !self.is_empty() {
            let all: Self = Self::from_metadata(metadata)?.0.into_iter().chain(self.0).collect();
            metadata.insert(ROW_KEYS_KEY.to_owned(), all.to_value());
        }
        Ok(())
    }

    /// Returns the key columns of a file, if a pattern matches its path.
    pub fn columns_of(&self, path: &str) -> Option<&[String]> {
        self.0.iter().rev().find(|key| key.paths.matches(path)).map(|key| key.columns.as_slice())
    }

    /// Returns whether there is no key.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the keys in order.
    pub fn iter(&self) -> impl Iterator<Item = &RowKey> {
        self.0.iter()
    }
}

impl FromIterator<RowKey> for RowKeys {
    fn from_iter<I: IntoIterator<Item = RowKey>>(keys: I) -> Self {
        Self(keys.into_iter().collect())
    }
}

/// Returns the pattern and the columns of an entry. One with another field is refused, because that would be ignored.
fn read_key(entry: &Value) -> Option<(String, Vec<String>)> {
    let fields = entry.as_object().filter(|fields| fields.len() == 2)?;
    let columns = fields.get("columns")?.as_array()?.iter().map(|name| name.as_str().map(str::to_owned));
    Some((fields.get("paths")?.as_str()?.to_owned(), columns.collect::<Option<_>>()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_keys(value: &str) -> Result<RowKeys> {
        RowKeys::from_metadata(&BTreeMap::from([(ROW_KEYS_KEY.to_owned(), value.to_owned())]))
    }

    #[test]
    fn a_key_is_written_as_it_is_read() {
        for (text, pattern, columns) in [
            ("labels/*.csv=id", "labels/*.csv", vec!["id"]),
            ("year=2024/a,b.csv=shop,item no", "year=2024/a,b.csv", vec!["shop", "item no"]),
            (r"a\*.csv=x\,y,p\=q,\\", r"a\*.csv", vec!["x,y", "p=q", r"\"]),
        ] {
            let key: RowKey = text.parse().unwrap();
            assert_eq!(key.paths.as_str(), pattern);
            assert_eq!(key.columns, columns);
            assert_eq!(key.to_string(), text);
            let keys = RowKeys::from_iter([key]);
            assert_eq!(read_keys(&keys.to_value()).unwrap(), keys);
        }
    }

    #[test]
    fn a_malformed_key_is_refused() {
        for text in ["", "id", "=id", "a.csv=", "a.csv=id,", "a.csv=id,id", r"a.csv=id\"] {
            assert_eq!(text.parse::<RowKey>().unwrap_err().code(), Code::InvalidArgument, "{text}");
        }
        for value in [
            "",
            r#"{"paths": "a", "columns": ["id"]}"#,
            r#"[{"paths": "a"}]"#,
            r#"[{"paths": "", "columns": ["id"]}]"#,
            r#"[{"paths": "a", "columns": []}]"#,
            r#"[{"paths": "a", "columns": [1]}]"#,
            r#"[{"paths": "a", "columns": ["id"], "header": false}]"#,
        ] {
            assert_eq!(read_keys(value).unwrap_err().code(), Code::InvalidArgument, "{value}");
        }
    }

    #[test]
    fn keys_are_added_behind_those_of_the_metadata() {
        let key = |text: &str| RowKeys::from_iter([text.parse::<RowKey>().unwrap()]);
        let mut metadata = BTreeMap::new();
        RowKeys::default().append_to(&mut metadata).unwrap();
        assert!(metadata.is_empty());
        key("*=id").append_to(&mut metadata).unwrap();
        key("b=x").append_to(&mut metadata).unwrap();
        let all = RowKeys::from_metadata(&metadata).unwrap();
        assert_eq!(Vec::from_iter(all.iter().map(ToString::to_string)), ["*=id", "b=x"]);
    }

    #[test]
    fn the_last_key_that_matches_counts() {
        let keys: RowKeys = ["*.csv=id", "b.csv=x,y"].iter().map(|text| text.parse().unwrap()).collect();
        assert_eq!(keys.columns_of("a.csv").unwrap(), ["id"]);
        assert_eq!(keys.columns_of("b.csv").unwrap(), ["x", "y"]);
        assert_eq!(keys.columns_of("c/a.csv"), None);
        assert!(RowKeys::from_metadata(&BTreeMap::new()).unwrap().is_empty());
    }
}
