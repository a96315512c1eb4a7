// The requests of an upload, and how they are repeated. As on the command line, each gets 8 attempts over about 10 seconds.

const ATTEMPTS = 8;
const FIRST_DELAY_MILLISECONDS = 100;
const LONGEST_DELAY_MILLISECONDS = 5000;
/** A connection that is silent for this long counts as lost. The server itself waits out overload for most of a minute. */
export const SILENCE_MILLISECONDS = 120_000;

/** @param {string} selector */
export const element = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const { steps = '' } = element('#upload').dataset;

/** A failure that another attempt may not have. */
export class Passing extends Error {}

/** The server has not answered any attempt. */
export class Unreachable extends Error {}

/** The path has another object than the one that the user has agreed to replace. */
export class Overtaken extends Error {
  message = 'Someone has changed this path meanwhile, so it was left as it is.';
}

/** @param {unknown} error */
export const describe = (error) => (error instanceof Error ? error.message : String(error));

/**
 * Returns whether a request with this answer is repeated. The status 0 stands for none.
 * @param {number} status
 */
export const isPassing = (status) => [0, 408, 429, 500, 502, 503, 504].includes(status);

/**
 * Repeats something that is safe to repeat, while its failure is passing.
 * @template T
 * @param {(attempt: number) => Promise<T>} action
 * @param {AbortSignal} [signal]
 * @returns {Promise<T>}
 */
export async function repeat(action, signal) {
  for (let attempt = 1; ; attempt++) {
    signal?.throwIfAborted();
    try {
      return await action(attempt);
    } catch (error) {
      if (!(error instanceof Passing)) throw error;
      if (attempt === ATTEMPTS) throw error.cause ?? new Error(error.message, { cause: error });
    }
    const longest = Math.min(FIRST_DELAY_MILLISECONDS * 2 ** (attempt - 1), LONGEST_DELAY_MILLISECONDS);
    await new Promise((resolve) => setTimeout(resolve, longest * (0.75 + Math.random() / 4)));
  }
}

/** Returns the failure of a request that the server has not answered. */
export function reportSilence() {
  const message = 'The server does not answer.';
  return new Passing(message, { cause: new Unreachable(message) });
}

/**
 * Sends a step once.
 * @param {Record<string, string>} fields
 */
export function send(fields) {
  const [body, signal] = [new URLSearchParams(fields), AbortSignal.timeout(SILENCE_MILLISECONDS)];
  return fetch(steps, { method: 'POST', body, headers: { 'Braid-Form': '1' }, signal });
}

/**
 * Asks the server for one step, and returns its answer.
 * @param {Record<string, string>} fields
 * @param {AbortSignal} [signal]
 */
export function step(fields, signal) {
  return repeat(async () => {
    const response = await send(fields).catch(() => null);
    const text = await response?.text().catch(() => null);
    if (!response || typeof text !== 'string') throw reportSilence();
    if (response.ok) return JSON.parse(text);
    if (response.status === 412 && 'state' in fields) throw new Overtaken();
    const problem = new DOMParser().parseFromString(text, 'text/html').getElementById('problem')?.textContent;
    const message = problem ?? `The server has answered ${response.status}.`;
    if (!isPassing(response.status)) throw new Error(message);
    throw new Passing(message, { cause: problem ? null : new Unreachable(message) });
  }, signal);
}
