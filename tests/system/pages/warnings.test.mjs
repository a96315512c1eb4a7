// Pages that take the last commit of a branch say that it has uncommitted changes.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

const leftOutBy = (result) => `branch 'side' has uncommitted changes to 'late.txt', which the ${result} leaves out.`;

async function open(t, name, options) {
  server.run(`repo create ${name}`);
  server.run(`branch create braid://${name}/side`);
  await server.put(`${name}/side`, { 'a.txt': 'x' }, 'Add a');
  const user = await Session.open(t, server, server.admin, options);
  await user.page.goto(`/ui/r/${name}/compare?ref=side`);
  assert.equal(await user.page.locator('.notice').count(), 0);
  await server.put(`${name}/side`, { 'late.txt': 'x' });
  return user;
}

for (const javaScriptEnabled of [true, false]) {
  test(`a tag, a branch, a comparison and a merge warn, ${javaScriptEnabled ? 'with' : 'without'} scripts`, async (t) => {
    const name = `refs-${javaScriptEnabled}`;
    const user = await open(t, name, { javaScriptEnabled });
    for (const [page, noun, result] of [['tags', 'tag', 'tag'], ['branches', 'branch', 'new branch']]) {
      await user.page.goto(`/ui/r/${name}/${page}?ref=side`);
      await user.page.locator('[name="name"]').fill(`my-${noun}`);
      await user.warned(`Create ${noun}`, leftOutBy(result));
    }
    await user.page.goto(`/ui/r/${name}/compare?ref=side`);
    await user.sees(leftOutBy('diff'));
    await user.press('Merge into main');
    await user.sees('Merged.', leftOutBy('merge'));
    await user.follow('Continue');
  });
}

test('a pull request warns when it is opened, shown and merged', async (t) => {
  const user = await open(t, 'pulls');
  await user.fill({ Title: 'Add a' });
  await user.warned('Open pull request', leftOutBy('pull request'));
  await user.sees(leftOutBy('diff'));
  await user.inspect('left-out');
  await user.follow('Review them');
  await user.sees('late.txt');
  await user.page.goBack();
  await user.warned('Merge into main', leftOutBy('merge'));
  assert.deepEqual(await server.paths('pulls/main'), ['a.txt']);
});
