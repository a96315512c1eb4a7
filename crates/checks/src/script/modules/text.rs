//! Modules for texts, paths and URLs. Lua's strings are bytes.

use mlua::{BString, Error, Result, Variadic};
use percent_encoding::percent_decode_str;
use regex::bytes::{Captures, Regex};

use super::Module;
use crate::web::segment;

fn compile(pattern: &str) -> Result<Regex> {
    Regex::new(pattern).map_err(Error::runtime)
}

/// Returns an expression that finds exactly these bytes.
fn literal(text: &[u8]) -> Result<Regex> {
    compile(&text.iter().fold("(?-u)".to_owned(), |pattern, byte| format!("{pattern}\\x{byte:02x}")))
}

/// As in Go, a negative count means all.
fn count(most: Option<i64>) -> usize {
    most.and_then(|most| most.try_into().ok()).unwrap_or(usize::MAX)
}

/// Splits at a separator, into at most `most` parts. An empty one splits between characters.
fn split(text: &[u8], separator: &[u8], most: usize) -> Result<Vec<BString>> {
    if let (Ok(text), Ok(separator)) = (str::from_utf8(text), str::from_utf8(separator)) {
        return Ok(text.splitn(most, separator).map(BString::from).collect());
    }
    Ok(literal(separator)?.splitn(text, most).map(BString::from).collect())
}

pub(super) fn strings(module: &Module<'_>) -> Result<()> {
    module.add("split", |_, (text, separator): (BString, BString)| {
        let mut parts = split(&text, &separator, usize::MAX)?;
        parts.retain(|part| !separator.is_empty() || !part.is_empty());
        Ok(parts)
    })?;
    module.add("trim", |_, text: BString| {
        Ok(BString::from(str::from_utf8(&text).map_or(text.trim_ascii(), |text| text.trim().as_bytes())))
    })?;
    module.add("replace", |_, (text, old, new, most): (BString, BString, BString, Option<i64>)| {
        let parts: Vec<Vec<u8>> =
            split(&text, &old, count(most).saturating_add(1))?.into_iter().map(Vec::from).collect();
        Ok(BString::from(parts.join(&new[..])))
    })?;
    module.add("has_prefix", |_, (text, start): (BString, BString)| Ok(text.starts_with(&start)))?;
    module.add("has_suffix", |_, (text, end): (BString, BString)| Ok(text.ends_with(&end)))?;
    module.add("contains", |_, (text, part): (BString, BString)| Ok(split(&text, &part, 2)?.len() == 2))
}

pub(super) fn regexp(module: &Module<'_>) -> Result<()> {
    module.add("match", |_, (pattern, text): (String, BString)| Ok(compile(&pattern)?.is_match(&text)))?;
    module.add("quote_meta", |_, text: String| {
        let escape =
            |character| r"\.+*?()|[]{}^$".contains(character).then_some('\\').into_iter().chain([character]);
        Ok(text.chars().flat_map(escape).collect::<String>())
    })?;
    module.add("compile", |lua, pattern: String| {
        let (compiled, regex) = (Module { lua, table: lua.create_table()? }, compile(&pattern)?);
        let groups = |found: Captures<'_>| -> Vec<BString> {
            found.iter().map(|group| group.map(|group| group.as_bytes().into()).unwrap_or_default()).collect()
        };
        let [first, second, third] = [(); 3].map(|()| regex.clone());
        compiled.add("find", move |_, text: BString| {
            Ok(first.find(&text).map(|found| BString::from(found.as_bytes())).unwrap_or_default())
        })?;
        compiled.add("find_submatch", move |_, text: BString| {
            Ok(second.captures(&text).map(groups).unwrap_or_default())
        })?;
        compiled.add("find_all", move |_, (text, most): (BString, Option<i64>)| {
            Ok(third
                .find_iter(&text)
                .take(count(most))
                .map(|found| BString::from(found.as_bytes()))
                .collect::<Vec<_>>())
        })?;
        compiled.add("find_all_submatch", move |_, (text, most): (BString, Option<i64>)| {
            Ok(regex.captures_iter(&text).take(count(most)).map(groups).collect::<Vec<_>>())
        })?;
        Ok(compiled.table)
    })
}

pub(super) fn path(module: &Module<'_>) -> Result<()> {
    let slash = |separator: Option<String>| separator.unwrap_or_else(|| "/".to_owned());
    module.add("default_separator", |_, ()| Ok("/"))?;
    module.add("parse", move |lua, (path, separator): (String, Option<String>)| {
        let separator = slash(separator);
        let path = path.strip_suffix(&separator).unwrap_or(&path);
        let (parent, name) = path.split_at(path.rfind(&separator).map_or(0, |at| at + separator.len()));
        lua.create_table_from([("parent", parent), ("base_name", name)])
    })?;
    module.add("join", |_, (separator, parts): (String, Variadic<String>)| {
        let mut joined = String::new();
        for (index, part) in parts.iter().enumerate() {
            let part = part.strip_prefix(&separator).filter(|_| index > 0).unwrap_or(part);
            joined += part;
            if index + 1 < parts.len() && !part.ends_with(&separator) {
                joined += &separator;
            }
        }
        Ok(joined)
    })?;
    module.add(
        "is_hidden",
        move |_, (path, separator, mark): (String, Option<String>, Option<String>)| {
            Ok(path.split(&slash(separator)).any(|name| name.starts_with(mark.as_deref().unwrap_or("_"))))
        },
    )?;
    module.add("extract_dir_name", |_, path: String| {
        let parent = path.rsplit_once('/').map_or(".", |(parent, _)| parent.trim_end_matches('/'));
        Ok(if parent.is_empty() { "/" } else { parent }.to_owned())
    })
}

pub(super) fn url(module: &Module<'_>) -> Result<()> {
    let decode = |text: &str| BString::from(percent_decode_str(text).collect::<Vec<u8>>());
    module.add("query_unescape", move |_, text: String| Ok(decode(&text.replace('+', " "))))?;
    module.add("path_escape", |_, text: String| {
        let kept = [("%24", "$"), ("%26", "&"), ("%2B", "+"), ("%3A", ":"), ("%3D", "="), ("%40", "@")];
        Ok(kept.into_iter().fold(segment(&text), |text, (escaped, plain)| text.replace(escaped, plain)))
    })?;
    module.add("parse", move |lua, text: String| {
        let (rest, fragment) = text.split_once('#').unwrap_or((&text, ""));
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (scheme, rest) = rest.split_once("://").unwrap_or(("", rest));
        let (authority, path) =
            rest.split_at(if scheme.is_empty() { 0 } else { rest.find('/').unwrap_or(rest.len()) });
        let host = authority.rsplit('@').next().unwrap_or_default();
        let plain = [("scheme", scheme), ("host", host), ("query", query)]
            .map(|(name, part)| (name, BString::from(part)));
        lua.create_table_from(
            plain.into_iter().chain([("path", decode(path)), ("fragment", decode(fragment))]),
        )
    })?;
    module.add("build_url", |_, (scheme, host, rest): (String, String, Variadic<String>)| {
        let part = |index: usize| rest.get(index).map_or("", String::as_str);
        let path: Vec<_> = part(0).trim_start_matches('/').split('/').map(segment).collect();
        let mut url = format!("{scheme}://{host}");
        for (mark, given, text) in
            [('/', part(0), &*path.join("/")), ('?', part(1), part(1)), ('#', part(2), part(2))]
        {
            if !given.is_empty() {
                url = format!("{url}{mark}{text}");
            }
        }
        Ok(url)
    })
}
