//! The modules that a script can require, with the functions that they have in lakeFS.

mod encoding;
mod text;

use mlua::{Error, FromLuaMulti, IntoLuaMulti, Lua, LuaString, Result, Table, Variadic};

use super::child::call_server;
use super::values::to_json;

const NAMES: &str = "lakefs, hook, strings, regexp, path, time, uuid, net/url, net/http, encoding/json, encoding/yaml, \
    encoding/parquet, encoding/base64, encoding/hex, crypto/sha256 and crypto/hmac";

struct Module<'a> {
    lua: &'a Lua,
    table: Table,
}

impl Module<'_> {
    fn add<A: FromLuaMulti, R: IntoLuaMulti>(
        &self,
        name: &str,
        function: impl Fn(&Lua, A) -> Result<R> + 'static,
    ) -> Result<()> {
        self.table.set(name, self.lua.create_function(function)?)
    }

    /// Adds functions that the server runs.
    fn add_remote(&self, module: &str, names: &str) -> Result<()> {
        names.split(' ').try_for_each(|name| {
            let function = format!("{module}.{name}");
            self.add(name, move |lua, arguments: Variadic<mlua::Value>| {
                call_server(lua, &function, arguments.iter().map(to_json).collect::<Result<_>>()?, &[])
            })
        })
    }
}

pub(super) fn open(lua: &Lua, name: &str) -> Result<Table> {
    let module = Module { lua, table: lua.create_table()? };
    match name {
        "lakefs" => module.add_remote(
            name,
            "list_objects get_object stat_object diff_refs diff_branch create_tag update_object_user_metadata",
        ),
        "time" => module.add_remote(name, "now since add sleep format format_iso parse parse_iso"),
        "uuid" => module.add_remote(name, "new"),
        "net/http" => module.add("request", request),
        "hook" => module.add("fail", |_, message: String| Err::<(), _>(Error::runtime(message))),
        "bit32" => bits(&module),
        "strings" => text::strings(&module),
        "regexp" => text::regexp(&module),
        "path" => text::path(&module),
        "net/url" => text::url(&module),
        "encoding/json" => encoding::json(&module),
        "encoding/yaml" => encoding::yaml(&module),
        "encoding/parquet" => encoding::parquet(&module),
        "encoding/base64" => encoding::base64(&module),
        "encoding/hex" => encoding::hex(&module),
        "crypto/sha256" => encoding::sha256(&module),
        "crypto/hmac" => encoding::hmac(&module),
        "string" | "table" | "math" => return lua.globals().get(name),
        _ => Err(Error::runtime(format!("Braid has no Lua module '{name}'; it has {NAMES}"))),
    }?;
    Ok(module.table)
}

/// Takes a URL and a body, or a table with `url`, `method`, `headers` and `body`.
fn request(lua: &Lua, (first, body): (mlua::Value, Option<LuaString>)) -> Result<mlua::MultiValue> {
    let (url, method, headers, body) = match first {
        mlua::Value::Table(given) => {
            (given.get("url")?, given.get("method")?, given.get("headers")?, given.get("body")?)
        }
        url => (url, None::<String>, mlua::Nil, body),
    };
    let method = method.unwrap_or_else(|| if body.is_some() { "POST" } else { "GET" }.to_owned());
    let body = body.map(|body| body.as_bytes().to_vec()).unwrap_or_default();
    call_server(lua, "net/http.request", vec![method.into(), to_json(&url)?, to_json(&headers)?], &body)
}

fn bits(module: &Module<'_>) -> Result<()> {
    type Operation = fn(u32, u32) -> u32;
    let folds: [(_, _, Operation); 3] =
        [("band", u32::MAX, |a, b| a & b), ("bor", 0, |a, b| a | b), ("bxor", 0, |a, b| a ^ b)];
    for (name, start, apply) in folds {
        module.add(name, move |_, numbers: Variadic<i64>| {
            Ok(numbers.iter().map(|number| *number as u32).fold(start, apply))
        })?;
    }
    let shift = |number: i64, left: i64| match u32::try_from(left.unsigned_abs()).unwrap_or(u32::MAX) {
        by if left < 0 => (number as u32).unbounded_shr(by),
        by => (number as u32).unbounded_shl(by),
    };
    module.add("bnot", |_, number: i64| Ok(!(number as u32)))?;
    module.add("lshift", move |_, (number, by)| Ok(shift(number, by)))?;
    module.add("rshift", move |_, (number, by): (i64, i64)| Ok(shift(number, by.saturating_neg())))
}
