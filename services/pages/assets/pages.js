// What the pages do beyond links and forms. All of them work without it.

const REPEAT_MILLISECONDS = 2000;
const ANSWER_MILLISECONDS = 5000;
const TYPING_MILLISECONDS = 250;
const CHANGES_AT_ONCE = 2;
const UNREACHABLE = 'The server does not answer.';
const TOO_LARGE = 'A proxy has refused the form because of its size. Its limit must be raised: in nginx, client_max_body_size.';

/** @param {Response} response */
async function parse(response) {
  return new DOMParser().parseFromString(await response.text(), 'text/html');
}

/**
 * Returns an alert with the problem on a page, or with `otherwise`.
 * @param {Document | null} page
 * @param {string} otherwise
 */
function problem(page, otherwise) {
  const alert = document.createElement('p');
  alert.className = 'notice bad';
  alert.role = 'alert';
  alert.append(...(page?.getElementById('problem')?.childNodes ?? [otherwise]));
  return alert;
}

/**
 * Replaces the content of each slot by that of the same name on another page.
 * @param {Document} page
 * @param {string} [only]
 */
function fill(page, only) {
  for (const fresh of page.querySelectorAll(only ? `[data-slot="${only}"]` : '[data-slot]')) {
    const slot = document.querySelector(`[data-slot="${fresh.getAttribute('data-slot')}"]`);
    if (!slot || slot === fresh) continue;
    if (slot.hasAttribute('data-prepend')) {
      slot.prepend(...fresh.children);
      while (slot.children.length > 500) slot.lastElementChild?.remove();
    } else {
      slot.replaceChildren(...fresh.childNodes);
    }
    enhance(slot);
  }
}

/**
 * Lets a page that repeats say whether it is up to date.
 * @param {boolean} isOffline
 */
function showOffline(isOffline) {
  return document.documentElement.toggleAttribute('data-offline', isOffline);
}

/**
 * Fills the slots from the page that a link leads to.
 * @param {Element} link
 */
async function load(link) {
  const repeats = link.hasAttribute('data-repeat');
  if (link.hasAttribute('data-asked')) return;
  link.toggleAttribute('data-asked');
  do {
    if (repeats) await new Promise((resolve) => setTimeout(resolve, REPEAT_MILLISECONDS));
    if (repeats && document.hidden) continue;
    const silence = repeats ? setTimeout(showOffline, ANSWER_MILLISECONDS, true) : 0;
    const response = await fetch(link.getAttribute('href') ?? '').catch(() => null);
    const page = response && (await parse(response).catch(() => null));
    clearTimeout(silence);
    if (repeats && showOffline(!page || response.status >= 500)) continue;
    if (response?.redirected || (repeats && response?.ok && !page?.querySelector('[data-repeat]'))) return location.reload();
    if (!link.isConnected) return;
    if (!page || !response.ok) return link.replaceWith(problem(page, UNREACHABLE));
    fill(page);
    if (!repeats) link.remove();
  } while (link.isConnected);
}

/** @param {Iterable<Element>} links */
async function loadInTurn(links) {
  for (const link of links) await load(link);
}

/** @param {Element} block */
function addCopyButton(block) {
  const [button, text] = [document.createElement('button'), block.textContent ?? ''];
  Object.assign(button, { type: 'button', className: 'small', textContent: 'Copy' });
  button.addEventListener('click', async () => {
    await navigator.clipboard.writeText(text);
    button.textContent = 'Copied';
  });
  block.prepend(button);
}

/** @param {ParentNode} part */
function enhance(part) {
  part.dispatchEvent(new Event('filled', { bubbles: true }));
  for (const link of part.querySelectorAll('[data-load]')) if (!link.closest('.picker, .change')) load(link);
  // Comparisons take turns, so that they use up neither the browser's connections nor their time in the server's queue.
  const changes = part.querySelectorAll('.change [data-load]').values();
  for (let lane = 0; lane < CHANGES_AT_ONCE; lane++) loadInTurn(changes);
  // Browsers have a clipboard only by HTTPS and on loopback.
  if (navigator.clipboard) part.querySelectorAll('[data-copy]').forEach(addCopyButton);
  for (const time of part.querySelectorAll('[data-clock]')) {
    const date = new Date(time.getAttribute('datetime') ?? '');
    const isToday = date.toDateString() === new Date().toDateString();
    time.textContent = isToday ? date.toLocaleTimeString() : date.toLocaleDateString();
  }
}

/**
 * Sends a form, and shows a refusal in it, so that what was typed stays.
 * @param {HTMLFormElement} form
 * @param {HTMLElement | null} button
 */
