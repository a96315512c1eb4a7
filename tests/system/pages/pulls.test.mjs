// What a pull request tells before its merge and after its end, and what forms send.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

const TICKET = 'name: ticket, type: commit_metadata, require: [ticket]';

let server;
before(async () => (server = await start('dev-s3', '+', 'up')));
after(() => server.stop());

/** Creates a repository whose branch `work` has one commit, and returns the page and the address of its pull request. */
async function propose(name) {
  server.run(`repo create ${name}`);
  await server.put(`${name}/main`, { 'price.txt': '100\n' }, 'Base');
  server.run(`branch create braid://${name}/work`);
  await server.put(`${name}/work`, { 'price.txt': '101\n' }, 'Raise the price');
  const { id } = JSON.parse(server.run(`pr create braid://${name}/work main -o json --title`, 'New prices'));
  return [`/ui/r/${name}/pull?id=${id}`, `braid://${name}/${id}`];
}

function requireChecks(name, ...checks) {
  const file = join(server.folder, 'checks.yaml');
  writeFileSync(file, `checks: [${checks.map((check) => `{branches: [main], ${check}}`)}]`);
  server.run(`check set ${name}`, file);
}

const texts = (user, selector) => user.page.locator(selector).allTextContents();
const states = (user) => texts(user, '.required .badge');
const commits = (user) => texts(user, '.proposed a');
const changes = (user) => texts(user, 'tr:has([data-status]) > .name');
const ticket = (name) => JSON.parse(server.run(`log braid://${name}/main --limit 1 -o json`)).metadata.ticket;

test('each required check has its state before the merge, and readers give the approvals', async (t) => {
  const [pull, address] = await propose('gates');
  const keys = ['ada', 'bo'].map((name) => server.createUser(name, 'reader --repo gates'));
  requireChecks('gates', 'name: reviewed, type: approvals, count: 2, users: [ada, bo]', TICKET, 'name: schemas, type: parquet_schema');
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto(pull);
  await admin.sees('0 of 2 approvals by ada, bo', "Needs the metadata 'ticket'", '1 commit');
  assert.deepEqual(await states(admin), ['waiting', 'runs at merge', 'runs at merge']);
  const refusal = await admin.refused('Merge into main');
  assert.match(refusal, /^Nothing was merged\.\nThe check 'reviewed' failed: .*\nThe check 'ticket' failed/);
  assert.doesNotMatch(refusal, /hook|run id|braid /);
  await admin.sees('the last attempt');
  assert.deepEqual(await states(admin), ['waiting', 'failed', 'runs at merge']);
  assert.match(server.run('pr checks', address), /^waiting +reviewed: 0 of 2.*\nfailed +ticket: .*\(run \w+\)\nat_merge +schemas\n$/);
  await admin.inspect('pull-refused');
  await admin.follow('the last attempt');
  await admin.sees('pre-merge on main');

  for (const [index, key] of keys.entries()) {
    const reader = await Session.open(t, server, key);
    await reader.page.goto(pull);
    await reader.press('Approve');
    await reader.sees(`${index + 1} of 2 approvals`);
  }
  await admin.page.goto(pull);
  await admin.unfoldMerge();
  await admin.fill({ Metadata: 'ticket=T-1' });
  await admin.press('Dry-run the checks');
  assert.deepEqual(new Set(await texts(admin, 'main .badge')), new Set(['passed']));
  await admin.follow('Back to the changes');
  await admin.unfoldMerge();
  await admin.fill({ Metadata: 'ticket: T-1' });
  assert.match(await admin.refused('Merge into main'), /key=value/);
  await admin.fill({ Metadata: 'ticket=T-1' });
  await admin.page.getByLabel('Squash').check();
  await admin.press('Merge into main');
  assert.equal(ticket('gates'), 'T-1');
  assert.deepEqual([await commits(admin), await changes(admin)], [['Raise the price'], ['price.txt']]);
  await admin.inspect('pull-merged');
});

test('review comes first until the checks pass, and a run leads to its pull request', async (t) => {
  const [pull] = await propose('order');
  requireChecks('order', 'name: reviewed, type: approvals, count: 1');
  const reviewer = await Session.open(t, server, server.createUser('dee', 'writer --repo order'));
  const { page } = reviewer;
  const primary = () => texts(reviewer, 'main .primary');
  server.run('branch create braid://order/unproposed --from work');
  await page.goto('/ui/r/order/compare?ref=unproposed');
  assert.deepEqual(await primary(), ['Open pull request']);
  await page.goto(pull);
  assert.deepEqual(await primary(), ['Approve']);
  await reviewer.inspect('pull-waiting');
  const box = (selector) => page.locator(selector).first().boundingBox();
  assert.equal((await box('.change')).width, (await box('.split')).width);
  await page.setViewportSize({ width: 390, height: 800 });
  assert.ok((await box('[value="approve"]')).y < (await box('[aria-label="Conversation"]')).y);

  await reviewer.refused('Merge into main');
  await reviewer.follow('Checks');
  assert.equal(await reviewer.control('link', 'pull request #1').count(), 1);
  await reviewer.follow('pre-merge on main');
  await reviewer.follow('pull request #1');
  assert.deepEqual([new URL(page.url()).searchParams.get('id'), await texts(reviewer, 'h1')], ['1', ['New prices #1']]);
  await reviewer.press('Approve');
  assert.deepEqual(await primary(), ['Merge into main']);
  await reviewer.follow('Pull requests');
  await reviewer.sees('#1 ·');
});

