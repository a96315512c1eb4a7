//! A parser of JSON that keeps all digits of numbers and repeated names, and takes the `NaN` and `Infinity` that Python writes.

use std::borrow::Cow;
use std::ops::Range;

use crate::value::Value;

const MAX_DEPTH: usize = 128;

/// Returns `None` for what is not one value.
pub(crate) fn parse(bytes: &[u8]) -> Option<Value<'_>> {
    let mut parser = Parser { rest: str::from_utf8(bytes).ok()? };
    parser.value(0).filter(|_| parser.rest.trim_ascii_start().is_empty())
}

/// A name and a value in an object.
pub(crate) struct Member<'a> {
    pub(crate) name: Cow<'a, str>,
    pub(crate) value: Value<'a>,
    /// Where it is written, from its name to the end of its value.
    pub(crate) span: Range<usize>,
    pub(crate) value_start: usize,
}

/// Returns `None` for what is not one object.
pub(crate) fn parse_members<'a>(bytes: &'a [u8]) -> Option<Vec<Member<'a>>> {
    let mut parser = Parser { rest: str::from_utf8(bytes).ok()?.trim_ascii_start().strip_prefix('{')? };
    let next_offset = |parser: &Parser| bytes.len() - parser.rest.trim_ascii_start().len();
    let member = |parser: &mut Parser<'a>| {
        let start = next_offset(parser);
        let name = parser.string().filter(|_| parser.eat(':'))?;
        let value_start = next_offset(parser);
        let value = parser.value(1)?;
        Some(Member { name, value, span: start..bytes.len() - parser.rest.len(), value_start })
    };
    parser.items('}', member).filter(|_| parser.rest.trim_ascii_start().is_empty())
}

struct Parser<'a> {
    rest: &'a str,
}

impl<'a> Parser<'a> {
    fn value(&mut self, depth: usize) -> Option<Value<'a>> {
        if depth > MAX_DEPTH {
            None
        } else if self.eat('[') {
            self.items(']', |parser| parser.value(depth + 1)).map(Value::List)
        } else if self.eat('{') {
            let member = |parser: &mut Self| {
                Some((parser.string().filter(|_| parser.eat(':'))?, parser.value(depth + 1)?))
            };
            self.items('}', member).map(Value::Struct)
        } else if self.rest.starts_with('"') {
            Some(Value::Text(match self.string()? {
                Cow::Borrowed(text) => text.as_bytes().into(),
                Cow::Owned(text) => text.into_bytes().into(),
            }))
        } else {
            self.word()
        }
    }

    /// Passes blanks, and then the character if it is next.
    fn eat(&mut self, character: char) -> bool {
        self.rest = self.rest.trim_ascii_start();
        self.rest.strip_prefix(character).map(|rest| self.rest = rest).is_some()
    }

    fn items<T>(&mut self, close: char, item: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let mut items = Vec::new();
        while !self.eat(close) {
            if !items.is_empty() && !self.eat(',') {
                return None;
            }
            items.push(item(self)?);
        }
        Some(items)
    }

    fn string(&mut self) -> Option<Cow<'a, str>> {
        let text = self.rest.trim_ascii_start();
        let (bytes, mut length, mut has_escapes) = (text.strip_prefix('"')?.as_bytes(), 0, false);
        loop {
            length += memchr::memchr2(b'"', b'\\', bytes.get(length..)?)?;
            if bytes[length] == b'"' {
                break;
            }
            (length, has_escapes) = (length + 2, true);
        }
        let quoted;
        (quoted, self.rest) = text.split_at(length + 2);
        if has_escapes {
            serde_json::from_str(quoted).ok().map(Cow::Owned)
        } else {
            Some(quoted[1..=length].into())
        }
    }

    fn word(&mut self) -> Option<Value<'a>> {
        let length = self
            .rest
            .bytes()
            .take_while(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'-' | b'.'))
            .count();
        let word;
        (word, self.rest) = self.rest.split_at(length);
        match word {
            "null" => Some(Value::Null),
            "true" | "false" => Some(Value::Boolean(word == "true")),
            "NaN" | "Infinity" | "-Infinity" => word.parse().ok().map(Value::Double),
            _ => match word.strip_prefix('-').unwrap_or(word).as_bytes() {
                [b'0', b'0'..=b'9', ..] | [b'+' | b'.', ..] => None,
                _ => word
                    .parse::<i64>()
                    .ok()
                    .map(|integer| Value::Decimal(integer.into(), 0))
                    .or_else(|| Value::number(word.as_bytes())),
            },
        }
    }
}
