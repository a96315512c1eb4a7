//! The module `aws`. The server signs and sends its requests.

use mlua::{Lua, MultiValue, Result, Table, Variadic};
use serde_json::Value;

use super::{Module, glue};
use crate::script::child::call_server;
use crate::script::frames::SENT_BYTES;
use crate::script::values::{Text, to_json};

/// A larger object is uploaded in parts.
const PART_BYTES: usize = SENT_BYTES / 2;

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    module
        .add("s3_client", |lua, account: Variadic<Option<Text>>| s3_client(lua, texts(&account)?.into()))?;
    module
        .add("glue_client", |lua, account: Variadic<Option<Text>>| glue::client(lua, texts(&account)?.into()))
}

fn texts(arguments: &[Option<Text>]) -> Result<Vec<Value>> {
    let convert = |text: &Option<Text>| Ok(text.as_deref().map(str::from_utf8).transpose()?.into());
    arguments.iter().map(convert).collect()
}

fn s3_client(lua: &Lua, account: Value) -> Result<Table> {
    call_server(lua, "aws.s3_client", vec![account.clone()], &[])?;
    let client = Module { lua, table: lua.create_table()? };
    for name in ["get_object", "list_objects", "delete_object", "delete_recursive"] {
        let account = account.clone();
        client.add(name, move |lua, arguments: Variadic<Option<Text>>| {
            call(lua, name, &account, &texts(&arguments)?, &[])
        })?;
    }
    client.add("put_object", move |lua, (bucket, key, data): (Option<Text>, Option<Text>, Text)| {
        put_object(lua, &account, texts(&[bucket, key])?, &data)
    })?;
    Ok(client.table)
}

fn call(lua: &Lua, name: &str, account: &Value, arguments: &[Value], body: &[u8]) -> Result<MultiValue> {
    call_server(lua, &format!("aws.{name}"), [account].into_iter().chain(arguments).cloned().collect(), body)
}

/// `target` is the bucket and the key.
fn put_object(lua: &Lua, account: &Value, mut target: Vec<Value>, data: &[u8]) -> Result<()> {
    let ask = |name: &str, arguments: &[Value], body: &[u8]| {
        to_json(&call(lua, name, account, arguments, body)?.pop_front().unwrap_or(mlua::Nil))
    };
    if data.len() <= PART_BYTES {
        return ask("put_object", &target, data).map(drop);
    }
    target.push(ask("begin_upload", &target, &[])?);
    let parts = (1_u32..).zip(data.chunks(PART_BYTES));
    let tags: Result<Vec<_>> = parts
        .map(|(number, part)| ask("put_part", &[&target[..], &[number.into()]].concat(), part))
        .collect();
    let completed = tags.and_then(|tags| ask("complete_upload", &[&target[..], &tags].concat(), &[]));
    // The first error says more than one of the abort would.
    completed.map(drop).inspect_err(|_| drop(ask("abort_upload", &target, &[])))
}
