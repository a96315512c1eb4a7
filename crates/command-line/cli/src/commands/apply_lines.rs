//! Input of `apply`: one JSON object per line.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::str::FromStr;

use braid_client::{Copy, EditAttributes, ObjectMetadata, QueryCondition, Removal, Rule};
use braid_types::limits::TRANSACTION_OPERATIONS;
use braid_types::{AttributeEdit, ObjectPath, check_downloadable};
use serde::Deserialize;

use crate::address::{AddressError, BranchObjectAddress, ObjectAddress};
use crate::arguments::not_blank;
use crate::commands::source::parse_objects;
use crate::failure::Failure;

/// The operation of one line.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Line {
    /// Uploads a file as an object.
    Put(Put),
    /// Deletes an object.
    Delete(BranchObjectAddress, Removal),
    /// Copies an object.
    Copy(BranchObjectAddress, Copy),
    /// A condition that must hold.
    Check(BranchObjectAddress, Rule),
    /// A query that must match.
    Match(QueryCondition),
    /// A change of attributes.
    Attr(BranchObjectAddress, EditAttributes),
}

/// A file to upload.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Put {
    pub(super) address: BranchObjectAddress,
    pub(super) file: PathBuf,
    pub(super) content_type: String,
    pub(super) metadata: BTreeMap<String, String>,
    pub(super) if_absent: bool,
    pub(super) if_etag: Option<String>,
    pub(super) if_generation: Option<u64>,
}

impl Line {
    /// Returns the operation's name in the input.
    pub(super) fn op(&self) -> &'static str {
        match self {
            Self::Put(_) => "put",
            Self::Delete(..) => "delete",
            Self::Copy(..) => "copy",
            Self::Attr(..) => "attr",
            Self::Check(..) | Self::Match(_) => "check",
        }
    }
}

/// JSON form of a line.
#[derive(Deserialize)]
#[serde(tag = "op", rename_all = "lowercase", deny_unknown_fields)]
enum Written {
    Put {
        address: String,
        file: PathBuf,
        #[serde(default)]
        content_type: String,
        #[serde(default)]
        metadata: BTreeMap<String, String>,
        #[serde(default)]
        if_absent: bool,
        if_etag: Option<String>,
        if_generation: Option<Generation>,
    },
    Delete {
        address: String,
        if_etag: Option<String>,
        if_generation: Option<Generation>,
    },
    Copy {
        from: String,
        address: String,
        metadata: Option<BTreeMap<String, String>>,
        #[serde(default)]
        if_absent: bool,
        if_etag: Option<String>,
        if_generation: Option<Generation>,
    },
    Attr {
        address: String,
        #[serde(default)]
        set: BTreeMap<String, String>,
        #[serde(default)]
        remove: Vec<String>,
        if_matches: Option<String>,
    },
    Check {
        address: String,
        if_matches: Option<String>,
        #[serde(default)]
        if_absent: bool,
        if_etag: Option<String>,
        if_generation: Option<Generation>,
    },
}

/// A generation as `stat` prints it, or as a number.
#[derive(Deserialize)]
#[serde(untagged, expecting = "a generation must be a number or a string of digits")]
enum Generation {
    Number(u64),
    #[serde(deserialize_with = "digits")]
    Digits(u64),
}

fn digits<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
}

impl Generation {
    fn number(self) -> u64 {
        match self {
            Self::Number(number) | Self::Digits(number) => number,
        }
    }
}

/// Parses the JSON objects in `text` into operations.
///
/// # Errors
/// Names the first invalid line by its number.
pub(super) fn parse(text: &str) -> Result<Vec<Line>, Failure> {
    let lines = parse_objects(text, read)?;
    let operations = lines.iter().filter(|line| line.op() != "check").count();
    if operations == 0 || operations > TRANSACTION_OPERATIONS {
        let message =
            format!("expected 1 to {TRANSACTION_OPERATIONS} puts, deletes and copies, found {operations}");
        return Err(Failure::Usage(message));
    }
    Ok(lines)
}

