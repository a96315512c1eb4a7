// What the audit log, legal holds, GC and the activity say is what has happened.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

const PEOPLE = 'hr/people.csv';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

async function createRepository(name) {
  server.run(`repo create ${name}`);
  await server.put(`${name}/main`, { [PEOPLE]: 'ann\n'.repeat(5000) }, 'Add people');
}

/** Runs a command that must end with an exit code, and returns what it has printed. */
function runFailing(line, status) {
  try {
    server.run(line);
  } catch (error) {
    assert.equal(error.status, status, error.stderr);
    return error.stdout + error.stderr;
  }
  return assert.fail(`'${line}' has succeeded`);
}

const column = (user, number) => user.page.locator(`tbody td:nth-child(${number})`).allInnerTexts();

async function filter(user, address, fields) {
  await user.page.goto(address);
  await user.fill(fields);
  await user.press('Filter');
  return column(user, 3);
}

test('the audit log shows operations, hides reads unless asked, and is filtered by all that it shows', async (t) => {
  const log = '/ui/r/logged/audit';
  await createRepository('logged');
  server.run('erase hold add logged hr/ --reason Case');
  server.run('erase hold release logged hr/');
  server.run(`erase logged ${PEOPLE} --reason Request --yes`);
  const { id } = JSON.parse(server.run('erase list logged -o json'));
  const admin = await Session.open(t, server, server.admin);
  // More reads than a page has rows.
  for (let view = 0; view < 51; view++) await admin.context.request.get('/ui/r/logged/erasures');

  await admin.page.goto(log);
  const operations = await column(admin, 3);
  assert.deepEqual(
    operations.filter((name) => name.startsWith('erasure.')).sort(),
    ['erasure.add_legal_hold', 'erasure.erase', 'erasure.release_legal_hold', 'erasure.start_erasure'],
  );
  assert.equal(operations.at(-1), 'repository.create_repository');
  assert.doesNotMatch(await admin.page.locator('table').innerText(), /braid:|fs:/);
  assert.match(await admin.page.locator('tr', { hasText: 'erasure.erase' }).innerText(), new RegExp(`${PEOPLE}[^]*${id}`));
  await admin.inspect('audit-operations');

  await admin.page.getByLabel('Include reads').check();
  await admin.press('Filter');
  assert.deepEqual(await column(admin, 3), Array(50).fill('erasure.list_erasures'));
  await admin.follow('Next page');
  await admin.sees('erasure.list_erasures', 'erasure.erase');
  assert.match(server.run('audit --repo logged'), /list_erasures/);
  assert.doesNotMatch(server.run('audit --repo logged --no-reads'), /list_erasures/);

  assert.deepEqual(await filter(admin, log, { Operation: 'erasure.release_legal_hold' }), ['erasure.release_legal_hold']);
  assert.deepEqual(await filter(admin, log, { 'Any text': id }), ['erasure.erase']);
  assert.deepEqual(await filter(admin, log, { Operation: 'EraseData', Path: PEOPLE }), ['erasure.erase']);
  assert.deepEqual(await filter(admin, log, { 'Branch or tag': 'main', Operation: 'CreateCommit', Result: 'ok' }), ['commit.commit']);
  for (const fields of [{ Result: 'read_only' }, { 'Branch or tag': 'dev' }, { 'From the day': '2999-01-01' }]) {
    assert.deepEqual(await filter(admin, log, fields), []);
  }
  assert.deepEqual([...new Set(await filter(admin, '/ui/audit', { Operation: 'login.log_in' }))], ['login.log_in']);
});

test('the audit log tells suspending from resuming, and names the user whose sign-in it refuses', async (t) => {
  const key = server.createUser('leaver');
  server.run('user suspend leaver');
  const leaver = await Session.open(t, server);
  await leaver.page.goto('/');
  await leaver.fill({ 'Access key ID': key.id, 'Secret access key': key.secret });
  assert.match(await leaver.refused('Sign in'), /suspended/);
  server.run('user resume leaver');
  const admin = await Session.open(t, server, server.admin);
  assert.deepEqual(await filter(admin, '/ui/audit', { Operation: 'SuspendUser' }), ['auth.resume_user', 'auth.suspend_user']);
  assert.deepEqual(await filter(admin, '/ui/audit', { User: 'leaver', Result: 'unauthenticated' }), ['auth.authenticate']);
  await admin.inspect('audit-refusal');
});

test('a hold that matches nothing asks with the likely path, and warns once it is set', async (t) => {
  await createRepository('mistyped');
  const admin = await Session.open(t, server, server.admin);
  for (const [typed, meant] of [['HR/', 'hr/'], ['main/hr/', 'hr/'], ['hr/peple.csv', PEOPLE]]) {
    await admin.page.goto('/ui/r/mistyped/erasures');
    await admin.fill({ Path: typed, Reason: 'Case' });
    await admin.press('Add hold');
    await admin.sees(`did you mean '${meant}'?`);
  }
  assert.equal(server.run('erase hold list mistyped'), '');
  await admin.inspect('hold-question');
  await admin.press('Hold anyway');
  await admin.sees('its hold may protect nothing');
  assert.match(runFailing('erase hold add mistyped HR/ --reason Case', 2), /did you mean 'hr\/'/);
});

