//! lakeFS's patterns for protected branches, which have `{a,b}`, `[a-z]` and `\`, as Braid's, which have only `*` and `?`.

use std::collections::BTreeSet;

/// The most patterns that one of lakeFS becomes. Above that, a set of characters becomes `?`.
const MOST: usize = 200;

/// The patterns that stand for one of lakeFS.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Translated {
    /// There are none if no branch can match.
    pub(crate) patterns: Vec<String>,
    /// They match further names.
    pub(crate) is_wider: bool,
}

/// Returns `None` for a pattern that is malformed, or has too many alternatives.
pub(crate) fn translate(pattern: &str) -> Option<Translated> {
    [false, true].into_iter().find_map(|is_wider| {
        let mut parser = Parser { rest: pattern.chars().peekable(), widens_sets: is_wider };
        let patterns = parser.sequence(false)?.into_iter().filter(|pattern| !pattern.is_empty()).collect();
        Some(Translated { patterns, is_wider })
    })
}

struct Parser<'a> {
    rest: std::iter::Peekable<std::str::Chars<'a>>,
    widens_sets: bool,
}

impl Parser<'_> {
    fn sequence(&mut self, is_alternative: bool) -> Option<BTreeSet<String>> {
        let mut all = BTreeSet::from([String::new()]);
        while let Some(next) = self.rest.next_if(|next| !(is_alternative && matches!(next, ',' | '}'))) {
            let parts = match next {
                '*' | '?' => BTreeSet::from([next.to_string()]),
                '{' => self.alternatives()?,
                '[' => self.set()?,
                '\\' => literals([self.rest.next()?]),
                _ => literals([next]),
            };
            all =
                all.iter().flat_map(|start| parts.iter().map(move |part| format!("{start}{part}"))).collect();
            if all.len() > MOST {
                return None;
            }
        }
        Some(all)
    }

    fn alternatives(&mut self) -> Option<BTreeSet<String>> {
        let mut all = self.sequence(true)?;
        while self.rest.next()? == ',' {
            all.append(&mut self.sequence(true)?);
        }
        Some(all)
    }

    fn set(&mut self) -> Option<BTreeSet<String>> {
        let (is_negated, mut members) = (self.rest.next_if_eq(&'!').is_some(), Vec::new());
        while let Some(next) = self.rest.next_if(|next| *next != ']') {
            members.push(if next == '\\' { self.rest.next()? } else { next });
        }
        self.rest.next()?;
        // A set is one range or a list.
        let has = |c: char| {
            if let [low, '-', high] = members[..] { (low..=high).contains(&c) } else { members.contains(&c) }
        };
        let exact = literals(('!'..='z').filter(|c| has(*c) != is_negated));
        Some(if self.widens_sets { BTreeSet::from(["?".to_owned()]) } else { exact })
    }
}

/// Returns those of the characters that the name of a branch can have.
fn literals(characters: impl IntoIterator<Item = char>) -> BTreeSet<String> {
    characters
        .into_iter()
        .filter(|c| c.is_ascii_alphanumeric() || "_-.".contains(*c))
        .map(String::from)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_protects_the_same_branches_or_more() {
        for (pattern, expected, is_wider) in [
            ("main", "main", false),
            ("v?-**", "v?-**", false),
            ("{rel,hot}-[0-2]*", "hot-0* hot-1* hot-2* rel-0* rel-1* rel-2*", false),
            ("a{,-{x,y}}[bc]", "a-xb a-xc a-yb a-yc ab ac", false),
            (r"a\-b", "a-b", false),
            (r"a\*", "", false),
            ("release/*", "", false),
            ("v[0-9][0-9][!x]", "v???", true),
        ] {
            let translated = translate(pattern).unwrap();
            assert_eq!(
                (translated.patterns.join(" "), translated.is_wider),
                (expected.to_owned(), is_wider),
                "{pattern}"
            );
        }
        let negated = translate("[!a-z]").unwrap().patterns;
        assert!(negated.contains(&"Z".to_owned()) && !negated.contains(&"z".to_owned()));
        assert_eq!(["{a", "[a", "a\\", &"{a,b}".repeat(8)].map(translate), [None, None, None, None]);
    }
}
