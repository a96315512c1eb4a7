// Permissions, policies and settings: what a page tells, and what a form refuses or asks before it takes anything away.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

const policy = (effect, action, resource = '*') => JSON.stringify({ statement: [{ effect, action: [action], resource }] });
const texts = async (user, selector) => (await user.page.locator(selector).allInnerTexts()).map((text) => text.replace(/\s+/g, ' ').trim());

function file(text) {
  const path = join(server.folder, 'document');
  writeFileSync(path, text);
  return path;
}

/** Sends only the first request of `braid repo delete --data`, as if the command were interrupted after it. */
async function deleteOnlyData(name) {
  const client = connect(server.endpoint);
  const authorization = `Basic ${btoa(`${server.admin.id}:${server.admin.secret}`)}`;
  const headers = { ':method': 'POST', ':path': '/braid.v1.RepositoryService/DeleteRepositoryData', 'content-type': 'application/grpc' };
  const call = client.request({ ...headers, authorization, te: 'trailers' });
  call.end(Buffer.from([0, 0, 0, 0, name.length + 2, 0x0a, name.length, ...Buffer.from(name)])).resume();
  const [trailers] = await once(call, 'trailers', { signal: AbortSignal.timeout(60_000) }).finally(() => client.close());
  assert.equal(trailers['grpc-status'], '0');
}

test("a user's page tells where each permission comes from", async (t) => {
  server.run('repo create ledger');
  server.createUser('member', 'reader --repo ledger');
  server.run('policy create no-salaries', file(policy('deny', 'fs:*', 'arn:lakefs:fs:::repository/ledger/object/salaries/*')));
  for (const line of [
    'group create finance',
    'group add finance member',
    'grant reader --group finance --repo ledger',
    'grant writer --group finance --repo ledger --path payroll/',
    'policy attach no-salaries --group finance',
    'user create newcomer',
  ]) server.run(line);
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/user?name=member');
  assert.deepEqual(await texts(admin, '#effective .item'), [
    'reader on ledger given directly and through the group finance',
    'writer on ledger, path payroll/ through the group finance',
    'policy no-salaries denies through the group finance',
  ]);
  server.run('user suspend member');
  await admin.page.reload();
  await admin.sees('None while the user is suspended');
  await admin.inspect('effective');
  await admin.page.goto('/ui/user?name=newcomer');
  await admin.sees('None. Give the user a role');

  const key = server.createUser('auditor');
  server.run('policy create read-users', file(policy('allow', 'auth:ReadUser')));
  server.run('policy attach read-users --user auditor');
  const auditor = await Session.open(t, server, key);
  await auditor.page.goto('/ui/user?name=member');
  assert.equal((await texts(auditor, '#effective .item'))[1], 'writer on ledger, path payroll/ through a group');
});

test('a blank field never means everything', async (t) => {
  server.run('repo create blank');
  server.run('user create slip --role none');
  const admin = await Session.open(t, server, server.admin);
  const grant = { do: 'grant', role: 'writer', repository: 'blank', ref: '*', path: '*' };
  for (const [address, form] of [
    ['/ui/access?user=slip', { ...grant, role: 'admin', repository: ' ' }],
    ['/ui/access?user=slip', { ...grant, ref: '' }],
    ['/ui/access?user=slip', { ...grant, path: ' ' }],
    ['/ui/r/blank/access', { ...grant, name: 'slip', path: '' }],
    ['/ui/user?name=slip', { do: 'create-key', days: '' }],
    ['/ui/r/blank/import?ref=main', { source: 's3://bucket/prefix/', folder: '' }],
  ]) {
    await admin.page.goto(address.replace('/ui/access?user=', '/ui/user?name='));
    const [state = ''] = await admin.page.locator('[name="state"]').evaluateAll((fields) => fields.map((field) => field.value));
    const answer = await admin.context.request.post(address, { form: { ...form, state } });
    assert.deepEqual([answer.status(), /A field is blank/.test(await answer.text())], [400, true], JSON.stringify(form));
  }
  await admin.page.goto('/ui/user?name=slip');
  await admin.press('Make administrator of the installation');
  await admin.sees('may read and delete all repositories');
  assert.doesNotMatch(server.run('user show slip'), /admin|writer/);
  await admin.press('Make administrator');
  assert.deepEqual(await texts(admin, '#effective .item'), ['admin of the installation given directly']);
});

