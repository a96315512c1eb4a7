//! The content of a VARIANT as JSON. What JSON has no type for is a string.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::Value;

pub(super) fn of(content: &Value) -> String {
    let mut text = String::new();
    write(content, &mut text);
    text
}

fn write(value: &Value, to: &mut String) {
    match value {
        Value::List(items) => {
            to.push('[');
            for (index, item) in items.iter().enumerate() {
                to.push_str(if index == 0 { "" } else { ", " });
                write(item, to);
            }
            to.push(']');
        }
        Value::Struct(fields) => {
            to.push('{');
            for (index, (name, value)) in fields.iter().enumerate() {
                to.extend([if index == 0 { "" } else { ", " }, &quoted(name), ": "]);
                write(value, to);
            }
            to.push('}');
        }
        Value::Binary(bytes) => to.push_str(&quoted(&STANDARD.encode(bytes))),
        _ if is_bare(value) => to.push_str(&value.to_text()),
        _ => to.push_str(&quoted(&value.to_text())),
    }
}

fn is_bare(value: &Value) -> bool {
    match value {
        Value::Float(number) => number.is_finite(),
        Value::Double(number) => number.is_finite(),
        _ => matches!(value, Value::Null | Value::Boolean(_) | Value::Decimal(..) | Value::Number(..)),
    }
}

fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}
