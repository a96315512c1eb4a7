// Servers for the tests, and calls that prepare and inspect them without the pages.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

/** Starts servers by the arguments of tests/harness/with-servers, and returns the calls for Braid's. */
export async function start(...servers) {
  const child = spawn(process.env.WITH_SERVERS, servers, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  const stop = async () => {
    child.stdin.end();
    assert.deepEqual(await ended, [0, null]);
  };
  for await (const line of createInterface(child.stdout)) return lake(JSON.parse(line), stop);
  throw new Error(`'${servers.join(' ')}' did not start`);
}

function lake(variables, stop) {
  const admin = { id: variables.BRAID_ACCESS_KEY_ID, secret: variables.BRAID_SECRET_ACCESS_KEY };
  const { SERVER_URL: url, SERVERS_FOLDER: folder } = variables;
  const env = { HOME: folder, BRAID_ENDPOINT: variables.BRAID_ENDPOINT, BRAID_ACCESS_KEY_ID: admin.id, BRAID_SECRET_ACCESS_KEY: admin.secret };
  const run = (line, ...more) => execFileSync(process.env.BRAID, [...line.split(' '), ...more], { env, encoding: 'utf8', stdio: 'pipe' });
  const rest = async (method, path, body, headers = {}) => {
    const authorization = `Basic ${btoa(`${admin.id}:${admin.secret}`)}`;
    return fetch(`${url}/api/v1/repositories/${path}`, { method, body, headers: { authorization, ...headers } });
  };
  return {
    folder,
    stop,
    url: variables.PROXY_PORT ? `http://lake.test:${variables.PROXY_PORT}` : url,
    endpoint: variables.BRAID_ENDPOINT,
    admin,
    run,
    /** Runs a command with another user's key. */
    runAs(key, line) {
      const own = { ...env, BRAID_ACCESS_KEY_ID: key.id, BRAID_SECRET_ACCESS_KEY: key.secret };
      return execFileSync(process.env.BRAID, line.split(' '), { env: own, encoding: 'utf8', stdio: 'pipe' });
    },
    /** Writes objects to `REPOSITORY/BRANCH`, and commits them if there is a message. */
    async put(place, objects, message) {
      for (const [path, data] of Object.entries(objects)) {
        const address = `${place.replace('/', '/branches/')}/objects?path=${encodeURIComponent(path)}`;
        assert.equal((await rest('POST', address, data, { 'content-type': 'application/octet-stream' })).status, 201);
      }
      if (message) run(`commit braid://${place} -m`, message);
    },
    async read(place, path) {
      const response = await rest('GET', `${place.replace('/', '/refs/')}/objects?path=${encodeURIComponent(path)}`);
      return response.ok ? Buffer.from(await response.arrayBuffer()) : null;
    },
    async paths(place) {
      const page = await (await rest('GET', `${place.replace('/', '/refs/')}/objects/ls?amount=1000`)).json();
      return page.results.map((object) => object.path);
    },
    createUser(name, ...grants) {
      run(`user create ${name} --role none`);
      for (const grant of grants) run(`grant ${grant} --user ${name}`);
      const said = run(`user key create ${name}`);
      return { id: said.match(/KEY_ID=(\S+)/)[1], secret: said.match(/SECRET_ACCESS_KEY=(\S+)/)[1] };
    },
  };
}
