//! The module `regexp`.

mod syntax;

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;

use mlua::{BString, Error, Lua, LuaString, Result, Table};
use regex::bytes::{Captures, Match, Regex, RegexBuilder};

use super::Module;
use super::strings::count;
use crate::script::go;
use crate::script::runtime::follows_lakefs;
use crate::script::values::{Text, list};

/// Maximum size of a compiled expression. `\pL{1,255}` needs more than the library's default.
const COMPILED_BYTES: usize = 64 << 20;
/// Number of expressions that `match` keeps, since scripts call it for each path.
const KEPT: usize = 8;

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    let kept = RefCell::new(HashMap::new());
    module.add("match", move |lua, (pattern, text): (Text, Text)| {
        let mut kept = kept.borrow_mut();
        if !kept.contains_key(&*pattern) {
            if kept.len() == KEPT {
                kept.clear();
            }
            kept.insert(pattern.to_vec(), compile(lua, &pattern)?);
        }
        Ok(Subject::new(lua, &text).matches(&kept[&*pattern]).next().is_some())
    })?;
    module.add("quote_meta", |_, text: Text| {
        let escape =
            |byte: &u8| br"\.+*?()|[]{}^$".contains(byte).then_some(b'\\').into_iter().chain([*byte]);
        Ok(text.iter().flat_map(escape).collect::<BString>())
    })?;
    module.add("compile", |lua, pattern: Text| methods(lua, &Rc::new(compile(lua, &pattern)?)))
}

fn compile(lua: &Lua, pattern: &[u8]) -> Result<Regex> {
    let invalid = |why: &str| {
        Error::runtime(format!("'{}' is not a valid regular expression: {why}", go::lossy(pattern)))
    };
    let pattern = str::from_utf8(pattern).map_err(|_| invalid("it is not UTF-8"))?;
    let pattern =
        if follows_lakefs(lua) { syntax::translate(pattern).map_err(invalid)? } else { pattern.to_owned() };
    let built = RegexBuilder::new(&pattern).size_limit(COMPILED_BYTES).build();
    // The lines before the last show the translation.
    built.map_err(|error| {
        invalid(error.to_string().lines().last().unwrap_or_default().trim_start_matches("error: "))
    })
}

fn methods(lua: &Lua, regex: &Rc<Regex>) -> Result<Table> {
    type Method = fn(&Subject<'_>, &Regex, usize) -> Result<mlua::Value>;
    let methods: [(_, Method); 4] = [
        ("find", |text, regex, _| text.lua.pack(text.part(text.matches(regex).next())?)),
        ("find_submatch", |text, regex, _| text.lua.pack(text.groups(text.captures(regex).next().as_ref())?)),
        ("find_all", |text, regex, most| {
            text.lua.pack(list(text.lua, text.matches(regex).take(most).map(|found| text.part(Some(found))))?)
        }),
        ("find_all_submatch", |text, regex, most| {
            text.lua
                .pack(list(text.lua, text.captures(regex).take(most).map(|found| text.groups(Some(&found))))?)
        }),
    ];
    let compiled = Module { lua, table: lua.create_table()? };
    for (name, method) in methods {
        let regex = Rc::clone(regex);
        compiled.add(name, move |lua, (text, most): (Text, _)| {
            method(&Subject::new(lua, &text), &regex, count(most))
        })?;
    }
    Ok(compiled.table)
}

/// A text that is searched. Go reads each byte that is not UTF-8 as U+FFFD, but returns the byte.
struct Subject<'a> {
    lua: &'a Lua,
    original: &'a [u8],
    searched: Cow<'a, [u8]>,
    /// The offsets of the replacements in `searched`.
    replaced: Vec<usize>,
}

impl<'a> Subject<'a> {
    const REPLACEMENT: &'static [u8] = "\u{fffd}".as_bytes();

    fn new(lua: &'a Lua, original: &'a [u8]) -> Self {
        let (mut searched, mut replaced) = (Vec::new(), Vec::new());
        if !follows_lakefs(lua) || str::from_utf8(original).is_ok() {
            return Self { lua, original, searched: original.into(), replaced };
        }
        for chunk in original.utf8_chunks() {
            searched.extend_from_slice(chunk.valid().as_bytes());
            for _ in chunk.invalid() {
                replaced.push(searched.len());
                searched.extend_from_slice(Self::REPLACEMENT);
            }
        }
        Self { lua, original, searched: searched.into(), replaced }
    }

    /// Go finds no empty match within a character.
    fn counts(&self, found: &Match<'_>) -> bool {
        !matches!(self.searched.get(found.start()), Some(0x80..0xc0)) || !follows_lakefs(self.lua)
    }

    fn matches(&'a self, regex: &'a Regex) -> impl Iterator<Item = Match<'a>> {
        regex.find_iter(&self.searched).filter(|found| self.counts(found))
    }

    fn captures(&'a self, regex: &'a Regex) -> impl Iterator<Item = Captures<'a>> {
        regex.captures_iter(&self.searched).filter(|found| self.counts(&found.get_match()))
    }

    fn part(&self, found: Option<Match<'_>>) -> Result<LuaString> {
        let original =
            |at: usize| at - (Self::REPLACEMENT.len() - 1) * self.replaced.partition_point(|one| *one < at);
        self.lua.create_string(
            &self.original[found.map_or(0..0, |found| original(found.start())..original(found.end()))],
        )
    }

    fn groups(&self, found: Option<&Captures<'_>>) -> Result<Table> {
        list(self.lua, found.into_iter().flat_map(Captures::iter).map(|group| self.part(group)))
    }
}
