//! The Lua state in which a script runs.

mod rewrite;

use mlua::chunk::ChunkMode;
use mlua::{BString, Error, Function, Lua, LuaOptions, Result, StdLib, Table};
use serde::{Deserialize, Serialize};

use super::values::Text;
use super::{go, modules};

/// The name of a script in errors.
pub(super) const NAME: &str = "=lua";
/// The registry's name for `load` as it is before a script can replace it.
const LOAD: &str = "braid.load";

/// What a script means where lakeFS's Lua and the standard differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Dialect {
    /// That of actions, which compute what they do in lakeFS.
    LakeFs,
    /// That of required checks: Lua 5.4, with the regular expressions and the YAML of the other checks.
    Standard,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Settings {
    pub(super) dialect: Dialect,
    /// In bytes.
    pub(super) memory: usize,
    /// Whether the script can make use of a Parquet file's footer alone.
    pub(super) reads_schemas: bool,
}

impl Settings {
    pub(super) fn of(lua: &Lua) -> Self {
        *lua.app_data_ref::<Self>().expect("a state is created with its settings")
    }

    /// Returns whether a function's result may be larger than the memory.
    pub(super) fn takes_footer_from(self, function: &str) -> bool {
        self.reads_schemas && function == "lakefs.get_object"
    }
}

pub(super) fn follows_lakefs(lua: &Lua) -> bool {
    Settings::of(lua).dialect == Dialect::LakeFs
}

/// Returns a state with its libraries and `require`.
pub(super) fn create(settings: Settings) -> Result<Lua> {
    let lua = Lua::new_with(StdLib::TABLE | StdLib::STRING | StdLib::MATH | StdLib::UTF8, LuaOptions::new())?;
    lua.set_memory_limit(settings.memory)?;
    lua.set_app_data(settings);
    let describe = lua.create_function(move |lua, caught: mlua::Value| match caught {
        mlua::Value::Error(error) => lua.pack(reason(&error, settings.memory)),
        other => Ok(other),
    })?;
    let open = lua.create_function(|lua, name: String| modules::open(lua, &name))?;
    lua.load(include_str!("runtime/sandbox.lua")).set_name("=braid").call::<()>((describe, open))?;
    if follows_lakefs(&lua) {
        // Without line numbers, errors of arguments do not point into this file.
        let library = lua.load(include_str!("runtime/lakefs.lua")).into_function()?.dump(true);
        lua.load(library).set_mode(ChunkMode::Binary).call::<()>(native_functions(&lua)?)?;
    }
    lua.set_named_registry_value(LOAD, lua.globals().get::<Function>("load")?)?;
    Ok(lua)
}

/// Returns the parts of `lakefs.lua` that are written in Rust.
fn native_functions(lua: &Lua) -> Result<Table> {
    let convert = |convert: fn(char) -> char| {
        lua.create_function(move |_, text: Text| Ok(go::runes(&text).map(convert).collect::<String>()))
    };
    lua.create_table_from([
        ("rewrite", lua.create_function(|_, source: Text| Ok(BString::from(rewrite::rewrite(&source))))?),
        ("lower", convert(go::lower)?),
        ("upper", convert(go::upper)?),
        (
            "reverse",
            lua.create_function(|_, text: Text| Ok(go::lossy(&text).chars().rev().collect::<String>()))?,
        ),
        ("trim", lua.create_function(|lua, text: Text| lua.create_string(go::trim(&text)))?),
        ("general", lua.create_function(|_, (number, digits)| Ok(go::general(number, digits)))?),
        ("sinh", lua.create_function(|_, number: f64| Ok(number.sinh()))?),
        ("cosh", lua.create_function(|_, number: f64| Ok(number.cosh()))?),
        ("tanh", lua.create_function(|_, number: f64| Ok(number.tanh()))?),
        (
            "first_characters",
            lua.create_function(|lua, (text, most): (Text, Option<usize>)| {
                let first = go::characters(&text).take(most.unwrap_or(usize::MAX));
                let (length, count) =
                    first.fold((0, 0), |(length, count), one| (length + one.len(), count + 1));
                Ok((lua.create_string(&text[..length])?, count))
            })?,
        ),
    ])
}

/// Compiles a script in the state's dialect.
pub(super) fn compile(lua: &Lua, name: &str, script: &[u8]) -> Result<Function> {
    let script = crate::yaml::text(script)
        .map_err(|error| Error::runtime(format!("the script cannot be read: {error}")))?;
    let (function, error): (Option<Function>, Option<BString>) =
        lua.named_registry_value::<Function>(LOAD)?.call((script, name))?;
    function.ok_or_else(|| Error::runtime(error.unwrap_or_default()))
}

pub(super) fn out_of_memory(limit: usize) -> String {
    format!("it needs more than {} MiB of memory, which is the server's --hook-memory", limit >> 20)
}

/// Returns an error as the script's author would tell it.
pub(super) fn reason(error: &Error, memory: usize) -> String {
    let text = match error {
        Error::CallbackError { cause, .. } => return reason(cause, memory),
        Error::BadArgument { pos, cause, .. } => format!("bad argument #{pos}: {}", reason(cause, memory)),
        Error::MemoryError(_) => out_of_memory(memory),
        Error::RuntimeError(message) | Error::SyntaxError { message, .. } => message.clone(),
        other => other.to_string(),
    };
    let (message, traceback) = text.split_once("\nstack traceback:").unwrap_or((&text, ""));
    let message = &message[..message.floor_char_boundary(crate::log::KEPT_BYTES)];
    // An error within `lakefs.lua` has neither a place nor a name, so it gets the script's line.
    let line = traceback.split_once("\n\tlua:").and_then(|(_, rest)| rest.split(':').next());
    match line.filter(|_| ["bad argument", "attempt to", "?:"].iter().any(|start| message.starts_with(start)))
    {
        Some(line) => {
            let message = message.trim_start_matches(['?', ':', '-', '1', ' ']);
            format!("lua:{line}: {}", message.replace(" to '?'", ""))
        }
        None => message.to_owned(),
    }
}