fn read(line: Written) -> Result<Line, String> {
    match line {
        Written::Put { address, file, content_type, metadata, if_absent, if_etag, if_generation } => {
            let if_generation = if_generation.map(Generation::number);
            one_at_most("put", if_absent, if_etag.as_deref(), if_generation)?;
            let address = written(&address)?;
            Ok(Line::Put(Put { address, file, content_type, metadata, if_absent, if_etag, if_generation }))
        }
        Written::Delete { address, if_etag, if_generation } => {
            let address: BranchObjectAddress = parsed(&address)?;
            let if_generation = if_generation.map(Generation::number);
            one_at_most("delete", false, if_etag.as_deref(), if_generation)?;
            let path = address.path.clone();
            Ok(Line::Delete(address, Removal { path, if_etag, if_generation }))
        }
        Written::Copy { from, address, metadata, if_absent, if_etag, if_generation } => {
            let if_generation = if_generation.map(Generation::number);
            one_at_most("copy", if_absent, if_etag.as_deref(), if_generation)?;
            let (source, address) = (parsed::<ObjectAddress>(&from)?, written(&address)?);
            if source.repository != address.repository {
                return Err(format!("'{from}' and '{address}' are in different repositories"));
            }
            if address.path.as_str().ends_with('/') && !source.path.as_str().ends_with('/') {
                return Err(format!("'{address}' names a directory: give the copy's whole path"));
            }
            let copy = Copy {
                reference: Some(source.reference),
                source: source.path,
                path: address.path.clone(),
                metadata: metadata.map(|entries| ObjectMetadata { entries }),
                if_absent,
                if_etag,
                if_generation,
            };
            Ok(Line::Copy(address, copy))
        }
        Written::Attr { address, set, remove, if_matches } => {
            refuse_blank("if_matches", if_matches.as_deref())?;
            let address: BranchObjectAddress = parsed(&address)?;
            let BranchObjectAddress { repository, reference: branch, path } = address.clone();
            Ok(Line::Attr(
                address,
                EditAttributes { repository, branch, path, edit: AttributeEdit { set, remove }, if_matches },
            ))
        }
        Written::Check {
            address,
            if_matches: Some(query),
            if_absent: false,
            if_etag: None,
            if_generation: None,
        } => {
            refuse_blank("if_matches", Some(&query))?;
            let BranchObjectAddress { repository, reference: branch, path } = parsed(&address)?;
            Ok(Line::Match(QueryCondition { repository, branch, path, query }))
        }
        Written::Check { if_matches: Some(_), .. } => {
            Err("a check with `if_matches` cannot have another condition".to_owned())
        }
        Written::Check { address, if_absent, if_etag, if_generation, if_matches: None } => {
            refuse_blank("if_etag", if_etag.as_deref())?;
            let rule = match (if_absent, if_etag, if_generation) {
                (true, None, None) => Rule::Absent,
                (false, Some(etag), None) => Rule::Etag(etag),
                (false, None, Some(generation)) => Rule::Generation(generation.number()),
                _ => {
                    return Err(
                        "a check needs `if_absent`, `if_etag`, `if_generation` or `if_matches`".to_owned()
                    );
                }
            };
            Ok(Line::Check(parsed(&address)?, rule))
        }
    }
}

/// A request cannot tell an empty condition from none, so it would always hold.
fn refuse_blank(key: &str, condition: Option<&str>) -> Result<(), String> {
    condition.map(not_blank).transpose().map(drop).map_err(|reason| format!("`{key}`: {reason}"))
}

fn one_at_most(
    what: &str,
    if_absent: bool,
    if_etag: Option<&str>,
    if_generation: Option<u64>,
) -> Result<(), String> {
    refuse_blank("if_etag", if_etag)?;
    let given = [if_absent, if_etag.is_some(), if_generation.is_some()];
    match given.iter().filter(|given| **given).count() {
        0 | 1 => Ok(()),
        _ => Err(format!("a {what} can have only one of `if_absent`, `if_etag` and `if_generation`")),
    }
}

/// Parses an address to write to, for which the lower limit on path length applies.
fn written(address: &str) -> Result<BranchObjectAddress, String> {
    let address: BranchObjectAddress = parsed(address)?;
    let path = address.path.as_str();
    ObjectPath::new(path).and_then(|_| check_downloadable(path)).map_err(|error| error.to_string())?;
    Ok(address)
}

fn parsed<A: FromStr<Err = AddressError>>(address: &str) -> Result<A, String> {
    address.parse().map_err(|error| format!("'{address}': {error}"))
}

#[cfg(test)]
mod tests {
    use braid_types::RefExpression;

