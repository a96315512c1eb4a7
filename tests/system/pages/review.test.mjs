// The main job by clicks: look at a lake, change a branch, review the change and merge it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { unzipSync } from 'fflate';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('demo')));
after(() => server.stop());

const file = (name, text) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(text) });
const parquet = (columns) => Buffer.from(parquetWriteBuffer({ columnData: Object.entries(columns).map(([name, data]) => ({ name, data })) }));

test('a reader sees everything, and is offered no change of data', async (t) => {
  const reader = await Session.open(t, server, server.createUser('reader', 'reader --repo lakes'));
  const { page } = reader;
  const offersNothing = async (name) => {
    const changes = await page.locator('main form[method="post"] button').allTextContents();
    assert.deepEqual(changes.filter((label) => label !== 'Download'), [], page.url());
    assert.equal(await page.getByRole('link', { name: /^(Upload|New |Import|Users|Audit|Branch here|See what)/ }).count(), 0, page.url());
    if (name) await reader.inspect(name);
  };
  assert.deepEqual(await page.locator('main tbody a').allTextContents(), ['lakes']);
  await offersNothing();
  await reader.follow('lakes');
  await reader.sees('A repository to try things on', '2 objects', 'Describe the units');
  await offersNothing('folder');
  await reader.follow('lakes.parquet');
  await reader.sees('107 rows', 'Baikal', 'Depth_m', 'pandas.read_parquet', 'Add sample data');
  await offersNothing('parquet');
  assert.deepEqual(await reader.download(() => reader.control('link', 'Download').click()), await server.read('lakes/main', 'lakes.parquet'));
  await reader.follow('Pin commit');
  assert.match(page.url(), /ref=[0-9a-f]{64}/);
  await reader.follow('Objects');
  await reader.follow('images/');
  await reader.follow('Grid');
  await page.locator('.tile img').first().evaluate((picture) => picture.decode());
  await offersNothing('grid');
  await reader.follow('deepest-lakes.png');
  await offersNothing('picture');
  await reader.follow('Objects');
  await reader.choose('top');
  await offersNothing();
  await page.locator('.picker summary').click();
  await reader.sees('v1');
  await reader.inspect('picker');
  await page.keyboard.press('Escape');
  await page.getByRole('searchbox').fill('deepest -type:image/png');
  await reader.leave(() => page.keyboard.press('Enter'));
  await reader.sees('2 objects');
  await offersNothing('search');
  await reader.follow('ranking/deepest.csv');
  await reader.sees('8 rows', 'Matano');
  await offersNothing('csv');
  await reader.follow('History');
  assert.equal(await page.locator('.log li').count(), 2);
  await reader.follow('Objects');
  await reader.more('Blame');
  await reader.sees('data/units.json');
  await offersNothing('blame');
  for (const tab of ['Uncommitted', 'Branches', 'Tags', 'Compare', 'Pull requests', 'Checks', 'Commits', 'Activity', 'Settings', 'Commits']) {
    await reader.follow(tab);
    await offersNothing();
  }
  await reader.follow('Draw the ranking');
  await offersNothing();
  await reader.follow('Pull requests');
  await reader.follow('Rank eight lakes, with their continents');
  await reader.sees('5 → 8 (+3)', 'continent');
  assert.deepEqual(await page.locator('main :is(form[method="post"] button, button[form])').allTextContents(), ['Comment', 'Approve']);

  const forced = await reader.context.request.post('/ui/r/lakes/branches', { form: { name: 'mine', source: 'main' } });
  assert.equal(forced.status(), 403);
  await page.goto('/ui/users');
  await reader.sees(/lacks the permission auth:ListUsers/);
  await reader.inspect('refused');
});

