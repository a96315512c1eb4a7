// A network between the browser and a server, which fails when a test says so.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { buffer } from 'node:stream/consumers';

/**
 * Starts a proxy to a server, and returns the server with the proxy's `url`.
 *
 * `decide` gets the name of each request: the `step` of its form, or else its method. It may take its time, and returns `cut` to
 * hang up, `lose` to pass the request on and break its answer off, a status with which to answer, or nothing.
 */
export async function behindNetwork(test, server) {
  const network = { ...server, decide: () => {} };
  const proxy = createServer(async (asked, answer) => {
    const body = await buffer(asked).catch(() => null);
    if (!body) return;
    const form = new URLSearchParams(asked.url.startsWith('/ui/') ? String(body) : '');
    const fate = await network.decide(form.get('step') ?? asked.method, form.get('path'));
    // A browser repeats a request by itself if it gets no byte of an answer.
    const hangUp = () => answer.writeHead(200, { 'content-length': 2 }).write('{', () => answer.socket?.end());
    if (fate === 'cut') return hangUp();
    if (typeof fate === 'number') return answer.writeHead(fate).end();
    const passed = request(server.url + asked.url, { method: asked.method, headers: asked.headers, agent: false }, (got) => {
      if (fate === 'lose') got.resume().on('end', hangUp);
      else got.pipe(answer.writeHead(got.statusCode, got.headers));
    });
    passed.on('error', () => answer.destroy()).end(body);
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  test.after(() => proxy.close().closeAllConnections());
  return Object.assign(network, { url: `http://127.0.0.1:${proxy.address().port}` });
}
