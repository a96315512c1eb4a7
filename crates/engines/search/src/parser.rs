//! The query language.
//!
//! ```text
//! any  = all { "OR" all }
//! all  = one { ["AND"] one }
//! one  = ("-" | "NOT") one | "(" any ")" | "*" text | text [operator text]
//! ```

use std::str::FromStr;
use std::sync::Arc;

use braid_types::{Code, Error, Time, limits, parse_size};

use crate::condition::{Parsed, TIME_EXAMPLES, Text, condition, path_words};
use crate::fragment::{Edge, Fragment};
use crate::query::{Node, Query, is_date};
use crate::terms::ATTRIBUTE;
use crate::typed_name::match_name;

/// Longer operators come first.
const OPERATORS: [&str; 7] = [">=", "<=", "!=", ">", "<", "=", ":"];

/// Quotes other than `"`, each with its closing one.
const OTHER_QUOTES: [(char, char); 4] = [('\'', '\''), ('‘', '’'), ('“', '”'), ('„', '“')];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Condition,
    /// `year=2026` also matches the paths that have this text.
    Search,
}

struct Parser<'a> {
    rest: &'a str,
    purpose: Purpose,
}

impl FromStr for Query {
    type Err = Error;

    /// Parses a query as a condition. The empty one matches everything.
    fn from_str(text: &str) -> Result<Self, Error> {
        Ok(Self { text: text.into(), root: Arc::new(parse(text, Purpose::Condition)?) })
    }
}

pub(crate) fn parse(text: &str, purpose: Purpose) -> Result<Node, Error> {
    if text.len() > limits::QUERY_BYTES {
        return Err(Error::new(
            Code::LimitExceeded,
            "query",
            format!("the query has {} bytes; the limit is {}", text.len(), limits::QUERY_BYTES),
        ));
    }
    let mut parser = Parser { rest: text, purpose };
    parser.query().map_err(|reason| {
        let column = text[..text.len() - parser.rest.len()].chars().count();
        Error::new(
            Code::InvalidArgument,
            "query",
            format!("invalid query after character {column}: {reason}"),
        )
    })
}

impl<'a> Parser<'a> {
    fn query(&mut self) -> Parsed<Node> {
        if self.rest.trim().is_empty() {
            return Ok(Node::All(Vec::new()));
        }
        let root = self.any(0)?;
        if self.rest.is_empty() { Ok(root) } else { Err("')' has no '(' before it".into()) }
    }

    fn any(&mut self, depth: usize) -> Parsed<Node> {
        let (mut any, mut all) = (Vec::new(), Vec::new());
        loop {
            all.push(self.one(depth)?);
            self.refuse_in_other_case("OR")?;
            self.refuse_in_other_case("AND")?;
            if self.keyword("OR") {
                any.push(Node::All(std::mem::take(&mut all)));
            } else if !self.keyword("AND") && (self.rest.is_empty() || self.rest.starts_with(')')) {
                break;
            }
        }
        if any.is_empty() {
            return Ok(Node::All(all));
        }
        any.push(Node::All(all));
        Ok(Node::Any(any))
    }

    fn one(&mut self, depth: usize) -> Parsed<Node> {
        if depth > limits::QUERY_DEPTH {
            return Err(format!("it is nested more than {} deep", limits::QUERY_DEPTH));
        }
        // This is most likely a mistyped command-line option.
        if self.symbol("--") {
            return Err("'--' is not an operator".into());
        }
        self.refuse_in_other_case("NOT")?;
        if self.keyword("NOT") || self.symbol("-") {
            return Ok(Node::Not(Box::new(self.one(depth + 1)?)));
        }
        if self.symbol("(") {
            let inner = self.any(depth + 1)?;
            return if self.symbol(")") { Ok(inner) } else { Err("')' is missing".into()) };
        }
        if self.next_word().len() > 1 && self.symbol("*") {
            let Text { text, is_prefix, .. } = self.text("a part of a path", "()")?;
            let after = if is_prefix { Edge::Anything } else { Edge::Nothing };
            return Ok(Node::Fragment(Fragment::in_any_case(&text, [Edge::Anything, after])));
        }
        self.term()
    }

    /// Parses a word or a condition.
    fn term(&mut self) -> Parsed<Node> {
        let start = self.rest.trim_start();
        let name = self.text("a word or a condition", "()<>=!:")?;
        let Some(operator) = self.operator() else { return path_words(&name) };
        if name.is_prefix {
            return Err("a name cannot end in '*'".into());
        }
        if operator == "=" && self.rest.starts_with(['<', '>']) {
            return Err("'=' comes last in '<=' and '>='".into());
        }
        // `size:>1MB` is common elsewhere, and `==` in programs.
        let operator = if matches!(operator, ":" | "=") { self.operator().unwrap_or("=") } else { operator };
        let is_ordered = operator.starts_with(['<', '>']) || name.text.eq_ignore_ascii_case("size");
        let mut value = self.value(is_ordered)?;
        if is_ordered {
            self.join_unit(&mut value);
        }
        let typed = format!("{}={}", name.text, value.text);
        let is_partition = self.purpose == Purpose::Search
            && !value.text.is_empty()
            && (start.starts_with(&typed) || start.starts_with(&typed.replacen('=', "!=", 1)))
            && name.text != "path"
            && !name.text.starts_with(ATTRIBUTE);
        let partition = is_partition.then(|| match_name(&typed, value.is_prefix));
        let meant = condition(&name, operator, value)?;
        Ok(match partition {
            Some(partition) if operator == "!=" => Node::All(vec![meant, Node::Not(Box::new(partition))]),
            Some(partition) => Node::Any(vec![meant, partition]),
            None => meant,
        })
    }

