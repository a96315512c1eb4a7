"""The web UI as a browser without scripts uses it: by the forms of its pages."""

from dataclasses import dataclass, field
from html.parser import HTMLParser
from typing import Any
from urllib.parse import parse_qsl, urlencode, urljoin, urlsplit

import requests
from matrix_clients import Login, StockClient


class PageError(Exception):
    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"{status}: {text[:300]}")
        self.status = status


@dataclass
class Form:
    action: str
    hidden: list[tuple[str, str]] = field(default_factory=list)
    # The text that its inputs have at first.
    texts: dict[str, str] = field(default_factory=dict)
    selects: list[str] = field(default_factory=list)


@dataclass
class Button:
    form: Form
    attributes: dict[str, Any]
    label: str = ""


class Page(HTMLParser):
    """The main part of a page."""

    def __init__(self, response: requests.Response) -> None:
        super().__init__()
        self.url, self.text, self.buttons = response.url, "", []
        # The checkboxes of a selection.
        self.items: list[tuple[str, str]] = []
        self._form, self._button = Form(""), None
        self._forms: dict[str | None, Form] = {}
        self.feed(response.text[max(response.text.find("<main"), 0) :])
        self.text = " ".join(self.text.split())
        if not response.ok:
            raise PageError(response.status_code, self.text)

    def handle_starttag(self, tag: str, pairs: list[tuple[str, str | None]]) -> None:
        attributes = dict(pairs)
        if tag == "form":
            self._form = self._forms[attributes.get("id")] = Form(attributes.get("action", ""))
        elif tag == "input" and attributes.get("type") == "hidden":
            self._form.hidden.append((attributes["name"], attributes.get("value", "")))
        elif tag == "input" and attributes.get("form") == "selection":
            self.items.append((attributes["name"], attributes["value"]))
        elif tag == "input" and "type" not in attributes and "name" in attributes:
            self._form.texts[attributes["name"]] = attributes.get("value", "")
        elif tag == "select":
            self._form.selects.append(attributes["name"])
        elif tag == "button" and "disabled" not in attributes:
            self._button = Button(self._forms.get(attributes.get("form", ""), self._form), attributes)
            self.buttons.append(self._button)

    def handle_data(self, data: str) -> None:
        self.text += data
        if self._button:
            self._button.label += data

    def handle_endtag(self, tag: str) -> None:
        self.text += " " * (tag in ("td", "th", "p", "h1", "li"))
        if tag == "button":
            self._button = None

    def button(self, label: str) -> Button | None:
        return next((button for button in self.buttons if button.label.strip().startswith(label)), None)


class Browser:
    """A user signs in with the form. A token is sent with each request."""

    def __init__(self, login: Login) -> None:
        self.url, self.session = login.server.url, requests.Session()
        self.session.trust_env = False
        self.session.headers["origin"] = self.url
        if login.token:
            self.session.headers["authorization"] = login.authorization
        else:
            page = self.open("/ui/sign-in")
            self.press(page, page.button("Sign in"), id=login.key.id, secret=login.key.secret)

    def open(self, page: str, **query: str) -> Page:
        return Page(self.session.get(f"{urljoin(f'{self.url}/ui/r/lake/', page)}?{urlencode(query)}"))

    def press(self, page: Page, button: Button, /, **typed: str) -> Page:
        """Sends a form, with all items of the page selected."""
        own = button.attributes
        fields = [*button.form.hidden, *page.items, *(button.form.texts | typed).items()]
        fields += [(own["name"], own["value"])] if "name" in own else []
        return Page(self.session.post(urljoin(page.url, own.get("formaction", button.form.action)), fields))


