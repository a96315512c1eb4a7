//! The query language.
//!
//! ```text
//! any  = all { "OR" all }
//! all  = one { ["AND"] one }
//! one  = ("-" | "NOT") one | "(" any ")" | text [operator text]
//! ```

use std::cmp::Ordering;
use std::ops::Range;
use std::str::FromStr;
use std::sync::Arc;

use braid_types::{Attribute, Code, Error, Time, limits, parse_size};

use crate::query::{Column, Node, Operand, Query, Test};
use crate::terms::{ATTRIBUTE, CONTENT_TYPE, WORD, words};

/// Longer operators come first.
const OPERATORS: [&str; 7] = [">=", "<=", "!=", ">", "<", "=", ":"];
const DAY_SECONDS: i128 = 24 * 3600;

type Parsed<T> = Result<T, String>;

struct Parser<'a> {
    rest: &'a str,
}

/// A name, a value or a word.
struct Text {
    text: String,
    is_prefix: bool,
}

impl FromStr for Query {
    type Err = Error;

    /// Parses a query. The empty one matches everything.
    fn from_str(text: &str) -> Result<Self, Error> {
        if text.len() > limits::QUERY_BYTES {
            return Err(Error::new(
                Code::LimitExceeded,
                "query",
                format!("the query has {} bytes; the limit is {}", text.len(), limits::QUERY_BYTES),
            ));
        }
        let mut parser = Parser { rest: text };
        let root = parser.query().map_err(|reason| {
            let column = text[..text.len() - parser.rest.len()].chars().count();
            Error::new(
                Code::InvalidArgument,
                "query",
                format!("invalid query after character {column}: {reason}"),
            )
        })?;
        Ok(Self { text: text.into(), root: Arc::new(root) })
    }
}

impl Parser<'_> {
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
        if self.keyword("NOT") || self.symbol("-") {
            return Ok(Node::Not(Box::new(self.one(depth + 1)?)));
        }
        if self.symbol("(") {
            let inner = self.any(depth + 1)?;
            return if self.symbol(")") { Ok(inner) } else { Err("')' is missing".into()) };
        }
        let name = self.text("a word or a condition", "()<>=!:")?;
        let Some(operator) = self.operator() else { return path_words(&name) };
        if name.is_prefix {
            return Err("a name cannot end in '*'".into());
        }
        // `size:>1MB` is common elsewhere, and `==` in programs.
        let operator = if matches!(operator, ":" | "=") { self.operator().unwrap_or("=") } else { operator };
        condition(&name.text, operator, self.text("a value", "()")?)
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
            return Err("'*' is allowed only at the end; in double quotes it is an ordinary character".into());
        }
        Ok(Text { text: text.to_owned(), is_prefix: text != word })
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
        Ok(Text { text, is_prefix: after_star.is_some() })
    }
}

fn path_words(Text { text, is_prefix }: &Text) -> Parsed<Node> {
    let mut words: Vec<String> = words(text).map(Into::into).collect();
    if words.is_empty() && !is_prefix {
        return Err(format!("'{text}' has no letter or digit"));
    }
    let prefix = words.pop_if(|_| *is_prefix).map(Test::Prefix);
    let tests = words.into_iter().map(|word| Test::Equal(Operand::new(word))).chain(prefix);
    Ok(Node::All(tests.map(|test| Node::Term(WORD.into(), test)).collect()))
}

fn condition(name: &str, operator: &str, Text { text, is_prefix }: Text) -> Parsed<Node> {
    if operator == "!=" {
        return Ok(Node::Not(Box::new(condition(name, "=", Text { text, is_prefix })?)));
    }
    if is_prefix && (operator != "=" || matches!(name, "size" | "time")) {
        return Err("'*' cannot be used in a comparison".into());
    }
    let test = |text| match operator {
        "<" => Test::Compare(Ordering::is_lt, Operand::new(text)),
        "<=" => Test::Compare(Ordering::is_le, Operand::new(text)),
        ">" => Test::Compare(Ordering::is_gt, Operand::new(text)),
        ">=" => Test::Compare(Ordering::is_ge, Operand::new(text)),
        _ if is_prefix => Test::Prefix(text),
        _ => Test::Equal(Operand::new(text)),
    };
    Ok(match name {
        "path" if operator == "=" => Node::PathPrefix(text),
        "path" => return Err("paths are searched by prefix, as in path:images/".into()),
        "size" => {
            let size =
                parse_size(&text).ok_or_else(|| format!("'{text}' is not a size such as 1MB or 4KiB"))?;
            Node::Between(Column::Size, interval(operator, size.into(), 1))
        }
        "time" => {
            let time = Time::parse_time_or_date(&text).ok_or_else(|| {
                format!("'{text}' is not a time such as 2026-01-31 or 2026-01-31T12:00:00Z")
            })?;
            Node::Between(
                Column::Time,
                interval(operator, time.seconds.into(), if text.contains(':') { 1 } else { DAY_SECONDS }),
            )
        }
        CONTENT_TYPE => Node::Term(name.into(), test(text.to_ascii_lowercase())),
        _ => Node::Term(
            [ATTRIBUTE, &Attribute::of(name.strip_prefix(ATTRIBUTE).unwrap_or(name), "").name].concat(),
            test(text),
        ),
    })
}

/// Returns the numbers that satisfy `operator` against a value that covers `width` numbers from `start`.
fn interval(operator: &str, start: i128, width: i128) -> Range<i128> {
    let end = start + width;
    match operator {
        "<" => i128::MIN..start,
        "<=" => i128::MIN..end,
        ">" => end..i128::MAX,
        ">=" => start..i128::MAX,
        _ => start..end,
    }
}