test('an administrator reviews the pull request of the demonstration, and merges it', async (t) => {
  const admin = await Session.open(t, server);
  await admin.page.goto('/ui/r/lakes/pulls');
  await admin.inspect('sign-in');
  await admin.signIn({ id: server.admin.id, secret: 'wrong' });
  await admin.page.getByRole('alert').waitFor();
  await admin.signIn(server.admin);
  await admin.inspect('pulls');
  await admin.follow('Rank eight lakes, with their continents');
  await admin.sees('no conflicts', 'Nobody has approved it');
  assert.match(await admin.refused('Merge into main'), /reviewed/);
  await admin.follow('See the checks and their logs');
  await admin.inspect('check');
  await admin.page.goBack();
  await admin.fill({ 'Your comment': 'The depths match **our survey**.' });
  await admin.press('Comment');
  await admin.press('Approve');
  await admin.sees('our survey', 'approved');
  await admin.inspect('pull');
  await admin.press('Dry-run the checks');
  await admin.sees('Nothing was merged');
  assert.equal(await admin.page.locator('[data-status="failed"]').count(), 0);
  await admin.follow('Back to the changes');
  await admin.press('Delete comment');
  assert.equal(await admin.page.getByText('our survey').count(), 0);
  await admin.press('Merge into main');
  await admin.sees('Merged.', '5 → 8 (+3)');
  assert.match(String(await server.read('lakes/main', 'ranking/deepest.csv')), /Matano/);
  await admin.follow('Checks');
  await admin.inspect('checks');
  await admin.follow('Commits');
  await admin.inspect('commits');
  await admin.follow('Branches');
  await admin.inspect('branches');
});

test('an administrator creates a repository, changes a branch and resolves conflicts', async (t) => {
  const admin = await Session.open(t, server, server.admin);
  const { page } = admin;
  await admin.inspect('repositories');
  await admin.follow('New repository');
  await admin.fill({ Name: 'No Good' });
  assert.match(await admin.refused('Create repository'), /lower-case/);
  await admin.inspect('new-repository');
  await admin.fill({ Name: 'survey' });
  await admin.press('Create repository');
  await admin.inspect('empty-folder');
  await admin.follow('Upload');
  await admin.fill({ 'Into a new folder here': 'raw' });
  await page.getByLabel('Choose files').setInputFiles(['a', 'b', 'c', 'd'].map((name) => file(`${name}.txt`, `${name}\n`)));
  await admin.sees('4 of 4 files uploaded');
  await admin.inspect('upload');
  await admin.follow('Review and commit');
  await admin.select('raw/d.txt');
  await admin.inspect('uncommitted');
  await admin.press('Discard selected');
  await admin.press('Discard');
  await admin.select('raw/a.txt');
  await admin.fill({ 'Commit message': 'Only one' });
  await admin.press('Commit selected');
  assert.deepEqual(await server.paths('survey/main@'), ['raw/a.txt']);
  await server.put('survey/main', { 't.parquet': parquet({ id: [1, 2], old: ['x', 'y'] }) });
  await page.reload();
  await admin.fill({ 'Commit message': 'The rest' });
  await admin.press('Commit all');
  assert.deepEqual(await server.paths('survey/main@'), ['raw/a.txt', 'raw/b.txt', 'raw/c.txt', 't.parquet']);

  await admin.follow('The rest');
  await admin.inspect('commit');
  await admin.follow('Branch here');
  await admin.fill({ Name: 'work' });
  await admin.press('Create branch');
  await server.put('survey/work', { 'raw/a.txt': 'work', 'raw/b.txt': 'work', 'x/1': '1', 'x/2': '2', 'x/3': '3', 'x/y/4': '4' });
  await server.put('survey/work', { 't.parquet': parquet({ id: [1, 2, 3], fresh: [true, false, true] }) });
  await page.goto('/ui/r/survey/?ref=work&path=x/');
  await admin.select('1', 'y/');
  await admin.inspect('selection');
  const archive = unzipSync(await admin.download(() => admin.control('button', 'Download').click()));
  assert.deepEqual(Object.entries(archive).map(([name, data]) => `${name}=${Buffer.from(data)}`), ['1=1', 'y/4=4']);
  await admin.press('Move');
  await admin.fill({ 'To the folder': 'z' });
  await admin.press('Move');
  await page.goto('/ui/r/survey/?ref=work&path=x/');
  await admin.select('all on this page');
  await admin.press('Delete');
  await admin.inspect('confirm');
  await admin.press('Delete');
  assert.deepEqual((await server.paths('survey/work')).slice(4), ['z/1', 'z/y/4']);
  server.run('commit braid://survey/work -m Work');
  await server.put('survey/main', { 'raw/a.txt': 'main', 'raw/b.txt': 'main' }, 'Main');

  await admin.follow('Branches');
  await admin.follow('Compare');
  await admin.sees('2 conflicts', '2 → 3 (+1)', 'fresh', 'old');
  await admin.inspect('compare');
  await server.put('survey/work', { unseen: 'x' }, 'Unseen');
  assert.match(await admin.refused('Merge into main'), /new commits/);
  await page.reload();
  await admin.follow('Review the newest commit');
  await admin.press('Merge into main');
  await admin.inspect('conflicts');
  await page.getByLabel('Version to keep for b.txt').selectOption('Keep main');
  await admin.press('See the result');
  assert.match(await page.getByRole('alert').textContent(), /raw\/a.txt/);
  await page.getByLabel('Version to keep for raw/').selectOption('Take work');
  await admin.press('See the result');
  await admin.inspect('merge-result');
  await admin.press('Merge into main');
  const contents = async () => (await Promise.all(['raw/a.txt', 'raw/b.txt'].map((path) => server.read('survey/main', path)))).join();
  assert.equal(await contents(), 'work,main');

  await admin.leave(() => page.locator('.log strong a').first().click());
  await admin.follow('Tag');
  await admin.inspect('tags');
  await admin.fill({ Name: 'v1' });
  await admin.press('Create tag');
  await admin.leave(() => page.locator('.commit a').click());
  await admin.follow('Revert');
  await admin.press('Revert');
  await admin.sees('Reverted');
  assert.equal(await contents(), 'main,main');
  await admin.follow('Branches');
  await admin.press('Delete work');
  await admin.press('Delete branch');
  assert.doesNotMatch(server.run('branch list survey'), /work/);
});

