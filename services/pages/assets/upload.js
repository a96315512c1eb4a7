// Uploads of the files that choose.js has taken. The data goes straight to the object store, or through the gateway if the store refuses browsers.

const AT_ONCE = 4;
const PART_BYTES = 32 << 20;
const MOST_PARTS = 10000;
const ATTEMPTS = 3;
const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\])$/;
const TOO_LARGE = 'A proxy has refused the file because of its size. Its limit must be raised: in nginx, client_max_body_size.';

/** @typedef {{ path: string, file: File, sent: number }} Job */
/** @typedef {{ url: string, headers: Record<string, string>, intent?: string, upload?: string }} Step */

/** @param {string} selector */
const element = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const { steps = '', gateway = '', store = '' } = element('#upload').dataset;

/** @type {Job[]} */
const waiting = [];
const totals = { files: 0, done: 0, bytes: 0, sent: 0, running: 0 };
let stopper = new AbortController();
// A store on the server's loopback is out of reach of a browser on another machine.
let isDirect = store !== '' && (LOOPBACK.test(location.hostname) || !LOOPBACK.test(new URL(store).hostname));

/** The store has not answered, or the browser may not read its answer. */
class Blocked extends Error {}

/**
 * Asks the server for one step of an upload.
 * @param {Job} job
 * @param {Record<string, string>} fields
 * @returns {Promise<Step>}
 */
async function step({ path, file }, fields) {
  const body = new URLSearchParams({ path, size: String(file.size), type: file.type, ...fields });
  const response = await fetch(steps, { method: 'POST', body });
  if (response.ok) return response.json();
  const page = new DOMParser().parseFromString(await response.text(), 'text/html');
  throw new Error(page.getElementById('problem')?.textContent ?? `The server has answered ${response.status}.`);
}

/**
 * Sends data, which begins at `offset` in the job's file. Only this interface of browsers tells the progress.
 * @param {Job} job
 * @param {string} method
 * @param {Step} target
 * @param {Blob} data
 * @param {number} offset
 * @returns {Promise<XMLHttpRequest>}
 */
function transfer(job, method, { url, headers }, data, offset) {
  return new Promise((resolve) => {
    const [request, { signal }] = [new XMLHttpRequest(), stopper];
    const abort = () => request.abort();
    signal.throwIfAborted();
    signal.addEventListener('abort', abort);
    request.open(method, url);
    for (const [name, value] of Object.entries(headers)) {
      if (!['content-length', 'host'].includes(name.toLowerCase())) request.setRequestHeader(name, value);
    }
    request.upload.addEventListener('progress', ({ loaded }) => advance(job, offset + loaded));
    request.addEventListener('loadend', () => {
      signal.removeEventListener('abort', abort);
      resolve(request);
    });
    request.send(data);
  });
}

/**
 * Puts a range of the file to the store, with a new URL for each attempt. Returns its entity tag.
 * @param {Job} job
 * @param {Record<string, string>} fields
 * @param {number} start
 * @param {number} end
 */
async function put(job, fields, start, end) {
  for (let attempt = 1; ; attempt++) {
    const target = await step(job, fields);
    const answer = await transfer(job, 'PUT', target, job.file.slice(start, end), start);
    stopper.signal.throwIfAborted();
    const etag = answer.getResponseHeader('ETag')?.replaceAll('"', '');
    if (answer.status === 200 && etag) return { etag, intent: target.intent ?? '' };
    // A bucket with Object Lock answers 400, because it wants a checksum.
    if (answer.status === 200 || ([0, 400].includes(answer.status) && start === 0)) throw new Blocked();
    if (answer.status === 413) throw new Error(TOO_LARGE);
    if (attempt === ATTEMPTS || (answer.status > 0 && answer.status < 500)) {
      throw new Error(answer.status ? `The store has answered ${answer.status}.` : 'The store does not answer.');
    }
    await new Promise((resolve) => setTimeout(resolve, 500 * attempt));
  }
}

