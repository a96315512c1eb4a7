//! Indenting JSON. Only blanks are added, so numbers and the order of keys stay as they are.

/// Deepest nesting that is indented.
const DEPTH: usize = 32;

/// Indents JSON that is on one line, also if its end is missing. Returns `None` for anything else.
pub fn indent(text: &str) -> Option<String> {
    let text = text.trim();
    if !text.starts_with(['{', '[']) || text.contains('\n') {
        return None;
    }
    let (mut out, mut depth, mut characters) = (String::new(), 0, text.chars().peekable());
    let new_line =
        |out: &mut String, depth| out.extend(["\n"].into_iter().chain(std::iter::repeat_n("  ", depth)));
    while let Some(character) = characters.next() {
        if matches!(character, '}' | ']') {
            depth = usize::checked_sub(depth, 1)?;
            new_line(&mut out, depth);
        }
        out.push(character);
        match character {
            '"' => copy_string(&mut characters, &mut out),
            '{' | '[' if characters.peek().is_some_and(|next| matches!(next, '}' | ']')) => {
                out.extend(characters.next());
            }
            '{' | '[' if depth == DEPTH => return None,
            '{' | '[' | ',' => {
                depth += usize::from(character != ',');
                new_line(&mut out, depth);
            }
            ':' => out.push(' '),
            _ => {}
        }
        while "{[,:".contains(character) && characters.next_if_eq(&' ').is_some() {}
    }
    Some(out)
}

fn copy_string(characters: &mut impl Iterator<Item = char>, out: &mut String) {
    while let Some(character) = characters.next() {
        out.push(character);
        match character {
            '"' => return,
            '\\' => out.extend(characters.next()),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_blanks_outside_of_strings_change() {
        let indented = indent(r#"{"z": [1.10,{}],"a":"\",{ "}"#).unwrap();
        assert_eq!(indented, "{\n  \"z\": [\n    1.10,\n    {}\n  ],\n  \"a\": \"\\\",{ \"\n}");
    }

    #[test]
    fn deep_nesting_is_left_as_it_is() {
        assert_eq!(indent(&"[".repeat(100_000)), None);
        assert_eq!(indent("[1]]"), None);
    }
}
