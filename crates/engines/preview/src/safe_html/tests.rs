use proptest::prelude::*;

use super::*;

fn clean_within(html: &str, room: usize) -> Option<String> {
    let resolve = |target, address: &str| Some(format!("/{target:?}/{address}"));
    Cleaner::new(&resolve, room).clean(html).map(|cleaned| cleaned.html)
}

fn clean(html: &str) -> String {
    clean_within(html, 1 << 20).unwrap()
}

#[test]
fn listed_elements_keep_only_listed_attributes() {
    for (html, expected) in [
        ("<P ALIGN=Center class=notice id=main onclick=x>a<br/>b", r#"<p align="center">a<br>b</p>"#),
        (
            "<details open><summary>a</summary>b</details>",
            r#"<details open=""><summary>a</summary>b</details>"#,
        ),
        ("<kbd style='color:red' data-load>a</kbd><sub>b</sub>", "<kbd>a</kbd><sub>b</sub>"),
        ("<center><font color=red>a</font></center>", r#"<text-block align="center">a</text-block>"#),
        (
            "<img src=a.png width=50% colspan=2 srcset=//host/a onerror=x>",
            r#"<img src="/Picture/a.png" alt="" loading="lazy" width="50%">"#,
        ),
        (
            "<a name=Top></a><h1>A <i>b</i></h1>",
            r#"<span id="heading-top"></span><h2 id="heading-a-b">A <i>b</i></h2>"#,
        ),
    ] {
        assert_eq!(clean(html), expected);
    }
}

#[test]
fn comments_and_code_are_dropped_and_unknown_tags_are_text() {
    for (html, expected) in [
        ("a<!-- <b> -->b<!doctype html>", "ab"),
        ("a<script>'<b></p>'</script><style>p {}</style><iframe src=x><b></iframe>b", "ab"),
        ("a<svg><svg/><svg></svg><a href=x>c</a></svg><svg/>b", "ab"),
        ("<meta http-equiv=refresh content=0><link rel=stylesheet href=x><form><input>a</form>", "a"),
        ("data/<Split n=1>/</split>", "data/&lt;Split n=1&gt;/&lt;/split&gt;"),
        ("a <b and c", "a &lt;b and c"),
        ("&lt;b&gt;&#x202e;", "&lt;b&gt;⟨U+202E⟩"),
    ] {
        assert_eq!(clean(html), expected);
    }
}

#[test]
fn no_address_runs_code_or_loads_from_another_host() {
    for address in
        ["JavaScript:x", " java\tscript:x", "&#106;avascript:x", "data:text/html;base64,AA", "//host/a"]
    {
        assert_eq!(clean(&format!("<a href=\"{address}\">a</a>")), "<span>a</span>");
        assert!(!clean(&format!("<img src=\"{address}\">")).contains("src"), "{address}");
    }
    assert!(clean("<img src=https://host/a alt=Logo>").ends_with("are shown\">Logo</span>"));
    assert_eq!(clean("<a href=https://host/?a&amp;b>a</a>"), r#"<a href="https://host/?a&amp;b">a</a>"#);
    assert!(clean("<img src='data:image/png;base64,AA\n=='>").contains("\"data:image/png;base64,AA==\""));
}

#[test]
fn a_text_closes_its_own_elements_and_no_others() {
    assert_eq!(clean("</div></main><b><div>a</b>b"), "<b><text-block>a</text-block></b>b");
    assert_eq!(clean("<ul><li>a<li><p>b<p>c</ul>"), "<ul><li>a</li><li><p>b</p><p>c</p></li></ul>");
    assert_eq!(
        clean("<table><tr><td colspan=2>a<td>b<tr><th>c</table>d"),
        "<text-block class=\"scroll\" tabindex=\"0\"><table><tbody><tr><td colspan=\"2\">a</td><td>b</td></tr>\
         <tr><th>c</th></tr></tbody></table></text-block>d"
    );
}

#[test]
fn nesting_and_size_are_bounded() {
    assert!(clean_within(&"<b>".repeat(DEPTH), 1 << 20).is_some());
    assert_eq!(clean_within(&"<b>".repeat(DEPTH + 1), 1 << 20), None);
    assert_eq!(clean_within(&"<".repeat(150), 599), None);
    assert_eq!(clean_within(&"<!---->".repeat(100), 599), None);
}

#[test]
fn what_takes_a_parser_more_than_linear_time_is_refused() {
    let attributes =
        |count, between: &str| (0..count).map(|number| format!("{between}a{number}")).collect::<String>();
    let formatting: String = (0..100).map(|number| format!("<b title={number}>")).collect();
    for html in [
        "<div>".repeat(100_000),
        "<ul><li>".repeat(100_000),
        "<br>".repeat(ELEMENTS + 1),
        format!("<p>{formatting}{}", "<div>a</div>".repeat(3000)),
        format!("<p><b title={}>{}", "a".repeat(100_000), "<div>a</div>".repeat(1000)),
        format!("<b{}>", attributes(tokens::ATTRIBUTES + 1, " ")),
        format!("<b{}", attributes(2 * tokens::WORDS, " ")),
        format!("<b{}", attributes(2 * tokens::WORDS, "/")),
    ] {
        let mut cleaner = Cleaner::new(&|_, _| None, 64 << 20);
        assert!(cleaner.clean(&html).is_none(), "{}", &html[..40]);
    }
}

#[test]
fn long_texts_and_many_siblings_are_within_the_limits() {
    for html in [
        format!("<table>{}", "<tr><td><p>a<td>b".repeat(1000)),
        format!("<script>{}</script>a", "if (a < b) c; ".repeat(10_000)),
        format!("<img src='data:image/png;base64,{}'>", "AB/C".repeat(100_000)),
        "wörd ".repeat(20_000),
    ] {
        assert!(clean_within(&html, 1 << 20).is_some(), "{}", &html[..30]);
    }
}

#[test]
fn what_only_a_parser_would_nest_is_flat() {
    assert_eq!(clean(&"<li><dd>".repeat(1000)), "<li><dd></dd></li>".repeat(1000));
    assert_eq!(clean(&"<sub><p></sub></p>".repeat(1000)), "<sub><p></p></sub>".repeat(1000));
}

#[test]
fn the_sanitizer_holds_without_the_pass_before_it() {
    let html = "<a href=javascript:x onclick=x style=x>a</a><script>b</script><iframe src=x></iframe>";
    assert_eq!(SANITIZER.clean(html).to_string(), "<a>a</a>");
}

proptest! {
    #[test]
    fn any_input_gives_only_listed_elements_and_attributes(
        html in "(</?(script|svg|math|style|noscript|table|td|a|img|div|h1|p|x)| (href|src|onload|style|title)=|javascript:|<!--|-->|[a <>\"'/&]){0,40}"
    ) {
        let cleaned = clean(&html);
        let mut open = Vec::new();
        let mut all = Vec::new();
        tokens::read(&cleaned, |token, _| {
            all.push(token);
            Some(())
        })
        .unwrap();
        for token in all {
            match token {
                Token::TagToken(tag) if tag.kind == TagKind::StartTag => {
                    let known = ["table", "tbody", "tr", "td", "a", "img", BLOCK, "h2", "p", "span"];
                    prop_assert!(known.contains(&&*tag.name), "{}", cleaned);
                    for given in tag.attrs {
                        let (key, value) = (&*given.name.local, &*given.value);
                        prop_assert!(!key.starts_with("on") && key != "style", "{}", cleaned);
                        let is_resolved = value.starts_with("/Link/") || value.starts_with("/Picture/");
                        prop_assert!(is_resolved || !["href", "src"].contains(&key), "{}", cleaned);
                    }
                    open.extend((&*tag.name != "img").then_some(tag.name));
                }
                Token::TagToken(tag) => prop_assert_eq!(open.pop(), Some(tag.name)),
                Token::CharacterTokens(_) | Token::EOFToken => {}
                other => prop_assert!(false, "{:?} in {}", other, cleaned),
            }
        }
        prop_assert!(open.is_empty(), "{}", cleaned);
    }
}
