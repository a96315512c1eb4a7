// Servers for the tests, and calls that prepare and inspect them without the pages.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const S3_KEYS = { AWS_ACCESS_KEY_ID: 'dev-s3', AWS_SECRET_ACCESS_KEY: 'dev-s3-secret', AWS_REGION: 'us-east-1' };

/** Starts a program, and returns it with all that it has printed up to `last`. */
export async function start(program, args, last, variables = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'braid-pages-'));
  const env = { PATH: process.env.PATH, HOME: folder, AWS_EC2_METADATA_DISABLED: 'true', ...variables };
  const child = spawn(program, args, { cwd: folder, env });
  let [said, log] = ['', ''];
  child.stderr.on('data', (text) => (log += text));
  await new Promise((resolve, reject) => {
    child.stdout.on('data', (text) => last.test((said += text)) && resolve());
    child.on('exit', () => reject(new Error(said + log)));
  });
  const stop = async () => {
    child.kill();
    await once(child, 'exit');
    rmSync(folder, { recursive: true });
    assert.doesNotMatch(log, /panicked/);
  };
  return { folder, stop, after: (label) => said.match(new RegExp(`${label}(\\S+)`))[1] };
}

export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

function lake(process_, pages) {
  const admin = { id: process_.after('BRAID_ACCESS_KEY_ID='), secret: process_.after('BRAID_SECRET_ACCESS_KEY=') };
  const url = new URL(pages).origin;
  const env = { HOME: process_.folder, BRAID_ENDPOINT: process_.after('BRAID_ENDPOINT='), BRAID_ACCESS_KEY_ID: admin.id, BRAID_SECRET_ACCESS_KEY: admin.secret };
  const run = (line, ...more) => execFileSync(process.env.BRAID, [...line.split(' '), ...more], { env, encoding: 'utf8', stdio: 'pipe' });
  const rest = async (method, path, body, headers = {}) => {
    const authorization = `Basic ${btoa(`${admin.id}:${admin.secret}`)}`;
    return fetch(`${url}/api/v1/repositories/${path}`, { method, body, headers: { authorization, ...headers } });
  };
  return {
    ...process_,
    url,
    admin,
    run,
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

export async function up(options = [], variables = {}, port = 0) {
  const args = ['up', '--grpc', '127.0.0.1:0', '--http', `127.0.0.1:${port}`, ...options];
  const started = await start(process.env.BRAID, args, /SECRET_ACCESS_KEY=\S+\n/, variables);
  return lake(started, started.after('pages +'));
}

export async function demo() {
  const started = await start(process.env.BRAID, ['demo', '--keep'], /pull request to review/);
  return lake(started, started.after('with that key at ').slice(0, -1));
}
