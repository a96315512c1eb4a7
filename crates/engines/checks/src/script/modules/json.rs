//! The module `encoding/json`.
//!
//! `serde_json` only validates a text: it rounds some floats wrongly, and refuses half of a surrogate pair, which Go replaces.

use mlua::{Error, Lua, Result, Table, Value};
use serde::de::IgnoredAny;

use super::Module;
use crate::script::go;
use crate::script::runtime::follows_lakefs;
use crate::script::values::{Data, Text, deeper, list, number};

/// The letters of short escapes, and the characters for which they stand.
const ESCAPES: [(char, char); 7] =
    [('"', '"'), ('\\', '\\'), ('b', '\x08'), ('f', '\x0c'), ('n', '\n'), ('r', '\r'), ('t', '\t')];

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    module.add("unmarshal", |lua, text: Text| parse_json(lua, &text))?;
    module.add("marshal", |lua, (value, options): (Value, Option<Table>)| {
        let option = |name| options.as_ref().map_or(Ok(None), |options| options.get::<Option<String>>(name));
        let (prefix, indent) = (option("prefix")?.unwrap_or_default(), option("indent")?.unwrap_or_default());
        let mut writer = Writer { text: String::new(), prefix, indent, follows_lakefs: follows_lakefs(lua) };
        writer.value(&Data::of(&value)?, 0)?;
        Ok(writer.text + "\n")
    })
}

pub(in crate::script) fn parse_json(lua: &Lua, text: &[u8]) -> Result<Value> {
    let text = go::lossy(text);
    serde_json::from_str::<IgnoredAny>(&text)
        .map_err(|error| Error::runtime(format!("it is not valid JSON: {error}")))?;
    Reader { lua, rest: &text }.value(0)
}

/// Reads a text that is valid.
struct Reader<'a> {
    lua: &'a Lua,
    rest: &'a str,
}

impl Reader<'_> {
    /// Skips separators, and then `token` if it is next.
    fn skip(&mut self, token: &str) -> bool {
        self.rest = self.rest.trim_start_matches([' ', '\t', '\r', '\n', ',', ':']);
        self.rest.strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    fn value(&mut self, depth: usize) -> Result<Value> {
        let lua = self.lua;
        if self.skip("\"") {
            return lua.pack(self.string());
        }
        if self.skip("[") {
            let items = std::iter::from_fn(|| (!self.skip("]")).then(|| self.value(deeper(depth)?)));
            return list(lua, items).map(Value::Table);
        }
        if self.skip("{") {
            let table = lua.create_table()?;
            while !self.skip("}") {
                table.raw_set(self.value(depth)?, self.value(deeper(depth)?)?)?;
            }
            return Ok(Value::Table(table));
        }
        let (word, rest) = self.rest.split_at(self.rest.find([',', ']', '}']).unwrap_or(self.rest.len()));
        self.rest = rest;
        match word.trim_end() {
            "null" => Ok(Value::Nil),
            word @ ("true" | "false") => Ok(Value::Boolean(word == "true")),
            digits => match digits.parse::<f64>() {
                Ok(float) if float.is_finite() => Ok(number(lua, float, digits.parse().ok())),
                _ => Err(Error::runtime(format!("{digits} is out of the range of numbers"))),
            },
        }
    }

    /// Reads what follows the opening quote.
    fn string(&mut self) -> String {
        let mut text = String::new();
        loop {
            let (plain, mut rest) =
                self.rest.split_at(self.rest.find(['"', '\\']).expect("a valid string ends"));
            text += plain;
            if let Some(rest) = rest.strip_prefix('"') {
                self.rest = rest;
                return text;
            }
            let mut units = Vec::new();
            while let Some(digits) = rest.strip_prefix("\\u") {
                units.extend(u16::from_str_radix(&digits[..4], 16));
                rest = &digits[4..];
            }
            if units.is_empty() {
                text.push(
                    ESCAPES
                        .iter()
                        .find(|(letter, _)| rest[1..].starts_with(*letter))
                        .map_or('/', |pair| pair.1),
                );
                rest = &rest[2..];
            }
            text += &String::from_utf16_lossy(&units);
            self.rest = rest;
        }
    }
}

struct Writer {
    text: String,
    prefix: String,
    indent: String,
    follows_lakefs: bool,
}

impl Writer {
    fn value(&mut self, value: &Data, depth: usize) -> Result<()> {
        match value {
            Data::Float(number) if number.is_finite() => self.text += &float(*number),
            Data::Float(number) if self.follows_lakefs => {
                return Err(Error::runtime(format!("JSON has no number {number}")));
            }
            Data::Null | Data::Float(_) => self.text += "null",
            Data::Boolean(value) => self.text += &value.to_string(),
            Data::Integer(number) => self.text += &number.to_string(),
            Data::Text(text) => self.string(text),
            Data::List(items) => self.members(['[', ']'], items.iter().map(|item| (None, item)), depth)?,
            Data::Map(fields) => {
                self.members(['{', '}'], fields.iter().map(|(key, item)| (Some(&key[..]), item)), depth)?;
            }
        }
        Ok(())
    }

    fn members<'a>(
        &mut self,
        [opening, closing]: [char; 2],
        members: impl ExactSizeIterator<Item = (Option<&'a [u8]>, &'a Data)>,
        depth: usize,
    ) -> Result<()> {
        let is_compact = members.len() == 0 || (self.prefix.is_empty() && self.indent.is_empty());
        let line = if is_compact {
            String::new()
        } else {
            format!("\n{}{}", self.prefix, self.indent.repeat(depth))
        };
        self.text.push(opening);
        for (index, (key, value)) in members.enumerate() {
            self.text.extend([if index > 0 { "," } else { "" }, &line, &self.indent]);
            if let Some(key) = key {
                self.string(key);
                self.text += if is_compact { ":" } else { ": " };
            }
            self.value(value, depth + 1)?;
        }
        self.text += &line;
        self.text.push(closing);
        Ok(())
    }

    fn string(&mut self, text: &[u8]) {
        self.text.push('"');
        for chunk in text.utf8_chunks() {
            for character in chunk.valid().chars() {
                let is_unsafe_in_html = matches!(character, '<' | '>' | '&' | '\u{2028}' | '\u{2029}');
                match ESCAPES.iter().find(|pair| pair.1 == character) {
                    Some((letter, _)) => self.text.extend(['\\', *letter]),
                    None if character < ' ' || (is_unsafe_in_html && self.follows_lakefs) => {
                        self.text += &format!("\\u{:04x}", u32::from(character));
                    }
                    None => self.text.push(character),
                }
            }
            self.text.extend(chunk.invalid().iter().map(|_| "\\ufffd"));
        }
        self.text.push('"');
    }
}

fn float(number: f64) -> String {
    match number.abs() {
        0.0 | 1e-6..1e21 => number.to_string(),
        1e21.. => format!("{number:e}").replace('e', "e+"),
        _ => format!("{number:e}"),
    }
}
