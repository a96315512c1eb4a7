// Folders: filtering and sorting, the grid, paths without their slash, and uploads of whole folders.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { skipInFirefox } from './engines.mjs';
import { png } from './samples.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

const names = ({ page }) => page.locator('.list .name').allTextContents();

async function open(t, name, objects, options) {
  server.run(`repo create ${name}`);
  await server.put(`${name}/main`, objects, 'Add files');
  const user = await Session.open(t, server, server.admin, options);
  await user.page.goto(`/ui/r/${name}/`);
  return user;
}

test('a list is filtered while the user types, and sorted by name, size and time', async (t) => {
  const user = await open(t, 'sorted', { 'b-Lake.csv': 'x'.repeat(3000), 'lakes/a': '', 'a.txt': 'x'.repeat(20) });
  const { page } = user;
  // Times are in whole seconds.
  await page.waitForTimeout(1100);
  await server.put('sorted/main', { 'c-lake.txt': 'x' });
  for (const [heading, expected] of [
    ['Size', ['b-Lake.csv', 'a.txt', 'c-lake.txt', 'lakes/']],
    ['Size', ['c-lake.txt', 'a.txt', 'b-Lake.csv', 'lakes/']],
    ['Name', ['a.txt', 'b-Lake.csv', 'c-lake.txt', 'lakes/']],
    ['Name', ['lakes/', 'c-lake.txt', 'b-Lake.csv', 'a.txt']],
  ]) {
    await user.follow(heading);
    assert.deepEqual([await page.locator('[aria-sort]').textContent(), await names(user)], [heading, expected]);
  }
  await user.follow('Written');
  assert.equal((await names(user))[0], 'c-lake.txt');

  page.on('load', () => assert.fail('the page was loaded again'));
  await page.getByLabel('Filter by name').pressSequentially('LAKE');
  await page.waitForURL(/filter=LAKE&order=newest$/);
  assert.deepEqual(await names(user), ['c-lake.txt', 'b-Lake.csv', 'lakes/']);
  await page.keyboard.type('.');
  await page.getByLabel('Order').selectOption('Largest first');
  await page.waitForURL(/filter=LAKE\.&order=largest$/);
  assert.deepEqual(await names(user), ['b-Lake.csv', 'c-lake.txt']);
  await user.sees('Add files');
  await user.inspect('filtered');
  await page.locator('.picker summary').click();
  await page.locator('.choices').getByText('main').waitFor();
  await page.keyboard.press('Escape');
  await user.fill({ 'Filter by name': '<x-bad>' });
  await user.sees('No name here contains “<x-bad>”');
});

test('filtering needs no script', async (t) => {
  const user = await open(t, 'plain', { 'dir/ab': '', 'dir/b': 'x', 'dir/c': '' }, { javaScriptEnabled: false });
  await user.follow('dir/');
  await user.fill({ 'Filter by name': 'b' });
  await user.page.getByLabel('Order').selectOption('Largest first');
  await user.press('Apply');
  assert.deepEqual(await names(user), ['b', 'ab']);
});

test('pictures open as a grid that loads lazily, and their list looks like any other', async (t) => {
  const pictures = Array.from({ length: 60 }, (_, index) => [`${index % 2 ? 'dog' : 'cat'}-${100 + index}.png`, png(40 + index, 60, index)]);
  const user = await open(t, 'pictures', { ...Object.fromEntries(pictures), 'a.csv': 'a\n1', 'a/b': '' });
  const { page } = user;
  assert.deepEqual([await page.locator('.grid li').count(), await page.locator('.grid img[loading="lazy"]').count()], [50, 48]);
  await page.locator('.tile img').first().evaluate((picture) => picture.decode());
  await user.inspect('picture-grid');
  await user.follow('Next page');
  assert.equal(await page.locator('.grid li').count(), 12);
  await user.fill({ 'Filter by name': 'cat-10' });
  await page.waitForURL(/filter=cat-10/);
  assert.equal(await page.locator('.grid li').count(), 5);
  await user.select('cat-102.png');
  await user.press('Delete');
  await user.press('Delete');
  assert.equal(await server.read('pictures/main', 'cat-102.png'), null);

  await user.follow('List');
  const look = (cell) => [cell.offsetHeight, ...['display', 'textAlign', 'backgroundColor'].map((key) => globalThis.getComputedStyle(cell)[key])];
  const [table, folder, picture] = await Promise.all([0, 1, 2].map((row) => page.locator('.list .name').nth(row).evaluate(look)));
  assert.deepEqual([picture, folder], [table, table]);
  await user.inspect('picture-list');
});