async function send(form, button) {
  const body = new URLSearchParams([...new FormData(form, button)].map(([key, value]) => [key, String(value)]));
  const buttons = [...form.querySelectorAll('button:enabled')];
  form.querySelector('[role="alert"]')?.remove();
  for (const each of buttons) for (const name of ['disabled', 'data-waiting']) each.toggleAttribute(name, true);
  const address = button?.getAttribute('formaction') ?? form.getAttribute('action') ?? '';
  const response = await fetch(address, { method: 'POST', body, headers: { 'Braid-Form': '1' } }).catch(() => null);
  if (response?.redirected) {
    form.dispatchEvent(new CustomEvent('sent', { bubbles: true, detail: { button, next: new URL(response.url) } }));
    return location.assign(response.url);
  }
  const page = response && (await parse(response).catch(() => null));
  // The server could not keep the page that answers the form.
  const next = page?.querySelector('main:not(:has(#problem))');
  if (next instanceof HTMLElement) {
    document.querySelector('main')?.replaceWith(next);
    next.tabIndex = -1;
    next.focus();
    enhance(next);
    return scrollTo(0, 0);
  }
  const unknown = `${UNREACHABLE} The change may have been made: look before you try again.`;
  const alert = problem(page, response?.status === 413 ? TOO_LARGE : unknown);
  if (page) await refresh();
  form.append(alert);
  enableButtons();
  button?.focus();
  alert.scrollIntoView({ block: 'nearest' });
}

/** Ends the wait for a form's answer. */
function enableButtons() {
  for (const button of document.querySelectorAll('[data-waiting]')) {
    for (const name of ['disabled', 'data-waiting']) button.removeAttribute(name);
  }
}

/** Loads the slots again that a refusal can change. */
async function refresh() {
  for (const slot of document.querySelectorAll('[data-refresh]')) {
    const page = await fetch(slot.getAttribute('data-refresh') ?? '').then(parse).catch(() => null);
    if (page) fill(page, slot.getAttribute('data-slot') ?? '');
  }
}

/**
 * Returns the address that a form asks for, without its empty fields.
 * @param {HTMLFormElement} form
 */
function addressOf(form) {
  const fields = [...new FormData(form)].map(([key, value]) => [key, String(value)]).filter(([, value]) => value);
  return `${form.getAttribute('action')}?${new URLSearchParams(fields)}`;
}

/** @param {HTMLFormElement} form */
async function filter(form) {
  const asked = addressOf(form);
  const page = await parse(await fetch(asked));
  if (asked === addressOf(form)) fill(page, form.dataset.filter);
}

/**
 * Shows the list that the controls of a folder ask for. They stay as they are, so that the user can type on.
 * @param {HTMLFormElement} form
 */
async function relist(form) {
  const asked = addressOf(form);
  const page = await fetch(asked).then(parse).catch(() => null);
  if (asked !== addressOf(form)) return;
  const [main, fresh] = [form.parentElement, page?.getElementById('controls')];
  if (!main || !fresh?.parentElement) return location.assign(asked);
  const parts = [...fresh.parentElement.children];
  for (const old of [...main.children]) if (old !== form) old.remove();
  form.before(...parts.slice(0, parts.indexOf(fresh)));
  form.after(...parts.slice(parts.indexOf(fresh) + 1));
  history.replaceState(history.state, '', asked);
  enhance(main);
}

/** @param {EventTarget | null} [except] */
function closeMenus(except) {
  for (const menu of document.querySelectorAll('.menu[open]')) {
    if (!(except instanceof Node && menu.contains(except))) menu.removeAttribute('open');
  }
}

document.addEventListener('submit', async (event) => {
  const { target: form, submitter } = event;
  if (!(form instanceof HTMLFormElement) || form.hasAttribute('data-plain') || submitter?.hasAttribute('data-plain')) return;
  if (form.dataset.filter) {
    event.preventDefault();
    await filter(form);
    form.nextElementSibling?.querySelector('a')?.click();
  } else if (form.id === 'controls') {
    event.preventDefault();
    await relist(form);
  } else if (form.method === 'post') {
    event.preventDefault();
    await send(form, submitter);
  }
});

let typing = 0;
document.getElementById('controls')?.addEventListener('input', ({ currentTarget: form }) => {
  clearTimeout(typing);
  if (form instanceof HTMLFormElement) typing = setTimeout(() => relist(form), TYPING_MILLISECONDS);
});

document.addEventListener('input', ({ target }) => {
  if (target instanceof HTMLInputElement && target.form?.dataset.filter) filter(target.form);
});

document.addEventListener('click', (event) => {
  closeMenus(event.target);
  if (event.target instanceof Element && event.target.hasAttribute('data-back') && history.length > 1) {
    event.preventDefault();
    history.back();
  }
});

document.addEventListener('focusin', (event) => closeMenus(event.target));

document.addEventListener('keydown', (event) => {
  if (event.key !== 'Escape') return;
  document.querySelector('.menu[open]')?.querySelector('summary')?.focus();
  closeMenus();
});

/** @param {Event} event */
async function openPicker({ target: picker }) {
  if (!(picker instanceof Element) || !picker.matches('.picker')) return;
  const link = picker.querySelector('[data-load]');
  if (link) await load(link);
  if (picker.hasAttribute('open')) [...picker.querySelectorAll('input')].pop()?.focus();
}

// This event does not bubble.
document.addEventListener('toggle', openPicker, { capture: true });

// The browser may show this page again as it was left.
addEventListener('pageshow', enableButtons);

const tab = document.querySelector('.tabs [aria-current]');
if (tab instanceof HTMLElement) tab.parentElement?.scrollTo(tab.offsetLeft - innerWidth / 3, 0);
enhance(document);
