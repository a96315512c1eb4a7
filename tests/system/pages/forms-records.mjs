// The forms of GC, legal holds and erasures.
import assert from 'node:assert/strict';

const PATH = 'hr/people.csv';

const json = (server, line) => JSON.parse(server.run(`${line} -o json`));
const isReadable = async ({ server, id }) => Boolean(await server.read(`${id}/main`, PATH));
const needsApproval = ({ server, id }) => json(server, `erase approval ${id}`).needs_approval;
const openRules = ({ user, id }) => user.page.goto(`/ui/r/${id}/erasures`);

async function createRepository({ server, id }) {
  server.run(`repo create ${id}`);
  await server.put(`${id}/main`, { [PATH]: id.repeat(4000) }, 'Add people');
}

/** Creates a repository that demands approvals, and a second administrator of it. */
async function createGuardedRepository(context) {
  const { server, id } = context;
  await createRepository(context);
  server.run(`erase approval ${id} on`);
  context.colleague = server.createUser(id, `admin --repo ${id}`);
}

/** Lets the second administrator request an erasure, and opens its page. */
async function openRequest(context) {
  const { server, user, id, colleague } = context;
  const [awaiting] = listErasures(context, 'awaiting_approval');
  if (!awaiting) assert.throws(() => server.runAs(colleague, `erase ${id} ${PATH} --reason Request --yes`), { status: 3 });
  context.erasure = listErasures(context, 'awaiting_approval')[0].id;
  await user.page.goto(`/ui/r/${id}/erasure?id=${context.erasure}`);
}

function listErasures({ server, id }, state) {
  const lines = server.run(`erase list ${id} -o json`).split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line)).filter((erasure) => erasure.state === state);
}

const cancelRequest = ({ server, id, erasure }) => server.run(`job cancel erase:${id}:${erasure}`);

async function openErasureForm({ user, id }) {
  await user.page.goto(`/ui/r/${id}/erase?path=${PATH}`);
  await user.fill({ Reason: 'Request' });
}

/** Starts a GC run that deletes the files of many expired commits, one each second. */
const startSlowRun = ({ server, id }) => server.run(`gc run ${id} --quarantine 0 --rate 1 --no-wait --yes`);

