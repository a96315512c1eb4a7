// Uploads over a network that fails and beside other clients, and ZIP downloads as other programs read them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { unzipSync } from 'fflate';
import { Session } from './browser.mjs';
import { behindNetwork } from './network.mjs';
import { start } from './servers.mjs';

const OVERTAKEN = 'Someone has changed this path meanwhile';
let server, withoutCors;
before(async () => ([server, withoutCors] = await Promise.all([start('up'), start('dev-s3', '+', 'up')])));
after(() => Promise.all([server.stop(), withoutCors.stop()]));

async function openUpload(t, repository, { at = server, objects = {} } = {}) {
  at.run(`repo create ${repository}`);
  await at.put(`${repository}/main`, objects);
  const network = await behindNetwork(t, at);
  const user = await Session.open(t, network, at.admin);
  await user.page.goto(`/ui/r/${repository}/upload?ref=main`);
  return [user, network];
}

function choose({ page }, files) {
  const chosen = Object.entries(files).map(([name, data]) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(data) }));
  return page.getByLabel('Choose files').setInputFiles(chosen);
}

const number = (count) => Object.fromEntries(Array.from({ length: count }, (_, index) => [`${1000 + index}.txt`, `file ${index}`]));
const read = async (repository, path, at = server) => String(await at.read(`${repository}/main`, path));
const listFailures = ({ page }) => page.locator('.failures li').allTextContents();
const saysUploaded = async ({ page }) => (await page.getByText('Uploaded.').count()) > 0;

test('a network cut of 0.7 seconds loses none of 120 uploads', async (t) => {
  const [user, network] = await openUpload(t, 'cut');
  const files = number(120);
  let [links, end, lost] = [0, 0, 0];
  network.decide = (name) => {
    if (name === 'link' && ++links === 11) end = Date.now() + 700;
    if (Date.now() >= end) return;
    lost++;
    return 'cut';
  };
  await choose(user, files);
  await user.sees('120 of 120 files uploaded');
  assert.ok(lost > 0);
  assert.deepEqual(await server.paths('cut/main'), Object.keys(files));
  assert.ok(await user.page.locator('#cors').isHidden());
  await user.follow('Review and commit');
  assert.ok(await saysUploaded(user));
  assert.ok(!user.page.url().includes('done'));
});

test('each step is repeated if its answer is lost, also those of a file in parts', async (t) => {
  const [user, network] = await openUpload(t, 'lost', { objects: { 'old.txt': 'old' } });
  const [large, seen] = [randomBytes(33 << 20), new Map()];
  // A PUT has no path, but follows its step.
  network.decide = (name, path) => {
    const key = `${name} ${path}`;
    seen.set(key, (seen.get(key) ?? 0) + 1);
    if (seen.get(key) === 1) return 'lose';
    if (seen.get(key) === 2 && name !== 'PUT') return 503;
  };
  await choose(user, { 'new.txt': 'new', 'old.txt': 'replaced' });
  await user.control('button', 'Replace').click();
  await user.sees('2 of 2 files uploaded');
  seen.delete('PUT null');
  writeFileSync(join(server.folder, 'large.bin'), large);
  await user.page.getByLabel('Choose files').setInputFiles(join(server.folder, 'large.bin'));
  await user.sees('3 of 3 files uploaded');
  assert.deepEqual([await read('lost', 'new.txt'), await read('lost', 'old.txt')], ['new', 'replaced']);
  assert.ok(large.equals(await server.read('lost/main', 'large.bin')));
  assert.deepEqual(['link old.txt', 'complete large.bin', 'PUT null'].map((key) => seen.get(key)), [3, 3, 3]);
});

test('after a long outage, the page names what is missing, and a second try counts each file once', async (t) => {
  const [user, network] = await openUpload(t, 'outage');
  const files = number(8);
  network.decide = (_, path) => (path > '1001.txt' ? 'cut' : undefined);
  await choose(user, files);
  await user.sees('2 of 8 files uploaded. 6 failed');
  assert.deepEqual(await listFailures(user), Object.keys(files).slice(2).map((path) => `${path}: The server does not answer.`));
  await user.inspect('upload-failed');

  network.decide = (name, path) => (name === 'link' && path === '1007.txt' ? 403 : undefined);
  await user.control('button', 'Try these again').click();
  await user.sees('7 of 8 files uploaded. 1 failed');
  network.decide = () => {};
  await choose(user, files);
  await user.sees('would replace 7 objects');
  await user.control('button', 'Keep what is there').click();
  await user.sees('8 of 8 files uploaded');
  assert.deepEqual([await listFailures(user), await server.paths('outage/main')], [[], Object.keys(files)]);
});