class WebUi(StockClient):
    """Uploads need scripts, and are left to tests/system/pages."""

    def __init__(self, login: Login, administrator: Browser) -> None:
        self.browser, self.administrator = Browser(login), administrator

    def is_refusal(self, error: Exception) -> bool:
        return isinstance(error, PageError) and error.status == 403

    def submit(
        self, name: str, query: dict[str, str], /, *labels: str, side: str = "", confirm: str = "", **typed: str
    ) -> None:
        """Opens a page and presses buttons, each on the page that the last one led to, and any button `confirm`.

        If the page does not offer the job, the user sends the form that the administrator gets. That must be refused.
        """
        try:
            page = self.browser.open(name, **query)
            button = page.button(labels[0])
        except PageError as error:
            if not self.is_refusal(error):
                raise
            button = None
        is_offered = button and (button.form.selects or not side)
        if not is_offered:
            page = self.administrator.open(name, **query)
        for label in labels:
            button = page.button(label)
            assert button, f"{page.url} has no button '{label}': {page.text[:300]}"
            chosen = dict.fromkeys(button.form.selects if side else (), side)
            page = self.browser.press(page, button, **chosen, **typed)
        if confirm and (button := page.button(confirm)):
            self.browser.press(page, button)
        assert is_offered, "the page does not offer a form that the server accepts"

    def read(self, ref: str, path: str) -> object:
        return self.browser.open("object", ref=ref, path=path).text

    def list(self, ref: str, folder: str) -> object:
        return self.browser.open("", ref=ref, path=folder).text

    def diff(self, left: str, right: str) -> object:
        return self.browser.open("compare", base=left, ref=right).text

    def delete(self, branch: str, path: str) -> None:
        self.submit("object", {"ref": branch, "path": path}, "Delete", "Delete")

    def move(self, branch: str, source: str, target: str) -> None:
        self.submit("object", {"ref": branch, "path": source}, "Move", "Move", answer=target)

    def commit(self, branch: str) -> None:
        self.submit("changes", {"ref": branch}, "Commit selected", message="change")

    def revert(self, branch: str, commit: str) -> None:
        self.submit("revert", {"branch": branch, "id": commit}, "Revert")

    def create_branch(self, name: str, source: str) -> None:
        self.submit("branches", {"q": name}, "Create branch", name=name, source=source)

    def merge(self, source: str, branch: str) -> None:
        self.submit("compare", {"base": branch, "ref": source}, "Merge into")

    def merge_keeping_destination(self, source: str, branch: str) -> None:
        merge = self.administrator.open("compare", base=branch, ref=source).button("Merge into")
        proposal = dict(parse_qsl(urlsplit(merge.form.action).query))
        proposal["head"] = proposal.pop("state")
        self.submit("conflicts", proposal, "See the result", "Merge into", side="destination")

    def delete_branch(self, branch: str) -> None:
        self.submit("branches", {"q": branch}, "Delete", "Delete")

    def create_tag(self, name: str, source: str) -> None:
        self.submit("tags", {"q": name}, "Create tag", name=name, source=source)

    def delete_tag(self, name: str) -> None:
        self.submit("tags", {"q": name}, "Delete", "Delete")

    def open_pull_request(self, source: str, branch: str) -> None:
        self.submit("compare", {"base": branch, "ref": source}, "Open pull request", title="change")

    def comment(self, pull: str, text: str) -> None:
        self.submit("pull", {"id": pull}, "Comment", text=text)

    def approve(self, pull: str) -> None:
        self.submit("pull", {"id": pull}, "Approve")

    def close_pull_request(self, pull: str) -> None:
        self.submit("pull", {"id": pull}, "Close without merging")

    def merge_pull_request(self, pull: str) -> None:
        self.submit("pull", {"id": pull}, "Merge into")

    def protect(self, patterns: Any) -> None:
        self.submit("settings", {}, "Save protection", confirm="Remove and save", patterns=" ".join(patterns))

    def grant(self, user: str, path: str) -> None:
        self.submit("access", {}, "Grant", kind="user", name=user, role="reader", path=path or "*")

    def read_audit(self, action: str) -> object:
        return self.browser.open("audit", action=action).text

    def create_user(self, name: str) -> None:
        self.submit("/ui/users", {}, "Create user", name=name)
