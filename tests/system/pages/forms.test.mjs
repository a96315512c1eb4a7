// Every POST route of the router ends in a redirect, and every form that can destroy something is refused once its page is out of date.
//
// The files forms-*.mjs have a scenario for each button, which runs without scripts:
//
//   route      `NAME` or `r/NAME`, as in the router
//   prepare    sets up what the form acts on, under the fresh name `id`
//   open       goes to the form, fills it in, and returns the name of the last button
//   interfere  changes what the page has shown, as another client
//   isIntact   returns whether the button has done nothing
//   stateless  instead of these two: why the form can destroy nothing
//   servers    the arguments of `start`, if `up` does not do
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

const WITHOUT_REDIRECT = {
  'r/archive': 'It changes nothing, and answers with a download, which leaves the browser on its page.',
  'r/upload': 'Only the script of the upload sends it, and reads its answers.',
};

const router = readFileSync(join(process.env.WITH_SERVERS, '../../../services/pages/src/routes.rs'), 'utf8');
const routes = [...router.matchAll(/(\w+) POST "(.*?)"/g)].map(([, scope, name]) => (scope === 'Repository' ? `r/${name}` : name));
const files = readdirSync(import.meta.dirname).filter((name) => name.startsWith('forms-'));
const scenarios = (await Promise.all(files.map((name) => import(`./${name}`)))).flatMap((module) => module.default);

let shared;
before(async () => (shared = await start('up')));
after(() => shared.stop());

test('every POST route has a scenario, or a reason why it does not redirect', () => {
  const covered = new Set([...scenarios.map(({ route }) => route), ...Object.keys(WITHOUT_REDIRECT)]);
  assert.deepEqual([...covered].sort(), routes.toSorted());
});

test('every form is tried after another client has changed its state, or says why it has none', () => {
  const untried = scenarios.filter(({ interfere, isIntact, stateless }) => Boolean(interfere && isIntact) === Boolean(stateless));
  assert.deepEqual(untried.map(({ route, name }) => `${route}: ${name}`), []);
});

/** Presses a button that must send a form to the route and get a redirect. Returns the refusals on the page that it leads to. */
async function send(user, route, button) {
  const answered = user.page.waitForResponse((response) => response.request().method() === 'POST');
  await user.press(button);
  const answer = await answered;
  assert.equal(new URL(answer.url()).pathname.replace(/^\/ui\/r\/[^/]+/, '/ui/r'), `/ui/${route}`);
  assert.equal(answer.status(), 303);
  return user.page.getByRole('alert').allTextContents();
}

for (const [index, { route, name, servers, prepare, open, interfere, isIntact }] of scenarios.entries()) {
  test(`${route}: ${name}`, async (t) => {
    const server = servers ? await start(...servers) : shared;
    if (servers) t.after(() => server.stop());
    const user = await Session.open(t, server, server.admin, { javaScriptEnabled: false });
    const context = { server, user, id: `form-${index}` };
    await prepare?.(context);
    if (interfere) {
      const button = await open(context);
      await interfere(context);
      assert.notDeepEqual(await send(user, route, button), [], 'the stale form is not refused');
      assert.ok(await isIntact(context), 'the stale form has changed something');
    }
    assert.deepEqual(await send(user, route, await open(context)), []);

    const repeated = [];
    user.page.on('request', (request) => request.method() === 'POST' && repeated.push(request.url()));
    await user.page.reload();
    await user.page.goBack();
    assert.match(await user.page.title(), /Braid$/);
    assert.deepEqual(repeated, []);
  });
}
