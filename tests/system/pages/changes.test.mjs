// Discarding, deleting, moving and going back: each does what its page has shown, on the branch that the user came from.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { png } from './samples.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

/** Creates a repository with committed objects, and signs its administrator in. */
async function open(t, name, objects) {
  server.run(`repo create ${name}`);
  await server.put(`${name}/main`, objects, 'Base');
  return Session.open(t, server, server.admin);
}

const uncommitted = (place) => server.run(`diff braid://${place} -o json`).split('\n').filter(Boolean).map((line) => JSON.parse(line).path);
const suggested = ({ page }) => page.getByLabel('On the branch').inputValue();

test('Discard all counts what goes, and takes nothing that the page has not listed', async (t) => {
  const user = await open(t, 'discard', { base: 'x' });
  await server.put('discard/main', { mine: '1' });
  await user.page.goto('/ui/r/discard/changes');
  await server.put('discard/main', { theirs: '2' });
  assert.match(await user.refused('Discard all'), /changed the list of uncommitted changes/);
  await user.follow('Load the page again');
  await user.press('Discard all');
  await user.sees('Discard 2 uncommitted changes of main?', 'theirs');
  await user.inspect('discard-question');
  await server.put('discard/main', { theirs: 'newer' });
  assert.match(await user.refused('Discard'), /nothing was done/);
  assert.deepEqual(uncommitted('discard/main'), ['mine', 'theirs']);
});

test('either row of a move discards or commits both of its paths', async (t) => {
  const user = await open(t, 'halves', { 'apple.txt': 'fruit', 'old/a': 'a', 'old/b': 'b' });
  server.run('mv braid://halves/main/apple.txt braid://halves/main/pear.txt');
  server.run('mv braid://halves/main/old/ braid://halves/main/new/');
  await user.page.goto('/ui/r/halves/changes');
  await user.select('pear.txt');
  await user.press('Discard selected');
  await user.sees('Discard 2 uncommitted changes', 'apple.txt', 'A move is undone');
  await user.press('Discard');
  assert.deepEqual(await server.paths('halves/main'), ['apple.txt', 'new/a', 'new/b']);

  await user.select('old/a');
  await user.fill({ 'Commit message': 'Move a' });
  await user.press('Commit selected');
  assert.deepEqual(await server.paths('halves/main@'), ['apple.txt', 'new/a', 'old/b']);

  // The list of one folder does not show the other path.
  await user.follow('new/');
  await user.select('new/b');
  await user.fill({ 'Commit message': 'Move b' });
  await user.press('Commit selected');
  await user.sees('A move is one change', 'old/b');
  await user.press('Commit');
  assert.deepEqual(await server.paths('halves/main@'), ['apple.txt', 'new/a', 'new/b']);
});

test('the move of a large folder is discarded in one step, beside another change', async (t) => {
  const user = await open(t, 'large', { base: 'x' });
  const folder = join(server.folder, 'large');
  mkdirSync(folder);
  for (let number = 0; number < 600; number++) writeFileSync(join(folder, String(number)), String(number));
  server.run(`put -r ${folder} braid://large/main/old/`);
  server.run('commit braid://large/main -m Many');
  server.run('mv braid://large/main/old/ braid://large/main/new/');
  await server.put('large/main', { other: 'x' });
  await user.page.goto('/ui/r/large/changes');
  await user.select('new/');
  await user.press('Discard selected');
  await user.sees('Discard 1,200 uncommitted changes', 'old/');
  await user.press('Discard');
  assert.deepEqual(uncommitted('large/main'), ['other']);
});

