//! The process of a script.

use std::io::{self, stdin, stdout};

use mlua::chunk::ChunkMode;
use mlua::{Error, Function, Lua, LuaOptions, MultiValue, StdLib, Table, Variadic};
use rustix::process::{Resource, Rlimit, setrlimit};
use serde_json::Value;

use super::frames::{self, FromScript, Reply, Returned, Start};
use super::{modules, values};

/// The name of a script in errors.
const NAME: &str = "=lua";

/// Takes away what reads files or loads compiled code, and adds what Lua 5.2 has.
const SANDBOX: &str = "
    local load_any = load
    function load(chunk, name, _, ...) return load_any(chunk, name, 't', ...) end
    dofile, loadfile, string.dump = nil
    function math.pow(base, exponent) return base ^ exponent end
    function array(table) return setmetatable(table, {_is_array = true}) end";

pub(super) fn out_of_memory(limit: usize) -> String {
    format!("it needs more than {} MiB of memory, which is the server's --hook-memory", limit >> 20)
}

/// Compiles a script without running it.
pub fn check_syntax(script: &[u8]) -> Result<(), String> {
    let compile = || compile(&Lua::new_with(StdLib::NONE, LuaOptions::new())?, script).map(drop);
    compile().map_err(|error| reason(&error, 0))
}

fn compile(lua: &Lua, script: &[u8]) -> mlua::Result<Function> {
    let script = crate::yaml::text(script)
        .map_err(|error| Error::runtime(format!("the script cannot be read: {error}")))?;
    lua.load(script).set_name(NAME).set_mode(ChunkMode::Text).into_function()
}

/// Runs the script that the server sends to standard input. Call it before anything else is opened.
pub fn serve_script() -> io::Result<()> {
    let (start, script): (Start, _) = frames::read(&mut stdin().lock())?;
    for (resource, limit) in
        [(Resource::Nofile, 0), (Resource::Fsize, 0), (Resource::Core, 0), (Resource::Cpu, start.seconds)]
    {
        setrlimit(resource, Rlimit { current: Some(limit), maximum: Some(limit) })?;
    }
    let failure = execute(&start, &script).err().map(|error| reason(&error, start.memory));
    frames::write(&mut stdout().lock(), &FromScript::End(failure), &[])
}

fn execute(start: &Start, script: &[u8]) -> mlua::Result<()> {
    let lua = Lua::new_with(StdLib::TABLE | StdLib::STRING | StdLib::MATH | StdLib::UTF8, LuaOptions::new())?;
    lua.set_memory_limit(start.memory)?;
    lua.load(SANDBOX).exec()?;
    let (globals, loaded) = (lua.globals(), lua.create_table()?);
    for (name, value) in start.globals.as_object().into_iter().flatten() {
        globals.set(name.as_str(), values::to_lua(&lua, value)?)?;
    }
    globals.set("print", lua.create_function(print)?)?;
    globals.set("bit32", modules::open(&lua, "bit32")?)?;
    let require = move |lua: &Lua, name: String| {
        if !loaded.contains_key(name.as_str())? {
            loaded.set(name.as_str(), modules::open(lua, &name)?)?;
        }
        loaded.get::<Table>(name)
    };
    globals.set("require", lua.create_function(require)?)?;
    let ended = compile(&lua, script)?.call::<()>(());
    // Closing the state would run the script's finalizers.
    std::mem::forget(lua);
    ended
}

fn print(lua: &Lua, values: Variadic<mlua::Value>) -> mlua::Result<()> {
    let to_string: Function = lua.globals().get("tostring")?;
    let texts =
        values.into_iter().map(|value| Ok(to_string.call::<mlua::LuaString>(value)?.as_bytes().to_vec()));
    let line = texts.collect::<mlua::Result<Vec<_>>>()?.join(&b'\t');
    Ok(frames::write(&mut stdout().lock(), &FromScript::Print, &line)?)
}

/// Has the server run a function.
pub(super) fn call_server(
    lua: &Lua,
    function: &str,
    arguments: Vec<Value>,
    body: &[u8],
) -> mlua::Result<MultiValue> {
    frames::write(
        &mut stdout().lock(),
        &FromScript::Call { function: function.to_owned(), arguments },
        body,
    )?;
    let (reply, body): (Reply, _) = frames::read(&mut stdin().lock())?;
    let convert = |returned| match returned {
        Returned::Value(value) => values::to_lua(lua, &value),
        Returned::Body => Ok(mlua::Value::String(lua.create_string(&body)?)),
        Returned::JsonBody if body.is_empty() => Ok(mlua::Nil),
        Returned::JsonBody => values::to_lua(lua, &serde_json::from_slice(&body).map_err(Error::runtime)?),
    };
    reply.map_err(Error::runtime)?.into_iter().map(convert).collect()
}

/// Returns an error as the script's author would tell it.
fn reason(error: &Error, memory: usize) -> String {
    let mut text = match error {
        Error::CallbackError { cause, .. } => return reason(cause, memory),
        Error::MemoryError(_) => return out_of_memory(memory),
        Error::RuntimeError(message) | Error::SyntaxError { message, .. } => message.clone(),
        other => other.to_string(),
    };
    text.truncate(
        text.find("\nstack traceback:").unwrap_or(text.len()).min(text.floor_char_boundary(1 << 16)),
    );
    text
}
