// Which of the dropped or chosen files are uploaded. The server applies their ignore files, and upload.js sends the rest.

const BATCH = 250;
const MOST_NAMED = 100;
const IGNORE_FILE = /(^|\/)\.(braidignore|gitignore|braid-held-back)$/;
/** Ignore files, and the marks of a working copy and of a data folder. */
const DECIDING_FILE = /(^|\/)(\.braidignore|\.gitignore|\.braid-held-back|\.lakefs_ref\.yaml|FORMAT)$/;
const IGNORE_FILE_BYTES = 256 << 10;

/** @typedef {{ name: string, file: File }} Chosen */
/** @typedef {{ ignored?: string, asked?: string }} Verdict */

/** @param {string} selector */
const element = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const { folder = '', steps = '' } = element('#upload').dataset;
const subfolder = /** @type {HTMLInputElement} */ (element('#subfolder'));

/**
 * Returns the files of an entry and of all below it.
 * @param {FileSystemEntry} entry
 * @returns {Promise<Chosen[]>}
 */
async function filesOf(entry) {
  const name = entry.fullPath.slice(1);
  if (entry.isFile) {
    const file = new Promise((resolve, reject) => /** @type {FileSystemFileEntry} */ (entry).file(resolve, reject));
    return [{ name, file: await file }];
  }
  const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
  /** @returns {Promise<FileSystemEntry[]>} */
  const next = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
  const found = [];
  for (let entries = await next(); entries.length; entries = await next()) {
    found.push(...(await Promise.all(entries.map((each) => filesOf(each).catch((error) => unreadable(each, error))))));
  }
  return found.flat();
}

/**
 * Names an entry that cannot be read. Without its ignore file, a folder is not uploaded.
 * @param {FileSystemEntry} entry
 * @param {unknown} error
 * @returns {Chosen[]}
 */
function unreadable(entry, error) {
  const name = entry.fullPath.slice(1);
  note(`${name}: ${error instanceof Error ? error.message : error}`);
  return IGNORE_FILE.test(name) ? [{ name, file: new File(['\0'], name) }] : [];
}

/**
 * Returns the text of an ignore file, or null. Windows tools write UTF-16, with its mark.
 * @param {File} file
 */
async function textOf(file) {
  if (file.size > IGNORE_FILE_BYTES) return null;
  try {
    const bytes = new Uint8Array(await file.arrayBuffer());
    const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[bytes.subarray(0, 2).join()] ?? 'utf-8';
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/**
 * Asks the server for its verdict on each file, and shows the faults that it finds.
 * @param {Chosen[]} chosen
 * @param {string} destination
 * @returns {Promise<Verdict[]>}
 */
async function judge(chosen, destination) {
  const ignoreFiles = chosen.filter(({ name }) => DECIDING_FILE.test(name));
  const texts = await Promise.all(ignoreFiles.map(async ({ name, file }) => ({ name, text: await textOf(file) })));
  const [verdicts, faults] = [/** @type {Verdict[]} */ ([]), new Set()];
  for (let start = 0; start < chosen.length; start += BATCH) {
    const names = chosen.slice(start, start + BATCH).map(({ name }) => name);
    const above = texts.filter(({ name }) => names.some((each) => each.startsWith(name.replace(DECIDING_FILE, '$1'))));
    const ignores = JSON.stringify(Object.fromEntries(above.map(({ name, text }) => [name, text])));
    const body = new URLSearchParams({ step: 'plan', folder: destination, names: JSON.stringify(names), ignores });
    const response = await fetch(steps, { method: 'POST', body });
    if (!response.ok) {
      const page = new DOMParser().parseFromString(await response.text(), 'text/html');
      throw new Error(page.getElementById('problem')?.textContent ?? `The server has answered ${response.status}.`);
    }
    const plan = await response.json();
    verdicts.push(...plan.verdicts);
    for (const fault of plan.faults) faults.add(fault);
  }
  faults.forEach(note);
  return verdicts;
}

/** @param {string} text */
function item(text) {
  return Object.assign(document.createElement('li'), { textContent: text });
}

/** @param {string} text */
function note(text) {
  element('#faults').append(item(text));
  element('#faults').hidden = false;
}

/**
 * Shows in a part of the page how many files a rule has matched, and the first of the matched files and folders.
 * @param {string} part
 * @param {string[]} matches
 */
function list(part, matches) {
  const names = [...new Set(matches)].sort();
  const more = names.length > MOST_NAMED ? [`and ${names.length - MOST_NAMED} more`] : [];
  element(`${part} strong`).textContent = `${matches.length} ${matches.length === 1 ? 'file' : 'files'}`;
  element(`${part} ul`).replaceChildren(...[...names.slice(0, MOST_NAMED), ...more].map(item));
  element(part).hidden = !matches.length;
}

/**
 * Returns the value of the button by which the user answers the question about these matches.
 * @param {string[]} matches
 * @returns {Promise<string>}
 */
function ask(matches) {
  list('#ask', matches);
  element('#ask').focus();
  return new Promise((resolve) => {
    element('#ask').onclick = ({ target }) => {
      if (!(target instanceof HTMLButtonElement)) return;
      element('#ask').hidden = true;
      resolve(target.value);
    };
  });
}

/**
 * @param {Promise<Chosen[]>} reading
 * @param {string} destination
 */
async function choose(reading, destination) {
  element('#reading').hidden = false;
  let chosen, verdicts;
  try {
    chosen = await reading;
    verdicts = await judge(chosen, destination);
  } catch (error) {
    return note(`Nothing was uploaded. ${error instanceof Error ? error.message : error}`);
  } finally {
    element('#reading').hidden = true;
  }
  list('#ignored', verdicts.flatMap(({ ignored }) => ignored ?? []));
  const doubtful = verdicts.flatMap(({ asked }) => asked ?? []);
  const answer = doubtful.length ? await ask(doubtful) : 'all';
  if (answer === 'cancel') return;
  const wanted = chosen.filter((_, index) => !verdicts[index].ignored && (answer === 'all' || !verdicts[index].asked));
  const detail = wanted.map(({ name, file }) => ({ path: destination + name, file }));
  document.dispatchEvent(new CustomEvent('chosen', { detail }));
}

// The page has one question at a time.
let turn = Promise.resolve();

/** @param {Promise<Chosen[]>} reading */
function take(reading) {
  const below = subfolder.value.split('/').map((part) => part.trim()).filter(Boolean);
  const destination = decodeURIComponent(folder) + below.map((part) => `${part}/`).join('');
  turn = turn.then(() => choose(reading, destination));
}

for (const input of /** @type {NodeListOf<HTMLInputElement>} */ (document.querySelectorAll('[type="file"]'))) {
  input.addEventListener('change', () => {
    take(Promise.resolve([...(input.files ?? [])].map((file) => ({ name: file.webkitRelativePath || file.name, file }))));
    input.value = '';
  });
}

document.addEventListener('dragover', (event) => {
  event.preventDefault();
  element('.drop').classList.add('over');
});

document.addEventListener('dragleave', () => element('.drop').classList.remove('over'));

document.addEventListener('drop', (event) => {
  event.preventDefault();
  element('.drop').classList.remove('over');
  const readings = [...(event.dataTransfer?.items ?? [])].map((dropped) => {
    const [entry, file] = [dropped.webkitGetAsEntry(), dropped.getAsFile()];
    if (entry) return filesOf(entry).catch((error) => unreadable(entry, error));
    return file ? [{ name: file.name, file }] : [];
  });
  take(Promise.all(readings).then((found) => found.flat()));
});