test('a page says if its order or its filter covers only a part of the folder', async (t) => {
  const user = await open(t, 'large', { seed: 'x', 'flat/z-last': 'largest' });
  const copy = (index) => JSON.stringify({ op: 'copy', from: 'braid://large/main/seed', address: `braid://large/main/flat/${10_000 + index}` });
  writeFileSync(join(server.folder, 'copies'), Array.from({ length: 10_000 }, (_, index) => copy(index)).join('\n'));
  server.run('-q apply', join(server.folder, 'copies'));
  server.run('commit braid://large/main -m Fill');
  await user.follow('flat/');
  assert.equal(await user.page.locator('.notice').count(), 0);
  await user.follow('Size');
  await user.sees('Only the first 10,000 entries by name are sorted, up to “19999”');
  await user.inspect('partly-sorted');
  await user.follow('Search all of it, with its folders');
  assert.equal((await names(user))[0], 'flat/z-last');

  await user.page.goto('/ui/r/large/?path=flat/&filter=last');
  await user.sees('The filter has read 10,000 entries', 'No name so far');
  await user.follow('Next page');
  assert.deepEqual(await names(user), ['z-last']);
  await user.page.goBack();
  await user.follow('Search all of it, with its folders');
  assert.deepEqual(await names(user), ['flat/z-last']);
});

test('a path without its slash is the object if there is one, and else the folder', async (t) => {
  const user = await open(t, 'typed', { 'data/a': 'x', 'data_old/b': 'x', both: 'the object', 'both/c': 'x', loose: 'x' });
  const { page } = user;
  for (const name of ['', 'object', 'search', 'blame', 'commits', 'upload']) {
    await page.goto(`/ui/r/typed/${name}?path=data`);
    assert.equal(new URL(page.url()).searchParams.get('path'), 'data/', name);
  }
  await page.goto('/ui/r/typed/?path=both');
  await user.sees('the object');
  assert.equal((await page.goto('/ui/r/typed/object?path=dat')).status(), 404);
  await server.put('typed/main', { 'data/a': 'y', 'data_old/b': 'y' });
  await page.goto('/ui/r/typed/changes?path=data');
  assert.deepEqual(await names(user), ['a']);

  await page.goto('/ui/r/typed/object?path=loose');
  await user.press('Move');
  await user.fill({ 'New path': 'data' });
  await user.press('Move');
  assert.equal(String(await server.read('typed/main', 'data/loose')), 'x');
});

/** Writes a folder, and chooses it for an upload. */
function chooseFolder({ page }, name, files) {
  for (const [path, data] of Object.entries(files)) {
    mkdirSync(dirname(join(server.folder, name, path)), { recursive: true });
    writeFileSync(join(server.folder, name, path), data);
  }
  return page.getByLabel('Choose a folder').setInputFiles(join(server.folder, name));
}

test('an upload hides no folder', async (t) => {
  const user = await open(t, 'hiding', { 'data/a': 'x' });
  await user.follow('Upload');
  const file = { name: 'data', mimeType: 'text/plain', buffer: Buffer.from('x') };
  await user.page.getByLabel('Choose files').setInputFiles(file);
  await user.sees("'data' is a folder, which an object of that name would hide", '0 of 1 file uploaded');
  for (const step of ['begin', 'check']) {
    assert.equal((await user.context.request.post('/ui/r/hiding/upload?ref=main', { form: { step, path: 'data' } })).status(), 400);
  }
  assert.deepEqual(await server.paths('hiding/main'), ['data/a']);
});

test('an upload of a folder obeys .braidignore, and without one asks about what Git ignores', skipInFirefox('it chooses no folder'), async (t) => {
  const user = await open(t, 'ignored', { a: '' });
  const uploaded = async (folder) => (await server.paths('ignored/main')).flatMap((path) => path.split(`${folder}/`).slice(1));
  const files = { '.gitignore': '.env\ndata/\n', '.env': 'secret', 'data/a.csv': 'a', 'data/b.csv': 'b', 'train.py': '' };
  await user.follow('Upload');
  await chooseFolder(user, 'project', files);
  await user.sees('Git ignores 3 files');
  assert.deepEqual(await user.page.locator('#ask li').allTextContents(), ['project/.env', 'project/data/']);
  await user.inspect('ignored');
  await user.control('button', 'Cancel').click();
  await chooseFolder(user, 'project', files);
  await user.sees('Git ignores 3 files');
  assert.deepEqual(await uploaded('project'), []);
  await user.control('button', 'Upload without them').click();
  await user.sees('2 of 2 files uploaded');
  assert.deepEqual(await uploaded('project'), ['.gitignore', 'train.py']);
  await chooseFolder(user, 'project', files);
  await user.control('button', 'Upload them too').click();
  await user.control('button', 'Replace').click();
  await user.sees('5 of 5 files uploaded');
  assert.deepEqual(await uploaded('project'), Object.keys(files).sort());

  await chooseFolder(user, 'settled', { ...files, '.braidignore': Buffer.from('\ufeff.env\r\n', 'utf16le') });
  await user.sees('.braidignore leaves out 1 file', '10 of 10 files uploaded');
  assert.deepEqual(await uploaded('settled'), ['.braidignore', '.gitignore', 'data/a.csv', 'data/b.csv', 'train.py']);
});
