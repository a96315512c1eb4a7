#!/usr/bin/env python3
"""Writes the tables of options in docs/reference/configuration.md from the help of the binary in BRAID.

The binary is built if BRAID is unset. In the page, `<!-- options: --data --s3-* -->` begins a table of the options that
match, and `<!-- end of options -->` ends it. Every option of a server, and every one with a variable, needs a table.
"""

import re
import sys
from collections import defaultdict
from dataclasses import dataclass
from fnmatch import fnmatchcase

from commands import OPTION, all_help, normalized
from pages import ROOT, find_binary, render_table, write_or_check

PAGE = ROOT / "docs/reference/configuration.md"
SERVERS = ["up", "metadata", "gateway", "worker", "coordinator", "store"]
# Its help describes the files of clients and of servers in one sentence, so the page's prose explains it.
IN_PROSE = {"--config"}
TABLE = re.compile(r"(<!-- options: ([^>]*) -->\n).*?(<!-- end of options -->)", re.DOTALL)
VARIABLE = re.compile(r" ?\[env: (\w+)=?([^\]]*)\]")
DEFAULT = re.compile(r" ?\[default: ([^\]]*)\]")
# What help writes without backticks: options, variables, folders and URLs. What it writes with them is matched first.
CODE = re.compile(r"`[^`]*`|--[a-z][\w-]*|\b[A-Z][A-Z0-9]*_[A-Z0-9_]+\b|\b_\w+/|\w+://\S*[^\s.,;]")


@dataclass(frozen=True)
class Option:
    name: str
    usage: str
    variable: str
    meaning: str


def format_sentence(text: str) -> str:
    text = CODE.sub(lambda found: f"`{found[0].strip('`')}`", normalized(text))
    return text if text.endswith((".", "…")) else text + "."


def parse_option(help_text: str) -> Option:
    usage, _, text = help_text.strip().partition("\n")
    usage = usage[usage.index("--") :]
    variable, default = VARIABLE.search(text), DEFAULT.search(text)
    description, _, choices = DEFAULT.sub("", VARIABLE.sub("", text)).partition("Possible values:")
    sentences = [description, *(f"`{value}`: {meaning}" for value, meaning in re.findall(r"- (\S+): (.*)", choices))]
    if default:
        sentences.append(f"Default: {default[1]}" if " " in default[1] else f"Default: `{default[1]}`")
    variables = format_sentence(variable[1] + variable[2]).removesuffix(".") if variable else ""
    return Option(usage.split()[0], usage, variables, " ".join(map(format_sentence, sentences)))


def read_options(binary: str) -> dict[Option, list[str]]:
    """Returns the page's options, each with the commands that describe it in the same words. Global ones have none."""
    helps = {
        command.removeprefix("braid "): list(map(parse_option, OPTION.findall(text)))
        for command, text in all_help(binary, [])
    }
    global_options = helps.pop("braid")
    global_names = {option.name for option in global_options}
    of_servers = {option.name for server in SERVERS for option in helps[server]}
    found: dict[Option, list[str]] = defaultdict(list)
    for command in [*SERVERS, *(command for command in helps if command not in SERVERS)]:
        for option in helps[command]:
            is_wanted = command in SERVERS or (option.variable and option.name not in of_servers)
            if is_wanted and option.name not in global_names:
                found[option].append(command)
    return {option: [] for option in global_options} | found


def render_options(options: dict[Option, list[str]]) -> str:
    headings = ["option", "variable", "commands", "meaning"]
    rows = [[f"`{option.usage}`", option.variable, ", ".join(options[option]), option.meaning] for option in options]
    if not any(options.values()):
        for row in [headings, *rows]:
            del row[2]
    return render_table(headings, rows)


def render() -> str:
    unplaced = read_options(find_binary())

    def fill_table(table: re.Match[str]) -> str:
        options: dict[Option, list[str]] = {}
        for pattern in table[2].split():
            matching = [option for option in unplaced if fnmatchcase(option.name, pattern)]
            if not matching:
                sys.exit(f"{PAGE.name} lists {pattern}, but there is no such option, or an earlier table has it")
            options |= {option: unplaced.pop(option) for option in matching}
        return f"{table[1]}\n{render_options(options)}\n{table[3]}"

    page = TABLE.sub(fill_table, PAGE.read_text(encoding="utf-8"))
    if missing := {option.name for option, commands in unplaced.items() if commands or option.variable} - IN_PROSE:
        sys.exit(f"add these to a line `<!-- options: … -->` of {PAGE.name}: {' '.join(sorted(missing))}")
    return page


if __name__ == "__main__":
    write_or_check(PAGE, render, __doc__)