/** @param {Job} job */
async function toStore(job) {
  const { size } = job.file;
  if (size <= PART_BYTES) return step(job, { step: 'link', ...(await put(job, { step: 'put' }, 0, size)) });
  const { upload = '' } = await step(job, { step: 'begin' });
  const [partBytes, etags] = [Math.max(PART_BYTES, Math.ceil(size / MOST_PARTS)), /** @type {string[]} */ ([])];
  try {
    for (let start = 0; start < size; start += partBytes) {
      const part = { step: 'part', upload, number: String(etags.length + 1) };
      etags.push((await put(job, part, start, start + partBytes)).etag);
    }
    return await step(job, { step: 'complete', upload, etags: etags.join() });
  } catch (error) {
    await step(job, { step: 'abort', upload }).catch(() => null);
    throw error;
  }
}

/**
 * Returns why the gateway has refused an upload. An answer that is not its JSON comes from a proxy.
 * @param {XMLHttpRequest} answer
 */
function refusal({ status, responseText }) {
  try {
    const { message } = JSON.parse(responseText);
    if (typeof message === 'string') return message;
  } catch {
    // The status says what there is to say.
  }
  return status === 413 ? TOO_LARGE : `A proxy in front of Braid has answered ${status}.`;
}

/** @param {Job} job */
async function throughGateway(job) {
  await step(job, { step: 'check' });
  const url = `${gateway}?path=${encodeURIComponent(job.path)}`;
  const headers = { 'Content-Type': job.file.type || 'application/octet-stream' };
  const answer = await transfer(job, 'POST', { url, headers }, job.file, 0);
  stopper.signal.throwIfAborted();
  if (answer.status === 0) throw new Error('The server does not answer, or the file cannot be read.');
  if (answer.status !== 201) throw new Error(refusal(answer));
}

/** @param {Job} job */
async function upload(job) {
  try {
    if (isDirect) return void (await toStore(job));
  } catch (error) {
    if (!(error instanceof Blocked)) throw error;
  }
  await throughGateway(job);
  if (isDirect) element('#cors').hidden = false;
  isDirect = false;
}

/**
 * @param {Job} job
 * @param {number} sent
 */
function advance(job, sent) {
  totals.sent += sent - job.sent;
  job.sent = sent;
  element('#progress progress').setAttribute('value', String((totals.sent + totals.done) / (totals.bytes + totals.files)));
}

function show() {
  const { files, done, running } = totals;
  const verb = running ? 'Uploading: ' : '';
  element('#progress').hidden = false;
  element('#progress p').textContent = `${verb}${done} of ${files} ${files === 1 ? 'file' : 'files'} uploaded.`;
  element('#stop').hidden = !running;
  element('#review').hidden = running > 0 || done === 0;
}

/**
 * @param {string} path
 * @param {unknown} error
 */
function fail(path, error) {
  const item = document.createElement('li');
  item.className = 'break';
  item.textContent = `${path}: ${error instanceof Error ? error.message : error}`;
  element('.failures').append(item);
}

async function work() {
  totals.running++;
  for (let job = waiting.shift(); job; job = waiting.shift()) {
    show();
    try {
      await upload(job);
      totals.done++;
      advance(job, job.file.size);
    } catch (error) {
      fail(job.path, error);
    }
  }
  totals.running--;
  show();
}

document.addEventListener('chosen', (event) => {
  if (stopper.signal.aborted) stopper = new AbortController();
  for (const { path, file } of /** @type {CustomEvent<Job[]>} */ (event).detail) {
    waiting.push({ path, file, sent: 0 });
    totals.files++;
    totals.bytes += file.size;
    if (totals.running < AT_ONCE) work();
  }
  show();
});

element('#stop').addEventListener('click', () => {
  waiting.length = 0;
  stopper.abort(new Error('It was stopped.'));
});

addEventListener('beforeunload', (event) => {
  if (totals.running) event.preventDefault();
});
