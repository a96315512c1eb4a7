// What Compare and a pull request say about conflicts, undone merges and branches that were merged or deleted.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

/** Creates a repository with some objects, and a branch `work` that commits others. */
async function branch(name, base = { 'price.txt': '100\n' }, changes = { 'price.txt': '101\n' }) {
  server.run(`repo create ${name}`);
  await server.put(`${name}/main`, base, 'Base');
  server.run(`branch create braid://${name}/work`);
  await server.put(`${name}/work`, changes, 'Work');
}

async function open(t, address, key = server.admin) {
  const user = await Session.open(t, server, key);
  await user.page.goto(address);
  return user;
}

const compare = (name, source = 'work') => `/ui/r/${name}/compare?base=main&ref=${source}`;
const propose = (name) => server.run(`pr create braid://${name}/work main --title Prices`);
const pull = (name, number = 1) => JSON.parse(server.run(`pr show braid://${name}/${number} -o json`));
const head = (place) => JSON.parse(server.run(`log braid://${place} --limit 1 -o json`)).id;
const offers = (user, name) => user.control('button', name).isVisible();
const text = (user) => user.page.locator('body').innerText();

async function editAndMove(name) {
  await branch(name, { 'old/a.txt': 'first\n' }, { 'old/a.txt': 'edited\n' });
  server.run(`mv braid://${name}/main/old/a.txt braid://${name}/main/new/a.txt`);
  server.run(`commit braid://${name}/main -m Move`);
}

test('a conflicting file shows what taking the source does to the destination', async (t) => {
  await branch('cells', { 'a.csv': 'id,price\n1,100\n2,200\n' }, { 'a.csv': 'id,price\n1,111\n2,200\n' });
  await server.put('cells/main', { 'a.csv': 'id,price\n1,100\n2,222\n' }, 'Main');
  propose('cells');
  const user = await open(t, '/ui/r/cells/pull?id=1');
  await user.page.locator('details.change').scrollIntoViewIfNeeded();
  await user.sees('whose own changes it undoes', '111', '222');
  await user.inspect('conflicting-file');
  await user.follow("See only the source's changes");
  await user.sees("also undoes the destination's changes", '111');
  assert.doesNotMatch(await user.page.locator('main table').last().innerText(), /222/);
  assert.doesNotMatch(await text(user), /two-dot/);
});

test('a conflicting Delta table and a folder of parts say what their rows are compared with', async (t) => {
  const files = (price) => ({ 'parts/part-0.csv': `id,price\n1,${price}\n`, [`delta/_delta_log/${'0'.repeat(20)}.json`]: `{"price":${price}}` });
  await branch('folders', files(100), files(111));
  await server.put('folders/main', files(222), 'Main');
  const table = (path) => `/ui/r/folders/change?old=main&new=work&merge=1&view=table&path=${path}`;
  const user = await open(t, table('parts/'));
  await user.sees('Files of this folder conflict', '100', '111');
  assert.doesNotMatch(await text(user), /two-dot/);
  await user.page.goto(table('delta/'));
  await user.sees("what taking the source's version does");
});

test('Compare says that a merge was undone, and leads to the commit that brings it back', async (t) => {
  await branch('undone');
  server.run('merge braid://undone/work main');
  server.run('revert braid://undone/main main --parent 1');
  const user = await open(t, compare('undone'));
  await user.sees('would change nothing, although the two differ');
  assert.match(await text(user), /undid the merge/);
  assert.doesNotMatch(await text(user), /has all that is committed|braid revert|BRANCH|two-dot/);
  await user.inspect('compare-undone');
  await user.follow('Open that commit');
  const address = new URL(user.page.url()).searchParams;
  assert.ok(head('undone/main').startsWith(address.get('id')));
  assert.equal(address.get('branch'), 'main');
});

