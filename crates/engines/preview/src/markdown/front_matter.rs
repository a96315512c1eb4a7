//! The YAML with which the cards of data sets begin.

use crate::html::push_escaped;

/// Longer front matter is folded, so that the text stays in sight.
const OPEN_LINES: usize = 12;

/// Returns the front matter as HTML, which is empty if there is none, and the text after it.
pub(super) fn split_off(text: &str) -> (String, &str) {
    let Some((yaml, rest)) = find(text) else { return (String::new(), text) };
    let open = if yaml.lines().count() <= OPEN_LINES { " open" } else { "" };
    let mut html = format!("<details{open}><summary>Front matter</summary><pre><code>");
    push_escaped(&mut html, yaml);
    html.push_str("</code></pre></details>\n");
    (html, rest)
}

fn find(text: &str) -> Option<(&str, &str)> {
    let (_, body) = text.split_once('\n').filter(|(first, _)| first.trim_end() == "---")?;
    let (mut length, mut has_key) = (0, false);
    for line in body.split_inclusive('\n') {
        if matches!(line.trim_end(), "---" | "...") {
            return has_key.then(|| (&body[..length], &body[length + line.len()..]));
        }
        let is_key = line.split_once(':').is_some_and(|(key, _)| !key.contains(char::is_whitespace));
        let goes_on = has_key && line.starts_with([' ', '\t', '-', '\r', '\n']);
        if !(is_key || goes_on || line.starts_with('#')) {
            return None;
        }
        (length, has_key) = (length + line.len(), has_key || is_key);
    }
    None
}
