//! The modules that a script can require, with the functions that they have in lakeFS.

mod aws;
mod bit32;
mod encoding;
mod exports;
mod glue;
mod json;
mod lakefs;
mod path;
mod regexp;
mod strings;
mod time;
mod url;
mod yaml;

use mlua::{Error, FromLuaMulti, IntoLuaMulti, Lua, Result, Table, Variadic};

pub(super) use self::json::parse_json;
use super::child::call_server;
use super::go;
use super::values::{Text, to_json};

type Fill = fn(&Module<'_>) -> Result<()>;

const MODULES: &[(&str, Fill)] = &[
    ("lakefs", lakefs::open),
    ("hook", hook),
    ("strings", strings::open),
    ("regexp", regexp::open),
    ("path", path::open),
    ("time", time::open),
    ("uuid", |module| module.add_remote("uuid", "new")),
    ("bit32", bit32::open),
    ("net/url", url::open),
    ("net/http", |module| module.add("request", request)),
    ("encoding/json", json::open),
    ("encoding/yaml", yaml::open),
    ("encoding/parquet", encoding::parquet),
    ("encoding/base64", encoding::base64),
    ("encoding/hex", encoding::hex),
    ("encoding/z85enc", encoding::z85),
    ("crypto/sha256", encoding::sha256),
    ("crypto/hmac", encoding::hmac),
    ("aws", aws::open),
    ("formats", exports::formats),
    ("lakefs/catalogexport/internal", exports::internal),
    ("lakefs/catalogexport/hive", exports::hive),
    ("lakefs/catalogexport/table_extractor", exports::table_extractor),
    ("lakefs/catalogexport/symlink_exporter", exports::symlink_exporter),
    ("lakefs/catalogexport/delta_exporter", exports::delta_exporter),
    ("lakefs/catalogexport/glue_exporter", exports::glue_exporter),
];
/// The libraries that are there without `require`.
const GLOBAL: [&str; 4] = ["_G", "string", "table", "math"];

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

pub(super) fn exists(name: &str) -> bool {
    GLOBAL.contains(&name) || MODULES.iter().any(|(known, _)| *known == name)
}

pub(super) fn open(lua: &Lua, name: &str) -> Result<Table> {
    if GLOBAL.contains(&name) {
        return lua.globals().get(name);
    }
    let Some((_, fill)) = MODULES.iter().find(|(known, _)| *known == name) else {
        let names: Vec<_> = MODULES.iter().map(|(name, _)| *name).collect();
        return Err(Error::runtime(format!("Braid has no Lua module '{name}'; it has {}", names.join(", "))));
    };
    let module = Module { lua, table: lua.create_table()? };
    fill(&module)?;
    Ok(module.table)
}

fn hook(module: &Module<'_>) -> Result<()> {
    module.add("fail", |_, message: Text| Err::<(), _>(Error::runtime(go::lossy(&message))))
}

/// Takes a URL and a body, or a table with `url`, `method`, `headers` and `body`.
fn request(lua: &Lua, (first, body): (mlua::Value, Option<Text>)) -> Result<mlua::MultiValue> {
    let (url, method, headers, body) = match first {
        mlua::Value::Table(given) => {
            (given.get("url")?, given.get("method")?, given.get("headers")?, given.get("body")?)
        }
        url => (url, None::<String>, mlua::Nil, body),
    };
    let method = method.unwrap_or_else(|| if body.is_some() { "POST" } else { "GET" }.to_owned());
    let method = if method.is_empty() { "GET" } else { &method };
    let body = body.map(|body| body.to_vec()).unwrap_or_default();
    call_server(lua, "net/http.request", vec![method.into(), to_json(&url)?, to_json(&headers)?], &body)
}
