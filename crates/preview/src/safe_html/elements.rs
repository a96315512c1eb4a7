//! The elements and attributes that users' HTML may have.

/// What is written for `div` and its like. Where a browser has closed such an element by itself, a `</div>` would close one of the
/// page around the text. No page has an element of this name.
pub(super) const BLOCK: &str = "text-block";

const INLINE: &str = "a abbr b br cite code del em i img ins kbd mark q s samp small strong sub sup u var";
const BLOCKS: &str = "blockquote details dl figcaption figure hr ol p pre summary table ul";
const PARTS: &str = "caption dd dt li tbody td tfoot th thead tr";
const CONTAINERS: &str = "article aside center div footer header main nav section";
const UNWRAPPED: &str = "audio big body col colgroup font form head html input label link meta picture source span \
                         strike tt video wbr";
const DROPPED: &str = "button math object select svg template";
/// The page has the only heading of the first level, so each is written as the next one.
const HEADINGS: [&str; 6] = ["h1", "h2", "h3", "h4", "h5", "h6"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Treatment {
    /// It is written with this name.
    Kept(&'static str),
    /// Only its content is written.
    Unwrapped,
    /// Neither it nor its content is written.
    Dropped,
    /// The tag is shown as it was typed. Most are placeholders, as in `data/<split>/`.
    Text,
}

fn find(names: &'static str, name: &str) -> Option<&'static str> {
    names.split(' ').find(|known| *known == name)
}

fn has(names: &'static str, name: &str) -> bool {
    find(names, name).is_some()
}

pub(super) fn treatment(name: &str) -> Treatment {
    if let Some(kept) = [PARTS, INLINE, BLOCKS].into_iter().find_map(|names| find(names, name)) {
        Treatment::Kept(kept)
    } else if let Some(level) = HEADINGS.iter().position(|heading| *heading == name) {
        Treatment::Kept(HEADINGS[(level + 1).min(HEADINGS.len() - 1)])
    } else if has(CONTAINERS, name) {
        Treatment::Kept(BLOCK)
    } else if has(UNWRAPPED, name) {
        Treatment::Unwrapped
    } else if is_dropped(name) {
        Treatment::Dropped
    } else {
        Treatment::Text
    }
}

/// Returns whether an element is left out with its content. That includes all whose content is not HTML, such as scripts.
pub(crate) fn is_dropped(name: &str) -> bool {
    has(DROPPED, name) || html5gum::naive_next_state(name.as_bytes()).is_some()
}

pub(super) fn is_heading(name: &str) -> bool {
    HEADINGS.contains(&name)
}

/// Returns whether the start of an element ends an open one, whose end tag may be left out.
pub(super) fn ends(started: &str, open: &str) -> bool {
    match open {
        "p" => !has(INLINE, started),
        "li" => started == "li",
        "dd" | "dt" => has("dd dt", started),
        "td" | "th" => has("tbody td tfoot th tr", started),
        "tr" => has("tbody tfoot tr", started),
        _ => false,
    }
}

/// Returns the attributes that an element keeps, other than addresses and ids.
pub(super) fn attributes(name: &str, given: &dyn Fn(&str) -> Option<String>) -> Vec<(&'static str, String)> {
    let numbers: &[&'static str] = match name {
        "img" => &["width", "height"],
        "td" | "th" => &["colspan", "rowspan"],
        "ol" => &["start"],
        _ => &[],
    };
    let number = |key: &&'static str| {
        let value = given(key)?.trim().trim_end_matches("px").to_owned();
        value.trim_end_matches('%').parse::<u16>().is_ok().then_some((*key, value))
    };
    let mut kept: Vec<_> = numbers.iter().filter_map(number).collect();
    kept.extend(alignment(name, given).map(|side| ("align", side)));
    kept.extend(given("title").map(|title| ("title", title)));
    kept.extend(given("open").filter(|_| name == "details").map(|_| ("open", String::new())));
    kept
}

/// Pages allow no inline styles, by which the tables of Markdown align their columns.
fn alignment(name: &str, given: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    let styled = || Some(given("style")?.strip_prefix("text-align:")?.trim_end_matches(';').to_owned());
    let side = if name == "center" { name.to_owned() } else { given("align").or_else(styled)? };
    find("left center right", &side.trim().to_ascii_lowercase()).map(str::to_owned)
}
