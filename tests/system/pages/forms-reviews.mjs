// The forms of merges and pull requests, for forms.test.mjs.

/** Creates a repository whose branch `work` has changed a file. */
async function branch({ server, id }) {
  server.run(`repo create ${id}`);
  await server.put(`${id}/main`, { price: '100' }, 'Base');
  server.run(`branch create braid://${id}/work`);
  await server.put(`${id}/work`, { price: '101' }, 'Raise');
}

async function diverge({ server, id }) {
  await branch({ server, id });
  await server.put(`${id}/main`, { price: '99' }, 'Lower');
}

async function propose({ server, id }) {
  await branch({ server, id });
  server.run(`pr create braid://${id}/work main --title Prices`);
}

/** Has another user open the pull request, so that the administrator can approve it. */
async function proposeAsOther({ server, id }) {
  await branch({ server, id });
  const key = server.createUser(id, `writer --repo ${id}`);
  const response = await fetch(`${server.url}/api/v1/repositories/${id}/pulls`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(`${key.id}:${key.secret}`)}`, 'content-type': 'application/json' },
    body: JSON.stringify({ title: 'Prices', source_branch: 'work', destination_branch: 'main' }),
  });
  if (!response.ok) throw new Error(await response.text());
}

const commitTo = (name) => ({ server, id }) => server.put(`${id}/${name}`, { unseen: '1' }, 'Unseen');
const retitle = ({ server, id }) => server.run(`pr edit braid://${id}/1 --title Theirs`);
const pull = ({ server, id }) => JSON.parse(server.run(`pr show braid://${id}/1 -o json`));
const isUnmerged = async ({ server, id }) => String(await server.read(`${id}/main`, 'price')) !== '101';

function onCompare(button, fields = {}) {
  return async ({ user, id }) => {
    await user.page.goto(`/ui/r/${id}/compare?base=main&ref=work`);
    await user.fill(fields);
    return button;
  };
}

function onPull(button, fields = {}) {
  return async ({ user, id }) => {
    await user.page.goto(`/ui/r/${id}/pull?id=1`);
    if (fields.Title) await user.page.getByText('Edit the title and the description').click();
    await user.fill(fields);
    return button;
  };
}

async function choose(context) {
  await onCompare()(context);
  await context.user.follow('Look for conflicts');
  await context.user.control('combobox', 'Version to keep for price').selectOption('source');
  return 'See the result';
}

function onResult(button) {
  return async (context) => {
    await context.user.press(await choose(context));
    return button;
  };
}

export default [
  { route: 'r/merge', name: 'Merge on Compare', prepare: branch, open: onCompare('Merge into main'), interfere: commitTo('work'), isIntact: isUnmerged },
  { route: 'r/merge', name: 'Merge a pull request', prepare: propose, open: onPull('Merge into main'), interfere: commitTo('work'), isIntact: isUnmerged },
  { route: 'r/merge', name: 'Merge a result', prepare: diverge, open: onResult('Merge into main'), interfere: commitTo('main'), isIntact: isUnmerged },
  { route: 'r/merge-result', name: 'See the result', prepare: diverge, open: choose, interfere: commitTo('main'), isIntact: isUnmerged },
  {
    route: 'r/conflicts',
    name: 'Change the choices',
    prepare: diverge,
    open: onResult('Change the choices'),
    stateless: 'It only shows the conflicts as they are now, with the earlier choices.',
  },
  {
    route: 'r/try-checks',
    name: 'Dry-run the checks',
    prepare: branch,
    open: onCompare('Dry-run the checks'),
    interfere: commitTo('work'),
    isIntact: isUnmerged,
  },
  {
    route: 'r/pulls',
    name: 'Open pull request',
    prepare: branch,
    open: onCompare('Open pull request', { Title: 'Prices' }),
    stateless: 'It only creates, and asks if one is open for the same branches.',
  },
  { route: 'r/pull', name: 'Comment', prepare: propose, open: onPull('Comment', { 'Your comment': 'Fine.' }), stateless: 'It only adds a comment.' },
  {
    route: 'r/pull',
    name: 'Delete comment',
    async prepare({ server, id }) {
      await propose({ server, id });
      server.run(`pr comment braid://${id}/1 -m First`);
    },
    open: onPull('Delete comment'),
    interfere({ server, id }) {
      server.run(`pr comment braid://${id}/1 --delete`, JSON.parse(server.run(`pr comments braid://${id}/1 -o json`)).id);
      server.run(`pr comment braid://${id}/1 -m Second`);
    },
    isIntact: ({ server, id }) => server.run(`pr comments braid://${id}/1`).includes('Second'),
  },
  {
    route: 'r/pull',
    name: 'Approve',
    prepare: proposeAsOther,
    open: onPull('Approve', { 'Your comment': 'Fine.' }),
    interfere: commitTo('work'),
    isIntact: ({ server, id }) => !pull({ server, id }).approvals && !server.run(`pr comments braid://${id}/1`),
  },
  {
    route: 'r/pull',
    name: 'Withdraw approval',
    async prepare({ server, id }) {
      await proposeAsOther({ server, id });
      server.run(`pr approve braid://${id}/1`);
    },
    open: onPull('Withdraw approval'),
    stateless: "It takes back only the user's own approval, which the user can give again.",
  },
  {
    route: 'r/pull',
    name: 'Edit',
    prepare: propose,
    open: onPull('Save', { Title: 'Mine' }),
    interfere: retitle,
    isIntact: (context) => pull(context).title === 'Theirs',
  },
  {
    route: 'r/pull',
    name: 'Close',
    prepare: propose,
    open: onPull('Close without merging'),
    interfere: retitle,
    isIntact: (context) => pull(context).status === 'open',
  },
  {
    route: 'r/pull',
    name: 'Reopen',
    async prepare({ server, id }) {
      await propose({ server, id });
      server.run(`pr close braid://${id}/1`);
    },
    open: onPull('Reopen'),
    interfere: retitle,
    isIntact: (context) => pull(context).status === 'closed',
  },
];
