//! The text of a list of files that are held back: comments, and one path on each line as a JSON string.

use std::collections::BTreeSet;

use crate::Fault;

const HEADING: &str = "\
# These files were ignored until Braid removed or changed a rule in .braidignore. They stay out of all uploads.
# To take a file in, delete its line. To take all in, delete this file.
";

/// Returns the paths in a list, which are relative to its folder.
///
/// # Errors
/// [`Fault::Unusable`].
pub fn parse_held(text: &str) -> Result<BTreeSet<String>, Fault> {
    let lines = (1..).zip(text.lines().map(str::trim));
    let paths = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#')).map(|(number, line)| {
        serde_json::from_str(line)
            .map_err(|_| Fault::Unusable(format!("has no path in double quotes on line {number}")))
    });
    paths.collect()
}

/// Returns the text of a list.
pub fn format_held(paths: &BTreeSet<String>) -> String {
    paths.iter().fold(HEADING.to_owned(), |text, path| {
        text + &serde_json::Value::from(path.as_str()).to_string() + "\n"
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_path_is_read_as_it_was_written() {
        let paths = ["#a", " b ", "c\n\"d\"\r", "é/*"].map(str::to_owned).into();
        assert_eq!(parse_held(&format_held(&paths)), Ok(paths));
    }
}
