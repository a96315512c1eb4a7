// The forms that change objects and refs, for forms.test.mjs.
import { once } from 'node:events';
import { createServer } from 'node:http';

/** Creates a repository with two committed objects, and the branch `work`. */
async function prepare({ server, id }) {
  server.run(`repo create ${id}`);
  await server.put(`${id}/main`, { a: 'a', 'd/b': 'b' }, 'Base');
  server.run(`branch create braid://${id}/work`);
}

/** Returns a `prepare` that also does `more`. */
const preparing = (more) => async (context) => {
  await prepare(context);
  await more(context);
};

const go = ({ user, id }, page) => user.page.goto(`/ui/r/${id}/${page}`);
const put = (objects, message, branch = 'main') => ({ server, id }) => server.put(`${id}/${branch}`, objects, message);
const has = (reference, path, text) => async ({ server, id }) => String(await server.read(`${id}/${reference}`, path)) === String(text);
const lacks = (reference, path) => has(reference, path, null);
const run = (...lines) => ({ server, id }) => lines.forEach((line) => server.run(line.replaceAll('LAKE', `braid://${id}`)));

/** Returns an `open` that goes to a page, ticks items, fills in fields, and presses all but the last button. */
function opening(page, buttons, { items = [], fields = {}, answer = {} } = {}) {
  return async (context) => {
    await go(context, page);
    await context.user.select(...items);
    await context.user.fill(fields);
    for (const button of buttons.slice(0, -1)) await context.user.press(button);
    await context.user.fill(answer);
    return buttons.at(-1);
  };
}

/** Gives a second repository one stored object, to import from. */
async function fillBucket({ server, id }) {
  server.run(`repo create ${id}-bucket`);
  await server.put(`${id}-bucket/main`, { stored: Buffer.alloc(100_000) });
}

async function fillImport(context, branch, folder) {
  const bucket = JSON.parse(context.server.run(`repo show ${context.id}-bucket -o json`)).storage_namespace;
  await go(context, `import?ref=${branch}`);
  await context.user.fill({ Source: `${bucket}/data/`, 'Into the folder': folder });
  await context.user.press('Start import');
}

// A hook that gets no answer keeps an import into the branch `held` running.
const silent = createServer((request) => request.socket.unref()).listen(0, '127.0.0.1').unref();
await once(silent, 'listening');
const host = `127.0.0.1:${silent.address().port}`;
const HOLD = `name: hold
on: {pre-commit: {branches: [held]}}
hooks: [{id: hold, type: webhook, properties: {url: "http://${host}/", timeout: 10m}}]`;

const message = { 'Commit message': 'Mine' };
const CREATES = 'It only creates, and a name that exists is refused.';