test('a stopped upload names the rest, and the next page does not say "Uploaded"', async (t) => {
  const [user, network] = await openUpload(t, 'stopped');
  network.decide = (name, path) => (path > '1000.txt' && name === 'put' ? 503 : undefined);
  await choose(user, number(7));
  await user.sees('Uploading: 1 of 7');
  await user.control('button', 'Stop').click();
  await user.sees('1 of 7 files uploaded. 6 failed', '1006.txt: It was stopped.');
  await user.follow('Review and commit');
  await user.sees('1000.txt');
  assert.ok(!(await saysUploaded(user)));
});

for (const [way, sending, at] of [['to the store', 'link', () => server], ['through the gateway', 'POST', () => withoutCors]]) {
  test(`an upload ${way} replaces only the objects that the page has named`, async (t) => {
    const [user, network] = await openUpload(t, 'raced', { at: at(), objects: { agreed: 'old', changed: 'old' } });
    const readAll = () => Promise.all(['agreed', 'changed', 'new'].map((path) => read('raced', path, at())));
    await choose(user, { agreed: 'mine', changed: 'mine', new: 'mine' });
    await user.sees('would replace 2 objects');
    assert.deepEqual(await user.page.locator('#replace li').allTextContents(), ['agreed', 'changed']);
    if (at() === server) await user.inspect('upload-replaces');
    await at().put('raced/main', { changed: 'theirs', new: 'theirs' });
    await user.control('button', 'Replace').click();
    await user.sees('1 of 3 files uploaded', `changed: ${OVERTAKEN}`, `new: ${OVERTAKEN}`);
    assert.deepEqual(await readAll(), ['mine', 'theirs', 'theirs']);
    assert.equal(await user.page.locator('#cors').isVisible(), at() === withoutCors);

    // An upload whose answer is lost does not take itself for another client's.
    let lost = 0;
    network.decide = (name) => (name === sending && lost++ < 2 ? 'lose' : undefined);
    await user.control('button', 'Try these again').click();
    await user.sees('would replace 2 objects');
    await user.control('button', 'Replace').click();
    await user.sees('3 of 3 files uploaded');
    assert.deepEqual([await readAll(), lost], [['mine', 'mine', 'mine'], 4]);
  });
}

test('a file in parts does not replace what another client has put there meanwhile', async (t) => {
  const [user, network] = await openUpload(t, 'parts');
  network.decide = async (name) => void (name === 'complete' && (await server.put('parts/main', { 'parts.bin': 'theirs' })));
  writeFileSync(join(server.folder, 'parts.bin'), Buffer.alloc(33 << 20));
  await user.page.getByLabel('Choose files').setInputFiles(join(server.folder, 'parts.bin'));
  await user.sees(`parts.bin: ${OVERTAKEN}`);
  await user.control('button', 'Try these again').click();
  await user.control('button', 'Keep what is there').click();
  await user.page.locator('#progress').waitFor({ state: 'hidden' });
  assert.equal(await read('parts', 'parts.bin'), 'theirs');
});

test('a user who may not read an object learns nothing of it, and is told that it is replaced without a question', async (t) => {
  server.run('repo create blind');
  await server.put('blind/main', { 'secret.txt': 'old' });
  const statement = [{ effect: 'deny', action: ['fs:ReadObject'], resource: 'arn:lakefs:fs:::repository/blind/object/secret*' }];
  writeFileSync(join(server.folder, 'blind.json'), JSON.stringify({ statement }));
  const key = server.createUser('blind', 'writer --repo blind');
  server.run('policy create blind', join(server.folder, 'blind.json'));
  server.run('policy attach blind --user blind');
  const user = await Session.open(t, server, key);
  await user.page.goto('/ui/r/blind/upload?ref=main');
  await user.sees('without a question if you may not read it');
  await choose(user, { 'secret.txt': 'new' });
  await user.sees('1 of 1 file uploaded');
  assert.equal(await read('blind', 'secret.txt'), 'new');
});

