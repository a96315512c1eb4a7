//! `aws.glue_client`. The script's process writes the requests and reads the answers, and the server signs and sends them.

mod shape;
mod shapes;

use mlua::{Error, FromLuaMulti, IntoLuaMulti, Lua, Result, Table};
use serde_json::{Value, json};

use self::shape::{Direction, Shape};
use super::Module;
use crate::script::child::{ask_server, call_server};
use crate::script::frames::Returned;
use crate::script::go;
use crate::script::values::{Text, to_json, to_lua};

type Catalog = Option<Text>;

/// `account` is the list of the arguments that the client is created with.
pub(super) fn client(lua: &Lua, account: Value) -> Result<Table> {
    call_server(lua, "aws.glue_client", vec![account.clone()], &[])?;
    let module = Module { lua, table: lua.create_table()? };
    let client = Client { account };
    client.add(&module, "get_table", get_table)?;
    client.add(&module, "create_table", create_table)?;
    client.add(&module, "update_table", update_table)?;
    client.add(&module, "delete_table", delete_table)?;
    client.add(&module, "create_database", create_database)?;
    client.add(&module, "delete_database", delete_database)?;
    Ok(module.table)
}

#[derive(Clone)]
struct Client {
    account: Value,
}

impl Client {
    fn add<A: FromLuaMulti + 'static, R: IntoLuaMulti + 'static>(
        &self,
        module: &Module<'_>,
        name: &str,
        function: fn(&Lua, &Self, A) -> Result<R>,
    ) -> Result<()> {
        let client = self.clone();
        module.add(name, move |lua, arguments| function(lua, &client, arguments))
    }

    /// Leaves out the input's fields that are null. Returns `None` if Glue answers with the error code `expected`.
    fn call(&self, operation: &str, mut input: Value, expected: Option<&str>) -> Result<Option<Value>> {
        if let Some(fields) = input.as_object_mut() {
            fields.retain(|_, value| !value.is_null());
        }
        let (function, arguments) =
            (format!("aws.glue.{operation}"), vec![self.account.clone(), expected.into()]);
        let mut answer = Vec::new();
        let results = ask_server(&function, arguments, input.to_string().as_bytes(), &mut answer)?;
        match results.first() {
            Some(Returned::Body) if answer.is_empty() => Ok(Some(json!({}))),
            Some(Returned::Body) => serde_json::from_slice(&answer)
                .map(Some)
                .map_err(|error| Error::runtime(format!("Glue's answer is not JSON: {error}"))),
            _ => Ok(None),
        }
    }
}

fn get_table(
    lua: &Lua,
    client: &Client,
    (database, name, catalog): (Text, Text, Catalog),
) -> Result<(mlua::Value, bool)> {
    let input = json!({"DatabaseName": text(&database), "Name": text(&name), "CatalogId": optional(catalog)});
    let Some(answer) = client.call("GetTable", input, Some("EntityNotFoundException"))? else {
        return Ok((lua.pack("")?, false));
    };
    let mut result = convert(&shapes::GET_TABLE_OUTPUT, &answer, Direction::ToScript, "Glue's answer")?;
    // lakeFS returns this part of its SDK's result, always empty.
    result["ResultMetadata"] = json!({});
    Ok((to_lua(lua, &result)?, true))
}

fn create_table(_: &Lua, client: &Client, (database, table, catalog): (Text, Text, Catalog)) -> Result<()> {
    let input = json!({
        "DatabaseName": text(&database),
        "TableInput": table_input(&table)?,
        "CatalogId": optional(catalog),
    });
    client.call("CreateTable", input, None).map(drop)
}

fn update_table(
    _: &Lua,
    client: &Client,
    (database, table, catalog, version, skips_archive): (Text, Text, Catalog, Option<Text>, mlua::Value),
) -> Result<()> {
    if !(skips_archive.is_nil() || skips_archive.is_boolean()) {
        return Err(Error::runtime("bad argument #5: skip_archive must be true or false"));
    }
    let input = json!({
        "DatabaseName": text(&database),
        "TableInput": table_input(&table)?,
        "CatalogId": optional(catalog),
        "VersionId": optional(version),
        "SkipArchive": skips_archive.as_boolean(),
    });
    client.call("UpdateTable", input, None).map(drop)
}

fn delete_table(_: &Lua, client: &Client, (database, name, catalog): (Text, Text, Catalog)) -> Result<()> {
    let input = json!({"DatabaseName": text(&database), "Name": text(&name), "CatalogId": optional(catalog)});
    client.call("DeleteTable", input, None).map(drop)
}

fn create_database(_: &Lua, client: &Client, (name, options): (Text, Option<Table>)) -> Result<()> {
    let options = options.map_or(Ok(json!({})), |table| to_json(&mlua::Value::Table(table)))?;
    let mut options = convert(&shapes::DATABASE_OPTIONS, &options, Direction::ToGlue, "the options")?;
    let (name, mut input) = (text(&name), options["create_db_input"].take());
    let given = std::mem::replace(&mut input["DatabaseInput"]["Name"], name.clone());
    if !given.is_null() && given != name {
        return Err(Error::runtime(format!("the database is {name}, but create_db_input names {given}")));
    }
    let may_exist = options["error_on_already_exists"] == false;
    client.call("CreateDatabase", input, may_exist.then_some("AlreadyExistsException")).map(drop)
}

fn delete_database(_: &Lua, client: &Client, (name, catalog): (Text, Catalog)) -> Result<()> {
    let input = json!({"Name": text(&name), "CatalogId": optional(catalog)});
    client.call("DeleteDatabase", input, None).map(drop)
}

fn table_input(document: &Text) -> Result<Value> {
    let given = serde_json::from_str(&go::lossy(document))
        .map_err(|error| Error::runtime(format!("the table's input is not JSON: {error}")))?;
    convert(&shapes::TABLE_INPUT, &given, Direction::ToGlue, "the table's input")
}

fn convert(shape: &Shape, value: &Value, direction: Direction, what: &str) -> Result<Value> {
    shape.convert(value, direction).map_err(|mismatch| Error::runtime(mismatch.within(what)))
}

fn text(argument: &Text) -> Value {
    go::lossy(argument).into()
}

fn optional(argument: Option<Text>) -> Value {
    argument.map_or(Value::Null, |argument| text(&argument))
}