test('Compare lists all differences from an older tag, and offers no merge of those', async (t) => {
  await branch('older');
  server.run('tag create braid://older/v1 main');
  await server.put('older/main', { 'later.txt': 'later\n' }, 'Later');
  const user = await open(t, compare('older', 'v1'));
  assert.doesNotMatch(await text(user), /two-dot/);
  await user.follow('See how they differ');
  await user.sees('later.txt', '1 removed');
  assert.equal(await offers(user, 'Merge into main'), false);
  await user.inspect('compare-all');
  await user.follow('What a merge changes');
  await user.sees('Nothing to merge');
});

test('the conflict of a move shows both paths, and the edit can go to the new one', async (t) => {
  await editAndMove('moved');
  const user = await open(t, compare('moved'));
  assert.doesNotMatch(await text(user), /--take/);
  await user.leave(() => user.page.locator('a[href*="path=new/a.txt"]').first().click());
  await user.sees("what taking the source's version does", 'first');
  await user.follow("See only the source's changes");
  await user.sees('The source has not changed this path.');

  await user.page.goto(compare('moved'));
  await user.press('Merge into main');
  await user.sees("the destination moved 'old/a.txt' to 'new/a.txt'");
  assert.doesNotMatch(await text(user), /--take|--follow/);
  await user.inspect('conflict-of-move');
  await user.page.getByLabel('Put the changed file at the new path').check();
  await user.press('See the result');
  await user.press('Merge into main');
  assert.deepEqual(await server.paths('moved/main'), ['new/a.txt']);
  assert.equal(String(await server.read('moved/main', 'new/a.txt')), 'edited\n');
});