test('a hook that has refused the merge is listed with the checks', async (t) => {
  const [pull] = await propose('hooked');
  const action = 'name: gate\non: {pre-merge: }\nhooks: [{id: never, type: lua, properties: {script: error("not today")}}]';
  await server.put('hooked/work', { '_lakefs_actions/gate.yaml': action }, 'Add a hook');
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto(pull);
  assert.match(await admin.refused('Merge into main'), /^Nothing was merged\.\nThe hook 'never' of action 'gate' failed/);
  await admin.sees('gate: never');
  assert.deepEqual(await states(admin), ['failed']);
});

test('a reviewer sees what has changed since the approval', async (t) => {
  const [pull] = await propose('since');
  const reader = await Session.open(t, server, server.createUser('cy', 'reader --repo since'));
  await reader.page.goto(pull);
  await reader.press('Approve');
  await server.put('since/work', { 'note.txt': 'Since May.\n' }, 'Explain <b>why</b>');
  await reader.page.goto(pull);
  assert.deepEqual(await commits(reader), ['Explain <b>why</b>', 'Raise the price']);
  assert.deepEqual(await texts(reader, '.proposed li:has(.badge) a'), ['Raise the price']);
  await reader.follow('See what changed since your approval');
  assert.deepEqual(await changes(reader), ['note.txt']);
  await reader.sees('Changes since your approval', 'Since May.');
  await reader.inspect('pull-since');
  assert.equal(await reader.page.getByText('undid changes').count(), 0);
  const partial = reader.page.url();
  await reader.press('Approve');
  await reader.page.goto(partial);
  assert.deepEqual(await changes(reader), ['note.txt', 'price.txt']);

  await server.put('since/main', { 'note.txt': 'Since June.\n' }, 'Explain');
  server.run('merge braid://since/main work --strategy dest-wins');
  await reader.page.goto(pull);
  await reader.follow('See what changed since your approval');
  await reader.sees('If that undid changes of main, they are not in this list');
});

test('a closed pull request keeps its changes, and shares its comments with the command line', async (t) => {
  const [pull, address] = await propose('closed');
  const { id } = JSON.parse(server.run('pr comment -o json', address, '-m', 'Too **high**?'));
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto(pull);
  await admin.fill({ 'Your comment': 'Yes.' });
  await admin.press('Comment');
  await admin.press('Close without merging');
  await server.put('closed/work', { later: 'x' }, 'Later');
  server.run('branch delete braid://closed/work --yes');
  await admin.page.goto(pull);
  await admin.sees('Too high?', 'as it was when the pull request was closed', /^101$/);
  assert.deepEqual([await commits(admin), await changes(admin)], [['Raise the price'], ['price.txt']]);
  await admin.inspect('pull-closed');
  assert.equal(server.run('pr diff', address), '~ price.txt\n');
  assert.match(server.run('pr commits', address), /^\w{64} Raise the price\n$/);
  server.run('pr comment', address, '--delete', id);
  assert.equal(JSON.parse(server.run('pr comments -o json', address)).text, 'Yes.');
});

test('a commit, a merge with conflicts, a revert and an import take metadata', async (t) => {
  await propose('meta');
  requireChecks('meta', TICKET);
  await server.put('meta/main', { 'price.txt': '99\n' });
  const admin = await Session.open(t, server, server.admin);
  const { page } = admin;
  await page.goto('/ui/r/meta/changes');
  await admin.fill({ 'Commit message': 'Lower the price' });
  assert.match(await admin.refused('Commit all'), /^Nothing was committed\.\n.*'ticket' is missing/);
  await admin.fill({ Metadata: 'by=me\nticket=commit' });
  await admin.inspect('commit-metadata');
  await admin.press('Commit all');
  assert.equal(ticket('meta'), 'commit');

  await page.goto('/ui/r/meta/compare?ref=work');
  await admin.unfoldMerge();
  await admin.fill({ Metadata: 'by=me\nticket=merge' });
  await admin.press('Merge into main');
  await page.getByLabel('Version to keep for price.txt').selectOption('Take work');
  await admin.inspect('conflicts-metadata');
  for (const button of ['See the result', 'Change the choices', 'See the result', 'Merge into main']) await admin.press(button);
  assert.equal(ticket('meta'), 'merge');

  await admin.follow('the merge commit');
  await admin.follow('Revert');
  await admin.fill({ Metadata: 'ticket=revert' });
  await admin.inspect('revert');
  await admin.press('Revert');
  assert.equal(ticket('meta'), 'revert');

  server.run('repo create bucket');
  await server.put('bucket/main', { stored: Buffer.alloc(100_000) });
  const namespace = JSON.parse(server.run('repo show bucket -o json')).storage_namespace;
  await page.goto('/ui/r/meta/import?ref=main');
  await admin.fill({ Source: `${namespace}/data/`, 'Into the folder': 'imported', Metadata: 'ticket=import' });
  await admin.inspect('import-metadata');
  await admin.press('Start import');
  await admin.sees('finished');
  assert.equal(ticket('meta'), 'import');
});

test('a rename keeps hidden characters, and a README links to its headings', async (t) => {
  server.run('repo create names');
  await server.put('names/main', { 'a\u200b\n"b"/c': 'x', 'README.md': '[Sizes](#größe-in-m)\n\n## Größe in `m`' });
  const admin = await Session.open(t, server, server.admin);
  const { page } = admin;
  await page.goto('/ui/r/names/');
  await admin.control('link', 'Sizes').click();
  assert.equal(await page.locator(':target').textContent(), 'Größe in m');
  await page.goto(`/ui/r/names/?path=${encodeURIComponent('a\u200b\n"b"/')}`);
  await admin.select('c');
  await admin.press('Move');
  await admin.sees('⟨U+200B⟩');
  await admin.fill({ 'New path': `${await page.getByLabel('New path').inputValue()}.txt` });
  await admin.press('Move');
  assert.deepEqual(await server.paths('names/main'), ['README.md', 'a\u200b\n"b"/c.txt']);
});
