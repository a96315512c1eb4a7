// What lands is what a page has shown, also when others change the branch meanwhile, and for users with limited roles.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { unzipSync } from 'fflate';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

/** Creates a repository with objects on `main`, and the branch `work`. */
async function lake(name, objects) {
  server.run(`repo create ${name}`);
  await server.put(`${name}/main`, objects, 'Base');
  server.run(`branch create braid://${name}/work`);
}

function propose(name) {
  return `/ui/r/${name}/pull?id=${JSON.parse(server.run(`pr create braid://${name}/work main --title Work -o json`)).id}`;
}

const offers = async (user, name) => (await user.control('button', name).count()) > 0;

test('a review stays at its commit, and nothing newer is approved, tried or merged', async (t) => {
  await lake('pinned', { 'a/price': '100\n', 'b/note': 'old\n' });
  await server.put('pinned/work', { 'a/price': '101\n', 'b/note': 'new\n' }, 'Work');
  const reviewer = await Session.open(t, server, server.createUser('reviewer', 'writer --repo pinned'));
  const { page } = reviewer;
  await page.goto(propose('pinned'));
  await reviewer.settle();
  await server.put('pinned/work', { 'a/price': '999\n' }, 'Unseen');
  assert.match(await reviewer.refused('Merge into main'), /new commits/);
  await reviewer.control('button', 'Approve').click();
  await reviewer.sees('has moved from');
  assert.doesNotMatch(await page.locator('main').innerText(), /[0-9a-f]{64}/);
  const trial = await reviewer.context.request.post(await reviewer.control('button', 'Dry-run the checks').getAttribute('formaction'));
  assert.equal(trial.status(), 412);
  const merge = await page.locator('form[action*="/merge?"]').getAttribute('action');
  const elsewhere = await reviewer.context.request.post(`${merge.replace('merge?base=main', 'merge-result?base=other')}-${'0'.repeat(64)}`);
  assert.match(await elsewhere.text(), /does not merge into/);

  await reviewer.fill({ 'Your comment': 'Fine.' });
  await reviewer.press('Comment');
  await reviewer.follow('a/');
  await reviewer.sees('has newer commits', /^101$/);
  assert.deepEqual([await offers(reviewer, 'Approve'), await offers(reviewer, 'Merge into main')], [false, false]);
  await reviewer.inspect('newer-commits');
  await reviewer.follow('price');
  await reviewer.sees('has newer commits', /^101$/);
  await page.goBack();
  await reviewer.follow('Review the newest commit');
  await reviewer.sees(/^999$/);
  await reviewer.press('Merge into main');
  assert.equal(String(await server.read('pinned/main', 'a/price')), '999\n');
});

test('a reviewer is told of changes that it cannot see, and a reader who sees all approves', async (t) => {
  await lake('hidden', { 'docs/guide': 'old', 'finance/ledger': 'old' });
  await server.put('hidden/work', { 'docs/guide': 'new' }, 'Docs');
  const pull = propose('hidden');
  const limited = await Session.open(t, server, server.createUser('limited', 'writer --repo hidden --path docs/'));
  await limited.page.goto(pull);
  await limited.sees('All changes');
  await server.put('hidden/work', { 'finance/ledger': 'new' }, 'Finance');
  for (const address of [pull, '/ui/r/hidden/compare?ref=work', '/ui/r/hidden/commit?id=work']) {
    await limited.page.goto(address);
    await limited.sees('also changes in paths that you may not read');
    assert.doesNotMatch(await limited.page.content(), /ledger|All changes/);
  }
  const reader = await Session.open(t, server, server.createUser('approver', 'reader --repo hidden'));
  await reader.page.goto(pull);
  await reader.fill({ 'Your comment': 'Checked.' });
  await reader.press('Comment');
  await reader.press('Approve');
  await reader.sees('Checked.', 'Withdraw approval');
  assert.equal(await offers(reader, 'Approve'), false);
  const checks = join(server.folder, 'checks.yaml');
  writeFileSync(checks, 'checks: [{name: reviewed, branches: [main], type: approvals}]');
  server.run('check set hidden', checks);
  await reader.page.reload();
  await reader.sees('not counted', 'Withdraw approval');
});

