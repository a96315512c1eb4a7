// Which of the dropped or chosen files are uploaded. The server applies their ignore files and says which objects they
// would replace, and upload.js sends the rest.

import { describe, element, step } from './steps.js';
import { createItem, enqueue, fillList, listFailed, reject } from './upload.js';

const BATCH = 250;
const IGNORE_FILE = /(^|\/)\.(braidignore|gitignore|braid-held-back)$/;
/** Ignore files, and the marks of a working copy and of a data folder. */
const DECIDING_FILE = /(^|\/)(\.braidignore|\.gitignore|\.braid-held-back|\.lakefs_ref\.yaml|FORMAT)$/;
const IGNORE_FILE_BYTES = 256 << 10;

/** @typedef {{ name: string, file: File, fault?: string }} Chosen */
/** @typedef {{ ignored?: string, asked?: string }} Verdict */
/** @typedef {import('./upload.js').Job} Job */

const { folder = '' } = element('#upload').dataset;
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
 * Returns an entry that cannot be read as a file that fails. Without its ignore file, a folder is not uploaded.
 * @param {FileSystemEntry} entry
 * @param {unknown} error
 * @returns {Chosen[]}
 */
function unreadable(entry, error) {
  const name = entry.fullPath.slice(1);
  if (IGNORE_FILE.test(name)) note(`${name}: ${describe(error)}`);
  return [{ name, file: new File(['\0'], name), fault: `It cannot be read: choose it again. ${describe(error)}` }];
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
    const plan = await step({ step: 'plan', folder: destination, names: JSON.stringify(names), ignores });
    verdicts.push(...plan.verdicts);
    for (const fault of plan.faults) faults.add(fault);
  }
  faults.forEach(note);
  return verdicts;
}

/**
 * Returns the state of each job's path, or null where the user may not know it.
 * @param {Job[]} jobs
 */
async function findObjects(jobs) {
  /** @type {(string | null)[]} */
  const states = [];
  for (let start = 0; start < jobs.length; start += BATCH) {
    const names = JSON.stringify(jobs.slice(start, start + BATCH).map(({ path }) => path));
    states.push(...(await step({ step: 'find', names })).states);
  }
  return states;
}

/** @param {string} text */
function note(text) {
  element('#faults').append(createItem(text));
  element('#faults').hidden = false;
}

/**
 * Shows in a part of the page how many files or objects it is about, and the first of their names.
 * @param {string} part
 * @param {string[]} matches
 * @param {string} noun
 */
function list(part, matches, noun) {
  element(`${part} strong`).textContent = `${matches.length} ${noun}${matches.length === 1 ? '' : 's'}`;
  fillList(element(`${part} ul`), [...new Set(matches)].sort());
  element(part).hidden = !matches.length;
}

/**
 * Returns the value of the button by which the user answers the question in a part of the page; `all` if there is nothing to ask.
 * @param {string} part
 * @param {string[]} matches
 * @param {string} noun
 * @returns {Promise<string>}
 */
async function ask(part, matches, noun) {
  if (!matches.length) return 'all';
  list(part, matches, noun);
  element(part).focus();
  return new Promise((resolve) => {
    element(part).onclick = ({ target }) => {
      if (!(target instanceof HTMLButtonElement)) return;
      element(part).hidden = true;
      resolve(target.value);
    };
  });
}

/**
 * Says that the page is busy until a promise is settled.
 * @template T
 * @param {Promise<T>} looking
 */
function showBusy(looking) {
  element('#reading').hidden = false;
  return looking.finally(() => (element('#reading').hidden = true));
}

/**
 * Uploads files, after a question about the objects that they would replace. A job's `state` names one that is agreed on already.
 * @param {Job[]} jobs
 */
async function offer(jobs) {
  const states = await showBusy(findObjects(jobs)).catch((error) => reject(jobs, error));
  if (!states) return;
  const found = jobs.map((job, index) => ({ ...job, state: states[index] ?? '*' }));
  const replaced = new Set(jobs.filter(({ state }, index) => states[index] && states[index] !== state).map(({ path }) => path));
  const answer = await ask('#replace', [...replaced], 'object');
  if (answer === 'all') enqueue(found, new Set());
  if (answer === 'some') enqueue(found.filter(({ path }) => !replaced.has(path)), replaced);
}

/**
 * @param {Promise<Chosen[]>} reading
 * @param {string} destination
 */
async function choose(reading, destination) {
  const chosen = await showBusy(reading);
  const verdicts = await showBusy(judge(chosen, destination));
  list('#ignored', verdicts.flatMap(({ ignored }) => ignored ?? []), 'file');
  const answer = await ask('#ask', verdicts.flatMap(({ asked }) => asked ?? []), 'file');
  if (answer === 'cancel') return;
  const wanted = chosen.filter((_, index) => !verdicts[index].ignored && (answer === 'all' || !verdicts[index].asked));
  await offer(wanted.map(({ name, file, fault }) => ({ path: destination + name, file, fault })));
}

// The page has one question at a time.
let turn = Promise.resolve();

/** @param {() => Promise<void>} action */
function takeTurn(action) {
  turn = turn.then(action).catch((error) => note(`None of these files was uploaded. ${describe(error)}`));
}

/** @param {Promise<Chosen[]>} reading */
function take(reading) {
  const below = subfolder.value.split('/').map((part) => part.trim()).join('/');
  const destination = decodeURIComponent(folder) + below + (below === '' || below.endsWith('/') ? '' : '/');
  takeTurn(() => choose(reading, destination));
}

element('#again').addEventListener('click', () => takeTurn(() => offer(listFailed())));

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