test('each piece of advice for the conflict of a move resolves it on the command line', async () => {
  await editAndMove('advised');
  let advice;
  assert.throws(() => server.run('merge braid://advised/work main'), ({ stderr }) => (advice = stderr.match(/(?<=`)--[^`]+(?=`)/g)).length === 3);
  const results = [['new/a.txt', 'first\n'], ['old/a.txt', 'edited\n'], ['new/a.txt', 'edited\n']];
  for (const [index, [path, data]] of results.entries()) {
    server.run(`branch create braid://advised/try-${index}`);
    server.run(`merge braid://advised/work try-${index} ${advice[index]}`);
    assert.deepEqual(await server.paths(`advised/try-${index}`), [path]);
    assert.equal(String(await server.read(`advised/try-${index}`, path)), data);
  }
});

test('a move is not followed for a user who may not read its old path', async (t) => {
  await editAndMove('hidden');
  const key = server.createUser('mover', 'writer --repo hidden --path new/');
  const user = await open(t, compare('hidden'), key);
  await user.unfoldMerge();
  await user.fill({ Metadata: '.braid.merge.moves=follow' });
  assert.match(await user.refused('Merge into main'), /may read the file at its old path/);
  assert.equal(String(await server.read('hidden/main', 'new/a.txt')), 'first\n');
});

test('a phone shows what each side did, and Back from a file of the result returns to the result', async (t) => {
  await branch('result');
  await server.put('result/main', { 'price.txt': '9\n' }, 'Lower');
  const user = await open(t, compare('result'));
  await user.page.setViewportSize({ width: 390, height: 800 });
  await user.press('Merge into main');
  await user.sees('On work: changed, 4 B', 'On main: changed, 2 B');
  await user.control('combobox', 'Version to keep for price.txt').selectOption('source');
  await user.press('See the result');
  await user.follow('price.txt');
  await user.page.goBack();
  await user.sees('Nothing is merged yet');
  await user.press('Merge into main');
  assert.equal(String(await server.read('result/main', 'price.txt')), '101\n');
});

test('Approve posts a typed comment, and keeps it if the approval is refused', async (t) => {
  await branch('approved');
  propose('approved');
  const user = await open(t, '/ui/r/approved/pull?id=1', server.createUser('ada', 'reader --repo approved'));
  await user.fill({ 'Your comment': 'The prices are right.' });
  await server.put('approved/work', { 'more.txt': '1' }, 'More');
  assert.match(await user.refused('Approve'), /has moved/);
  assert.equal(await user.page.getByLabel('Your comment').inputValue(), 'The prices are right.');
  assert.equal(server.run('pr comments braid://approved/1'), '');

  await user.page.goto('/ui/r/approved/pull?id=1');
  await user.fill({ 'Your comment': 'The prices are right.' });
  await user.press('Approve');
  assert.equal(pull('approved').approvals.length, 1);
  assert.equal(JSON.parse(server.run('pr comments braid://approved/1 -o json')).text, 'The prices are right.');
  assert.equal(await user.page.getByLabel('Your comment').inputValue(), '');
});

test('a pull request notices that its branch was merged or deleted', async (t) => {
  await branch('noticed');
  propose('noticed');
  server.run('merge braid://noticed/work main');
  assert.match(server.run('pr list noticed'), /Prices \(nothing to merge\)/);
  const user = await open(t, '/ui/r/noticed/pulls');
  await user.sees('nothing to merge');
  await user.inspect('pulls-obstacle');
  await user.follow('Prices');
  await user.sees('main already has all commits of work');
  assert.equal(await offers(user, 'Merge into main'), false);
  await user.inspect('pull-merged-elsewhere');

  await server.put('noticed/work', { 'more.txt': '1' }, 'More');
  await user.page.goto('/ui/r/noticed/pull?id=1');
  assert.equal(await offers(user, 'Merge into main'), true);

  server.run('branch delete braid://noticed/work --yes');
  assert.equal(pull('noticed').obstacle, 'source_deleted');
  await user.page.reload();
  await user.sees('The branch work was deleted', 'See the deleted branches');
  assert.equal(await offers(user, 'Merge into main'), false);
  await user.inspect('pull-branch-deleted');
  await user.press('Close without merging');
  assert.deepEqual([pull('noticed').status, pull('noticed').obstacle], ['closed', undefined]);
});

test('Compare names the open pull request of its branches, and merges that', async (t) => {
  await branch('named');
  propose('named');
  const user = await open(t, compare('named'));
  await user.sees('#1 Prices', 'Merging here merges it.');
  assert.equal(await offers(user, 'Open pull request'), false);
  await user.inspect('compare-with-pull');
  await user.press('Merge into main');
  assert.equal(pull('named').merged_commit_id, head('named/main'));
});

test('a second pull request for the same branches is opened only after a question', async (t) => {
  await branch('twice');
  const user = await open(t, compare('twice'));
  await user.fill({ Title: 'Mine' });
  propose('twice');
  await user.press('Open pull request');
  await user.sees('Pull request #1 Prices is already open for these branches.');
  assert.throws(() => pull('twice', 2));
  await user.control('button', 'Open another').click();
  await user.page.getByText("#1 also proposes 'work' for 'main'").waitFor();
  assert.equal(pull('twice', 2).title, 'Mine');
});

test('a title and a description can be edited, and a title of blanks is refused', async (t) => {
  await branch('titles');
  assert.throws(() => server.run('pr create braid://titles/work main --title', '  '), /is blank/);
  const user = await open(t, compare('titles'));
  await user.fill({ Title: '  ' });
  assert.match(await user.refused('Open pull request'), /enter a title/);
  await user.fill({ Title: 'Prices' });
  await user.press('Open pull request');
  await user.page.getByText('Edit the title and the description').click();
  await user.fill({ Title: '  ', Description: 'One **cent** more.' });
  assert.match(await user.refused('Save'), /enter a title/);
  await user.fill({ Title: 'New prices' });
  await user.inspect('pull-edit');
  await user.press('Save');
  assert.deepEqual([pull('titles').title, pull('titles').description], ['New prices', 'One **cent** more.']);
});

test('the addresses of Compare and of a pull request keep their commit', async (t) => {
  await branch('kept');
  propose('kept');
  const user = await open(t, '/ui/');
  for (const [index, address] of [compare('kept'), '/ui/r/kept/pull?id=1'].entries()) {
    await user.page.goto(address);
    assert.equal(new URL(user.page.url()).searchParams.get('head'), head('kept/work'));
    await server.put('kept/work', { [`unseen-${index}`]: '1' }, 'More');
    await user.page.reload();
    await user.sees('has newer commits');
    assert.ok(!(await text(user)).includes(`unseen-${index}`));
    await user.follow('Review the newest commit');
    await user.sees(`unseen-${index}`);
  }
});

/** Each branch changes one row of its own, and both change the last two. */
async function label(name) {
  const file = (...labels) => ({ 'data/labels.csv': `id,label\n${labels.map((text, index) => `${index + 1},${text}\n`).join('')}` });
  await branch(name, { ...file('a', 'b', 'c', 'd'), 'data/note.txt': 'base' }, { ...file('a', 'dog', '<b>fox', 'owl'), 'data/note.txt': 'work' });
  await server.put(`${name}/main`, { ...file('cat', 'b', 'wolf', 'hen'), 'data/note.txt': 'main' }, 'Main');
}

const radio = (user, group, name) => user.page.getByRole('group', { name: group }).getByRole('radio', { name });

test('the rows of a pull request are combined by a typed key, and each conflict is decided, without scripts', async (t) => {
  await label('labelled');
  propose('labelled');
  const user = await Session.open(t, server, server.admin, { javaScriptEnabled: false });
  await user.page.goto('/ui/r/labelled/pull?id=1');
  await user.press('Merge into main');
  await user.fill({ 'Key columns': 'number' });
  await user.press('Show the conflicts of rows');
  await user.sees("no key column 'number'");
  await user.fill({ 'Key columns': 'id' });
  await user.press('Show the conflicts of rows');
  await radio(user, 'id “3”, column “label”', 'Take work: <b>fox').check();
  await user.control('combobox', 'Version to keep for all other paths').selectOption('source');
  await user.press('See the result');
  assert.equal(await radio(user, 'id “3”', 'Take work').isChecked(), true);
  await radio(user, 'id “4”', 'Keep main: hen').check();
  await user.press('See the result');
  await user.sees('The changes of both sides are combined in data/labels.csv.');
  await user.press('Merge into main');
  assert.equal(String(await server.read('labelled/main', 'data/labels.csv')), 'id,label\n1,cat\n2,dog\n3,<b>fox\n4,hen\n');
  assert.equal(String(await server.read('labelled/main', 'data/note.txt')), 'work');
});

test("rows are combined by the repository's key, and a decision does not outlive its values", async (t) => {
  await label('keyed');
  server.run('repo options keyed --key', '**/*.csv=id');
  const user = await open(t, compare('keyed'));
  await user.press('Merge into main');
  await user.page.getByLabel("Use the repository's key: id").check();
  await user.press('Show the conflicts of rows');
  await user.inspect('conflicts-of-rows');
  for (const row of ['id “3”', 'id “4”']) await radio(user, row, 'Take work').check();
  await server.put('keyed/main', { 'data/labels.csv': 'id,label\n1,cat\n2,b\n3,wolf\n4,duck\n' }, 'Again');
  await user.press('See the result');
  assert.equal(await radio(user, 'id “3”', 'Take work').isChecked(), true);
  assert.equal(await radio(user, 'id “4”', 'Leave open').isChecked(), true);
  await user.sees('Keep main: duck');
});

test('a side for all conflicts spares a file whose rows the repository combines by default', async (t) => {
  await branch('spared', { 'a.csv': 'id,n\n1,a\n2,b\n', 'b.txt': 'base' }, { 'a.csv': 'id,n\n1,work\n2,b\n', 'b.txt': 'work' });
  await server.put('spared/main', { 'a.csv': 'id,n\n1,a\n2,main\n', 'b.txt': 'main' }, 'Main');
  server.run('repo options spared --tables combine --key a.csv=id');
  const user = await open(t, compare('spared'));
  await user.press('Merge into main');
  await user.control('combobox', 'Version to keep for all other paths').selectOption('source');
  await user.press('See the result');
  await user.press('Merge into main');
  assert.equal(String(await server.read('spared/main', 'a.csv')), 'id,n\n1,work\n2,main\n');
});
