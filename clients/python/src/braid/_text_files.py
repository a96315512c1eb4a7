"""Settings, rules and secrets as editors and shells save them."""

import codecs

_WIDE = {codecs.BOM_UTF16_LE: "UTF-16LE", codecs.BOM_UTF16_BE: "UTF-16BE"}


def decode(content: bytes) -> str:
    """Decodes UTF-8, or UTF-16 with its byte order mark. A `ValueError` completes a sentence about the file."""
    encoding = _WIDE.get(content[:2], "UTF-8")
    try:
        text = content.decode(encoding)
    except UnicodeDecodeError as error:
        line = 1 + content[: error.start].decode(encoding).count("\n")
        raise ValueError(f"is not {encoding} text: see line {line}") from None
    if "\0" in text:
        raise ValueError("is not UTF-8 text: it has NUL characters, as UTF-16 and binary files have")
    # A tool that converts a file may leave the old mark behind the new one.
    return text.lstrip("\ufeff")
