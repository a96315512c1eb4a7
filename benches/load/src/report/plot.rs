//! SVG plots.

use std::fmt::Write;

use crate::table::{millis, number};

const WIDTH: f64 = 760.0;
/// Edges of the plot area, between the labels.
const LEFT: f64 = 110.0;
const RIGHT: f64 = 680.0;
const COLOURS: [&str; 6] = ["#1f77d0", "#e07020", "#2f9e58", "#9060c8", "#b8901a", "#d04a70"];

/// A target's overall value and its values per round.
pub(super) struct Bar {
    pub(super) name: String,
    pub(super) median: f64,
    pub(super) rounds: Vec<f64>,
}

/// A target's latency by quantile, in milliseconds.
pub(super) struct Curve {
    pub(super) name: String,
    pub(super) points: Vec<(f64, f64)>,
}

fn colour(place: usize) -> &'static str {
    COLOURS[place % COLOURS.len()]
}

/// Renders a plot with this title and height.
fn plot(title: &str, height: f64, content: &str) -> String {
    format!(
        "<h3>{title}</h3>\n<svg viewBox=\"0 0 {WIDTH} {height}\" width=\"{WIDTH}\" role=\"img\" aria-label=\"{title}\">\n{content}</svg>\n"
    )
}

fn text(x: f64, y: f64, anchor: &str, class: &str, text: &str) -> String {
    format!("<text x=\"{x:.1}\" y=\"{y:.1}\" text-anchor=\"{anchor}\" class=\"{class}\">{text}</text>\n")
}

/// Renders bars starting at zero, with a dot for each round.
pub(super) fn bars(title: &str, bars: &[Bar]) -> String {
    let longest = bars.iter().flat_map(|bar| bar.rounds.iter().copied()).fold(f64::MIN_POSITIVE, f64::max);
    let x = |value: f64| LEFT + value / longest * (RIGHT - LEFT);
    let mut content = String::new();
    for (place, bar) in bars.iter().enumerate() {
        let (top, colour) = (place as f64 * 34.0 + 4.0, colour(place));
        let width = x(bar.median) - LEFT;
        content.push_str(&text(LEFT - 8.0, top + 17.0, "end", "", &bar.name));
        writeln!(
            content,
            "<rect x=\"{LEFT}\" y=\"{top}\" width=\"{width:.1}\" height=\"24\" fill=\"{colour}\" fill-opacity=\"0.55\"/>"
        )
        .expect("strings take everything");
        for round in &bar.rounds {
            let (x, y) = (x(*round), top + 12.0);
            writeln!(content, "<circle cx=\"{x:.1}\" cy=\"{y}\" r=\"4\" fill=\"{colour}\"/>")
                .expect("strings take everything");
        }
        content.push_str(&text(RIGHT + 10.0, top + 17.0, "start", "", &number(bar.median)));
    }
    plot(title, bars.len() as f64 * 34.0 + 4.0, &content)
}

/// Quantiles marked on the axis.
const MARKS: [(f64, &str); 5] =
    [(0.0, "0 %"), (0.9, "90 %"), (0.99, "99 %"), (0.999, "99.9 %"), (0.9999, "99.99 %")];
const TOP: f64 = 10.0;
const BOTTOM: f64 = 260.0;

/// Renders latency curves on a logarithmic quantile axis, where each additional nine has the same width.
pub(super) fn curves(title: &str, curves: &[Curve]) -> String {
    let nines = |part: f64| -(1.0 - part).log10();
    let x = |part: f64| LEFT + nines(part) / 4.0 * (RIGHT - LEFT);
    let times =
        || curves.iter().flat_map(|curve| curve.points.iter().map(|(_, time)| time.max(1e-4).log10()));
    let low = times().fold(f64::INFINITY, f64::min).floor();
    let high = times().fold(low + 1.0, f64::max).ceil();
    let y = |power: f64| BOTTOM - (power - low) / (high - low) * (BOTTOM - TOP);
    let mut content = String::new();
    for (part, label) in MARKS {
        content.push_str(&line(x(part), TOP, x(part), BOTTOM));
        content.push_str(&text(x(part), BOTTOM + 18.0, "middle", "quiet", label));
    }
    let mut power = low;
    while low.is_finite() && power <= high {
        content.push_str(&line(LEFT, y(power), RIGHT, y(power)));
        content.push_str(&text(LEFT - 8.0, y(power) + 4.0, "end", "quiet", &millis(10_f64.powf(power))));
        power += 1.0;
    }
    for (place, curve) in curves.iter().enumerate() {
        let point = |(part, time): &(f64, f64)| format!("{:.1},{:.1}", x(*part), y(time.max(1e-4).log10()));
        let points: Vec<String> = curve.points.iter().map(point).collect();
        let (points, colour) = (points.join(" "), colour(place));
        writeln!(
            content,
            "<polyline points=\"{points}\" fill=\"none\" stroke=\"{colour}\" stroke-width=\"2.5\"/>"
        )
        .expect("strings take everything");
        let (left, top) = (LEFT + 12.0, TOP + 18.0 + place as f64 * 18.0);
        writeln!(
            content,
            "<rect x=\"{left}\" y=\"{}\" width=\"12\" height=\"4\" fill=\"{colour}\"/>",
            top - 6.0
        )
        .expect("strings take everything");
        content.push_str(&text(left + 18.0, top, "start", "", &curve.name));
    }
    plot(title, BOTTOM + 26.0, &content)
}

fn line(x: f64, y: f64, to_x: f64, to_y: f64) -> String {
    format!("<line x1=\"{x:.1}\" y1=\"{y:.1}\" x2=\"{to_x:.1}\" y2=\"{to_y:.1}\" class=\"grid\"/>\n")
}
