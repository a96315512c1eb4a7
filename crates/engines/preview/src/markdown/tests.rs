use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn read(text: &str) -> Prose {
    markdown(text, &|target, address| Some(format!("/{target:?}/{address}"))).unwrap()
}

fn render(text: &str) -> String {
    read(text).html
}

/// Returns what a reader sees, without the tags.
fn strip_tags(html: &str) -> String {
    let text: String =
        html.split('<').map(|part| part.split_once('>').map_or(part, |(_, text)| text)).collect();
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
}

#[track_caller]
fn assert_shows(text: &str, part: &str) {
    let Prose { html, left_out } = read(text);
    assert!(strip_tags(&html).contains(part), "{text:?} gives {html:?}, which lacks {part:?}");
    assert_eq!(left_out, None, "{text:?}");
}

#[test]
fn code_and_foreign_addresses_are_left_out() {
    for (text, html) in [
        ("a <b onclick=x>b</b><!-- c -->", "<p>a <b>b</b></p>\n"),
        ("<script>x</script>", ""),
        ("no <script> runs\n\nhere", "<p>no &lt;script&gt; runs</p>\n<p>here</p>\n"),
        ("[a](JavaScript:x) [b](//host)", "<p><span>a</span> <span>b</span></p>\n"),
        (
            "![javascript:\"](b)",
            "<p><img src=\"/Picture/b\" alt=\"javascript:&quot;\" loading=\"lazy\"></p>\n",
        ),
        ("[a](b.csv) `<b>`", "<p><a href=\"/Link/b.csv\">a</a> <code>&lt;b&gt;</code></p>\n"),
        ("# a\u{202e}", "<h2 id=\"heading-au202e\">a⟨U+202E⟩</h2>\n"),
    ] {
        assert_eq!(render(text), html);
    }
    let badge = render("[![a](http://host/a)](https://host)");
    assert!(badge.starts_with("<p><a href=\"https://host\"><span") && !badge.contains("<img"), "{badge}");
    assert!(render("|a|\n|-:|\n|1|").contains("<td align=\"right\">1"));
}

#[test]
fn html_can_enclose_markdown() {
    assert_eq!(
        render("<details>\n<summary>a</summary>\n\n*b*\n\n</details>"),
        "<details>\n<summary>a</summary>\n<p><em>b</em></p>\n</details>"
    );
}

#[test]
fn links_lead_to_headings() {
    let html = render(
        "[a](#Whats-in-raw_data) [b](b.md#use) [c](#GRÖßE)\n# What's *in* `raw_data`?\n# Größe\n# Größe",
    );
    for part in [
        "href=\"#heading-whats-in-raw_data\"",
        "href=\"/Link/b.md#heading-use\"",
        "id=\"heading-whats-in-raw_data\"",
        "href=\"#heading-größe\"",
        "id=\"heading-größe\"",
        "id=\"heading-größe-1\"",
    ] {
        assert!(html.contains(part), "{html} lacks {part}");
    }
}

#[test]
fn a_small_file_cannot_make_an_enormous_page() {
    assert_eq!(markdown(&">".repeat(200_000), &|_, _| None), None);
}

const FORMULAS: [&str; 12] = [
    r"$\hat{y}_i = \sum_{j} w_j$",
    "$A = w*h*d$",
    "$ a*b*c $",
    r"$\{x\} < y, \$5, a<b>c$",
    "$[a](b)$",
    "$$a_{1} * b_{2} * c$$",
    "$$\n\\begin{pmatrix} a & b \\\\\n- c & d \\end{pmatrix}\n=\n# x\n$$",
    r"\(a*b*c\)",
    r"\\(a*b*c\\)",
    r"\[a_{1} \, b_{2}\]",
    "\\[\nx\n\\]",
    "\\begin{align*}\na &= \\begin{cases} 1 \\\\ 2 \\end{cases} \\\\\n+ b\n\\end{align*}",
];

