// The way of one file: straight to the object store, or through the gateway if the store refuses browsers.

import { Overtaken, Passing, SILENCE_MILLISECONDS, element, isPassing, repeat, reportSilence, send, step } from './steps.js';

const PART_BYTES = 32 << 20;
const MOST_PARTS = 10000;
/** A browser reports a missing CORS rule like a lost connection. After this many in a row, it is taken for the rule. */
const ATTEMPTS_AT_NEW_STORE = 4;
const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\])$/;
const TOO_LARGE = 'A proxy has refused the file because of its size. Its limit must be raised: in nginx, client_max_body_size.';

/**
 * @typedef {object} Transfer
 * @property {string} path
 * @property {File} file
 * @property {string} state The checksum of the object that it replaces; empty for none, and `*` for any.
 * @property {AbortSignal} signal
 * @property {(sent: number) => void} advance
 */
/** @typedef {{ url: string, headers: Record<string, string> }} Target */

const { gateway = '', store = '' } = element('#upload').dataset;
// A store on the server's loopback is out of reach of a browser on another machine.
let isDirect = store !== '' && (LOOPBACK.test(location.hostname) || !LOOPBACK.test(new URL(store).hostname));
let hasStoreTaken = false;

/** The store does not take uploads from this browser. */
class Blocked extends Error {}

/**
 * @param {Transfer} transfer
 * @param {Record<string, string>} fields
 */
function stepOfFile({ path, file, signal }, fields) {
  return step({ path, size: String(file.size), type: file.type, ...fields }, signal);
}

/**
 * Does the step that stages the object. All of its attempts have one request id, so it happens once.
 * @param {Transfer} transfer
 * @param {Record<string, string>} fields
 */
function stage(transfer, fields) {
  const request = `once-${crypto.getRandomValues(new BigUint64Array(2)).join('-')}`;
  return stepOfFile(transfer, { ...fields, request, state: transfer.state });
}

/**
 * Sends a range of the file once. Only this interface of browsers tells the progress.
 * @param {Transfer} transfer
 * @param {string} method
 * @param {Target} target
 * @param {number} start
 * @param {number} end
 */
async function sendData({ file, signal, advance }, method, { url, headers }, start, end) {
  signal.throwIfAborted();
  const [request, data] = [new XMLHttpRequest(), file.slice(start, end)];
  const abort = () => request.abort();
  let watchdog = setTimeout(abort, SILENCE_MILLISECONDS);
  request.open(method, url);
  for (const [name, value] of Object.entries(headers)) {
    if (!['content-length', 'host'].includes(name.toLowerCase())) request.setRequestHeader(name, value);
  }
  request.upload.addEventListener('progress', ({ loaded }) => {
    clearTimeout(watchdog);
    watchdog = setTimeout(abort, SILENCE_MILLISECONDS);
    advance(start + loaded);
  });
  signal.addEventListener('abort', abort);
  await new Promise((resolve) => {
    request.addEventListener('loadend', resolve);
    request.send(data);
  });
  clearTimeout(watchdog);
  signal.removeEventListener('abort', abort);
  if (request.status === 0) {
    signal.throwIfAborted();
    await data.slice(-1).arrayBuffer().catch((cause) => {
      throw new Error('The file cannot be read, or it has changed: choose it again.', { cause });
    });
  }
  return request;
}

/**
 * Puts a range of the file to the store, with a new URL for each attempt. Returns its entity tag.
 * @param {Transfer} transfer
 * @param {Record<string, string>} fields
 * @param {number} start
 * @param {number} end
 */
function put(transfer, fields, start, end) {
  return repeat(async (attempt) => {
    const target = await stepOfFile(transfer, fields);
    const answer = await sendData(transfer, 'PUT', target, start, end);
    const [{ status }, etag] = [answer, answer.getResponseHeader('ETag')?.replaceAll('"', '')];
    if (status === 200 && etag) {
      hasStoreTaken = true;
      return { etag, intent: String(target.intent ?? '') };
    }
    // A bucket with Object Lock answers 400, because it wants a checksum.
    if (status === 200 || (status === 400 && !hasStoreTaken)) throw new Blocked();
    if (status === 0 && !hasStoreTaken && (attempt >= ATTEMPTS_AT_NEW_STORE || !isDirect)) throw new Blocked();
    if (status === 413) throw new Error(TOO_LARGE);
    const message = status ? `The store has answered ${status}.` : 'The store does not answer.';
    // S3 also answers 400 if the data has stalled.
    throw isPassing(status) || status === 400 ? new Passing(message) : new Error(message);
  }, transfer.signal);
}

/** @param {Transfer} transfer */
async function sendToStore(transfer) {
  const { size } = transfer.file;
  if (size <= PART_BYTES) return stage(transfer, { step: 'link', ...(await put(transfer, { step: 'put' }, 0, size)) });
  const { upload } = await stepOfFile(transfer, { step: 'begin' });
  const [partBytes, etags] = [Math.max(PART_BYTES, Math.ceil(size / MOST_PARTS)), /** @type {string[]} */ ([])];
  try {
    for (let start = 0; start < size; start += partBytes) {
      const part = { step: 'part', upload, number: String(etags.length + 1) };
      etags.push((await put(transfer, part, start, start + partBytes)).etag);
    }
    return await stage(transfer, { step: 'complete', upload, etags: etags.join() });
  } catch (error) {
    // If this is lost too, the upload expires.
    await send({ step: 'abort', path: transfer.path, upload }).catch(() => null);
    throw error;
  }
}

/**
 * Returns why the gateway has refused an upload. An answer that is not its JSON comes from a proxy.
 * @param {XMLHttpRequest} answer
 */
function explainRefusal({ status, responseText }) {
  try {
    const { message } = JSON.parse(responseText);
    if (typeof message === 'string') return message;
  } catch {
    // The status says what there is to say.
  }
  return status === 413 ? TOO_LARGE : `A proxy in front of Braid has answered ${status}.`;
}

/** @param {Transfer} transfer */
async function sendThroughGateway(transfer) {
  const { path, file, state, signal } = transfer;
  await stepOfFile(transfer, { step: 'check' });
  const url = `${gateway}?path=${encodeURIComponent(path)}`;
  const headers = { 'Content-Type': file.type || 'application/octet-stream', ...(state !== '*' && { 'Braid-Replaces': state || 'none' }) };
  await repeat(async () => {
    const answer = await sendData(transfer, 'POST', { url, headers }, 0, file.size);
    if (answer.status === 0) throw reportSilence();
    if (answer.status === 412) throw new Overtaken();
    if (answer.status !== 201) throw new (isPassing(answer.status) ? Passing : Error)(explainRefusal(answer));
  }, signal);
}

/**
 * Uploads a file, and stages it.
 * @param {Transfer} transfer
 */
export async function upload(transfer) {
  try {
    if (isDirect) return void (await sendToStore(transfer));
  } catch (error) {
    if (!(error instanceof Blocked)) throw error;
  }
  await sendThroughGateway(transfer);
  if (hasStoreTaken) return;
  if (isDirect) element('#cors').hidden = false;
  isDirect = false;
}