test('a policy is written, attached, edited and deleted, and no text is lost', async (t) => {
  server.run('user create holder --role none');
  const admin = await Session.open(t, server, server.admin, { javaScriptEnabled: false });
  const typed = () => admin.page.getByLabel('Statements').inputValue();
  const stored = () => server.run('policy show mine');
  await admin.follow('Policies');
  await admin.follow('New policy');
  const wrong = policy('allow', '</textarea>');
  await admin.fill({ Name: 'mine', Statements: wrong });
  await admin.press('Create policy');
  await admin.sees('matches no action');
  assert.deepEqual([await admin.page.getByLabel('Name').inputValue(), await typed()], ['mine', wrong]);
  await admin.fill({ Statements: policy('allow', 'fs:ReadObject') });
  await admin.press('Create policy');

  await admin.fill({ Statements: wrong });
  await admin.press('Save policy');
  assert.equal(await typed(), wrong);
  server.run('policy update mine --yes', file(policy('allow', 'fs:ListObjects')));
  await admin.fill({ Statements: policy('allow', 'fs:WriteObject') });
  await admin.press('Save policy');
  await admin.sees('nothing was saved', 'The policy as it is now', 'fs:ListObjects');
  assert.match(stored(), /ListObjects/);
  await admin.press('Save policy');
  assert.match(stored(), /WriteObject/);

  const state = await admin.page.locator('[name="state"]').first().inputValue();
  const save = (action) => admin.context.request.post('/ui/policy?name=mine', { form: { do: 'save', state, document: policy('allow', action) } });
  const answers = await Promise.all(['fs:ReadTag', 'fs:ReadBranch', 'fs:ReadCommit', 'fs:ListTags'].map(save));
  assert.deepEqual(answers.map((answer) => answer.status()).sort(), [200, 412, 412, 412]);

  await admin.page.goto('/ui/user?name=holder');
  await admin.page.getByRole('combobox', { name: 'Policy' }).selectOption('mine');
  await admin.press('Attach');
  assert.deepEqual(await texts(admin, '#effective .item'), ['policy mine given directly']);
  await admin.press('Detach');
  assert.doesNotMatch(server.run('user show holder'), /mine/);
  await admin.page.goto('/ui/policy?name=mine');
  await admin.press('Delete policy');
  await admin.press('Delete policy');
  assert.throws(stored, /mine/);
  await admin.follow('FSReadAll');
  assert.equal(await admin.page.locator('main button').count(), 0);
});

test('the pages of policies fit, and the audit log shows a policy in words', async (t) => {
  server.run('policy create shown', file(policy('deny', 'fs:DeleteObject')));
  const admin = await Session.open(t, server, server.admin);
  await admin.follow('Policies');
  await admin.inspect('policies');
  await admin.follow('shown');
  await admin.inspect('policy');
  server.run('policy update shown --yes', file(policy('deny', 'fs:WriteObject')));
  await admin.press('Save policy');
  await admin.inspect('policy-changed');
  await admin.follow('Audit log');
  await admin.sees('action: fs:WriteObject; effect: deny; resource: *');
});