export default [
  {
    route: 'new',
    name: 'Create repository',
    async open({ user, id }) {
      await user.page.goto('/ui/new');
      await user.fill({ Name: id });
      return 'Create repository';
    },
    stateless: CREATES,
  },
  {
    route: 'r/import',
    name: 'Replace and import',
    prepare: preparing(fillBucket),
    async open(context) {
      await fillImport(context, 'main', 'd');
      return 'Replace and import';
    },
    interfere: put({ 'd/b': 'theirs' }, 'Theirs'),
    isIntact: async (context) => {
      await go(context, 'import?ref=main');
      return context.user.page.getByText('None yet').isVisible();
    },
  },
  {
    route: 'r/cancel-import',
    name: 'Cancel',
    servers: ['up', '--webhook-hosts', host],
    prepare: preparing(async (context) => {
      await fillBucket(context);
      await put({ '_lakefs_actions/hold.yaml': HOLD }, 'Hook')(context);
      run('branch create LAKE/held')(context);
    }),
    async open(context) {
      await fillImport(context, 'held', 'new');
      return 'Cancel';
    },
    stateless: 'It names one import by its id, and one that has ended is refused.',
  },
  {
    route: 'r/move',
    name: 'Move',
    prepare,
    open: opening('', ['Move', 'Move'], { items: ['a', 'd/'], answer: { 'To the folder': 'z' } }),
    interfere: put({ 'd/theirs': 'x' }),
    isIntact: lacks('main', 'z/a'),
  },
  {
    route: 'r/delete',
    name: 'Delete an object',
    prepare,
    open: opening('object?path=a', ['Delete', 'Delete']),
    interfere: put({ a: 'theirs' }),
    isIntact: has('main', 'a', 'theirs'),
  },
  {
    route: 'r/delete',
    name: 'Delete a folder',
    prepare,
    open: opening('', ['Delete', 'Delete'], { items: ['d/'] }),
    interfere: put({ 'd/b': 'theirs' }),
    isIntact: has('main', 'd/b', 'theirs'),
  },
  {
    route: 'r/commit',
    name: 'Commit all',
    prepare: preparing(put({ mine: 'x' })),
    open: opening('changes', ['Commit all'], { fields: message }),
    interfere: put({ theirs: 'x' }),
    isIntact: lacks('main@', 'mine'),
  },
  {
    route: 'r/commit',
    name: 'Commit selected',
    prepare: preparing(put({ mine: 'x' })),
    open: opening('changes', ['Commit selected'], { items: ['mine'], fields: message }),
    interfere: put({ mine: 'theirs' }),
    isIntact: lacks('main@', 'mine'),
  },
  {
    route: 'r/discard',
    name: 'Discard all',
    prepare: preparing(put({ mine: 'x' })),
    open: opening('changes', ['Discard all', 'Discard']),
    interfere: put({ theirs: 'x' }),
    isIntact: has('main', 'theirs', 'x'),
  },
  {
    route: 'r/discard',
    name: 'Discard selected',
    prepare: preparing(put({ 'd/mine': 'x', other: 'x' })),
    open: opening('changes', ['Discard selected', 'Discard'], { items: ['d/'] }),
    interfere: put({ 'd/theirs': 'x' }),
    isIntact: has('main', 'd/mine', 'x'),
  },
  { route: 'r/branches', name: 'Create branch', prepare, open: opening('branches', ['Create branch'], { fields: { Name: 'new' } }), stateless: CREATES },
  { route: 'r/tags', name: 'Create tag', prepare, open: opening('tags', ['Create tag'], { fields: { Name: 'v1' } }), stateless: CREATES },
  {
    route: 'r/delete-branch',
    name: 'Delete branch',
    prepare,
    open: opening('branches', ['Delete work', 'Delete branch']),
    interfere: put({ theirs: 'x' }, null, 'work'),
    isIntact: has('work', 'theirs', 'x'),
  },
  {
    route: 'r/restore-branch',
    name: 'Restore',
    prepare: preparing(run('branch delete LAKE/work --yes')),
    open: opening('deleted-branches', ['Restore work']),
    interfere: run('branch create LAKE/work main~1', 'branch delete LAKE/work --yes'),
    isIntact: ({ server, id }) => !server.run(`branch list ${id}`).includes('work'),
  },
  {
    route: 'r/delete-tag',
    name: 'Delete tag',
    prepare: preparing(run('tag create LAKE/v1 main~1')),
    open: opening('tags', ['Delete v1', 'Delete tag']),
    interfere: run('tag delete LAKE/v1', 'tag create LAKE/v1 main'),
    isIntact: has('v1', 'a', 'a'),
  },
  {
    route: 'r/revert',
    name: 'Revert',
    prepare: preparing(run('tag create LAKE/base main')),
    open: opening('revert?id=base', ['Revert']),
    interfere: put({ theirs: 'x' }, 'Theirs'),
    isIntact: has('main', 'a', 'a'),
  },
  {
    route: 'r/rollback',
    name: 'Roll back',
    prepare: preparing(put({ mine: 'x' }, 'Mine')),
    open: opening('rollback?ref=work@&branch=main', ['Roll back']),
    interfere: put({ theirs: 'x' }, 'Theirs'),
    isIntact: has('main', 'theirs', 'x'),
  },
];
