// Users, keys, roles and settings: what a question names, and what a page must not hide or pretend.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

let server;
before(async () => {
  server = await start('up');
  server.run('repo create lake');
});
after(() => server.stop());

const policy = (effect, action) => JSON.stringify({ statement: [{ effect, action: [action], resource: '*' }] });
const named = (user) => user.page.locator('.paths li').allTextContents();
const keysOf = (name) => server.run(`user key list ${name}`).match(/[A-Z0-9]{20}/g) ?? [];

function file(text) {
  const path = join(server.folder, 'document');
  writeFileSync(path, text);
  return path;
}

test('reloading a new access key makes no other, and does not show its secret again', async (t) => {
  for (const javaScriptEnabled of [true, false]) {
    const name = `keyed-${javaScriptEnabled}`;
    server.run(`user create ${name} --role none`);
    const admin = await Session.open(t, server, server.admin, { javaScriptEnabled });
    await admin.page.goto(`/ui/user?name=${name}`);
    await admin.press('Create key');
    const [id, secret] = await admin.page.locator('pre').evaluateAll((blocks) => blocks.map((block) => block.lastChild.textContent));
    await admin.page.reload();
    await admin.sees('no longer kept', id);
    assert.ok(!(await admin.page.content()).includes(secret));
    assert.deepEqual(keysOf(name), [id]);
  }
});

test("blanks around a role's path are dropped when typed, and shown when stored", async (t) => {
  await server.put('lake/main', { 'images/a.txt': 'a' });
  const typed = await Session.open(t, server, server.createUser('typed'));
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/lake/access');
  await admin.fill({ Name: 'typed', Path: 'images/ ' });
  await admin.press('Grant');
  assert.equal((await typed.context.request.get('/ui/r/lake/object?ref=main&path=images/a.txt')).status(), 200);
  assert.equal(await admin.page.locator('.space').count(), 0);

  server.run('user create stored --role none');
  server.run('grant reader --user stored --repo lake --path', 'images/ ');
  await admin.page.reload();
  const row = admin.page.locator('.item', { hasText: '(with blanks)' });
  assert.equal(await row.locator('.space').textContent(), ' ');
  await admin.inspect('grant-with-blank');
  await admin.leave(() => row.getByRole('button').click());
  assert.doesNotMatch(server.run('user show stored'), /images/);
});

test('joining a group takes no access away', async (t) => {
  const member = await Session.open(t, server, server.createUser('joiner', 'admin'));
  await member.page.goto('/ui/group?name=Viewers');
  await member.fill({ User: 'joiner' });
  await member.press('Add member');
  await member.follow('joiner');
  await member.sees('admin of the installation');
});

test('whatever ends your own administration is asked about first', async (t) => {
  const ways = {
    role: { setup: ['grant admin --user NAME'], page: 'user?name=NAME', button: 'Revoke' },
    leaving: { setup: ['group create NAME', 'grant admin --group NAME', 'group add NAME NAME'], page: 'group?name=NAME', button: 'Remove' },
    dissolving: { setup: ['group create NAME', 'grant admin --group NAME', 'group add NAME NAME'], page: 'group?name=NAME', button: 'Delete group', answer: 'Delete group' },
    joining: { setup: ['grant admin --user NAME', 'group create NAME', 'policy attach denial --group NAME'], page: 'group?name=NAME', fields: { User: 'joining' }, button: 'Add member' },
    detaching: { setup: ['policy attach everything --user NAME'], page: 'user?name=NAME', button: 'Detach' },
    editing: { setup: ['policy attach everything --user NAME'], page: 'policy?name=everything', fields: { Statements: policy('allow', 'fs:*') }, button: 'Save policy' },
    owner: { setup: ['grant admin --user NAME --repo lake'], page: 'r/lake/access', row: 'owner', button: 'Revoke', lost: 'lake' },
  };
  server.run('policy create denial', file(policy('deny', 'auth:*')));
  server.run('policy create everything', file(policy('allow', '*')));
  for (const [name, { setup, page, fields = {}, row, button, answer = 'Give up my rights', lost = 'the installation' }] of Object.entries(ways)) {
    const key = server.createUser(name);
    for (const line of setup) server.run(line.replaceAll('NAME', name));
    const user = await Session.open(t, server, key, { javaScriptEnabled: name !== 'leaving' });
    const administers = async () => (await user.context.request.get('/ui/r/lake/access')).ok();
    await user.page.goto(`/ui/${page.replace('NAME', name)}`);
    await user.fill(fields);
    await user.leave(() => (row ? user.page.locator('.item', { hasText: row }).getByRole('button') : user.control('button', button)).click());
    await user.sees(`You yourself will no longer administer ${lost}`);
    assert.ok(await administers(), name);
    if (name === 'role') await user.inspect('own-administration');
    await user.press(answer);
    assert.deepEqual([name, new URL(user.page.url()).pathname, await administers()], [name, '/ui/', false]);
  }
});

test('the last administrator is refused without a question', async (t) => {
  const alone = await start('up');
  t.after(() => alone.stop());
  const admin = await Session.open(t, alone, alone.admin);
  await admin.page.goto('/ui/user?name=admin');
  assert.match(await admin.refused('Revoke'), /last administrator/);
});