test('a deleted branch is restored, and a branch is browsed as of a time and rolled back', async (t) => {
  server.run('repo create undo');
  await server.put('undo/main', { 'good.txt': 'x' }, 'Good');
  server.run('tag create braid://undo/v1 main');
  // The field for the time has whole seconds, and means the end of one.
  const then = new Date((Math.floor(Date.now() / 1000) + 1) * 1000);
  await setTimeout(then - Date.now() + 1010);
  await server.put('undo/main', { 'bad.txt': 'x' }, 'Bad');
  server.run('branch create braid://undo/gone');
  server.run('branch delete braid://undo/gone --yes');
  server.run('repo protect undo main');
  const admin = await Session.open(t, server, server.admin);
  const { page } = admin;

  await page.goto('/ui/r/undo/branches');
  await admin.sees('Last activity');
  await admin.follow('Deleted branches');
  await admin.inspect('deleted-branches');
  await admin.press('Restore gone');
  assert.deepEqual(await server.paths('undo/gone'), ['bad.txt', 'good.txt']);
  await admin.follow('Branches');
  await admin.follow('Reflog');
  await admin.inspect('reflog');
  await admin.follow('gone');
  assert.deepEqual(await page.locator('td.event').allTextContents(), ['restore', 'delete', 'create']);

  await page.goto('/ui/r/undo/?ref=main');
  await admin.more('Browse as of a time');
  await admin.inspect('as-of');
  await admin.fill({ 'Time in UTC': then.toISOString().replace(/(:00)?\.000Z$/, '') });
  await admin.press('Browse');
  await admin.sees('good.txt');
  assert.equal(await page.getByText('bad.txt').count(), 0);

  await page.goto('/ui/r/undo/?ref=v1');
  await admin.more('Roll back to this version');
  await admin.inspect('rollback');
  server.run('revert braid://undo/main main~1');
  assert.match(await admin.refused('Roll back'), /new commits/);
  await page.reload();
  await admin.press('Roll back');
  await admin.sees('Rolled back');
  assert.deepEqual(await server.paths('undo/main'), ['good.txt']);

  server.run('branch delete braid://undo/gone --yes');
  const reader = await Session.open(t, server, server.createUser('undo-reader', 'reader --repo undo'));
  await reader.page.goto('/ui/r/undo/deleted-branches');
  await reader.sees('gone');
  assert.equal(await reader.page.locator('main button').count(), 0);
});

test('a conflict that a move causes names the move', async (t) => {
  server.run('repo create moves');
  await server.put('moves/main', { 'd/1': 'one', 'd/2': 'two' }, 'Base');
  server.run('branch create braid://moves/side');
  server.run('mv braid://moves/side/d/ braid://moves/side/e/');
  server.run('commit braid://moves/side -m Move');
  server.run('rm braid://moves/main/d/1');
  server.run('commit braid://moves/main -m Delete');
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/moves/compare?ref=side');
  await admin.press('Merge into main');
  await admin.sees("the source moved 'd/1' to 'e/1'", 'not at this path');
});

