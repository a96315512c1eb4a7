//! The modules `formats` and `lakefs/catalogexport/…`.
//!
//! The exporters are written in Lua, because scripts pass them clients and writers of their own. Each file gets the table of its
//! module to fill. Delta's log is read in the script's process, and so within its memory and its permissions.

mod delta;
mod tree;

use braid_types::{erasure, inline};
use mlua::{Function, IntoLuaMulti, Result, Variadic};

pub(super) use self::delta::formats;
use super::Module;
use crate::script::child::call_server;
use crate::script::runtime::compile;

/// The server's function that fails if permissions could hide a part of a directory.
const CHECK_LISTING: &str = "exports.check_listing";
/// The server's `diff_refs` for finding the tables that have changed.
const DIFF_TABLE: &str = "exports.diff_table";

pub(super) fn internal(module: &Module<'_>) -> Result<()> {
    let is_in_no_bucket = |_: &_, address: String| {
        Ok([inline::PREFIX, inline::WITHHELD, erasure::SCHEME].iter().any(|start| address.starts_with(start)))
    };
    load(
        module,
        "=internal",
        include_str!("exports/internal.lua"),
        module.lua.create_function(is_in_no_bucket)?,
    )
}

pub(super) fn hive(module: &Module<'_>) -> Result<()> {
    load(module, "=hive", include_str!("exports/hive.lua"), of_server(module, CHECK_LISTING)?)
}

pub(super) fn table_extractor(module: &Module<'_>) -> Result<()> {
    load(module, "=table_extractor", include_str!("exports/table_extractor.lua"), mlua::Nil)
}

pub(super) fn symlink_exporter(module: &Module<'_>) -> Result<()> {
    load(module, "=symlink_exporter", include_str!("exports/symlink_exporter.lua"), mlua::Nil)
}

pub(super) fn glue_exporter(module: &Module<'_>) -> Result<()> {
    load(module, "=glue_exporter", include_str!("exports/glue_exporter.lua"), mlua::Nil)
}

pub(super) fn delta_exporter(module: &Module<'_>) -> Result<()> {
    let write_log = module.lua.create_function(|lua, export| delta::write_log(lua, &export))?;
    let diff_table = of_server(module, DIFF_TABLE)?;
    load(module, "=delta_exporter", include_str!("exports/delta_exporter.lua"), (write_log, diff_table))
}

/// Returns a function of the server whose arguments are all text.
fn of_server(module: &Module<'_>, name: &'static str) -> Result<Function> {
    module.lua.create_function(move |lua, arguments: Variadic<String>| {
        call_server(lua, name, arguments.into_iter().map(Into::into).collect(), &[])
    })
}

/// `native` is the part of the module that is written in Rust.
fn load(module: &Module<'_>, name: &str, source: &str, native: impl IntoLuaMulti) -> Result<()> {
    compile(module.lua, name, source.as_bytes())?.call((&module.table, native))
}
