//! The module `strings`. Lua's strings are bytes.

use memchr::memmem;
use mlua::Result;

use super::Module;
use crate::script::go;
use crate::script::values::{Text, Whole, list};

/// As in Go, a negative count means all.
pub(super) fn count(most: Option<Whole>) -> usize {
    most.and_then(|most| most.0.try_into().ok()).unwrap_or(usize::MAX)
}

/// Splits at the first `most` separators. An empty one is found around each character.
fn split<'a>(text: &'a [u8], separator: &[u8], most: usize) -> Vec<&'a [u8]> {
    let (mut parts, mut start) = (Vec::new(), 0);
    if separator.is_empty() {
        parts.extend([&text[..0]].into_iter().chain(go::characters(text)).take(most));
        start = parts.iter().map(|part| part.len()).sum();
    } else {
        for at in memmem::find_iter(text, separator).take(most) {
            parts.push(&text[start..at]);
            start = at + separator.len();
        }
    }
    parts.push(&text[start..]);
    parts
}

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    module.add("split", |lua, (text, separator): (Text, Text)| {
        let mut parts = split(&text, &separator, usize::MAX);
        parts.retain(|part| !separator.is_empty() || !part.is_empty());
        list(lua, parts.into_iter().map(|part| lua.create_string(part)))
    })?;
    module.add("trim", |lua, text: Text| lua.create_string(go::trim(&text)))?;
    module.add("replace", |lua, (text, old, new, most): (Text, Text, Text, _)| {
        lua.create_string(split(&text, &old, count(most)).join(&*new))
    })?;
    module.add("has_prefix", |_, (text, start): (Text, Text)| Ok(text.starts_with(&start)))?;
    module.add("has_suffix", |_, (text, end): (Text, Text)| Ok(text.ends_with(&end)))?;
    module.add("contains", |_, (text, part): (Text, Text)| Ok(memmem::find(&text, &part).is_some()))
}
