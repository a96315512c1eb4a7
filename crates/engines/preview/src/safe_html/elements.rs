//! The elements and attributes that users' HTML may have.

use std::collections::{HashMap, HashSet};
use std::sync::LazyLock;

use ammonia::Builder;

use super::tokens::raw_state;

const INLINE: &str = "a abbr b br cite code del em i img ins kbd mark q s samp small strong sub sup u var";
const BLOCKS: &str = "blockquote details dl figcaption figure hr ol p pre summary table ul";
const PARTS: &str = "caption dd dt li tbody td tfoot th thead tr";
const CONTAINERS: &str = "article aside center div footer header main nav section";
/// Of these, only the content is kept. The first have no meaning beyond it.
const WRAPPERS: &str = "big body col colgroup font head html picture span tt wbr";
const UNWRAPPED: &str = "audio form input label link meta source video";
const DROPPED: &str = "button math object select svg template";
/// A parser opens these again in each block that follows, if something else has closed them.
const FORMATTING: &str = "a b code em i s small strong u";
/// Those whose end tag may be left out.
const OPEN_ENDED: &str = "dd dt li p td th tr";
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
        Treatment::Kept("div")
    } else if name == "strike" {
        Treatment::Kept("s")
    } else if is_wrapper(name) || has(UNWRAPPED, name) {
        Treatment::Unwrapped
    } else if is_dropped(name) {
        Treatment::Dropped
    } else {
        Treatment::Text
    }
}

/// Returns whether an element is left out with its content. That includes all whose content is not HTML, such as scripts.
pub(crate) fn is_dropped(name: &str) -> bool {
    has(DROPPED, name) || raw_state(name).is_some()
}

pub(super) fn is_wrapper(name: &str) -> bool {
    has(WRAPPERS, name)
}

pub(super) fn is_heading(name: &str) -> bool {
    HEADINGS.contains(&name)
}

pub(super) fn is_formatting(name: &str) -> bool {
    has(FORMATTING, name)
}

pub(super) fn is_open_ended(name: &str) -> bool {
    has(OPEN_ENDED, name)
}

/// The attributes that users may give, on the elements for which [`SANITIZER`] allows them.
pub(super) const GIVEN_ATTRIBUTES: [&str; 8] =
    ["width", "height", "colspan", "rowspan", "start", "title", "open", "value"];

/// What reaches a page. It has the last word on elements, attributes and schemes.
pub(super) static SANITIZER: LazyLock<Builder<'static>> = LazyLock::new(|| {
    let words = |names: &'static str| names.split(' ').collect::<HashSet<_>>();
    let attributes = [
        ("a", "href"),
        ("img", "src alt loading width height"),
        ("td", "colspan rowspan"),
        ("th", "colspan rowspan"),
        ("ol", "start"),
        ("li", "value"),
        ("details", "open"),
        ("div", "class tabindex"),
        ("span", "class"),
    ];
    let mut sanitizer = Builder::empty();
    sanitizer
        .add_tags([INLINE, BLOCKS, PARTS, "div span"].into_iter().flat_map(words).chain(HEADINGS))
        .generic_attributes(words("align id title"))
        .tag_attributes(HashMap::from(attributes.map(|(element, names)| (element, words(names)))))
        .url_schemes(words("data http https mailto"))
        .link_rel(None);
    sanitizer
});

/// Returns whether an attribute of a kept element reaches the page, in some form.
pub(super) fn keeps_attribute(element: &str, key: &str, value: &str) -> bool {
    match key {
        "align" | "title" => true,
        "href" | "id" | "name" => element == "a",
        "alt" | "height" | "src" | "width" => element == "img",
        "colspan" | "rowspan" => has("td th", element),
        "open" => element == "details",
        "start" => element == "ol",
        "value" => element == "li",
        "style" => alignment(element, &|asked| (asked == key).then(|| value.to_owned())).is_some(),
        _ => false,
    }
}

/// Pages allow no inline styles, by which the tables of Markdown align their columns.
pub(super) fn alignment(name: &str, given: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    let styled = || Some(given("style")?.strip_prefix("text-align:")?.trim_end_matches(';').to_owned());
    let side = if name == "center" { name.to_owned() } else { given("align").or_else(styled)? };
    find("left center right", &side.trim().to_ascii_lowercase()).map(str::to_owned)
}