test('a table is one conflict, and its result is shown before exactly that is merged', async (t) => {
  const log = (version) => `sales/_delta_log/${String(version).padStart(20, '0')}.json`;
  await lake('sides', { [log(0)]: '{}' });
  await server.put('sides/work', { [log(1)]: 'job', [log(2)]: 'job', 'sales/job': 'y' }, 'Job');
  await server.put('sides/main', { [log(1)]: 'main', [log(2)]: 'main', 'sales/monday': 'x' }, 'Monday');
  const admin = await Session.open(t, server, server.admin);
  const { page } = admin;
  const removed = () => page.locator('tr:has([data-status="removed"]) .name').allTextContents();
  await page.goto('/ui/r/sides/compare?ref=work');
  await admin.press('Merge into main');
  await admin.sees('1 conflict.', 'sales/ (a table, taken whole)');
  await page.getByLabel('Version to keep for sales/').selectOption('Take work');
  await admin.press('See the result');
  assert.deepEqual(await removed(), ['monday']);

  await server.put('sides/main', { 'sales/tuesday': 'x' }, 'Tuesday');
  assert.match(await admin.refused('Merge into main'), /new commits/);
  await admin.press('Change the choices');
  await admin.press('See the result');
  assert.deepEqual(await removed(), ['monday', 'tuesday']);
  await admin.press('Merge into main');
  assert.deepEqual(await server.paths('sides/main'), await server.paths('sides/work'));
});

test('a commit takes only changes that were listed, and a revert the head that was named', async (t) => {
  await lake('listed', { base: 'x' });
  await server.put('listed/main', { mine: '1', 'in/a': '1' });
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/listed/changes');
  await admin.fill({ 'Commit message': 'Mine' });
  await server.put('listed/main', { 'in/b': 'theirs' });
  await admin.control('button', 'Commit all').click();
  await admin.sees('not the expected ones');
  await admin.select('in/');
  await admin.control('button', 'Commit selected').click();
  await admin.sees('changed what is uncommitted since');
  await admin.control('checkbox', 'Select in/').uncheck();
  await admin.select('mine');
  await admin.press('Commit selected');
  assert.deepEqual(await server.paths('listed/main@'), ['base', 'mine']);
  await server.put('listed/main', { later: 'x' });
  await admin.follow('in/');
  await admin.sees('have changed since you opened this list');

  server.run('commit braid://listed/main -m Rest');
  await admin.page.goto('/ui/r/listed/commit?id=main');
  await admin.follow('Revert');
  await server.put('listed/main', { newest: 'x' }, 'Newest');
  assert.match(await admin.refused('Revert'), /new commits/);
});

test('only what is committed can be pinned', async (t) => {
  await lake('pins', { 'a/same': 'x', 'b/changed': 'old' });
  await server.put('pins/main', { 'b/changed': 'new' });
  const admin = await Session.open(t, server, server.admin);
  for (const [address, pins] of [['object?path=a/same', 1], ['?path=a/', 1], ['?path=b/', 0], ['object?path=b/changed', 0]]) {
    await admin.page.goto(`/ui/r/pins/${address}`);
    assert.equal(await admin.control('link', 'Pin commit').count(), pins, address);
  }
  await admin.sees('This version is not committed');
});

test('a selection is moved, deleted or discarded whole or not at all', async (t) => {
  const paths = ['a/1', 'a/d/2', 'a/z', 'b/z'];
  await lake('whole', Object.fromEntries(paths.map((path) => [path, path])));
  await server.put('whole/work', { other: 'x' }, 'Other');
  const admin = await Session.open(t, server, server.admin);
  const limited = await Session.open(t, server, server.createUser('team', 'writer --repo whole --path a/', 'reader --repo whole'));
  const ask = async (user, page, items, button) => {
    await user.page.goto(`/ui/r/whole/${page}`);
    await user.select(...items);
    await user.press(button);
  };
  await ask(admin, '?path=a/', ['1', 'd/', 'z'], 'Move');
  await admin.fill({ 'To the folder': 'b' });
  assert.match(await admin.refused('Move'), /b\/z/);
  await ask(limited, '', ['a/', 'b/'], 'Delete');
  assert.match(await limited.refused('Delete'), /lacks the permission/);
  assert.deepEqual(await server.paths('whole/main'), paths);

  await admin.follow('Cancel');
  await admin.select('1', 'd/');
  await admin.control('checkbox', 'Select z').uncheck();
  await admin.press('Move');
  await admin.fill({ 'To the folder': 'b' });
  await admin.press('Move');
  const moved = ['a/z', 'b/1', 'b/d/2', 'b/z'];
  assert.deepEqual(await server.paths('whole/main'), moved);
  await ask(limited, 'changes', ['a/1', 'b/1'], 'Discard selected');
  assert.match(await limited.refused('Discard'), /lacks the permission/);
  assert.deepEqual(await server.paths('whole/main'), moved);
  await ask(admin, 'changes', ['a/', 'b/'], 'Discard selected');
  await admin.press('Discard');
  assert.deepEqual(await server.paths('whole/main'), paths);
  server.run('merge braid://whole/work main');
});

