"""Draws the curves as an SVG, with one panel for each."""

import math

from cells import CURVES
from results import Result, speedups

COLUMNS, WIDTH, HEIGHT = 5, 180, 195
# The square of a panel's axes.
LEFT, TOP, SIDE = 28, 32, 120
LEGEND = [
    "Throughput relative to one node. The dashed line is linear scaling.",
    "At a hollow point, the limit was something other than the CPU quota of the nodes.",
]
BLUE = "#1f5fa8"


def text(x: float, y: float, words: object, anchor: str = "middle", weight: str = "normal") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}" font-weight="{weight}">{words}</text>'


def panel(title: str, points: list[tuple[Result, float]], most_nodes: int, highest: float) -> list[str]:
    def x(nodes: float) -> float:
        return round(LEFT + SIDE * nodes / most_nodes, 1)

    def y(ratio: float) -> float:
        return round(TOP + SIDE - SIDE * ratio / highest, 1)

    shapes = [text(LEFT + SIDE / 2, 18, title, weight="bold"), text(LEFT + SIDE / 2, y(0) + 28, "nodes")]
    for nodes in (result.cell.nodes for result, _ in points):
        shapes.append(f'<path d="M{LEFT} {y(nodes)}h{SIDE}" stroke="#e4e4e4"/>')
        shapes += [text(x(nodes), y(0) + 14, nodes), text(LEFT - 5, y(nodes) + 4, f"{nodes}×", "end")]
    line = " ".join(f"{x(result.cell.nodes)},{y(ratio)}" for result, ratio in points)
    shapes += [
        f'<path d="M{LEFT} {TOP}v{SIDE}h{SIDE}" fill="none" stroke="#666"/>',
        f'<path d="M{x(0)} {y(0)}L{x(most_nodes)} {y(most_nodes)}" stroke="#888" stroke-dasharray="4 3"/>',
        f'<polyline points="{line}" fill="none" stroke="{BLUE}" stroke-width="2"/>',
    ]
    for result, ratio in points:
        fill = BLUE if result.limit == "nodes" else "white"
        shapes.append(f'<circle cx="{x(result.cell.nodes)}" cy="{y(ratio)}" r="3.5" fill="{fill}" stroke="{BLUE}"/>')
    last, ratio = points[-1]
    return [*shapes, text(x(last.cell.nodes) + 7, y(ratio) + 4, f"{ratio:.1f}", "start", "bold")]


def draw(results: list[Result]) -> str:
    curves = {title: points for part, (title, _) in CURVES.items() if (points := speedups(results, part))}
    most_nodes = max((points[-1][0].cell.nodes for points in curves.values()), default=1)
    highest = max([most_nodes, *(ratio for points in curves.values() for _, ratio in points)])
    bottom = HEIGHT * math.ceil(len(curves) / COLUMNS)
    width, height = COLUMNS * WIDTH + 10, bottom + 44
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}"'
        ' font-family="sans-serif" font-size="11" fill="#222" role="img">',
        "<title>Throughput by number of nodes</title>",
        '<rect width="100%" height="100%" fill="white"/>',
    ]
    for place, (title, points) in enumerate(curves.items()):
        lines.append(f'<g transform="translate({place % COLUMNS * WIDTH} {place // COLUMNS * HEIGHT})">')
        lines += [*panel(title, points, most_nodes, highest), "</g>"]
    lines += [text(width / 2, bottom + 14 + 16 * place, words) for place, words in enumerate(LEGEND)]
    return "\n".join([*lines, "</svg>\n"])
