//! A document of required checks, taken apart so that single checks can be added and removed.
//!
//! A check keeps its lines and its comments if those lines alone say the same. Otherwise, as in a JSON document or with an alias of
//! another check's value, it is written anew on one line.

use serde_json::Value;

use crate::yaml::{self, Fields, Node};

/// The checks of a document, as text. They need not be valid.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CheckListing {
    /// The comments above the key `checks`.
    heading: String,
    /// The checks, in their order.
    pub checks: Vec<ListedCheck>,
}

/// One check of a [`CheckListing`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedCheck {
    /// Its name.
    pub name: String,
    /// It as an item of a list, not indented, with a final newline.
    text: String,
}

impl CheckListing {
    /// Takes a document apart.
    pub fn parse(document: &str) -> Result<Self, String> {
        let mut fields = Fields::of(yaml::parse(document.as_bytes())?, "it")?;
        let nodes = fields.list("checks");
        fields.end().map_err(|error| format!("{error}: it has only 'checks'"))?;
        let mut items = items(document).into_iter();
        let checks =
            nodes.iter().map(|node| ListedCheck::new(node, items.next())).collect::<Result<_, _>>()?;
        let heading = document.lines().take_while(|line| is_remark(line));
        Ok(Self { heading: heading.flat_map(|line| [line, "\n"]).collect(), checks })
    }

    /// Returns the document with these checks in place of its own; an empty one if there are none.
    pub fn with(&self, checks: &[ListedCheck]) -> String {
        if checks.is_empty() {
            return String::new();
        }
        let lines = checks.iter().flat_map(|check| check.text.lines());
        let list: String =
            lines.flat_map(|line| [if line.is_empty() { "" } else { "  " }, line, "\n"]).collect();
        format!("{}checks:\n{list}", self.heading)
    }
}

impl ListedCheck {
    fn new(node: &Node, item: Option<String>) -> Result<Self, String> {
        let name = node.get("name").ok_or("a check has no 'name'")?.clone().into_text("name")?;
        let meaning = one_line(node);
        let means_the_same = |item: &String| {
            yaml::parse(item.as_bytes()).is_ok_and(|list| one_line(&list) == format!("[{meaning}]"))
        };
        Ok(Self { name, text: item.filter(means_the_same).unwrap_or_else(|| format!("- {meaning}\n")) })
    }
}

fn is_remark(line: &str) -> bool {
    line.trim().is_empty() || line.trim_start().starts_with('#')
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

/// Returns the lines of each item of the document's first list with dashes. The comments above an item belong to it.
fn items(document: &str) -> Vec<String> {
    let has_dash = |line: &str| line.split_whitespace().next() == Some("-");
    let Some(depth) = document.lines().find(|line| has_dash(line)).map(indentation) else {
        return Vec::new();
    };
    let mut items: Vec<String> = Vec::new();
    let mut remarks = String::new();
    for line in document.lines() {
        let is_outer = indentation(line) <= depth;
        let text = format!("{}\n", &line[indentation(line).min(depth)..]);
        if is_remark(line) && (is_outer || items.is_empty() || line.trim().is_empty()) {
            remarks += &text;
            continue;
        }
        let text = std::mem::take(&mut remarks) + &text;
        if is_outer && has_dash(line) {
            items.push(text);
        } else if let Some(item) = items.last_mut() {
            *item += &text;
        }
    }
    if let Some(item) = items.last_mut().filter(|_| !remarks.trim().is_empty()) {
        *item += &remarks;
    }
    items
}

/// Writes a node in flow style. Numbers keep their spelling, since `1.10` is another name than `1.1`.
fn one_line(node: &Node) -> String {
    let joined = |parts: Vec<String>| parts.join(", ");
    match node {
        Node::Scalar { value: Some(text @ Value::String(_)), .. } => text.to_string(),
        Node::Scalar { spelling, .. } => spelling.clone(),
        Node::List(items) => format!("[{}]", joined(items.iter().map(one_line).collect())),
        Node::Mapping(pairs) => {
            let pair = |(key, value): (&String, &Node)| {
                format!("{}: {}", Value::from(key.as_str()), one_line(value))
            };
            format!("{{{}}}", joined(pairs.iter().map(pair).collect()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn meaning(document: &str) -> String {
        one_line(&yaml::parse(document.as_bytes()).unwrap())
    }

    const COMMENTED: &str = "# Ask the data team.
checks:
  # Raw data is evidence.
  - {name: raw, branches: [main], type: append_only}

  # It reads the schema.
  - name: script
    branches:
      - main
    type: lua
    script: |
      -- A list:

      # - no item
      print(1)
";

    #[test]
    fn a_check_comes_and_goes_with_its_comments() {
        let listing = CheckListing::parse(COMMENTED).unwrap();
        assert_eq!(listing.with(&listing.checks), COMMENTED);
        let added = CheckListing::parse("checks:\n- name: new # Since May.\n  type: frozen").unwrap().checks;
        let edited = listing.with(&[&listing.checks[1..], &added].concat());
        assert!(edited.starts_with("# Ask the data team.\nchecks:\n\n  # It reads"), "{edited}");
        assert!(
            edited.ends_with("      print(1)\n  - name: new # Since May.\n    type: frozen\n"),
            "{edited}"
        );
        assert_eq!(listing.with(&[]), "");
    }

    #[test]
    fn checks_keep_their_meaning_in_any_style() {
        for document in [
            r#"{"checks": [{"name": "a", "branches": ["1.10", "x: y"], "count": 2, "script": "a\n\"b\""}]}"#,
            "checks: [{name: 007, branches: [1.10, 0x10, True, null], description: }, {name: b}]",
            "checks:\n  - {name: a, branches: &all [main]}\n  - {name: b, branches: *all}\n",
            "checks:\r\n  - name: a\r\n    script: |\r\n      one\r\n      two\r\n  - name: b\r\n",
            "checks:\n  - name: a\n    script: |+\n      one\n\n  - name: b\n    script: |\n      two",
            "checks: [{name: a, script: \"one\n  - two\"},\n  {name: b}]",
        ] {
            let listing = CheckListing::parse(document).unwrap();
            assert_eq!(meaning(&listing.with(&listing.checks)), meaning(document), "{document}");
        }
    }

    #[test]
    fn an_alias_outlives_the_check_that_has_its_anchor() {
        let document = "checks:\n  - {name: a, branches: &all [main]}\n  - {name: b, branches: *all}\n";
        let listing = CheckListing::parse(document).unwrap();
        assert_eq!(
            meaning(&listing.with(&listing.checks[1..])),
            meaning("checks: [{name: b, branches: [main]}]")
        );
    }

    #[test]
    fn a_key_beside_the_checks_is_not_dropped() {
        assert!(CheckListing::parse("checks: []\nhooks: off").unwrap_err().contains("only 'checks'"));
        assert_eq!(CheckListing::parse(""), Ok(CheckListing::default()));
    }
}
