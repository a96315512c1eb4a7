//! Parquet files that do not fit into a script's memory.
//!
//! lakeFS's hooks get a whole file to read its schema. If there is no room for it, only its end is kept as it arrives.

use std::io::{self, Write};

use braid_preview::{Element, FOOTER_END_BYTES, footer_bytes, schema_elements};
use mlua::{Error, Lua, MetaMethod, Result, UserData, UserDataMethods};

use super::runtime::Settings;
use super::values::Whole;

/// The largest footer, as a fraction of the memory.
const FOOTER_SHARE: usize = 8;
/// What a file must leave free for the script, likewise.
const FREE_SHARE: usize = 64;

/// What a script gets in place of the file.
pub(super) struct Footer {
    size: usize,
    pub(super) schema: Result<Vec<Element>>,
}

impl Footer {
    /// Returns the error for a use that needs the content.
    pub(super) fn refusal() -> Error {
        Error::MemoryError("only the footer of this file is kept".to_owned())
    }
}

impl UserData for Footer {
    fn add_methods<M: UserDataMethods<Self>>(methods: &mut M) {
        methods.add_meta_method(MetaMethod::Len, |_, footer, ()| Ok(Whole(footer.size as i64)));
        for method in [MetaMethod::Index, MetaMethod::Concat, MetaMethod::ToString, MetaMethod::Eq] {
            methods.add_meta_function(method, |_, ()| Err::<(), _>(Self::refusal()));
        }
    }
}

/// Reads the schema from the end of a file of this size.
pub(super) fn schema(end: &[u8], size: usize) -> Result<Vec<Element>> {
    let length = footer_bytes(end, size as u64).map_err(Error::runtime)? + FOOTER_END_BYTES;
    let start = end.len().checked_sub(length as usize).ok_or_else(Footer::refusal)?;
    schema_elements(&end[start..]).map_err(Error::runtime)
}

/// Receives a file: all of it as long as there is room, and then its end.
pub(super) struct Download<'a> {
    lua: &'a Lua,
    kept: Vec<u8>,
    size: usize,
    has_collected: bool,
    fits: bool,
}

impl<'a> Download<'a> {
    pub(super) fn new(lua: &'a Lua) -> Self {
        Self { lua, kept: Vec::new(), size: 0, has_collected: false, fits: true }
    }

    /// Returns a string or a [`Footer`].
    pub(super) fn value(&self) -> Result<mlua::Value> {
        if self.fits {
            self.lua.create_string(&self.kept).map(mlua::Value::String)
        } else if self.kept.ends_with(b"PAR1") {
            self.lua.pack(Footer { size: self.size, schema: schema(&self.kept, self.size) })
        } else {
            Err(Footer::refusal())
        }
    }
}

impl Write for Download<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.kept.extend_from_slice(bytes);
        self.size += bytes.len();
        let memory = Settings::of(self.lua).memory;
        let footer = memory / FOOTER_SHARE;
        if self.size > footer {
            // Earlier files may be garbage by now.
            if !std::mem::replace(&mut self.has_collected, true) {
                self.lua.gc_collect().map_err(|error| io::Error::other(error.to_string()))?;
            }
            self.fits &= self.lua.used_memory() + self.size + memory / FREE_SHARE <= memory;
        }
        if !self.fits && self.kept.len() > 2 * footer {
            self.kept.drain(..self.kept.len() - footer);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