test('an upload refuses paths that no client could download', async (t) => {
  const [user] = await openUpload(t, 'paths', { objects: { notes: 'a file' } });
  for (const folder of ['..', '.', 'a//b']) {
    await user.fill({ 'Into a new folder here': folder });
    await choose(user, { 'n.txt': 'x' });
    await user.sees(`None of these files was uploaded. '${folder}/' is refused`);
  }
  await user.fill({ 'Into a new folder here': 'notes/below' });
  await choose(user, { 'n.txt': 'x' });
  await user.sees('0 of 1 file uploaded', /notes\/below\/n\.txt: .*'notes'/);
  for (const step of ['put', 'begin', 'check']) {
    for (const path of ['../n.txt', './a', 'a//b', 'notes/a']) {
      const answer = await user.context.request.post('/ui/r/paths/upload?ref=main', { form: { step, path } });
      assert.ok([400, 409].includes(answer.status()), `${step} ${path}: ${answer.status()}`);
    }
  }
  assert.deepEqual(await server.paths('paths/main'), ['notes']);
});

/** Returns the files in a folder with their data, and its folders with null. */
function readTree(folder) {
  const entry = (path) => [path, statSync(join(folder, path)).isDirectory() ? null : readFileSync(join(folder, path), 'hex')];
  return Object.fromEntries(readdirSync(folder, { recursive: true }).map(entry));
}

test('jar reads a ZIP as a stream, and unzip and Python read it as a file', async (t) => {
  const objects = { 'a/é.bin': randomBytes(300_000), 'empty.txt': '', 'folder/': '', 'z.txt': 'text\n'.repeat(1000) };
  const [user] = await openUpload(t, 'zipped', { objects });
  await user.follow('Back to the folder');
  await user.more();
  const [archive, file] = [await user.download(() => user.control('link', 'Download as ZIP').click()), join(server.folder, 'zipped.zip')];
  writeFileSync(file, archive);
  const files = Object.entries(objects).filter(([path]) => path !== 'folder/');
  const expected = { a: null, folder: null, ...Object.fromEntries(files.map(([path, data]) => [path, Buffer.from(data).toString('hex')])) };
  for (const [command, ...words] of [['jar', 'x'], ['unzip', '-q', file], ['python3', '-m', 'zipfile', '-e', file, '.']]) {
    const cwd = mkdtempSync(join(server.folder, command));
    execFileSync(command, words, { cwd, input: command === 'jar' ? archive : '', env: { ...process.env, LC_ALL: 'C.UTF-8' } });
    assert.deepEqual(readTree(cwd), expected, command);
  }
});

test('a ZIP leaves erased objects out, and says so before the download and in the archive', async (t) => {
  const objects = Object.fromEntries(['hr/ann.csv', 'hr/bob.csv', 'hr/cy.csv', 'hr/ERASED.txt'].map((path) => [path, path.repeat(500)]));
  const [user] = await openUpload(t, 'erased', { objects });
  const erase = (path) => server.run(`erase erased ${path} --reason Asked --yes`);
  server.run('commit braid://erased/main -m People');
  erase('hr/ann.csv');
  await user.page.goto('/ui/r/erased/?ref=main&path=hr/');
  await user.more('Download as ZIP');
  await user.sees('leaves out 1 erased object', 'hr/ann.csv');
  await user.inspect('archive-erased');
  erase('hr/bob.csv');
  await user.follow('Download the rest');
  await user.sees('leaves out 2 erased objects', 'hr/bob.csv');
  const whole = unzipSync(await user.download(() => user.control('link', 'Download the rest').click()));
  assert.deepEqual(Object.keys(whole), ['_ERASED.txt', 'ERASED.txt', 'cy.csv']);
  assert.match(String(Buffer.from(whole['_ERASED.txt'])), /'hr\/ann.csv' was erased on .* \(receipt \w+\)\n.*'hr\/bob.csv' was erased/);

  await user.page.goto('/ui/r/erased/?ref=main&path=hr/');
  await user.select('ann.csv', 'cy.csv');
  await user.press('Download');
  await user.sees('leaves out 1 erased object');
  const selected = unzipSync(await user.download(() => user.control('button', 'Download the rest').click()));
  assert.deepEqual(Object.keys(selected), ['ERASED.txt', 'cy.csv']);
  assert.equal(String(Buffer.from(selected['cy.csv'])), objects['hr/cy.csv']);
});