test('a deletion names the keys, members, holders or changes that go', async (t) => {
  const { id } = server.createUser('leaver', 'reader --repo lake');
  server.run('policy create held', file(policy('allow', 'fs:ListTags')));
  for (const line of ['group create team', 'group add team leaver', 'policy attach held --group team', 'policy attach held --user leaver']) server.run(line);
  const admin = await Session.open(t, server, server.admin);
  for (const [page, button, names, words] of [
    ['user?name=leaver', 'Delete user', [id], '1 access key, all sessions and tokens, 1 role, 1 policy attachment and 1 group membership'],
    ['group?name=team', 'Delete group', ['leaver'], 'It has 1 member'],
    ['policy?name=held', 'Delete policy', ['group team', 'user leaver'], 'attached to 1 group and 1 user'],
  ]) {
    await admin.page.goto(`/ui/${page}`);
    await admin.press(button);
    await admin.sees(words);
    assert.deepEqual(await named(admin), names);
    await admin.inspect(button.toLowerCase().replace(' ', '-'));
  }

  for (const line of ['repo create full', 'branch create braid://full/dev', 'tag create braid://full/v1 main']) server.run(line);
  await server.put('full/dev', { a: 'a', b: 'b' });
  await admin.page.goto('/ui/r/full/delete-repository');
  await admin.sees('2 branches and 1 tag');
  assert.deepEqual(await named(admin), ['dev: 2 uncommitted changes']);
  server.run('erase hold add full a --yes --reason Case');
  await admin.page.reload();
  await admin.sees('It has a legal hold');
  await admin.inspect('delete-full-repository');
});

test('a secret is overwritten only with a tick', async (t) => {
  server.run('repo create vault');
  server.run('secret set vault KEY --file', file('old'));
  const admin = await Session.open(t, server, server.createUser('warden', 'maintainer --repo vault'));
  await admin.page.goto('/ui/r/vault/settings');
  await admin.fill({ 'Secret’s name': 'KEY', Value: 'hunter2' });
  assert.match(await admin.refused('Save secret'), /KEY exists \(set by admin/);
  assert.doesNotMatch(server.run('secret list vault'), /warden/);
  await admin.inspect('secret-exists');
  await admin.page.getByLabel('Replace an existing value').check();
  await admin.press('Save secret');
  await admin.sees('set by warden');
  assert.ok(!(await admin.page.evaluate('JSON.stringify({ ...sessionStorage, ...localStorage })')).includes('hunter2'));
});

test('a stale form says in words what has changed, and offers to load the page again', async (t) => {
  server.run('repo create stale');
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/stale/settings');
  server.run('repo protect stale main');
  const words = await admin.refused('Save protection');
  assert.match(words, /Someone has changed the protected branches since this page was loaded/);
  assert.doesNotMatch(words, /revision/);
  await admin.follow('Load the page again');
  assert.equal(await admin.page.getByLabel('Branch names').inputValue(), 'main');
});

test('a read-only repository takes no secret until changes are allowed', async (t) => {
  server.run('repo create archive');
  server.run('secret set archive KEY --file', file('old'));
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/archive/settings');
  await admin.fill({ 'Secret’s name': 'OTHER', Value: 'new' });
  server.run('repo read-only archive');
  assert.match(await admin.refused('Save secret'), /read-only/);
  assert.throws(() => server.run('secret set archive OTHER --file', file('new')), /read-only/);
  await admin.follow('Open the settings');
  assert.equal(await admin.page.locator('#secrets button').count(), 0);
  await admin.inspect('read-only-settings');
  await admin.press('Allow changes');
  await admin.fill({ 'Secret’s name': 'OTHER', Value: 'new' });
  await admin.press('Save secret');
  assert.match(server.run('secret list archive'), /OTHER/);
});

test('no example looks like a saved value', async (t) => {
  const admin = await Session.open(t, server, server.admin);
  for (const [page, words] of [['r/lake/settings', 'None are set. For example'], ['new-policy', 'This example']]) {
    await admin.page.goto(`/ui/${page}`);
    await admin.sees(words);
    assert.equal(await admin.page.locator('main [placeholder]').count(), 0);
    await admin.inspect(`empty-${page.split('/').at(-1)}`);
  }
});

test('no user gets the name under which GC acts', async (t) => {
  const admin = await Session.open(t, server, server.admin);
  await admin.follow('Users');
  await admin.fill({ Name: '(gc)' });
  assert.match(await admin.refused('Create user'), /Braid itself acts under that name/);
});

test('a retention of 0 days asks first', async (t) => {
  server.run('repo create no-days');
  const user = await Session.open(t, server, server.admin);
  await user.page.goto('/ui/r/no-days/settings');
  await user.fill({ Days: '30', 'Branches with days': 'main 0' });
  await user.press('Save retention');
  await user.sees('Keep no history?', /^main$/);
  await user.follow('Cancel');
  assert.equal(await user.page.locator('[name=days]').getAttribute('value'), '');
  await user.press('Save retention');
  await user.press('Keep no history');
  assert.equal(await user.page.locator('[name=days]').getAttribute('value'), '30');
});