test('an archive has the state of its start, or breaks off', async () => {
  await lake('zips', { 'a.bin': randomBytes(24 << 20), 'z.txt': 'committed' });
  const headers = { authorization: `Basic ${btoa(`${server.admin.id}:${server.admin.secret}`)}` };
  // The first object is larger than all buffers, so the server has not reached the second when that is replaced.
  const lastFile = async (replacement) => {
    const response = await fetch(`${server.url}/ui/r/zips/archive?ref=main`, { headers });
    await server.put('zips/main', { 'z.txt': replacement });
    return String(Buffer.from(unzipSync(new Uint8Array(await response.arrayBuffer()))['z.txt']));
  };
  assert.equal(await lastFile('staged'), 'committed');
  await assert.rejects(lastFile('staged again'), /terminated/);
});

test('a reader of one branch opens its commits, and a writer of one path deletes its own branch', async (t) => {
  await lake('roles', { 'ml/a': 'old\n' });
  await server.put('roles/main', { 'ml/a': 'new\n' }, 'Second');
  await server.put('roles/work', { 'ml/secret': 'x' }, 'Secret');
  const reader = await Session.open(t, server, server.createUser('one-branch', 'reader --repo roles --ref main'));
  await reader.page.goto('/ui/r/roles/commits');
  await reader.follow('Second');
  await reader.sees('All changes', /^old$/, /^new$/);
  const [secret] = server.run('log braid://roles/work --limit 1').match(/[0-9a-f]{64}/);
  for (const address of [`commit?id=${secret}`, `compare?ref=main&head=${secret}`, `change?old=main&new=${secret}&ref=main&path=ml/secret`]) {
    assert.equal((await reader.context.request.get(`/ui/r/roles/${address}`)).status(), 403, address);
  }

  const writer = await Session.open(t, server, server.createUser('one-path', 'writer --repo roles --path ml/'));
  await writer.page.goto('/ui/r/roles/branches');
  await writer.fill({ Name: 'own' });
  await writer.press('Create branch');
  await writer.follow('Branches');
  await writer.press('Delete own');
  await writer.press('Delete branch');
  assert.doesNotMatch(server.run('branch list roles'), /own/);
  await writer.press('Delete work');
  assert.match(await writer.refused('Delete branch'), /lacks the permission/);
});

test('a commit of more than 10,000 changes takes no later one either', async (t) => {
  await lake('large', { base: 'x' });
  const copies = join(server.folder, 'copies.jsonl');
  for (const half of ['a', 'b']) {
    const copy = (_, index) => JSON.stringify({ op: 'copy', from: 'braid://large/main/base', address: `braid://large/main/many/${half}/${index}` });
    writeFileSync(copies, Array.from({ length: 5001 }, copy).join('\n'));
    server.run('apply', copies);
  }
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/large/changes');
  assert.deepEqual([await offers(admin, 'Commit all'), await offers(admin, 'Commit selected')], [false, false]);
  const unpinned = await admin.context.request.post('/ui/r/large/commit?ref=main', { form: { message: 'Unseen', all: '1' } });
  assert.match(await unpinned.text(), /does not say what its page has shown/);

  await admin.follow('Prepare a commit');
  await admin.sees('10,002 uncommitted changes');
  await server.put('large/main', { later: 'x' });
  await admin.fill({ 'Commit message': 'Many' });
  assert.match(await admin.refused('Commit all'), /not the expected ones/);
  await admin.page.reload();
  await admin.follow('many/');
  await admin.fill({ 'Commit message': 'Half' });
  await admin.select('many/a/');
  await admin.press('Commit selected');
  await admin.sees('5,002 uncommitted changes');
});