#[test]
fn formulas_keep_every_character() {
    for formula in FORMULAS {
        for around in ["@", "a *b* @ and @.", "- @", "<div>@</div>", "```\n@\n```"] {
            assert_shows(&around.replace('@', formula), formula);
        }
    }
    assert_shows("|a|b|\n|-|-|\n|$|x|*|y|*2$|c|", "$|x|*|y|*2$c");
    assert_shows("> $$\n> a*b*c\n> $$", "$$\n a*b*c\n $$");
    assert_eq!(render("`$a$` $b$"), "<p><code>$a$</code> <code>$b$</code></p>\n");
}

#[test]
fn a_block_between_double_dollars_can_have_empty_lines() {
    let formula = "$$\na*b*c\n\nx_{1} \\\\ y_{2}*z*w\n$$";
    assert_shows(formula, formula);
    assert!(render(&format!("{formula}\n\n*after*")).contains("<em>after</em>"));
}

#[test]
fn dollars_in_two_cells_leave_the_table_as_it_is() {
    let html =
        render("| Item | Price ($) | Tax ($) |\n|---|---|---|\n| pen | $5 | 6$ |\n| $a*b*c$ | 1 | 2 |");
    for cell in [">Price ($)<", ">Tax ($)<", "<td>$5</td>", "<td>6$</td>", "$a*b*c$"] {
        assert!(html.contains(cell), "{html} lacks {cell}");
    }
}

#[test]
fn prices_variables_and_brackets_are_no_formulas() {
    for (text, html) in [
        ("$5 or *more* than $6", "<p>$5 or <em>more</em> than $6</p>\n"),
        ("5$ or *more* than 6$", "<p>5$ or <em>more</em> than 6$</p>\n"),
        ("`$a` *or* `$b`", "<p><code>$a</code> <em>or</em> <code>$b</code></p>\n"),
        (r"\$a\$ \[12\]", "<p>$a$ [12]</p>\n"),
    ] {
        assert_eq!(render(text), html);
    }
    assert_eq!(render("|a|b|\n|-|-|\n| $$ | $$ |\n|$5|$6|").matches("<td>").count(), 4);
}

#[test]
fn delimiters_that_are_never_closed_take_linear_time() {
    for open in [r"\(", r"\[", r"\begin{a}", r"\$"] {
        assert_eq!(Formulas::mask(&open.repeat(200_000)).unwrap().1.len(), open.len() * 200_000);
    }
}

#[test]
fn placeholders_are_shown_as_typed() {
    for text in [
        "data/<split>/<label>/<id>.png",
        "<table>/<source>/<input file>.csv",
        "<section>",
        "the <title> of <code>, <a>, <b>, <p>, <hr> and <img>",
        "ends with </s>",
        "<s3://bucket/key>",
        "<iframe src=x> and the rest",
    ] {
        assert_shows(text, text);
    }
    assert_shows("<div>data/<label>/</div>", "data/<label>/");
    assert_eq!(render("a <b>b</b> <i><br>`c`"), "<p>a <b>b</b> &lt;i&gt;<br><code>c</code></p>\n");
    assert_eq!(render("<ul><li>a<li>b</ul>"), "<ul><li>a</li><li>b</li></ul>");
}

#[test]
fn footnotes_keep_their_labels_and_are_linked() {
    let text = "Free[^Terms].\n\n[^Terms]: CC-BY-4.0\n\n[^2]: unused";
    for part in ["Free[Terms].", "CC-BY-4.0", "unused"] {
        assert_shows(text, part);
    }
    let html = render(text);
    assert!(
        html.contains("href=\"#heading-footnote-terms\"") && html.contains("id=\"heading-footnote-terms\"")
    );
}

#[test]
fn front_matter_and_a_leading_rule_are_shown() {
    let card = "---\r\nlicense: mit\r\ntags:\r\n- a_b_*c*\r\n---\r\n# Card";
    assert_shows(card, "Front matterlicense: mit\ntags:\n- a_b_*c*\n");
    assert!(render(card).contains("<h2 id=\"heading-card\">"));
    assert_eq!(
        render("---\n\nNote: *read* this\n\n---\nend"),
        "<hr>\n<p>Note: <em>read</em> this</p>\n<hr>\n<p>end</p>\n"
    );
}

