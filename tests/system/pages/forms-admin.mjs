// The forms for settings, users, groups, policies, jobs and workers; see forms.test.mjs.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const allowing = (action) => JSON.stringify({ statement: [{ effect: 'allow', action: [action], resource: '*' }] });
const frozen = (name) => `checks: [{name: ${name}, branches: [main], type: frozen}]`;

function file(server, text) {
  const path = join(server.folder, 'admin-document');
  writeFileSync(path, text);
  return path;
}

/** Returns a step that runs commands. In them, `ID` is the scenario's name, and what follows ` < ` is the content of a file. */
const run = (...lines) => ({ server, id }) => lines.map((line) => {
  const [words, content] = line.replaceAll('ID', id).split(' < ');
  return content ? server.run(words, file(server, content)) : server.run(words);
}).join('');
const prints = (line, pattern) => (context) => pattern.test(run(line)(context));
const lacks = (line, pattern) => (context) => !prints(line, pattern)(context);

/** Returns a step that goes to a page, fills in fields, and presses all buttons but the last. */
const open = (address, fields, ...buttons) => async ({ user, id }) => {
  await user.page.goto(`/ui/${address.replace('ID', id)}`);
  await user.fill(Object.fromEntries(Object.entries(fields).map(([label, text]) => [label, text.replace('ID', id)])));
  for (const button of buttons.slice(0, -1)) await user.press(button);
  return buttons.at(-1);
};

const [REPOSITORY, USER, GROUP] = ['repo create ID', 'user create ID --role none', 'group create ID'];
const [POLICY, OTHER_POLICY] = [`policy create ID < ${allowing('fs:ListTags')}`, `policy update ID --yes < ${allowing('fs:ReadTag')}`];
const NEW_REPOSITORY = ['repo delete ID --yes --force', REPOSITORY];
const NEW_USER = ['user delete ID --yes', USER];
const NEW_GROUP = ['group delete ID --yes', GROUP];
const SECRET = 'secret set ID KEY --file < value';
const ROLE = 'grant reader --user ID --repo *';
const [SETTINGS, USER_PAGE, GROUP_PAGE, POLICY_PAGE] = ['r/ID/settings', 'user?name=ID', 'group?name=ID', 'policy?name=ID'];
const ONLY_CREATES = 'It only creates, and a name that exists is refused.';

/** A worker joins after its server is ready. */
async function awaitWorker(context) {
  for (let tries = 0; !prints('admin workers', /active/)(context); tries++) {
    if (tries === 300) throw new Error('no worker has joined');
    await sleep(200);
  }
}

/** Gives the user a session, by signing in over REST. */
async function signIn({ server, id }) {
  const said = server.run(`user key create ${id}`);
  const body = JSON.stringify({ access_key_id: said.match(/KEY_ID=(\S+)/)[1], secret_access_key: said.match(/SECRET_ACCESS_KEY=(\S+)/)[1] });
  const answer = await fetch(`${server.url}/api/v1/auth/login`, { method: 'POST', body, headers: { 'content-type': 'application/json' } });
  return (await answer.json()).token;
}

/** Returns the steps of a form that ends sessions, and whose user is replaced by another with a session. */
function withSession() {
  let token;
  const begin = (...lines) => async (context) => {
    run(...lines)(context);
    token = await signIn(context);
  };
  const isIntact = async ({ server }) => (await fetch(`${server.url}/api/v1/user`, { headers: { authorization: `Bearer ${token}` } })).ok;
  return { prepare: begin(USER, ROLE), interfere: begin(...NEW_USER, ROLE), isIntact };
}

const receiver = createServer((_, response) => response.end()).listen(0, '127.0.0.1').unref();
await once(receiver, 'listening');
const host = `127.0.0.1:${receiver.address().port}`;