test('a rollback and a revert show their changes, and act on the branch that the user came from', async (t) => {
  const user = await open(t, 'back', { base: 'x' });
  const { page } = user;
  server.run('branch create braid://back/dev');
  await server.put('back/dev', { unreviewed: 'x' }, 'First');
  await server.put('back/dev', { 'bad.txt': 'x' }, 'Second');
  await page.goto('/ui/r/back/commits?ref=dev');
  await user.leave(() => page.getByRole('link', { name: 'Browse' }).nth(1).click());
  await user.more('Roll back to this version');
  assert.equal(await suggested(user), 'dev');
  await user.sees('bad.txt', '1 removed');
  await user.inspect('rollback-preview');
  await user.press('Roll back');
  assert.deepEqual(await server.paths('back/dev'), ['base', 'unreviewed']);

  for (const [change, paths] of [['1 added', ['bad.txt', 'base', 'unreviewed']], ['1 removed', ['base', 'unreviewed']]]) {
    await user.follow('Revert');
    await user.sees('bad.txt', change);
    await user.press('Revert');
    assert.deepEqual(await server.paths('back/dev'), paths);
  }
  // A commit that both branches have, reached through its child.
  await page.goto('/ui/r/back/commits?ref=dev');
  await user.follow('First');
  await user.leave(() => page.locator('.facts a').first().click());
  await user.follow('Browse');
  await user.fill({ 'Filter by name': 'bas' });
  await page.waitForURL(/filter=bas/);
  await user.more('Roll back to this version');
  assert.equal(await suggested(user), 'dev');
  assert.deepEqual(await server.paths('back/main'), ['base']);

  await page.goto('/ui/r/back/reflog?name=dev');
  assert.deepEqual(await page.locator('td.event').allTextContents(), ['revert', 'revert', 'rollback', 'commit', 'commit', 'create']);
});

test('the default branch is not suggested for a commit that it lacks, and another branch is previewed first', async (t) => {
  const user = await open(t, 'foreign', { base: 'x' });
  server.run('branch create braid://foreign/dev');
  await server.put('foreign/dev', { unreviewed: 'x' }, 'First');
  server.run('tag create braid://foreign/first dev');
  await server.put('foreign/dev', { later: 'x' }, 'Second');
  await user.page.goto('/ui/r/foreign/?ref=first');
  await user.more('Roll back to this version');
  assert.equal(await suggested(user), '');
  await user.inspect('rollback-without-branch');
  await user.fill({ 'On the branch': 'dev' });
  await user.press('Show the changes');
  await user.fill({ 'On the branch': 'main' });
  await user.press('Roll back');
  await user.sees('Nothing was done yet', 'not in the history of main', 'unreviewed');
  assert.deepEqual(await server.paths('foreign/main'), ['base']);
  assert.deepEqual(await server.paths('foreign/dev'), ['base', 'later', 'unreviewed']);
});

test('Delete counts what is lost, and refuses a file that was renamed or replaced', async (t) => {
  const user = await open(t, 'deleting', { renamed: '1', replaced: '2', 'd/kept': '3', 'gone/a': '4' });
  await server.put('deleting/main', { 'd/new': '5' });
  await user.page.goto('/ui/r/deleting/');
  server.run('mv braid://deleting/main/renamed braid://deleting/main/other');
  server.run('rm braid://deleting/main/gone/a');
  await server.put('deleting/main', { replaced: 'theirs' });
  for (const name of ['renamed', 'replaced', 'gone/']) {
    await user.select(name);
    await user.control('button', 'Delete').click();
    await user.sees(`'${name}' since this page was loaded`);
    await user.control('checkbox', `Select ${name}`).uncheck();
  }
  await user.select('d/');
  await user.press('Delete');
  await user.sees('Delete 2 objects from main?', '1 of them is not committed');
  await user.inspect('delete-question');
  await user.press('Delete');
  assert.deepEqual(await server.paths('deleting/main'), ['other', 'replaced']);
});

test('deleting a branch names its uncommitted changes and its open pull requests', async (t) => {
  const user = await open(t, 'branches', { base: 'x' });
  server.run('branch create braid://branches/work');
  await server.put('branches/work', { done: 'x' }, 'Work');
  await server.put('branches/work', { a: '1', b: '2' });
  server.run('pr create braid://branches/work main --title Review');
  await user.page.goto('/ui/r/branches/branches');
  await user.press('Delete work');
  await user.sees('Pull request #1: Review', '1 open pull request', '2 uncommitted changes');
  await user.inspect('delete-branch-question');
});

