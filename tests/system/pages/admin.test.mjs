// Administering by clicks, imports, uploads to stores with and without CORS, and signing in by OIDC.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Session } from './browser.mjs';
import { skipInFirefox } from './engines.mjs';
import { start } from './servers.mjs';

async function session(t, servers = ['up']) {
  const server = await start(...servers);
  t.after(() => server.stop());
  server.run('repo create lake');
  return [server, await Session.open(t, server, server.admin)];
}

/** Drops files on the page, as a browser does when the user drags them there. */
async function drop({ page, context }, files) {
  const tools = await context.newCDPSession(page);
  const data = { items: [], files, dragOperationsMask: 1 };
  for (const type of ['dragEnter', 'dragOver', 'drop']) await tools.send('Input.dispatchDragEvent', { type, x: 600, y: 400, data });
}

test('rights are given and taken, and the audit log shows it', async (t) => {
  const [server, admin] = await session(t, ['up', '--all-roles']);
  const { page } = admin;
  await admin.follow('Users');
  await admin.fill({ Name: 'analyst' });
  await admin.inspect('users');
  await admin.press('Create user');
  await admin.press('Create key');
  await admin.inspect('new-key');
  const [id, secret] = await page.locator('pre').evaluateAll((blocks) => blocks.map((block) => block.lastChild.textContent));
  const analyst = await Session.open(t, server, { id, secret });
  await analyst.sees('No repositories for you yet');

  await admin.follow('Groups');
  await admin.fill({ Name: 'ml' });
  await admin.press('Create group');
  await admin.fill({ User: 'analyst' });
  await admin.press('Add member');
  await admin.fill({ Repository: 'lake', Path: 'open/' });
  await admin.press('Grant');
  await admin.inspect('group');
  await server.put('lake/main', { 'open/a': 'a', 'secret/b': 'b' }, 'Two folders');
  await analyst.page.reload();
  await analyst.follow('lake');
  await analyst.sees('1 object');
  for (const tab of ['Objects', 'Commits', 'Activity', 'Commits']) {
    await analyst.follow(tab);
    assert.doesNotMatch(await analyst.page.content(), /secret/);
  }
  await analyst.follow('Two folders');
  assert.doesNotMatch(await analyst.page.content(), /secret/);
  for (const address of ['object', 'archive']) {
    assert.equal((await analyst.context.request.get(`/ui/r/lake/${address}?ref=main&path=secret/b`)).status(), 403);
  }
  await admin.press('Revoke');
  await admin.follow('analyst');
  await admin.inspect('user');
  await admin.press('Delete key');
  await admin.press('Delete key');
  await analyst.page.reload();
  await analyst.sees('Sign in to Braid');

  await admin.follow('Audit log');
  await admin.sees('auth.delete_access_key');
  await admin.inspect('audit');
  await page.getByLabel('Only refused').check();
  await admin.press('Filter');
  await admin.sees('lake/main/secret/b');
  await admin.follow('Nodes');
  await admin.sees('braid up');
  await admin.inspect('nodes');
  await admin.follow('Workers');
  await admin.sees('active');
  await admin.inspect('workers');
  await page.locator('header summary').click();
  const [{ name, value }] = await admin.context.cookies();
  const copied = async () => (await fetch(`${server.url}/api/v1/user`, { headers: { cookie: `${name}=${value}` } })).status;
  assert.equal(await copied(), 200);
  await admin.press('Sign out');
  assert.equal((await admin.context.request.get('/api/v1/user')).status(), 401);
  assert.equal(await copied(), 401);
});

test('sessions are revoked, and users are suspended', async (t) => {
  const [server, admin] = await session(t);
  const key = server.createUser('ada', 'reader --repo lake');
  const ada = await Session.open(t, server, key);
  const isSignedIn = async () => (await ada.context.request.get('/api/v1/user')).ok();
  const marks = (name) => admin.page.locator('li.item', { hasText: name }).locator('.badge').allTextContents();
  await admin.follow('Users');
  assert.deepEqual(await marks('ada'), []);

  await admin.follow('ada');
  await admin.press('Revoke session');
  assert.equal(await isSignedIn(), false);
  await ada.page.reload();
  await ada.signIn(key);
  await admin.press('Suspend user');
  await admin.press('Suspend user');
  assert.equal(await isSignedIn(), false);
  await admin.follow('Users');
  assert.deepEqual(await marks('ada'), ['suspended']);
  await admin.follow('ada');
  await admin.press('Resume user');
  await ada.page.reload();
  await ada.signIn(key);
  assert.equal(await isSignedIn(), true);
  await admin.press('Revoke all');
  await admin.press('Revoke all');
  assert.equal(await isSignedIn(), false);
});

