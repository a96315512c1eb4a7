// The queue of the files that choose.js has taken, and what the page says about them.

import { Unreachable, describe, element, send } from './steps.js';
import { upload } from './transfer.js';

const AT_ONCE = 4;
const MOST_NAMED = 100;

/**
 * @typedef {object} Job
 * @property {string} path
 * @property {File} file
 * @property {string} [state] What it replaces, as for a transfer.
 * @property {string} [fault] Why its file cannot be read.
 */

/**
 * The last job for each path, so that a second try counts once.
 * @type {Map<string, Job>}
 */
const jobs = new Map();
/** @type {Set<Job>} */
const uploaded = new Set();
/** @type {Map<Job, string>} */
const failures = new Map();
/** @type {Set<Job>} */
const waiting = new Set();
/** The work since the queue was last empty, for the bar. A file counts as one byte more, so that empty ones move it. */
const progress = { whole: 0, done: 0 };
let running = 0;
let stopper = new AbortController();

/** @param {string} text */
export function createItem(text) {
  return Object.assign(document.createElement('li'), { className: 'break', textContent: text });
}

/**
 * Fills a list with the first texts, and counts the rest.
 * @param {HTMLElement} list
 * @param {string[]} texts
 */
export function fillList(list, texts) {
  const more = texts.length > MOST_NAMED ? [`and ${texts.length - MOST_NAMED} more`] : [];
  list.replaceChildren(...[...texts.slice(0, MOST_NAMED), ...more].map(createItem));
}

function show() {
  const count = `${uploaded.size} of ${jobs.size} ${jobs.size === 1 ? 'file' : 'files'}`;
  const failed = failures.size ? ` ${failures.size} failed:` : '';
  const hadFocus = document.activeElement?.matches('#stop, #again, #ask *, #replace *') || document.activeElement === document.body;
  element('#progress').hidden = jobs.size === 0;
  element('#progress p').textContent = running ? `Uploading: ${count} done.${failed}` : `${count} uploaded.${failed}`;
  element('#progress progress').hidden = !running;
  element('#stop').hidden = !running;
  element('#again').hidden = running > 0 || failures.size === 0;
  element('#review').hidden = running > 0 || uploaded.size === 0;
  element('#review').classList.toggle('primary', failures.size === 0);
  if (!running || failures.size <= MOST_NAMED) showFailures();
  if (hadFocus && !running) element(failures.size ? '#again' : '#review').focus();
}

function showFailures() {
  fillList(element('.failures'), [...failures].map(([{ path }, why]) => `${path}: ${why}`).sort());
}

/**
 * @param {Iterable<Job>} failed
 * @param {unknown} error
 */
function fail(failed, error) {
  for (const job of failed) {
    waiting.delete(job);
    if (jobs.get(job.path) === job) failures.set(job, describe(error));
  }
}

/** @param {Job} job */
async function run(job) {
  const { path, file, state = '', fault } = job;
  let counted = 0;
  /** @param {number} sent */
  const advance = (sent) => {
    progress.done += sent - counted;
    counted = sent;
    element('#progress progress').setAttribute('value', String(progress.done / progress.whole));
  };
  try {
    if (fault) throw new Error(fault);
    await upload({ path, file, state, signal: stopper.signal, advance });
    if (jobs.get(path) === job) uploaded.add(job);
  } catch (error) {
    // Each of the others would wait as long for the same end.
    fail(error instanceof Unreachable ? [job, ...waiting] : [job], error);
  }
  advance(file.size + 1);
}

async function work() {
  running++;
  for (const job of waiting) {
    waiting.delete(job);
    show();
    await run(job);
  }
  running--;
  show();
}

/** @param {string} path */
function forget(path) {
  const job = jobs.get(path);
  if (job) for (const jobsOfState of [uploaded, failures, waiting]) jobsOfState.delete(job);
  jobs.delete(path);
}

/** @param {Job[]} added */
function add(added) {
  for (const job of added) {
    forget(job.path);
    jobs.set(job.path, job);
  }
}

/** Returns the jobs that have failed. */
export function listFailed() {
  return [...failures.keys()];
}

/**
 * Uploads files. Earlier failures at the `kept` paths are settled, because the user wants the object that is there.
 * @param {Job[]} wanted
 * @param {Set<string>} kept
 */
export function enqueue(wanted, kept) {
  if (stopper.signal.aborted) stopper = new AbortController();
  if (!running) Object.assign(progress, { whole: 0, done: 0 });
  for (const { path } of listFailed().filter((job) => kept.has(job.path))) forget(path);
  add(wanted);
  for (const job of wanted) {
    waiting.add(job);
    progress.whole += job.file.size + 1;
  }
  while (running < AT_ONCE && waiting.size) work();
  show();
}

/**
 * Counts files as failed before they were sent.
 * @param {Job[]} failed
 * @param {unknown} error
 */
export function reject(failed, error) {
  add(failed);
  fail(failed, error);
  show();
}

element('#stop').addEventListener('click', () => {
  stopper.abort(new Error('It was stopped.'));
  fail(waiting, stopper.signal.reason);
});

// The next page says "Uploaded" only if nothing is missing.
element('#review').addEventListener('click', async (event) => {
  if (uploaded.size < jobs.size || !element('#faults').hidden || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  const response = await send({ step: 'finish' }).catch(() => null);
  location.assign(response?.redirected ? response.url : (element('#review').getAttribute('href') ?? ''));
});

addEventListener('beforeunload', (event) => {
  if (running) event.preventDefault();
});
