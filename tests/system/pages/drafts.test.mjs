// What a user has typed or ticked survives, Back and Reload repeat nothing, and a notice is told once.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

/** Creates a repository with uncommitted objects, and opens a page of it. */
async function open(t, name, objects, address, options) {
  server.run(`repo create ${name}`);
  await server.put(`${name}/main`, objects);
  const user = await Session.open(t, server, server.admin, options);
  await user.page.goto(`/ui/r/${name}/${address}`);
  return user;
}

const typed = (user, label) => user.page.getByLabel(label).inputValue();

async function listTicked(user) {
  await user.page.waitForLoadState();
  return user.page.locator('[name=item]:checked').evaluateAll((boxes) => boxes.map((box) => box.value));
}

test('after Back, a tick is on its own file, also when the list has grown', async (t) => {
  const user = await open(t, 'ticks', { 'work/mine.csv': 'a\n1\n' }, 'changes?ref=main&path=work/');
  await user.select('work/mine.csv');
  await user.follow('mine.csv');
  await server.put('ticks/main', { 'work/draft.csv': 'a\n2\n' });
  await user.page.goBack();
  await user.sees('draft.csv');
  assert.deepEqual(await listTicked(user), ['work/mine.csv']);
  await user.fill({ 'Commit message': 'Mine' });
  await user.press('Commit selected');
  assert.deepEqual(await server.paths('ticks/main@'), ['work/mine.csv']);

  await user.page.goto('/ui/r/ticks/?ref=main&path=work/');
  await user.select('mine.csv');
  await user.follow('mine.csv');
  await server.put('ticks/main', { 'work/another.csv': 'a\n3\n' });
  await user.page.goBack();
  await user.sees('another.csv', '1 selected');
  assert.deepEqual(await listTicked(user), ['work/mine.csv']);
  await user.follow('Objects');
  await user.follow('work/');
  assert.deepEqual(await listTicked(user), []);
});

test('typing in the filter keeps the ticks', async (t) => {
  const user = await open(t, 'filtered', { apple: '1', apricot: '2', pear: '3' }, '?ref=main');
  const filter = user.page.locator('#controls input:not([type=hidden])').first();
  await user.select('apple', 'pear');
  await filter.fill('ap');
  await user.control('link', 'pear').waitFor({ state: 'detached' });
  await user.sees('1 selected');
  assert.deepEqual(await listTicked(user), ['apple']);
  await filter.fill('');
  await user.sees('2 selected');
  assert.deepEqual(await listTicked(user), ['apple', 'pear']);
});

test('a commit message survives Discard selected and a refusal, and ends with its commit', async (t) => {
  const user = await open(t, 'message', { keep: '1', junk: '2' }, 'changes?ref=main');
  await user.fill({ 'Commit message': 'A long story' });
  await user.select('junk');
  await user.press('Discard selected');
  await user.press('Discard');
  assert.equal(await typed(user, 'Commit message'), 'A long story');

  await server.put('message/main', { late: '3' });
  assert.match(await user.refused('Commit all'), /Load the page again/);
  await user.inspect('stale-form');
  await user.follow('Load the page again');
  assert.equal(await typed(user, 'Commit message'), 'A long story');
  await user.press('Commit all');

  await server.put('message/main', { next: '4' });
  await user.page.goto('/ui/r/message/changes?ref=main');
  assert.equal(await typed(user, 'Commit message'), '');
});

test('saving one card of the settings keeps what is typed in another, and never hides a newer value', async (t) => {
  const user = await open(t, 'cards', {}, 'settings');
  const [patterns, days] = ['patterns', 'days'].map((name) => user.page.locator(`[name=${name}]`));
  const save = (field) => user.leave(() => user.page.locator('form', { has: field }).getByRole('button').first().click());
  await patterns.fill('release-*');
  await days.fill('30');
  await save(days);
  assert.deepEqual([await patterns.inputValue(), await days.inputValue()], ['release-*', '30']);

  server.run('repo protect cards stable');
  await user.page.reload();
  await user.sees('This has changed since you typed', 'release-*');
  assert.equal(await patterns.inputValue(), 'stable');
  await user.inspect('draft-beside-newer-value');
});

test('Back after Delete shows the question, and sends nothing', async (t) => {
  const user = await open(t, 'back', { first: '1', second: '2' }, '?ref=main');
  await user.select('first');
  await user.press('Delete');
  await user.press('Delete');
  await server.put('back/main', { first: 'written again' });
  await user.page.goBack();
  await user.page.reload();
  await user.control('link', 'Cancel').waitFor();
  assert.match(await user.refused('Delete'), /nothing was done/);
  assert.deepEqual(await server.paths('back/main'), ['first', 'second']);
});

test('a question that is no longer true is asked again', async (t) => {
  const user = await open(t, 'again', { 'logs/first': '1' }, '?ref=main');
  await user.select('logs/');
  await user.press('Delete');
  await server.put('again/main', { 'logs/second': '2' });
  await user.press('Delete');
  await user.sees('Something has changed since you were asked', '2 objects');
  await user.inspect('repeated-question');
  await user.press('Delete');
  assert.deepEqual(await server.paths('again/main'), []);
});

test('a question opens only for the user who was asked', async (t) => {
  const user = await open(t, 'private', { salaries: '1' }, '?ref=main');
  await user.select('salaries');
  await user.press('Delete');
  const other = await Session.open(t, server, server.createUser('curious', 'reader --repo private'));
  await other.page.goto(user.page.url());
  await other.sees('is no longer kept');
  assert.equal(new URL(other.page.url()).pathname, '/ui/r/private/');
});

test('a notice is not in the address, and is shown once', async (t) => {
  const user = await open(t, 'notice', {}, 'tags');
  await user.fill({ Name: 'v1' });
  await user.press('Create tag');
  await user.sees('Created.');
  assert.equal(new URL(user.page.url()).search, '');
  for (const address of [user.page.url(), '/ui/r/notice/tags?done=created']) {
    await user.page.goto(address);
    assert.deepEqual(await user.page.getByRole('status').allTextContents(), []);
  }
});

test('without scripts, a refusal shows what was typed, and an ended session leads back to the form', async (t) => {
  const user = await open(t, 'plain', { a: '1' }, 'changes?ref=main', { javaScriptEnabled: false });
  await user.fill({ 'Commit message': 'A long story' });
  await server.put('plain/main', { late: '2' });
  await user.press('Commit all');
  await user.page.reload();
  await user.sees('What you had typed', 'A long story');
  await user.follow('Back to the form');

  await user.context.clearCookies();
  await user.fill({ 'Commit message': 'Again' });
  await user.press('Commit all');
  await user.sees('the form changed nothing');
  await user.signIn({ id: server.admin.id, secret: 'wrong' });
  assert.equal(await typed(user, 'Access key ID'), server.admin.id);
  assert.equal(await user.page.getByRole('alert').count(), 1);
  await user.signIn(server.admin);
  await user.sees('Uncommitted changes', 'late');
});
