//! The process of a script.

use std::io::{self, stdin, stdout};

use mlua::{Error, Function, Lua, MultiValue, Table, Variadic};
use rustix::process::{Resource, Rlimit, setrlimit};
use serde_json::Value;

use super::footer::Download;
use super::frames::{self, FromScript, Reply, Returned, Start};
use super::modules::parse_json;
use super::runtime::{self, Settings, reason};
use super::values;

/// Runs the script that the server sends to standard input. Call it before anything else is opened.
pub fn serve_script() -> io::Result<()> {
    let mut script = Vec::new();
    let start: Start = frames::read(&mut stdin().lock(), &mut script)?;
    for (resource, limit) in
        [(Resource::Nofile, 0), (Resource::Fsize, 0), (Resource::Core, 0), (Resource::Cpu, start.seconds)]
    {
        setrlimit(resource, Rlimit { current: Some(limit), maximum: Some(limit) })?;
    }
    let failure = execute(&start, &script).err().map(|error| reason(&error, start.settings.memory));
    frames::write(&mut stdout().lock(), &FromScript::End(failure), &[])
}

fn execute(start: &Start, script: &[u8]) -> mlua::Result<()> {
    let lua = runtime::create(start.settings)?;
    let given: Table = lua.unpack(parse_json(&lua, start.globals.as_bytes())?)?;
    given.for_each(|name: String, value: mlua::Value| lua.globals().set(name, value))?;
    lua.globals().set("print", lua.create_function(print)?)?;
    let ended = runtime::compile(&lua, runtime::NAME, script)?.call::<()>(());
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
    let is_file = Settings::of(lua).takes_footer_from(function);
    let (mut answer, mut file) = (Vec::new(), Download::new(lua));
    let results = ask_server(function, arguments, body, if is_file { &mut file } else { &mut answer })?;
    let convert = |returned| match returned {
        Returned::Value(value) => values::to_lua(lua, &value),
        Returned::Body if is_file => file.value(),
        Returned::Body => Ok(mlua::Value::String(lua.create_string(&answer)?)),
        Returned::JsonBody if answer.is_empty() => Ok(mlua::Nil),
        Returned::JsonBody => parse_json(lua, &answer),
    };
    results.into_iter().map(convert).collect()
}

/// Like [`call_server`], but makes no Lua values, and writes the body of the reply to `answer`.
pub(super) fn ask_server(
    function: &str,
    arguments: Vec<Value>,
    body: &[u8],
    answer: &mut dyn io::Write,
) -> mlua::Result<Vec<Returned>> {
    let call = FromScript::Call { function: function.to_owned(), arguments };
    frames::write(&mut stdout().lock(), &call, body)?;
    frames::read::<Reply>(&mut stdin().lock(), answer)?.map_err(Error::runtime)
}