test('deleting and moving in a filtered, sorted grid return to it', async (t) => {
  const pictures = ['cat-1', 'cat-2', 'cat-3', 'dog-1'].map((name) => [`${name}.png`, png(8, 8)]);
  const user = await open(t, 'grid', Object.fromEntries(pictures));
  const shown = () => user.page.locator('.grid li .cut').allTextContents();
  await user.page.goto('/ui/r/grid/?view=grid&filter=cat&order=reversed');
  await user.select('cat-2.png');
  await user.press('Delete');
  await user.press('Delete');
  assert.deepEqual(await shown(), ['cat-3.png', 'cat-1.png']);
  await user.select('cat-3.png');
  await user.press('Move');
  await user.fill({ 'New path': 'seen/' });
  await user.press('Move');
  assert.deepEqual(await shown(), ['cat-1.png']);
});

test('protecting a branch with uncommitted changes warns, and each refusal leads to the protection', async (t) => {
  const user = await open(t, 'locked', { base: 'x' });
  await server.put('locked/main', { waiting: 'x' });
  const other = await Session.open(t, server, server.admin);
  await other.page.goto('/ui/r/locked/changes');
  await user.page.goto('/ui/r/locked/settings');
  await user.page.locator('#protection [name=patterns]').fill('main');
  await user.page.locator('#protection button').first().click();
  await user.sees("'main' has uncommitted changes, so nothing can be merged into it");
  await user.follow('Review them');
  await user.inspect('protected-changes');
  await user.follow('Lift the protection');
  assert.match(user.page.url(), /settings#protection$/);

  await other.fill({ 'Commit message': 'Late' });
  assert.match(await other.refused('Commit all'), /lift its protection first\. Open the branch protection/);
  await other.press('Discard all');
  assert.match(await other.refused('Discard'), /To discard .* lift its protection first\. Open the branch protection/);
  await other.page.goto('/ui/r/locked/revert?id=main');
  await other.sees('has uncommitted changes, and is protected');
  await other.inspect('revert-refused');
  await other.follow('Open the branch protection');
});

test('Move refuses a path that could not be downloaded', async (t) => {
  const user = await open(t, 'names', { 'n.txt': '1', file: '2' });
  await user.page.goto('/ui/r/names/object?path=n.txt');
  await user.press('Move');
  for (const [path, words] of [['../n.txt', "'../n.txt' is refused"], ['./a', "'./a' is refused"], ['a//b', "'a//b' is refused"], ['file/d/n.txt', "'file' is a file"]]) {
    await user.fill({ 'New path': path });
    await user.control('button', 'Move').click();
    await user.sees(words);
  }
  assert.deepEqual(uncommitted('names/main'), []);
});

test('the history of a moved file or folder goes on at its old path', async (t) => {
  const user = await open(t, 'history', { 'old/a': '1', 'old/b': '2' });
  server.run('mv braid://history/main/old/ braid://history/main/new/');
  await user.page.goto('/ui/r/history/commits?path=new/a');
  await user.sees('moved here from old/a');
  server.run('commit braid://history/main -m Move');
  for (const name of ['', 'a']) {
    await user.page.goto(`/ui/r/history/commits?path=new/${name}`);
    await user.sees(`moved here from old/${name}.`);
  }
  await user.inspect('moved-history');
  await user.follow('See its earlier history');
  assert.deepEqual(await user.page.locator('.log strong').allTextContents(), ['Base']);
});

test('files with equal content are paired only where something tells them apart', async (t) => {
  server.run('repo create labels');
  await server.put('labels/main', { 'l/a.txt': 'cat', 'l/b.txt': 'cat', 'l/c.txt': 'dog' }, 'Labels');
  server.run('rm braid://labels/main/l/a.txt');
  server.run('mv braid://labels/main/l/b.txt braid://labels/main/l/y.txt');
  server.run('mv braid://labels/main/l/c.txt braid://labels/main/l/z.txt');
  server.run('attr set braid://labels/main/l/z.txt seen=yes');
  const user = await Session.open(t, server, server.admin);
  await user.page.goto('/ui/r/labels/changes?ref=main&path=l/');
  await user.sees('moved from l/c.txt, with other attributes');
  assert.doesNotMatch(await user.page.locator('main').innerText(), /moved from l\/a\.txt/);
  await user.select('l/y.txt', 'l/z.txt');
  await user.press('Discard selected');
  await user.press('Discard');
  const paths = await server.paths('labels/main');
  assert.ok(paths.includes('l/c.txt') && !paths.includes('l/a.txt'), String(paths));
});
