//! The errors of WebHDFS, which gateways and workers send. Hadoop takes any other JSON for a success.

use serde_json::{Value, json};

/// The Java class of an error that has no more specific one.
pub const IO: &str = "java.io.IOException";
/// The Java class for a missing file.
pub const NOT_FOUND: &str = "java.io.FileNotFoundException";
/// The Java class for an invalid parameter.
pub const ILLEGAL_ARGUMENT: &str = "java.lang.IllegalArgumentException";
/// The Java class for missing credentials or permissions.
pub const ACCESS_CONTROL: &str = "org.apache.hadoop.security.AccessControlException";

/// Returns the response body that makes Hadoop throw an exception of this Java class.
pub fn body(class: &str, message: &str) -> Value {
    let name = class.rsplit(['.', '$']).next();
    json!({"RemoteException": {"exception": name, "javaClassName": class, "message": message}})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exception_is_named_after_its_innermost_class() {
        for (class, name) in [(IO, "IOException"), ("a.Outer$Inner", "Inner")] {
            let expected = json!({"exception": name, "javaClassName": class, "message": "why"});
            assert_eq!(body(class, "why")["RemoteException"], expected);
        }
    }
}