export default [
  {
    route: 'r/collection',
    name: 'Start a GC run',
    prepare: createRepository,
    async open({ user, id }) {
      await user.page.goto(`/ui/r/${id}/collection`);
      await user.press('Start a GC run');
      return 'Start GC run';
    },
    interfere: ({ server, id }) => server.run(`gc rules ${id} --days 1`),
    isIntact: ({ server, id }) => json(server, `gc status ${id}`).state === 'never run',
  },
  {
    route: 'r/collection',
    name: 'Pause',
    async prepare(context) {
      const { server, id } = context;
      server.run(`repo create ${id}`);
      for (let version = 0; version < 30; version++) await server.put(`${id}/main`, { count: `${version}` }, 'Count');
      server.run(`gc rules ${id} --days 0`);
      startSlowRun(context);
    },
    async open({ user, id }) {
      await user.page.goto(`/ui/r/${id}/collection`);
      return 'Pause';
    },
    stateless: 'A pause deletes nothing, and the next run goes on from there.',
  },
  {
    route: 'r/erasure-rules',
    name: 'Add hold',
    prepare: createRepository,
    async open(context) {
      await openRules(context);
      await context.user.fill({ Path: 'hr/', Reason: 'Case' });
      return 'Add hold';
    },
    stateless: 'It only adds, and a hold with another reason is refused.',
  },
  {
    route: 'r/erasure-rules',
    name: 'Release',
    async prepare(context) {
      await createRepository(context);
      context.server.run(`erase hold add ${context.id} hr/ --reason Closed`);
    },
    async open(context) {
      await openRules(context);
      await context.user.press('Release hr/');
      return 'Release hold';
    },
    interfere({ server, id }) {
      server.run(`erase hold release ${id} hr/`);
      server.run(`erase hold add ${id} hr/ --reason Reopened`);
    },
    isIntact: ({ server, id }) => server.run(`erase hold list ${id}`).includes('Reopened'),
  },
  {
    route: 'r/erasure-rules',
    name: 'Require approval',
    prepare: createRepository,
    async open(context) {
      await openRules(context);
      await context.user.press('Require approval');
      return 'Require approval';
    },
    stateless: 'It only adds a safeguard.',
  },
  {
    route: 'r/erasure-rules',
    name: 'Ask to end the rule',
    prepare: createGuardedRepository,
    async open(context) {
      context.server.run(`erase approval ${context.id} on`);
      await openRules(context);
      return 'Ask to end the rule';
    },
    // The click would now be the second voice, and end the rule.
    interfere: ({ server, id, colleague }) => server.runAs(colleague, `erase approval ${id} off`),
    isIntact: needsApproval,
  },
  {
    route: 'r/erasure-rules',
    name: 'End the rule',
    prepare: createGuardedRepository,
    async open(context) {
      context.server.runAs(context.colleague, `erase approval ${context.id} off`);
      await openRules(context);
      return 'End the rule';
    },
    interfere: ({ server, id, colleague }) => server.runAs(colleague, `erase approval ${id} on`),
    isIntact: ({ server, id }) => !json(server, `erase approval ${id}`).waiver_requested_by,
  },
  {
    route: 'r/erasure-rules',
    name: 'Keep the rule',
    prepare: createGuardedRepository,
    async open(context) {
      context.server.run(`erase approval ${context.id} on`);
      context.server.run(`erase approval ${context.id} off`);
      await openRules(context);
      return 'Keep the rule';
    },
    interfere: ({ server, id, colleague }) => server.runAs(colleague, `erase approval ${id} off`),
    isIntact: (context) => !needsApproval(context),
  },
  {
    route: 'r/erase',
    name: 'See the plan',
    prepare: createRepository,
    async open(context) {
      await openErasureForm(context);
      return 'See the plan';
    },
    stateless: 'A plan erases nothing.',
  },
  {
    route: 'r/erase',
    name: 'Back to the form',
    prepare: createRepository,
    async open(context) {
      await openErasureForm(context);
      await context.user.press('See the plan');
      return 'Back to the form';
    },
    stateless: 'It only shows the form again.',
  },
  {
    route: 'r/erase',
    name: 'Erase for good',
    prepare: createRepository,
    async open(context) {
      await openErasureForm(context);
      await context.user.press('See the plan');
      await context.user.fill({ Type: context.id });
      return 'Erase for good';
    },
    interfere: ({ server, id }) => server.run(`cp braid://${id}/main/${PATH} braid://${id}/main/copy.csv`),
    isIntact: isReadable,
  },
  {
    route: 'r/erasure',
    name: 'Approve and erase',
    prepare: createGuardedRepository,
    async open(context) {
      await openRequest(context);
      await context.user.fill({ Type: context.id });
      return 'Approve and erase';
    },
    interfere: cancelRequest,
    isIntact: isReadable,
  },
  {
    route: 'r/erasure',
    name: 'Cancel erasure',
    prepare: createGuardedRepository,
    async open(context) {
      await openRequest(context);
      await context.user.press('Cancel erasure');
      return 'Cancel erasure';
    },
    interfere: ({ server, id, erasure }) => server.run(`erase approve ${id} ${erasure} --yes`),
    isIntact: (context) => listErasures(context, 'cancelled').length === 0,
  },
  {
    route: 'r/erasure',
    name: 'Verify',
    async prepare(context) {
      await createRepository(context);
      context.server.run(`erase ${context.id} ${PATH} --reason Request --yes`);
    },
    async open(context) {
      await context.user.page.goto(`/ui/r/${context.id}/erasure?id=${listErasures(context, 'finished')[0].id}`);
      return 'Verify';
    },
    stateless: 'A verification only reads.',
  },
];