#[test]
fn surplus_cells_numbers_and_captions_are_kept() {
    assert_shows("|a|\n|-|\n|b|c|d|", "bc|d");
    assert_shows("```sh run as root\nls\n```", "sh run as root");
    assert!(render("2019. a\n2021. b\n2022. c").contains("<li value=\"2021\">b</li>\n<li>c"));
    assert!(!render("1. a\n1. b\n3. c").contains("value"));
}

#[test]
fn what_is_left_out_is_named() {
    for (text, named) in [
        ("a <!-- b -->", "comments"),
        ("<script>a</script>\n<style>b</style>", "scripts and styles"),
        ("<svg>\n<text>a</text>\n</svg>", "<svg> elements"),
        ("<video src=a.mp4></video>", "<video> tags"),
        ("a <b lang=en>b</b>", "attributes of HTML tags"),
        ("[a](s3://bucket/a)", "the addresses of some links"),
        ("![a](https://host/a.png)", "pictures that are not in the repository"),
        ("[Note]: important", "link definitions that nothing uses"),
        ("[a]\n\n[a]: b\n[a]: c", "link definitions that nothing uses"),
    ] {
        assert_eq!(read(text).left_out, Some(format!("The preview leaves out {named}.")), "{text}");
    }
    assert_shows("[a] [A][] x[0]: y\n\n[a]: b\n\n|c|\n|-:|\n|1|\n\n```sh\n[d]: e\n```", "a A x[0]: y");
}

/// Pieces of Markdown. Each `@` becomes a word that occurs only once.
#[rustfmt::skip]
const PIECES: &[&str] = &[
    "@", "@", "@", " ", " ", "\n", "\n", "\n\n", "\n\n", "*", "_", "~~", "`", "\\", "$", "$$", "\\(", "\\)", "\\[", "\\]",
    "|", "<", ">", "[", "]", ":", "# ", "- ", "1. ", "> ", "    ", "---\n", "@: @\n", "\n```\n", "\n``` sh @\n",
    "\n\n|@|\n|-|\n|@|@", "$@_{@}*@$", "<@>", "</@>", "<label>", "<label @>", "<table>", "<title>", "<b>", "</b>",
    "<div>", "</div>", "<@:@>", "[^@]", "\n[^@]: @", "\n\n[@]: @\n", "[@](@)", "[@](s3://@)", "![@](//@)", "<!-- @ -->",
    "<script>@</script>", "<svg>@</svg>", "<b lang=@>",
];

fn join_with_words(pieces: &[&str]) -> (String, Vec<String>) {
    let (mut text, mut words) = (String::new(), Vec::new());
    for character in pieces.concat().chars() {
        if character == '@' {
            words.push(format!("w{}w", words.len()));
            text.extend(words.last().map(String::as_str));
        } else {
            text.push(character);
        }
    }
    (text, words)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    /// A word can also be in the target or the title of a link, or be the language of a block of code.
    #[test]
    fn each_word_is_shown_or_something_is_named_as_left_out(
        pieces in prop::collection::vec(prop::sample::select(PIECES), 0..14)
    ) {
        let (text, words) = join_with_words(&pieces);
        let Prose { html, left_out } = read(&text);
        let is_language = |word: &str| {
            text.lines().any(|line| (line.contains("```") || line.contains("~~~")) && line.contains(word) && !line.contains("sh "))
        };
        let lost: Vec<_> = words.iter().filter(|word| !html.contains(*word) && !is_language(word)).collect();
        prop_assert!(lost.is_empty() || left_out.is_some(), "{:?} loses {:?}: {}", text, lost, html);
    }

    #[test]
    fn any_text_gives_only_known_elements(text in "(<script>|<x |javascript:|\\]\\(|!\\[|\\[\\^|[a <>\"\\[\\]()`|#*$:\n-]){0,40}") {
        let html = render(&text);
        for forbidden in ["<script", "<x", "href=\"javascript", "src=\"javascript"] {
            prop_assert!(!html.contains(forbidden), "{}", html);
        }
    }
}