    use super::*;

    fn refusal(text: &str) -> String {
        parse(text).unwrap_err().to_string()
    }

    #[test]
    fn lines_say_what_to_do() {
        let text = r#"
            {"op": "check", "address": "braid://lake/main/c", "if_etag": "e"}

            {"op": "put", "address": "braid://lake/main/a", "file": "x", "metadata": {"k": "v"}, "if_absent": true}
            {"op": "delete", "address": "braid://lake/other/b", "if_etag": "f"}
            {"op": "delete", "address": "braid://lake/other/b", "if_generation": 18446744073709551615}
            {"op": "copy", "from": "braid://lake/v1~2/a", "address": "braid://lake/main/d", "metadata": {}, "if_generation": "0"}
            {"op": "check", "address": "braid://lake/main/c", "if_generation": "18446744073709551615"}"#;
        let at = |address: &str| address.parse::<BranchObjectAddress>().unwrap();
        let put = Put {
            address: at("braid://lake/main/a"),
            file: "x".into(),
            content_type: String::new(),
            metadata: [("k".to_owned(), "v".to_owned())].into(),
            if_absent: true,
            if_etag: None,
            if_generation: None,
        };
        let removal = |if_etag: Option<&str>, if_generation| {
            let path = ObjectPath::new("b").unwrap();
            Removal { path, if_etag: if_etag.map(str::to_owned), if_generation }
        };
        let copy = Copy {
            reference: Some(RefExpression::parse("v1~2").unwrap()),
            source: ObjectPath::new("a").unwrap(),
            path: ObjectPath::new("d").unwrap(),
            metadata: Some(ObjectMetadata::default()),
            if_absent: false,
            if_etag: None,
            if_generation: Some(0),
        };
        let expected = [
            Line::Check(at("braid://lake/main/c"), Rule::Etag("e".to_owned())),
            Line::Put(put),
            Line::Delete(at("braid://lake/other/b"), removal(Some("f"), None)),
            Line::Delete(at("braid://lake/other/b"), removal(None, Some(u64::MAX))),
            Line::Copy(at("braid://lake/main/d"), copy),
            Line::Check(at("braid://lake/main/c"), Rule::Generation(u64::MAX)),
        ];
        assert_eq!(parse(text).unwrap(), expected);
    }

    #[test]
    fn a_line_that_makes_no_sense_is_named() {
        let good = r#"{"op": "delete", "address": "braid://lake/main/a"}"#;
        for (bad, named) in [
            ("{", "line 2: the JSON object is incomplete"),
            (r#"{"op": "move", "address": "braid://lake/main/a"}"#, "line 2: unknown variant `move`"),
            (r#"{"op": "delete", "address": "braid://lake/main/a", "if": 1}"#, "line 2: unknown field `if`"),
            (r#"{"op": "delete", "address": "lake/main/a"}"#, "line 2: 'lake/main/a': an address looks like"),
            (r#"{"op": "delete", "address": "braid://lake/main"}"#, "the path is missing"),
            (r#"{"op": "check", "address": "braid://lake/main/a"}"#, "a check needs"),
            (
                r#"{"op": "put", "address": "braid://l-1/m/a", "file": "x", "if_absent": true, "if_etag": "e"}"#,
                "only one of",
            ),
            (
                r#"{"op": "delete", "address": "braid://l-1/m/a", "if_generation": 1, "if_etag": "e"}"#,
                "only one of",
            ),
            (
                r#"{"op": "check", "address": "braid://l-1/m/a", "if_generation": -1}"#,
                "a number or a string of digits",
            ),
            (
                r#"{"op": "check", "address": "braid://l-1/m/a", "if_generation": "x"}"#,
                "a number or a string of digits",
            ),
            (
                r#"{"op": "copy", "from": "braid://pond/main/a", "address": "braid://lake/main/a"}"#,
                "different repositories",
            ),
            (r#"{"op": "copy", "address": "braid://lake/main/a"}"#, "missing field `from`"),
        ] {
            let said = refusal(&format!("{good}\n{bad}"));
            assert!(said.contains(named), "{named}: {said}");
        }
        assert!(refusal("").contains("1 to 10000 puts, deletes and copies, found 0"));
        assert!(refusal(&format!("{good}\n").repeat(10_001)).contains("found 10001"));
    }
}