test('under a hold, GC and erasures say so before any confirmation', async (t) => {
  await createRepository('held');
  server.run('erase approval held on');
  runFailing(`erase held ${PEOPLE} --reason Request --yes`, 3);
  const { id } = JSON.parse(server.run('erase list held -o json'));
  server.run('erase hold add held hr/ --reason Lawsuit');
  const user = await Session.open(t, server, server.createUser('approver', 'admin --repo held'));

  await user.page.goto('/ui/r/held/collection?plan=1');
  await user.sees('has a legal hold');
  assert.doesNotMatch(await user.page.locator('main').innerText(), /GC would free|Start a GC run/);
  await user.inspect('collection-held');
  await user.follow('See the legal holds');
  await user.sees('Lawsuit');
  assert.match(server.run('gc plan held'), /^the repository has a legal hold[^\n]*\n$/);
  assert.match(runFailing('gc run held --quarantine 0', 1), /legal hold/);

  await user.follow('Request');
  await user.sees(/cannot be approved.*Lawsuit/);
  assert.equal(await user.control('button', 'Approve and erase').count(), 0);
  await user.inspect('erasure-held');
  assert.match(runFailing(`erase approve held ${id}`, 1), /legal hold/);

  await user.page.goto(`/ui/r/held/erase?path=${PEOPLE}`);
  await user.fill({ Reason: 'Another request' });
  assert.match(await user.refused('See the plan'), /legal hold.*See the legal holds/);
});

test('the plan of GC does not count erased data', async (t) => {
  await createRepository('freed');
  await server.put('freed/main', { 'logs/old.txt': 'log\n'.repeat(5000) }, 'Add a log');
  server.run('branch create braid://freed/old main');
  for (const path of [PEOPLE, 'logs/old.txt']) server.run(`rm braid://freed/main/${path}`);
  server.run('commit braid://freed/main -m Remove');
  const admin = await Session.open(t, server, server.admin);
  const planFor = async (row) => {
    await admin.page.goto('/ui/r/freed/collection?plan=1');
    return admin.page.locator('tr', { hasText: row }).allInnerTexts();
  };
  assert.match((await planFor('old'))[0], /2 objects/);
  server.run(`erase freed ${PEOPLE} --reason Request --yes`);
  assert.match((await planFor('old'))[0], /1 object\b/);

  server.run('branch delete braid://freed/old --yes');
  server.run('gc rules freed --days 0');
  await admin.page.goto('/ui/r/freed/collection?plan=1');
  await admin.sees(/ in 1 object, which GC keeps until /);
  await admin.inspect('collection-plan');
});

test('a maintainer sees what takes the space, and tries a rule without setting it', async (t) => {
  await createRepository('sized');
  await server.put('sized/main', { [PEOPLE]: 'bo\n'.repeat(1024) }, 'Replace people');
  const user = await Session.open(t, server, server.createUser('sizer', 'maintainer --repo sized'));
  await user.page.goto('/ui/r/sized/settings');
  await user.follow('See what takes the space');
  assert.equal(await user.page.locator('table').count(), 0);
  await user.follow('Measure');
  await user.sees('history is kept for ever');
  assert.deepEqual((await column(user, 3)).slice(0, 4), ['3.0 KiB', '19.5 KiB', '0 B', '0 B']);
  await user.inspect('space');

  await user.follow('Try rules or run GC');
  await user.fill({ Days: '0' });
  await user.press('Try these rules');
  await user.sees('only tried', /19\.5 KiB in 1 object, which GC keeps until /);
  await user.inspect('collection-tried');
  assert.match(server.run('gc rules sized'), /^no rules/);

  const reader = await Session.open(t, server, server.createUser('onlooker', 'reader --repo sized'));
  await reader.page.goto('/ui/r/sized/space');
  await reader.sees('Only a maintainer');
  assert.equal(await reader.control('link', 'Measure').count(), 0);
});

test('an erasure that was to wait for an approval does not start without one', async (t) => {
  await createRepository('waived');
  server.run('erase approval waived on');
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/waived/erase');
  await admin.fill({ Paths: PEOPLE, Reason: 'Request' });
  await admin.press('See the plan');
  assert.doesNotMatch(admin.page.url(), /people|Request/);
  server.run('erase approval waived off');
  const second = await Session.open(t, server, server.createUser('waiver', 'admin --repo waived'));
  await second.page.goto('/ui/r/waived/erasures');
  await second.press('End the rule');
  await admin.fill({ Type: 'waived' });
  assert.match(await admin.refused('Request erasure'), /no longer waits for an approval/);
  assert.ok(await server.read('waived/main', PEOPLE));
});

test('an erasure that has left content says so on a phone', async (t) => {
  await createRepository('partly');
  await server.put('partly/main', { 'twin.csv': 'ann\n'.repeat(5000) }, 'Add a twin');
  runFailing(`erase partly ${PEOPLE} --reason Request --yes`, 3);
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/partly/erasures');
  await admin.inspect('erasures-incomplete');
  await admin.page.setViewportSize({ width: 390, height: 800 });
  for (const next of ['Request', null]) {
    const badge = admin.page.locator('.badge').first();
    const { x, width } = await badge.boundingBox();
    assert.deepEqual([await badge.innerText(), x + width <= 390], ['content remains', true]);
    if (next) await admin.follow(next);
  }
  await admin.inspect('erasure-incomplete');
});

test('the activity is live only while the server answers', async (t) => {
  await createRepository('watched');
  const admin = await Session.open(t, server, server.admin);
  const live = admin.page.getByText('Live', { exact: true });
  const offline = admin.page.getByText('The server does not answer');
  await admin.page.goto('/ui/r/watched/activity');
  assert.deepEqual([await live.isVisible(), await offline.isVisible()], [true, false]);
  await admin.page.route('**/activity?*', (route) => route.abort());
  await offline.waitFor();
  assert.equal(await live.isVisible(), false);
  await admin.inspect('activity-offline');
  await admin.page.unrouteAll();
  await live.waitFor();
  assert.equal(await offline.isVisible(), false);
});
