// The addresses of lakeFS's web UI.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

test("each address of lakeFS's web UI opens the nearest page, but only for a browser", async (t) => {
  const server = await start('up');
  t.after(() => server.stop());
  for (const line of ['repo create lake', 'branch create braid://lake/dev --from main', 'group create team']) server.run(line);
  await server.put('lake/dev', { 'a b/c.txt': 'the content' }, 'Add a file');
  await server.put('lake/dev', { 'a b/staged.txt': '' });
  server.run('tag create braid://lake/v1 dev');
  server.run('pr create braid://lake/dev main --title Proposal');
  const [commit] = server.run('show braid://lake/dev').match(/[0-9a-f]{64}/);
  const statement = [{ effect: 'allow', action: ['fs:ReadObject'], resource: '*' }];
  writeFileSync(join(server.folder, 'policy.json'), JSON.stringify({ statement }));
  server.run('policy create reading', join(server.folder, 'policy.json'));
  const user = await Session.open(t, server);
  await user.page.goto('/repositories/lake/object?ref=dev&path=a+b%2Fc.txt');
  await user.signIn(server.admin);
  await user.sees('the content');

  const ofRepository = [
    ['', ''],
    ['/objects?ref=dev&path=a%20b%2F', '?ref=dev&path=a%20b/', 'c.txt'],
    ['/objects?ref=dev&showChanges=true', 'changes?ref=dev', 'staged.txt'],
    ['/objects?upload=true', 'upload', 'Drop files'],
    ['/objects?ref=dev&importDialog=true', 'import?ref=dev'],
    ['/changes', 'changes'],
    ['/commits?ref=dev', 'commits?ref=dev', 'Add a file'],
    [`/commits/${commit}?prefix=a+b%2F`, `commit?id=${commit}&path=a%20b/`, 'c.txt'],
    ['/branches?prefix=de', 'branches?q=de', 'dev'],
    [`/branches/dev/revert?commits=${commit}`, `commit?id=${commit}&branch=dev`, 'Add a file'],
    ['/tags?prefix=v', 'tags?q=v', 'v1'],
    ['/compare?ref=main&compare=dev', 'compare?base=main&ref=dev', 'c.txt'],
    ['/pulls', 'pulls', 'Proposal'],
    ['/pulls/create?compare=dev', 'compare?ref=dev', 'c.txt'],
    ['/pulls/1', 'pull?id=1', 'Proposal'],
    ['/actions?branch=dev', 'checks'],
    ['/settings/retention', 'settings', 'Retention'],
  ];
  for (const [theirs, ours, ...texts] of [
    ...ofRepository.map(([theirs, ours, ...texts]) => [`/repositories/lake${theirs}`, `r/lake/${ours}`, ...texts]),
    ['/repositories?search=la', '?q=la', 'lake'],
    ['/auth/login?next=%2Frepositories%2Flake%2Ftags', 'r/lake/tags'],
    ['/auth/credentials', 'user?name=admin', server.admin.id],
    ['/auth/users?prefix=ad', 'users?q=ad', 'admin'],
    ['/auth/users/admin/policies/effective', 'user?name=admin'],
    ['/auth/groups', 'groups', 'team'],
    ['/auth/groups/team/members', 'group?name=team'],
    ['/auth/policies', 'policies'],
    ['/auth/policies/reading', 'policy?name=reading'],
    ['/setup', ''],
  ]) {
    assert.equal((await user.page.goto(theirs)).status(), 200, theirs);
    // A page can add the commit that it shows to its address.
    assert.ok(user.page.url().startsWith(`${server.url}/ui/${ours}`), `${theirs} leads to ${user.page.url()}`);
    await user.sees(...texts);
  }

  // Repositories of these names stay buckets.
  for (const name of ['repositories', 'auth']) {
    server.run(`repo create ${name}`);
    const signed = { accept: 'text/html', authorization: `AWS4-HMAC-SHA256 Credential=${server.admin.id}/20260101/us-east-1/s3/aws4_request` };
    for (const headers of [{}, signed]) {
      const answer = await fetch(`${server.url}/${name}/main/objects`, { headers, redirect: 'manual' });
      assert.match(await answer.text(), /<Error>/, name);
    }
  }
});
