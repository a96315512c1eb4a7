//! Errors in the command line, which repeat what was typed.

use clap::error::{ContextKind, ContextValue, Error};

use crate::text::{Plain, steers};

/// Returns the error with control characters escaped, as in all other output.
pub fn escaped(mut error: Error) -> Error {
    let raw = error.context().filter_map(|(kind, value)| match value {
        ContextValue::String(text) if text.contains(steers) => Some((kind, Plain(text).to_string())),
        _ => None,
    });
    let replaced: Vec<_> = raw.collect();
    if replaced.is_empty() {
        return error;
    }
    for (kind, text) in replaced {
        error.insert(kind, ContextValue::String(text));
    }
    // The tips repeat the argument too.
    error.remove(ContextKind::Suggested);
    let reason = std::error::Error::source(&error).map(ToString::to_string);
    let (Some(value), Some(argument), Some(reason)) =
        (error.get(ContextKind::InvalidValue), error.get(ContextKind::InvalidArg), reason)
    else {
        return error;
    };
    Error::raw(error.kind(), format!("invalid value '{value}' for '{argument}': {}\n", Plain(&reason)))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::Cli;

    #[test]
    fn what_was_typed_cannot_steer_a_terminal() {
        for words in [
            &["ls", "one\r\ntwo"][..],
            &["one\r\ntwo"],
            &["ls", "braid://lake/main/", "--one\r\ntwo"],
            &["ls", "braid://lake/main/", "-o", "one\r\ntwo"],
        ] {
            let error = Cli::try_parse_from([&["braid"], words].concat()).unwrap_err();
            let (kind, error) = (error.kind(), escaped(error));
            let shown = error.to_string();
            assert!(shown.contains(r"one\r\ntwo") && !shown.contains('\r'), "{shown}");
            assert_eq!((error.kind(), error.exit_code()), (kind, 2));
        }
    }
}