    fn value(&mut self, is_ordered: bool) -> Parsed<Text> {
        self.rest = self.rest.trim_start();
        let is_quoted =
            |(open, close)| self.rest.strip_prefix(open).is_some_and(|rest: &str| rest.contains(close));
        if OTHER_QUOTES.into_iter().any(is_quoted) {
            return Err("a value is quoted with straight double quotes, as in label:\"big cat\"".into());
        }
        if is_ordered && self.rest.starts_with(['<', '>', '=']) {
            return Err("the operators are :, =, !=, <, <=, > and >=".into());
        }
        let value = self.text("a value", "()")?;
        let is_day = is_date(&value.text) && Time::parse_time_or_date(&value.text).is_some();
        let hour = self.next_word().split_once(':').map(|(hour, _)| hour.parse::<u8>());
        if is_day && hour.is_some_and(|hour| hour.is_ok()) {
            return Err(format!("a time has no blank: write it as {TIME_EXAMPLES}"));
        }
        Ok(value)
    }

    /// Takes the unit of `1 MB`. A single letter in lower case stays a word of the path.
    fn join_unit(&mut self, value: &mut Text) {
        let unit = self.next_word();
        let is_unit = unit.starts_with(char::is_alphabetic)
            && match unit.len() {
                1 => unit.starts_with(char::is_uppercase),
                _ => unit.contains(['b', 'B']) || unit.starts_with(char::is_uppercase),
            };
        let joined = [&*value.text, unit].concat();
        let is_number = value.text.ends_with(|c: char| c.is_ascii_digit());
        if is_number && is_unit && parse_size(&joined).is_some() && self.symbol(unit) {
            value.text = joined;
        }
    }

    /// Refuses `or` before an operand: as a word of the path it would find nothing, and as an operator it could
    /// find too much.
    fn refuse_in_other_case(&self, keyword: &str) -> Parsed<()> {
        let word = self.next_word();
        let after = self.rest.trim_start()[word.len()..].trim_start();
        let has_operand = !after.is_empty() && !after.starts_with([')', '<', '>', '=', '!', ':']);
        if word != keyword && word.eq_ignore_ascii_case(keyword) && has_operand {
            return Err(format!("write {keyword} for the operator, or \"{word}\" for a word of the path"));
        }
        Ok(())
    }

    fn next_word(&self) -> &'a str {
        self.rest
            .trim_start()
            .split(|c: char| c.is_whitespace() || "()".contains(c))
            .next()
            .unwrap_or_default()
    }

    fn operator(&mut self) -> Option<&'static str> {
        OPERATORS.into_iter().find(|operator| self.symbol(operator))
    }

    fn symbol(&mut self, symbol: &str) -> bool {
        self.rest = self.rest.trim_start();
        self.rest.strip_prefix(symbol).inspect(|rest| self.rest = rest).is_some()
    }

    fn keyword(&mut self, word: &str) -> bool {
        self.rest = self.rest.trim_start();
        self.rest.split(|c: char| c.is_whitespace() || c == '(').next() == Some(word) && self.symbol(word)
    }

    fn text(&mut self, what: &str, ends: &str) -> Parsed<Text> {
        if self.symbol("\"") {
            return self.quoted();
        }
        let word;
        (word, self.rest) = self.rest.split_at(
            self.rest.find(|c: char| c.is_whitespace() || ends.contains(c)).unwrap_or(self.rest.len()),
        );
        let text = word.strip_suffix('*').unwrap_or(word);
        if word.is_empty() {
            return Err(format!("{what} is missing"));
        }
        if text.contains('*') {
            return Err("'*' is allowed only at the end, or at the start of a word; in double quotes it is an ordinary character".into());
        }
        Ok(Text { text: text.to_owned(), is_prefix: text != word, is_quoted: false })
    }

    fn quoted(&mut self) -> Parsed<Text> {
        let (mut text, mut chars) = (String::new(), self.rest.chars());
        loop {
            match chars.next().ok_or("the closing quote is missing")? {
                '"' => break,
                '\\' => text.extend(chars.next()),
                other => text.push(other),
            }
        }
        let after_star = chars.as_str().strip_prefix('*');
        self.rest = after_star.unwrap_or(chars.as_str());
        Ok(Text { text, is_prefix: after_star.is_some(), is_quoted: true })
    }
}
