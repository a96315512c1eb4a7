// Erasing data: the plan, legal holds, the approval and the receipt.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

const PATH = 'people/ann.txt';
const OBJECT = `/ui/r/lake/object?path=${PATH}`;
const REASON = 'Request "17" <b>';
const content = (word) => word.repeat(4000);

async function releaseHold(user, name) {
  await user.press(`Release ${name}`);
  await user.press('Release hold');
}

test('data is erased only by a confirmed and approved plan, and leaves a receipt', async (t) => {
  const server = await start('up');
  t.after(() => server.stop());
  server.run('repo create lake');
  await server.put('lake/main', { [PATH]: content('first '), 'other.txt': content('other ') }, 'Add people');
  server.run('tag create braid://lake/v1 main');
  server.run(`cp braid://lake/main/${PATH} braid://lake/main/exports/ann.txt`);
  const admin = await Session.open(t, server, server.admin);
  const second = await Session.open(t, server, server.createUser('second', 'admin --repo lake'));
  const writer = await Session.open(t, server, server.createUser('writer', 'writer --repo lake'));

  // A hold refuses the plan, and the form keeps what was typed.
  for (const name of ['lake', 'Settings', 'Erasures']) await second.follow(name);
  await second.press('Require approval');
  await second.sees('two users');
  await second.press('Require approval');
  await second.fill({ Path: '/', Reason: 'Lawsuit' });
  await second.press('Add hold');
  await admin.page.goto(OBJECT);
  await admin.follow('Erase…');
  await admin.fill({ Reason: REASON });
  await admin.press('See the plan');
  await admin.sees(/legal hold/);
  await admin.inspect('erase');
  await releaseHold(second, 'the whole repository');
  await second.fill({ Path: 'contracts/', Reason: 'Lawsuit' });
  await second.press('Add hold');
  await second.sees('Nothing was found at contracts/');
  await second.press('Hold anyway');
  await admin.press('See the plan');
  await admin.sees(REASON, 'exports/ann.txt', 'v1', 'What will remain');

  // The confirmation needs the name, and is only for the plan that was shown.
  await admin.fill({ Type: 'pond' });
  assert.match(await admin.refused('Request erasure'), /Nothing was erased/);
  await server.put('lake/main', { [PATH]: content('second '), 'twin.txt': content('first ') }, 'Update Ann');
  await admin.fill({ Type: 'lake' });
  await admin.press('Request erasure');
  await admin.sees('make a new plan');
  await admin.press('See the plan');
  await admin.sees('Some of the content will remain');
  await admin.inspect('erasure-plan');
  await admin.fill({ Type: 'lake' });
  const fields = await admin.page.locator('main form').evaluate((form) => Object.fromEntries(new FormData(form)));
  const confirm = (user) => user.context.request.post('/ui/r/lake/erase', { form: { ...fields, do: 'start' } });
  await admin.press('Request erasure');
  const address = admin.page.url();
  assert.equal((await confirm(admin)).url(), address);
  assert.equal(await admin.control('button', 'Approve and erase').count(), 0);

  await second.page.goto(address);
  await second.fill({ Type: 'pond' });
  assert.match(await second.refused('Approve and erase'), /Nothing was erased/);
  assert.ok(await server.read('lake/v1', PATH));
  await second.fill({ Type: 'lake' });
  await second.press('Approve and erase');
  await second.sees('Download receipt', 'Some of the content remains');
  await second.inspect('erasure');
  assert.equal(await server.read('lake/v1', PATH), null);

  const file = join(server.folder, 'receipt.json');
  writeFileSync(file, await second.download(() => second.control('link', 'Download receipt').click()));
  // The signature is valid, and the independent upload remains.
  assert.throws(() => server.run('erase verify', file), { status: 3 });
  await second.press('Verify');
  await second.sees('No fault was found');
  await second.inspect('erasure-verdict');

  // Without the permission, nothing is offered or accepted.
  await writer.page.goto('/ui/r/lake/object?path=other.txt');
  await writer.sees('Download');
  assert.equal(await writer.control('link', 'Erase…').count(), 0);
  assert.equal((await confirm(writer)).status(), 403);
  assert.equal((await writer.page.goto(address.replace('erasure?', 'receipt?'))).status(), 403);

  // A cancelled erasure keeps its data.
  for (const name of ['Erasures', 'Erase data…']) await admin.follow(name);
  await admin.fill({ Prefixes: 'oth', Reason: 'A mistake' });
  await admin.press('See the plan');
  await admin.fill({ Type: 'lake' });
  await admin.press('Request erasure');
  await admin.press('Cancel erasure');
  await admin.sees('without a receipt');
  await admin.press('Cancel erasure');
  await admin.sees('Nothing was erased');
  assert.equal(String(await server.read('lake/main', 'other.txt')), content('other '));

  // It takes two users to end the rule.
  await admin.follow('Erasures');
  assert.deepEqual(await admin.page.locator('tbody a').allTextContents(), ['A mistake', REASON]);
  for (const name of ['Ask to end the rule', 'Keep the rule', 'Ask to end the rule']) await admin.press(name);
  assert.equal(await admin.control('button', 'End the rule').count(), 0);
  await second.follow('Erasures');
  await second.inspect('erasures');
  await second.press('End the rule');
  await second.sees('One user can erase data alone');
});