test('a form names the rules that it would drop, and asks', async (t) => {
  server.run('repo create rules');
  const check = (name) => `  - {name: ${name}, branches: [main], type: frozen}\n`;
  const stored = () => ['repo protection rules', 'check get rules', 'gc rules rules'].map((line) => server.run(line));
  server.run('branch create braid://rules/release-1');
  server.run('repo protect rules main');
  server.run('check set rules', file(`checks:\n${check('first')}${check('second')}`));
  server.run('gc rules rules --days 30 --branch main=90');
  const admin = await Session.open(t, server, server.admin);
  for (const [fields, button, dropped] of [
    [{ 'Branch names': 'release-*' }, 'Save protection', 'main'],
    [{ 'Checks in YAML': `checks:\n${check('second')}` }, 'Save checks', 'first on main'],
    [{ Days: '14', 'Branches with days': '' }, 'Save retention', 'main: 90 days'],
  ]) {
    const before = stored();
    await admin.page.goto('/ui/r/rules/settings');
    await admin.fill(fields);
    await admin.control('button', button).click();
    await admin.sees('Remove and save');
    assert.deepEqual([await texts(admin, '.paths li'), stored()], [[dropped], before]);
    await admin.inspect('dropped-rule');
    await admin.press('Remove and save');
    assert.notDeepEqual(stored(), before);
  }
  server.run('gc rules rules --days 21 --yes');
  assert.match(await admin.refused('Save retention'), /has changed the retention/);
  await admin.follow('Audit log');
  await admin.sees('default days', '- {name: second');
  assert.doesNotMatch(await admin.page.locator('main').innerText(), /\\n|\{"/);
  await admin.inspect('audit-settings');
});

test('a repository is deleted only by its name, and one that is being deleted is marked', async (t) => {
  for (const name of ['doomed', 'emptied']) server.run(`repo create ${name}`);
  const maintainer = await Session.open(t, server, server.createUser('keeper', 'maintainer --repo doomed'));
  await maintainer.page.goto('/ui/r/doomed/settings');
  assert.equal(await maintainer.control('link', 'Delete repository').count(), 0);
  const admin = await Session.open(t, server, server.admin);
  for (const name of ['doomed', 'Settings', 'Delete repository']) await admin.follow(name);
  await admin.sees('Its data stays');
  await admin.fill({ 'Type its name': 'emptied' });
  assert.match(await admin.refused('Delete repository'), /Nothing was deleted/);
  await admin.inspect('delete-repository');
  for (const line of ['repo delete doomed --yes', 'repo create doomed']) server.run(line);
  await admin.fill({ 'Type its name': 'doomed' });
  await admin.control('button', 'Delete repository').click();
  await admin.sees('has changed the repository doomed');
  await admin.page.reload();
  await admin.fill({ 'Type its name': 'doomed' });
  await deleteOnlyData('emptied');
  await admin.press('Delete repository');
  assert.doesNotMatch(server.run('repo list'), /doomed/);
  assert.deepEqual(await texts(admin, 'tr:has-text("emptied") .badge'), ['being deleted']);
  await admin.inspect('being-deleted');
});

test('a read-only repository is deleted only with a tick', async (t) => {
  for (const line of ['repo create archive', 'repo read-only archive']) server.run(line);
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/archive/delete-repository');
  await admin.fill({ 'Type its name': 'archive' });
  assert.match(await admin.refused('Delete repository'), /is read-only/);
  await admin.page.getByLabel('Delete it although it is read-only').check();
  await admin.press('Delete repository');
  assert.doesNotMatch(server.run('repo list'), /archive/);
});

test('a secret is set and deleted, and no page has its value', async (t) => {
  server.run('repo create vault');
  const maintainer = await Session.open(t, server, server.createUser('warden', 'maintainer --repo vault'));
  await maintainer.page.goto('/ui/r/vault/settings');
  await maintainer.fill({ 'Secret’s name': 'no good', Value: 'hunter2' });
  assert.doesNotMatch(await maintainer.refused('Save secret'), /hunter2/);
  await maintainer.fill({ 'Secret’s name': 'EXPORT_KEY' });
  await maintainer.press('Save secret');
  await maintainer.sees('EXPORT_KEY', 'set by warden');
  assert.doesNotMatch(await maintainer.page.content(), /hunter2/);
  await maintainer.inspect('secrets');
  const writer = await Session.open(t, server, server.createUser('scribe', 'writer --repo vault'));
  await writer.page.goto('/ui/r/vault/settings');
  await writer.sees('EXPORT_KEY');
  assert.equal(await writer.page.locator('#secrets button').count(), 0);
  await maintainer.press('Delete secret');
  await maintainer.press('Delete secret');
  assert.doesNotMatch(await maintainer.page.content(), /EXPORT_KEY/);
});

test('a commit warns of the changes that it leaves behind', async (t) => {
  server.run('repo create shared');
  await server.put('shared/main', { 'finance/a': '1', 'ml/planted': '1' });
  const key = server.createUser('fay', 'reader --repo shared', 'writer --repo shared --path finance/');
  const finance = await Session.open(t, server, key);
  await finance.page.goto('/ui/r/shared/changes');
  await finance.sees("at 'ml/planted' stay uncommitted");
  await finance.select('finance/', 'ml/');
  await finance.fill({ 'Commit message': 'Report' });
  assert.match(await finance.refused('Commit selected'), /lacks the permission fs:WriteObject/);
  await finance.control('checkbox', 'Select ml/').uncheck();
  await finance.warned('Commit selected', "at 'ml/planted' stay uncommitted");
  assert.deepEqual(await server.paths('shared/main@'), ['finance/a']);
});

test('history shows branches and tags at their commits, as far as the user may list them', async (t) => {
  server.run('repo create labels');
  await server.put('labels/main', { a: '1' }, 'First');
  server.run('tag create braid://labels/v1 main');
  for (const name of ['a-branch-with-quite-a-long-name', 'dev', 'secret']) server.run(`branch create braid://labels/${name}`);
  await server.put('labels/main', { a: '2' }, 'Second');
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/labels/commits');
  assert.deepEqual(await texts(admin, '.log li:nth-child(1) .badge'), ['branch main']);
  assert.deepEqual(await texts(admin, '.log li:nth-child(2) .badge'), ['tag v1', 'branch a-branch-with-quite-a-long-name', 'branch dev', '+1']);
  await admin.inspect('commits-labels');
  const limited = await Session.open(t, server, server.createUser('limited', 'reader --repo labels --ref main'));
  await limited.page.goto('/ui/r/labels/commits');
  assert.deepEqual(await texts(limited, '.log .badge'), ['branch main']);
});
