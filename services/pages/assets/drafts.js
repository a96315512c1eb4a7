// Keeps what a user has typed and ticked until its form is done: through questions, other forms of the page, Back and Reload.
//
// Texts stay in the tab. Ticks belong to one entry of its history, so that a later visit begins without any. They are kept by
// their paths, and the browser's own memory is turned off for them, because it goes by position in a list that can change.

/** The parameters that say what a page is about. Its folders, filters and pinned commits share their texts. */
const SUBJECT = ['ref', 'base', 'name', 'id'];
/** Names the texts of the forms that wait for the answer to a question. */
const WAITING = 'waiting';
const ANSWER = '/ui/answer';

const user = document.querySelector('[data-user]')?.getAttribute('data-user');

/** @typedef {HTMLInputElement | HTMLTextAreaElement} Field */

/**
 * @param {EventTarget | null} element
 * @returns {element is Field}
 */
function isField(element) {
  return element instanceof HTMLInputElement || element instanceof HTMLTextAreaElement;
}

/**
 * Returns the name under which a field's text is kept, or null if it is not kept.
 * @param {Field} field
 */
function nameOf(field) {
  const form = ['text', 'number', 'textarea'].includes(field.type) && field.name ? field.form : null;
  if (!user || form?.getAttribute('method') !== 'post' || field.closest('[autocomplete="off"], #question')) return null;
  const subject = SUBJECT.map((key) => new URLSearchParams(location.search).get(key));
  return JSON.stringify([user, location.pathname, subject, form.getAttribute('action')?.split('?')[0], field.name]);
}

/**
 * Puts a kept text back. If the field has another stored value by now, the text goes beside it, so that both are seen.
 * @param {Field} field
 */
function restoreText(field) {
  const name = nameOf(field);
  const draft = name && JSON.parse(sessionStorage.getItem(name) ?? 'null');
  if (!name || !draft || draft.text === field.defaultValue) return;
  field.closest('details')?.setAttribute('open', '');
  if (draft.stored === field.defaultValue) {
    field.value = draft.text;
    return;
  }
  const [notice, text] = [document.createElement('div'), document.createElement('pre')];
  text.textContent = draft.text;
  notice.className = 'notice draft';
  notice.role = 'status';
  notice.append('This has changed since you typed your version, which is not saved:', text);
  field.value = field.defaultValue;
  (field.closest('label') ?? field).after(notice);
  sessionStorage.removeItem(name);
}

function findBoxes() {
  return [...document.querySelectorAll('input')].filter((input) => input.type === 'checkbox' && input.name === 'item');
}

/** @param {string[]} ticked */
function saveTicks(ticked) {
  history.replaceState({ ...history.state, ticked }, '');
}

function countTicks() {
  document.querySelector('[data-count]')?.replaceChildren(`${findBoxes().filter((box) => box.checked).length} selected`);
}

/** @returns {string[]} */
function listWaiting() {
  return JSON.parse(sessionStorage.getItem(WAITING) ?? '[]');
}

/** @param {string[]} names */
function forget(names) {
  for (const name of [...names, WAITING]) sessionStorage.removeItem(name);
}

document.addEventListener('filled', ({ target: part }) => {
  if (!(part instanceof Element || part instanceof Document)) return;
  [...part.querySelectorAll('input, textarea')].filter(isField).forEach(restoreText);
  const ticked = new Set(history.state?.ticked);
  for (const box of findBoxes()) box.checked ||= ticked.has(box.value);
  if (ticked.size) countTicks();
});

document.addEventListener('input', ({ target: field }) => {
  if (!isField(field)) return;
  const name = nameOf(field);
  if (name && field.value === field.defaultValue) sessionStorage.removeItem(name);
  else if (name) sessionStorage.setItem(name, JSON.stringify({ stored: field.defaultValue, text: field.value }));
  if (!(field instanceof HTMLInputElement) || !field.matches('[name="item"], [data-all]')) return;
  // Ticks on rows that a filter hides are not sent, and come back with their rows.
  const ticked = new Set(history.state?.ticked);
  for (const box of findBoxes()) {
    if (field.hasAttribute('data-all')) box.checked = field.checked;
    ticked[box.checked ? 'add' : 'delete'](box.value);
  }
  saveTicks([...ticked]);
  countTicks();
});

document.addEventListener('sent', (event) => {
  if (!(event instanceof CustomEvent && event.target instanceof HTMLFormElement)) return;
  const [{ button, next }, fields] = [event.detail, [...event.target.elements].filter(isField)];
  // A button with an address of its own, such as Discard beside Commit, has no use for the texts of its form.
  const own = button?.hasAttribute('formaction') ? [] : fields.flatMap((field) => nameOf(field) ?? []);
  const used = [...own, ...(location.pathname === ANSWER ? listWaiting() : [])];
  if (next.pathname === ANSWER) return sessionStorage.setItem(WAITING, JSON.stringify(used));
  forget(used);
  saveTicks([]);
});

// A session can end without signing out, and the next one can be another user's.
if (user && sessionStorage.getItem('user') !== user) {
  sessionStorage.clear();
  sessionStorage.setItem('user', user);
}
if (document.getElementById('warned')) forget(listWaiting());
document.querySelector('form[action="/ui/sign-out"]')?.addEventListener('submit', () => sessionStorage.clear());