test('a review shows what would be merged, and a commit takes only what is selected', async (t) => {
  server.run('repo create exact');
  await server.put('exact/main', { f: 'a\n', n: 'x' }, 'Base');
  server.run('branch create braid://exact/side');
  await server.put('exact/side', { f: 'a\ncommitted\n' }, 'Side');
  await server.put('exact/side', { f: 'a\nstaged\n', n: 'y', 'n/other': 'z' });
  await server.put('exact/main', { f: 'first\na\n' }, 'Main');
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/exact/compare?ref=side');
  await admin.settle();
  assert.deepEqual(await admin.page.locator('.diff :is(.added, .removed) td:last-child').allTextContents(), ['first', 'committed']);
  await admin.unfoldMerge();
  await admin.page.getByLabel('Squash').check();
  await admin.press('Merge into main');
  assert.ok(await admin.page.getByLabel('Squash').isChecked());
  await admin.follow('Uncommitted');
  await admin.select('n');
  await admin.fill({ 'Commit message': 'Only the object' });
  assert.match(await admin.refused('Commit selected'), /select both/);
  await admin.follow('n/');
  assert.equal(await admin.control('button', 'Commit all').count(), 0);
  const archive = unzipSync(await (await admin.context.request.get('/ui/r/exact/archive?ref=side')).body());
  assert.deepEqual(Object.keys(archive), ['f', 'n (object)', 'n/other']);

  await admin.page.goto('/ui/r/exact/commits?ref=side');
  await admin.leave(() => admin.page.locator('.log strong a').first().click());
  await admin.follow('Revert');
  assert.equal(await admin.page.getByLabel('On the branch').inputValue(), 'side');
});

test('a table of the catalog shows its rows, files and columns, and its changes can be combined', async (t) => {
  const iceberg = async (branch, path, body) => {
    const headers = { authorization: `Basic ${btoa(`${server.admin.id}:${server.admin.secret}`)}` };
    const response = await fetch(`${server.url}/iceberg/v1/tables/${branch}/namespaces${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
    assert.ok(response.ok, await response.text());
  };
  const schema = (...names) => ({ type: 'struct', fields: names.map((name, index) => ({ id: index + 1, name, type: 'long', required: false })) });
  const change = async (branch, ...updates) => {
    await iceberg(branch, '/sales/tables/orders', { requirements: [], updates });
    server.run(`commit braid://tables/${branch} -m Change`);
  };
  server.run('repo create tables');
  await iceberg('main', '', { namespace: ['sales'] });
  await iceberg('main', '/sales/tables', { name: 'orders', schema: schema('id') });
  server.run('commit braid://tables/main -m Create');
  server.run('branch create braid://tables/job');
  await change('job', { action: 'add-schema', schema: schema('id', 'amount') }, { action: 'set-current-schema', 'schema-id': -1 });
  await change('main', { action: 'set-properties', updates: { owner: 'ml' } });

  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/tables/compare?ref=job');
  await admin.sees('amount', 'Files', '0 rows');
  await admin.press('Merge into main');
  await admin.press('See the result');
  assert.match(await admin.page.getByRole('alert').textContent(), /not combined/);
  await admin.page.getByLabel('Keep the rows that both sides appended').check();
  await admin.press('See the result');
  await admin.press('Merge into main');
  await admin.page.goto('/ui/r/tables/?path=_tables/sales/');
  await admin.follow('orders');
  await admin.sees('Iceberg table sales.orders · 0 rows · 0 files', 'amount', 'load_table("sales.orders")');
  await admin.inspect('table');
  await admin.follow('Metadata file');
  await admin.sees('"owner"');
});

test('a pull request is opened with the keyboard alone, and without scripts', async (t) => {
  server.run('branch create braid://lakes/keys');
  await server.put('lakes/keys', { 'note.txt': 'x' }, 'Note');
  const user = await Session.open(t, server, server.admin, { javaScriptEnabled: false });
  const { page } = user;
  const enter = async (target) => {
    for (let tabs = 0; !(await target.and(page.locator(':focus')).count()); tabs++) {
      assert.ok(tabs < 60, `the keyboard does not reach ${target}`);
      await page.keyboard.press('Tab');
    }
  };
  const open = async (role, name) => {
    await enter(user.control(role, name));
    await user.leave(() => page.keyboard.press('Enter'));
  };
  for (const name of ['lakes', 'Branches', 'Compare']) await open('link', name);
  await enter(page.locator('.picker summary').first());
  await page.keyboard.press('Enter');
  for (const name of ['Choose a branch, tag or commit', 'keys']) await open('link', name);
  await enter(page.getByLabel('Title'));
  await page.keyboard.type('By keyboard');
  await open('button', 'Open pull request');
  await open('button', 'Close without merging');
  await user.sees('closed');
});
