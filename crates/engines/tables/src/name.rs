//! Names of namespaces and tables, and the paths of their entries.

use std::fmt;
use std::str::FromStr;

use braid_types::{Error, ObjectPath, Result};
use percent_encoding::percent_decode_str;

use crate::error::invalid;

/// The directory of the catalog's entries.
pub const ENTRIES: &str = "_tables/";

/// A namespace of the catalog. The default one is the root, which holds only namespaces.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Namespace {
    levels: Vec<String>,
    path: ObjectPath,
}

/// The name of a table or a view.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TableName {
    namespace: Namespace,
    name: String,
    path: ObjectPath,
}

/// Returns a name as a part of a path.
fn encode(name: &str) -> Result<String> {
    if name.is_empty() || name.contains(char::is_control) {
        return Err(invalid(format_args!("the name {name:?} is empty or has a control character")));
    }
    Ok(match name {
        "." | ".." => name.replace('.', "%2E"),
        _ => name.replace('%', "%25").replace('/', "%2F"),
    })
}

fn decode(part: &str) -> Option<String> {
    let name = percent_decode_str(part).decode_utf8().ok()?;
    (encode(&name).ok()? == part).then(|| name.into_owned())
}

impl Namespace {
    /// Creates a namespace from its levels, the outermost first.
    pub fn new(levels: Vec<String>) -> Result<Self> {
        let mut path = ENTRIES.to_owned();
        for level in &levels {
            path = path + &encode(level)? + "/";
        }
        Ok(Self { levels, path: ObjectPath::new(path)? })
    }

    /// Returns the namespace with this directory.
    pub fn of_path(path: &str) -> Option<Self> {
        let parts = path.strip_prefix(ENTRIES)?.strip_suffix('/')?.split('/');
        Self::new(parts.map(decode).collect::<Option<_>>()?).ok()
    }

    /// Returns its levels.
    pub fn levels(&self) -> &[String] {
        &self.levels
    }

    /// Returns its directory, which is also the path of the entry with its properties.
    pub fn path(&self) -> &ObjectPath {
        &self.path
    }
}

impl Default for Namespace {
    fn default() -> Self {
        Self::new(Vec::new()).expect("the directory is a valid path")
    }
}

impl TableName {
    /// Creates a name.
    pub fn new(namespace: Namespace, name: String) -> Result<Self> {
        if namespace.levels.is_empty() {
            return Err(invalid(format_args!("'{name}' needs a namespace, as in 'sales.{name}'")));
        }
        let path = ObjectPath::new(format!("{}{}", namespace.path, encode(&name)?))?;
        Ok(Self { namespace, name, path })
    }

    /// Returns the name whose entry has this path.
    pub fn of_path(path: &str) -> Option<Self> {
        let (directory, name) = path.split_at(path.rfind('/')? + 1);
        Self::new(Namespace::of_path(directory)?, decode(name)?).ok()
    }

    /// Returns its namespace.
    pub fn namespace(&self) -> &Namespace {
        &self.namespace
    }

    /// Returns the name within the namespace.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the path of its entry.
    pub fn path(&self) -> &ObjectPath {
        &self.path
    }
}

/// Parses levels that are joined by dots, or a directory.
impl FromStr for Namespace {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        Self::of_path(text).map_or_else(|| Self::new(text.split('.').map(str::to_owned).collect()), Ok)
    }
}

/// Parses `NAMESPACE.NAME`, or the path of an entry.
impl FromStr for TableName {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        match (Self::of_path(text), text.rsplit_once('.')) {
            (Some(name), _) => Ok(name),
            (None, Some((namespace, name))) => Self::new(namespace.parse()?, name.to_owned()),
            (None, None) => Self::new(Namespace::default(), text.to_owned()),
        }
    }
}

impl fmt::Display for Namespace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.levels.join("."))
    }
}

impl fmt::Display for TableName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.namespace, self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn a_name_is_read_from_its_path(levels in proptest::collection::vec("[a/%.2FE é]{1,4}", 1..3), name in "[a/%.2F]{1,4}") {
            let name = TableName::new(Namespace::new(levels.clone()).unwrap(), name).unwrap();
            assert_eq!(name.path().as_str().split('/').count(), levels.len() + 2);
            assert!(!name.path().as_str().split('/').any(|part| part == "." || part == ".."));
            assert_eq!(TableName::of_path(name.path().as_str()), Some(name));
        }
    }

    #[test]
    fn other_paths_and_empty_names_are_no_tables() {
        for path in ["_tables/t", "_tables/a/", "_tables//t", "_tables/a/%41", "tables/a/t"] {
            assert_eq!(TableName::of_path(path), None, "{path}");
        }
        assert!(["t", "a..t", "a.", "a.\n"].iter().all(|text| text.parse::<TableName>().is_err()));
        assert_eq!("_tables/a/b.c".parse::<TableName>().unwrap().name(), "b.c");
    }
}