export default [
  {
    route: 'r/protection', name: 'Save protection',
    prepare: run(REPOSITORY, 'branch create braid://ID/dev', 'repo protect ID main'),
    open: open(SETTINGS, { 'Branch names': '' }, 'Save protection', 'Remove and save'),
    interfere: run('repo protect ID --add dev'),
    isIntact: prints('repo protection ID', /dev/),
  },
  {
    route: 'r/required-checks', name: 'Save checks',
    prepare: run(REPOSITORY, `check set ID < ${frozen('first')}`),
    open: open(SETTINGS, { 'Checks in YAML': frozen('mine') }, 'Save checks', 'Remove and save'),
    interfere: run(`check set ID --add < ${frozen('theirs')}`),
    isIntact: prints('check get ID', /theirs/),
  },
  {
    route: 'r/retention', name: 'Save retention',
    prepare: run(REPOSITORY),
    open: open(SETTINGS, { Days: '7' }, 'Save retention'),
    interfere: run('gc rules ID --days 365 --yes'),
    isIntact: prints('gc rules ID', /365/),
  },
  {
    route: 'r/secrets', name: 'Save secret',
    prepare: run(REPOSITORY, SECRET),
    async open(context) {
      const button = await open(SETTINGS, { 'Secret’s name': 'OTHER', Value: 'mine' }, 'Save secret')(context);
      await context.user.page.getByLabel('Replace an existing value').check();
      return button;
    },
    interfere: run(SECRET),
    isIntact: lacks('secret list ID', /OTHER/),
  },
  {
    route: 'r/secrets', name: 'Delete secret',
    prepare: run(REPOSITORY, SECRET),
    open: open(SETTINGS, {}, 'Delete secret', 'Delete secret'),
    interfere: run(SECRET),
    isIntact: prints('secret list ID', /KEY/),
  },
  {
    route: 'r/allow-changes', name: 'Allow changes',
    prepare: run(REPOSITORY, 'repo read-only ID'),
    open: open(SETTINGS, {}, 'Allow changes'),
    interfere: run(...NEW_REPOSITORY, 'repo read-only ID'),
    isIntact: prints('repo show ID', /read-only/),
  },
  {
    route: 'r/delete-repository', name: 'Delete repository',
    prepare: run(REPOSITORY),
    open: open('r/ID/delete-repository', { 'Type its name': 'ID' }, 'Delete repository'),
    interfere: ({ server, id }) => server.put(`${id}/main`, { 'theirs.txt': 'x' }),
    isIntact: ({ server, id }) => server.read(`${id}/main`, 'theirs.txt'),
  },
  {
    route: 'r/access', name: 'Grant',
    prepare: run(REPOSITORY, USER),
    open: open('r/ID/access', { Name: 'ID' }, 'Grant'),
    interfere: run(...NEW_REPOSITORY),
    isIntact: lacks('user show ID', /reader/),
  },
  {
    route: 'r/access', name: 'Revoke',
    prepare: run(REPOSITORY, USER, 'grant reader --user ID --repo ID'),
    open: open('r/ID/access', {}, 'Revoke'),
    interfere: run(...NEW_REPOSITORY, 'grant reader --user ID --repo ID'),
    isIntact: prints('user show ID', /reader/),
  },

  { route: 'users', name: 'Create user', open: open('users', { Name: 'ID' }, 'Create user'), stateless: ONLY_CREATES },
  {
    route: 'user', name: 'Create key',
    prepare: run(USER),
    open: open(USER_PAGE, {}, 'Create key'),
    interfere: run(...NEW_USER),
    isIntact: lacks('user key list ID', /[A-Z0-9]{20}/),
  },
  {
    route: 'user', name: 'Delete key',
    prepare: run(USER, 'user key create ID'),
    open: open(USER_PAGE, {}, 'Delete key', 'Delete key'),
    interfere: run(ROLE),
    isIntact: prints('user key list ID', /[A-Z0-9]{20}/),
  },
  { route: 'user', name: 'Revoke session', open: open(USER_PAGE, {}, 'Revoke session'), ...withSession() },
  { route: 'user', name: 'Revoke all', open: open(USER_PAGE, {}, 'Revoke all', 'Revoke all'), ...withSession() },
  { route: 'user', name: 'Suspend user', open: open(USER_PAGE, {}, 'Suspend user', 'Suspend user'), ...withSession() },
  {
    route: 'user', name: 'Resume user',
    prepare: run(USER, 'user suspend ID'),
    open: open(USER_PAGE, {}, 'Resume user'),
    interfere: run(...NEW_USER, 'user suspend ID'),
    isIntact: prints('user show ID', /suspended/),
  },
  {
    route: 'user', name: 'Delete user',
    prepare: run(USER),
    open: open(USER_PAGE, {}, 'Delete user', 'Delete user'),
    interfere: run('user key create ID'),
    isIntact: prints('user key list ID', /[A-Z0-9]{20}/),
  },

  { route: 'groups', name: 'Create group', open: open('groups', { Name: 'ID' }, 'Create group'), stateless: ONLY_CREATES },
  {
    route: 'group', name: 'Add member',
    prepare: run(GROUP, USER),
    open: open(GROUP_PAGE, { User: 'ID' }, 'Add member'),
    interfere: run('grant reader --group ID --repo *'),
    isIntact: lacks('user show ID', /reader/),
  },
  {
    route: 'group', name: 'Remove',
    prepare: run(GROUP, USER, 'group add ID ID'),
    open: open(GROUP_PAGE, {}, 'Remove'),
    interfere: run(...NEW_GROUP, 'group add ID ID'),
    isIntact: prints('group members ID', /form-/),
  },
  {
    route: 'group', name: 'Delete group',
    prepare: run(GROUP, USER),
    open: open(GROUP_PAGE, {}, 'Delete group', 'Delete group'),
    interfere: run('group add ID ID'),
    isIntact: prints('group members ID', /form-/),
  },

  {
    route: 'new-policy', name: 'Create policy',
    open: open('new-policy', { Name: 'ID', Statements: allowing('fs:ListTags') }, 'Create policy'),
    stateless: ONLY_CREATES,
  },
  {
    route: 'policy', name: 'Save policy',
    prepare: run(POLICY),
    open: open(POLICY_PAGE, { Statements: allowing('fs:ReadBranch') }, 'Save policy'),
    interfere: run('policy delete ID --yes', POLICY),
    isIntact: prints('policy show ID', /ListTags/),
  },
  {
    route: 'policy', name: 'Delete policy',
    prepare: run(POLICY, USER),
    open: open(POLICY_PAGE, {}, 'Delete policy', 'Delete policy'),
    interfere: run('policy attach ID --user ID'),
    isIntact: prints('policy show ID', /ListTags/),
  },

  {
    route: 'access', name: 'Grant',
    prepare: run(USER),
    open: open(USER_PAGE, { Repository: '*' }, 'Grant'),
    interfere: run(...NEW_USER),
    isIntact: lacks('user show ID', /reader/),
  },
  {
    route: 'access', name: 'Make administrator',
    prepare: run(GROUP),
    open: open(GROUP_PAGE, {}, 'Make administrator of the installation', 'Make administrator'),
    interfere: run(...NEW_GROUP),
    isIntact: lacks('group show ID', /admin/),
  },
  {
    route: 'access', name: 'Revoke',
    prepare: run(USER, ROLE),
    open: open(USER_PAGE, {}, 'Revoke'),
    interfere: run(...NEW_USER, ROLE),
    isIntact: prints('user show ID', /reader/),
  },
  {
    route: 'access', name: 'Attach',
    prepare: run(USER),
    async open(context) {
      const button = await open(USER_PAGE, {}, 'Attach')(context);
      await context.user.page.getByRole('combobox', { name: 'Policy' }).selectOption('FSReadAll');
      return button;
    },
    interfere: run(...NEW_USER),
    isIntact: lacks('user show ID', /FSReadAll/),
  },
  {
    route: 'access', name: 'Detach',
    prepare: run(USER, POLICY, 'policy attach ID --user ID'),
    open: open(USER_PAGE, {}, 'Detach'),
    interfere: run(OTHER_POLICY),
    isIntact: prints('user show ID', /polic.*form-/),
  },

  {
    route: 'jobs', name: 'Cancel job',
    servers: ['up', '--webhook-hosts', host],
    prepare: run(REPOSITORY, ...['first', 'second'].map((name) => `webhook create braid://ID/main/ ${name} http://${host}/`)),
    async open({ user }) {
      await user.page.goto('/ui/jobs');
      await user.leave(() => user.page.getByRole('button', { name: /^Cancel webhook/ }).first().click());
      return 'Cancel job';
    },
    interfere: run('job cancel webhook:ID:first'),
    isIntact: prints('job list', /:second/),
  },
  {
    route: 'workers', name: 'Drain and Resume',
    servers: ['up', '--all-roles'],
    prepare: awaitWorker,
    open: open('workers', {}, 'Drain', 'Resume'),
    stateless: 'Each button names the state that it sets, and the other one undoes it.',
  },
];