test("a repository's admin grants there, and reads its audit log", async (t) => {
  const [server] = await session(t);
  server.run('repo create other');
  await server.put('other/main', { 'elsewhere.txt': 'x' });
  const guest = await Session.open(t, server, server.createUser('guest'));
  const owner = await Session.open(t, server, server.createUser('owner', 'admin --repo lake'));
  const reads = async () => (await guest.context.request.get('/ui/r/lake/')).status();
  await owner.follow('lake');
  await owner.follow('Settings');
  await owner.follow('Access');
  await owner.fill({ Name: 'guest', Path: 'ml/*' });
  assert.match(await owner.refused('Grant'), /ml\/\*/);
  await owner.fill({ Path: '*' });
  await owner.press('Grant');
  await owner.inspect('grants');
  assert.equal(await reads(), 200);
  await owner.leave(() => owner.page.locator('.item', { hasText: 'guest' }).getByRole('button').click());
  assert.equal(await reads(), 403);
  await owner.follow('Audit log');
  await owner.sees('guest');
  await owner.page.goto('/ui/r/lake/audit?repository=other');
  assert.doesNotMatch(await owner.page.content(), /elsewhere/);
  assert.equal((await owner.context.request.get('/ui/r/other/access')).status(), 403);
});

test("the server's warnings are shown, with and without scripts", async (t) => {
  const [server] = await session(t);
  for (const javaScriptEnabled of [true, false]) {
    const admin = await Session.open(t, server, server.admin, { javaScriptEnabled });
    await admin.page.goto('/ui/r/lake/settings');
    await admin.fill({ 'Checks in YAML': `checks:\n  - {name: frozen, branches: [mian-${javaScriptEnabled}], type: frozen}` });
    // The second document drops the branch of the first.
    if (!javaScriptEnabled) await admin.press('Save checks');
    await admin.press(javaScriptEnabled ? 'Save checks' : 'Remove and save');
    await admin.sees('Saved.', `matches 'mian-${javaScriptEnabled}'`);
    await admin.follow('Continue');
  }
});

test('a folder loads at a rate of five requests a second', async (t) => {
  const [server, admin] = await session(t, ['up', '--user-rate', '5']);
  server.run('branch create braid://lake/side');
  for (let round = 0; round < 2; round++) assert.equal((await admin.context.request.get('/ui/r/lake/?ref=side')).status(), 200);
});

test('settings take effect, the feed is live, and a plan says what a collection would free', async (t) => {
  const [server, admin] = await session(t);
  await admin.follow('lake');
  await admin.follow('Commits');
  await admin.follow('Activity');
  const many = Object.fromEntries(Array.from({ length: 12 }, (_, index) => [`many/${index}`, 'x']));
  server.run('branch create braid://lake/side');
  await server.put('lake/side', many, 'Twelve');
  server.run('merge braid://lake/side main');
  await server.put('lake/main', { 'live.txt': 'x' }, 'After the merge');
  await admin.sees('live.txt', 'After the merge', 'and more');
  assert.equal(await admin.page.getByText('live.txt').count(), 1);
  await admin.inspect('activity');

  await admin.follow('Settings');
  await admin.fill({ 'Branch names': 'main, release-*' });
  await admin.warned('Save protection', "matches 'release-*'");
  await admin.fill({ 'Checks in YAML': 'checks:\n  - {name: frozen, branches: [main], type: icy}' });
  assert.match(await admin.refused('Save checks'), /icy/);
  await admin.fill({ 'Checks in YAML': 'checks:\n  - {name: frozen, branches: [main], type: frozen}' });
  await admin.press('Save checks');
  await admin.fill({ Days: '30', 'Branches with days': 'main: 90' });
  await admin.press('Save retention');
  assert.equal(await admin.page.getByLabel('Branches with days').inputValue(), 'main 90\n');
  assert.match(server.run('check get lake'), /type: frozen/);
  await admin.inspect('settings');
  await admin.follow('Open garbage collection');
  await admin.press('Start a GC run');
  await admin.press('Start GC run');
  await admin.sees('finished');
  await admin.follow('See what it would free');
  await admin.sees('GC would free');
  await admin.inspect('collection');
  await admin.follow('Objects');
  await admin.sees('Protected');
  assert.equal(await admin.control('link', 'Upload').count(), 0);
});

