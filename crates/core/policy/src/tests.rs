mod documents;
mod naive;
mod refs;
mod roles;

use std::sync::Arc;

use serde_json::{Value, json};

use crate::{Document, Rights};

fn rights_of(user: &str, statements: &[Value]) -> Rights {
    let document = Document::parse(&json!({"statement": statements}).to_string()).unwrap();
    Rights::new([Arc::new(document.rules("p", user))])
}

fn statement(effect: &str, action: &str, resource: &str) -> Value {
    let resource = if resource == "*" { "*".to_owned() } else { format!("arn:lakefs:{resource}") };
    json!({"effect": effect, "action": [action], "resource": resource})
}
