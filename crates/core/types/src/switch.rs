//! Settings that are on or off.

/// Parses `true`, `yes`, `on` or `1`, or `false`, `no`, `off` or `0`, in any case. `t`, `y`, `f` and `n` are
/// short for them.
pub fn parse_switch(text: &str) -> Option<bool> {
    match text.trim().to_ascii_lowercase().as_str() {
        "true" | "t" | "yes" | "y" | "on" | "1" => Some(true),
        "false" | "f" | "no" | "n" | "off" | "0" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_word_is_neither_on_nor_off() {
        assert_eq!(["true", "Yes", "ON", "1"].map(parse_switch), [Some(true); 4]);
        assert_eq!(["False", "no", "off", "0"].map(parse_switch), [Some(false); 4]);
        assert_eq!(["", "2", "ture", "enabled"].map(parse_switch), [None; 4]);
    }
}
