//! The module `path`.

use memchr::memmem;
use mlua::{Error, Lua, Result, Variadic};

use super::Module;
use crate::script::runtime::follows_lakefs;
use crate::script::values::Text;

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    module.add("default_separator", |_, ()| Ok("/"))?;
    module.add("parse", |lua, (path, separator): (Text, Option<Text>)| {
        let (parent, name) = split(lua, &path, separator.as_deref())?;
        lua.create_table_from([
            ("parent", lua.create_string(parent)?),
            ("base_name", lua.create_string(name)?),
        ])
    })?;
    module.add("join", |lua, (separator, parts): (Text, Variadic<Text>)| {
        let mut joined = Vec::new();
        for (index, part) in parts.iter().enumerate() {
            let part = part.strip_prefix(&*separator).filter(|_| index > 0).unwrap_or(part);
            joined.extend_from_slice(part);
            if index + 1 < parts.len() && !part.ends_with(&separator) {
                joined.extend_from_slice(&separator);
            }
        }
        lua.create_string(joined)
    })?;
    module.add("is_hidden", |lua, (path, separator, mark): (Text, Option<Text>, Option<Text>)| {
        let mut rest = &*path;
        while !rest.is_empty() {
            let (parent, name) = split(lua, rest, separator.as_deref())?;
            if name.starts_with(mark.as_deref().unwrap_or(b"_")) {
                return Ok(true);
            }
            rest = parent;
        }
        Ok(false)
    })?;
    module.add("extract_dir_name", |lua, path: Text| {
        let parent = &path[..memchr::memrchr(b'/', &path).map_or(0, |at| at + 1)];
        let last = parent.iter().rposition(|byte| *byte != b'/').filter(|_| !follows_lakefs(lua));
        lua.create_string(last.map_or_else(|| shortest(parent), |last| parent[..=last].to_vec()))
    })
}

/// Returns the parent and the name.
fn split<'a>(lua: &Lua, path: &'a [u8], separator: Option<&[u8]>) -> Result<(&'a [u8], &'a [u8])> {
    let separator = separator.unwrap_or(b"/");
    if separator.is_empty() {
        return Err(Error::runtime("the separator of a path cannot be empty"));
    }
    // lakeFS steps over one byte of a separator, however long it is.
    let step = if follows_lakefs(lua) { 1 } else { separator.len() };
    let path = if path.ends_with(separator) { &path[..path.len() - step] } else { path };
    Ok(path.split_at(memmem::rfind(path, separator).map_or(0, |at| at + step)))
}

/// Resolves `.`, `..` and repeated slashes.
fn shortest(path: &[u8]) -> Vec<u8> {
    let (is_absolute, mut names) = (path.starts_with(b"/"), Vec::<&[u8]>::new());
    for name in path.split(|byte| *byte == b'/') {
        match name {
            b"" | b"." => {}
            b".." if names.pop_if(|last| *last != b"..").is_some() || is_absolute => {}
            _ => names.push(name),
        }
    }
    match names.join(&b'/') {
        joined if is_absolute => [b"/", &joined[..]].concat(),
        joined if joined.is_empty() => b".".to_vec(),
        joined => joined,
    }
}
