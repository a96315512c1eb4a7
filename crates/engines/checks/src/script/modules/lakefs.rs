//! The module `lakefs`. The server makes its calls; in an action, arguments and results are converted as lakeFS does it.

use mlua::{Error, Lua, MultiValue, Result, Table};
use serde_json::Value;

use self::Parameter::{Amount, Map, Optional, Required, Switch};
use super::Module;
use crate::script::child::call_server;
use crate::script::go;
use crate::script::runtime::follows_lakefs;
use crate::script::values::{Text, Whole, to_json};

#[derive(Clone, Copy)]
enum Parameter {
    /// A string that must be given.
    Required,
    /// A string that may be left out.
    Optional,
    Amount,
    Switch,
    Map,
}

const FUNCTIONS: [(&str, &[Parameter]); 7] = [
    ("list_objects", &[Required, Required, Optional, Optional, Optional, Amount, Switch]),
    ("get_object", &[Required, Required, Required]),
    ("stat_object", &[Required, Required, Required, Switch]),
    ("diff_refs", &[Required, Required, Required, Optional, Optional, Optional, Amount]),
    ("diff_branch", &[Required, Required, Optional, Amount, Optional, Optional]),
    ("create_tag", &[Required, Required, Required]),
    ("update_object_user_metadata", &[Required, Required, Required, Map]),
];

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    FUNCTIONS.into_iter().try_for_each(|(name, parameters)| match follows_lakefs(module.lua) {
        true => module.add(name, move |lua, given| call(lua, name, parameters, given)),
        false => module.add_remote("lakefs", name),
    })
}

fn call(lua: &Lua, name: &str, parameters: &[Parameter], mut given: MultiValue) -> Result<MultiValue> {
    let function = format!("lakefs.{name}");
    let arguments = (1..).zip(parameters).map(|(number, parameter)| {
        let converted = convert(lua, *parameter, given.pop_front().unwrap_or(mlua::Nil));
        converted.map_err(|error| Error::runtime(format!("{function}: argument {number}: {error}")))
    });
    let mut results = call_server(lua, &function, arguments.collect::<Result<_>>()?, &[])?;
    results.retain(|result| !result.is_nil());
    if let ("list_objects", Some(mlua::Value::Table(page))) = (name, results.get(1))
        && let Some(objects) = page.get::<Option<Table>>("results")?
    {
        objects.sequence_values().try_for_each(|object| remove_empty_metadata(&object?))?;
    }
    Ok(results)
}

fn convert(lua: &Lua, parameter: Parameter, value: mlua::Value) -> Result<Value> {
    Ok(match parameter {
        Optional | Amount | Switch if value.is_nil() => Value::Null,
        Required | Optional => go::lossy(&lua.unpack::<Text>(value)?).into(),
        Amount => lua.unpack::<Whole>(value)?.0.into(),
        Switch => lua.unpack::<bool>(value)?.into(),
        Map => to_json(&value)?,
    })
}

/// Scripts for lakeFS find objects without metadata by `not object.metadata`.
fn remove_empty_metadata(object: &Table) -> Result<()> {
    match object.get::<Option<Table>>("metadata")? {
        Some(metadata) if metadata.is_empty() => object.set("metadata", mlua::Nil),
        _ => Ok(()),
    }
}