test('dropped files and folders go straight to the store, large ones in parts', skipInFirefox('it drops no files'), async (t) => {
  const [server, admin] = await session(t);
  const [folder, large, requests] = [join(server.folder, 'folder'), randomBytes(33 << 20), []];
  mkdirSync(folder);
  writeFileSync(join(folder, 'large.bin'), large);
  writeFileSync(join(folder, 'é #1?.txt'), '');
  admin.page.on('request', (request) => requests.push(`${request.method()} ${new URL(request.url()).pathname.split('/')[1]}`));
  await admin.page.goto('/ui/r/lake/upload?ref=main&path=in%0A/');
  await drop(admin, [folder]);
  await admin.sees('2 of 2 files uploaded');
  const paths = await server.paths('lake/main');
  assert.deepEqual(paths, ['in\n/folder/large.bin', 'in\n/folder/é #1?.txt']);
  assert.ok(large.equals(await server.read('lake/main', paths[0])));
  assert.deepEqual(requests.filter((request) => /^PUT|api$/.test(request)), Array(3).fill('PUT braid.local'));
});

test('a server that does not presign takes uploads at its own address', async (t) => {
  const [server, admin] = await session(t, ['dev-s3', '+', 'up', '--no-presign']);
  const puts = [];
  admin.page.on('request', (request) => request.method() === 'PUT' && puts.push(request.url().split('?')[0]));
  await admin.page.goto('/ui/r/lake/upload?ref=main');
  await admin.page.getByLabel('Choose files').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('data') });
  await admin.sees('1 of 1 file uploaded');
  assert.deepEqual(puts, [`${server.url}/_braid/relay`]);
  assert.equal(String(await server.read('lake/main', 'a.txt')), 'data');
});

test('a bucket without CORS takes uploads through the gateway, and is imported with progress', async (t) => {
  const [server, admin] = await session(t, ['dev-s3', '+', 'up']);
  await admin.follow('lake');
  await admin.follow('Upload');
  await admin.page.getByLabel('Choose files').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('data') });
  await admin.sees('1 of 1 file uploaded', 'the data passes through Braid');
  assert.equal(String(await server.read('lake/main', 'a.txt')), 'data');
  await admin.page.route('**/api/v1/**', (route) => route.fulfill({ status: 413, contentType: 'text/html', body: '<html>Too Large</html>' }));
  await admin.page.getByLabel('Choose files').setInputFiles({ name: 'b.txt', mimeType: 'text/plain', buffer: Buffer.from('data') });
  await admin.sees('b.txt: A proxy has refused the file because of its size');

  await admin.page.goto('/ui/new');
  await admin.fill({ Name: 'imported', Storage: 's3://lake/own' });
  await admin.page.getByLabel('already in a bucket').check();
  await admin.press('Create repository');
  await admin.fill({ Source: `${server.run('repo show lake').match(/s3:\S+/)}/data`, 'Into the folder': 'copy' });
  await admin.press('Start import');
  await admin.sees('finished', '1 object');
  await admin.inspect('import');
  assert.equal(String(await server.read('imported/main@', (await server.paths('imported/main'))[0])), 'data');
});

test('a link leads through the sign-in at an issuer to its page', async (t) => {
  const server = await start('oidc', '+', 'up');
  t.after(() => server.stop());
  for (const line of ['repo create lake', 'group create ml', 'grant reader --group ml --repo lake']) server.run(line);
  const user = await Session.open(t, server);
  await user.page.goto('/ui/r/lake/commits?ref=main');
  await user.follow('Sign in with corp');
  await user.page.locator('[name="login"]').fill('person');
  await user.page.locator('[name="password"]').fill('any');
  await user.press('Sign-in');
  await user.press('Continue');
  await user.sees('Repository created');
  assert.equal(await user.page.locator('header summary').textContent(), 'corp:person');
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/group?name=ml');
  await admin.sees('Users of the issuer corp who have the claim ml');
});
