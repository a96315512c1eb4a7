// The main flows with nothing but keys. Each stop of the Tab key must show that it has the focus.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

const MOST_STOPS = 100;

/** Runs in the page. Returns whether the focus is on the target, and what keeps a user from seeing where it is. */
function examineFocus(target) {
  const page = target.ownerDocument;
  const focused = page.activeElement;
  if (focused === page.body) return {};
  // A file's field is hidden in the label that looks like a button.
  const shown = focused.closest('label.button') ?? focused;
  const { outlineStyle, outlineWidth, opacity } = page.defaultView.getComputedStyle(shown);
  const points = [...shown.getClientRects()].map(({ x, y, width, height }) => [x + Math.min(width / 2, 8), y + Math.min(height / 2, 8)]);
  const faults = [
    (outlineStyle === 'none' || parseFloat(outlineWidth) < 2 || opacity === '0') && 'has no outline',
    !points.some((point) => shown.contains(page.elementFromPoint(...point))) && 'is covered or off the screen',
  ];
  return { isReached: focused === target, faults: faults.filter(Boolean).map((fault) => `${focused.outerHTML.slice(0, 200)} ${fault}`) };
}

class Typist {
  constructor(session) {
    Object.assign(this, { session, page: session.page, keys: session.page.keyboard });
  }

  /** Presses Tab, or Shift and Tab, until a control has the focus. */
  async reach(control) {
    await this.session.settle();
    const target = await control.elementHandle();
    const isBehind = await target.evaluate((it) => (it.compareDocumentPosition(it.ownerDocument.activeElement) & 4) > 0);
    let isReached = await target.evaluate((it) => it === it.ownerDocument.activeElement);
    for (let stop = 0; !isReached; stop++) {
      assert.ok(stop < MOST_STOPS, `Tab does not reach ${control}`);
      await this.keys.press(isBehind ? 'Shift+Tab' : 'Tab');
      const focus = await target.evaluate(examineFocus);
      assert.deepEqual(focus.faults ?? [], []);
      isReached = focus.isReached;
    }
  }

  async type(label, text) {
    await this.reach(this.page.getByLabel(new RegExp(`^${label}(?! begins)`)));
    await this.keys.press('Control+a');
    await this.keys.type(text);
  }

  async tick(name) {
    await this.reach(this.session.control('checkbox', `Select ${name}`));
    await this.keys.press('Space');
  }

  /** Uses a link or a button that leads to another page. */
  async use(role, name) {
    await this.reach(this.session.control(role, name));
    await this.enter();
  }

  enter() {
    return this.session.leave(() => this.keys.press('Enter'));
  }

  async upload(...names) {
    await this.reach(this.page.getByLabel('Choose files'));
    const [chooser] = await Promise.all([this.page.waitForEvent('filechooser'), this.keys.press('Space')]);
    await chooser.setFiles(names.map((name) => ({ name, mimeType: 'text/plain', buffer: Buffer.from('mine') })));
  }
}

test('a change gets from the sign-in to its merge by keyboard alone', async (t) => {
  const server = await start('up');
  t.after(() => server.stop());
  const session = await Session.open(t, server);
  const [user, { page }] = [new Typist(session), session];
  await page.goto('/');
  await user.type('Access key ID', server.admin.id);
  await user.type('Secret access key', server.admin.secret);
  await user.enter();

  await user.use('link', 'New repository');
  await user.type('Name', 'lake');
  await user.enter();
  await server.put('lake/main', { 'a.txt': 'base' }, 'Base');
  await user.use('link', 'Branches');
  await user.type('Name', 'work');
  await user.enter();
  await server.put('lake/main', { 'a.txt': 'theirs' }, 'Theirs');

  // The picker takes the focus when it opens, and gives it back when it closes.
  await user.use('link', 'Branches');
  await user.use('link', 'main');
  await user.reach(page.locator('.picker summary'));
  await user.keys.press('Enter');
  await page.locator('.picker input:focus').waitFor();
  await user.keys.press('Escape');
  await page.locator('.picker:not([open]) summary:focus').waitFor();
  await user.keys.press('Enter');
  await page.locator('.picker input:focus').waitFor();
  await user.keys.type('work');
  await user.enter();

  await user.use('link', 'Upload');
  await user.upload('a.txt', 'b.txt', 'c.txt');
  await page.locator('#replace:focus').waitFor();
  await user.reach(session.control('button', 'Replace'));
  await user.keys.press('Enter');
  await page.locator('#review:focus').waitFor();
  await user.use('link', 'Back to the folder');

  await user.tick('b.txt');
  await user.use('button', 'Move');
  await user.type('New path', 'moved/b.txt');
  await user.enter();
  await user.use('link', 'Objects');
  await user.tick('c.txt');
  await user.use('button', 'Delete');
  await user.use('button', 'Delete');

  // A refusal leaves the focus in its form.
  await user.use('link', 'Uncommitted');
  await user.type('Commit message', 'By keys');
  await user.reach(session.control('button', 'Commit selected'));
  await user.keys.press('Enter');
  await session.sees('Nothing is selected');
  await page.locator('#selection :focus').waitFor();
  await user.use('button', 'Commit all');
  assert.deepEqual(await server.paths('lake/work@'), ['a.txt', 'moved/b.txt']);

  await user.use('link', 'Branches');
  await user.use('link', 'Compare work');
  await user.type('Title', 'By keys');
  await user.enter();
  await user.use('link', 'Resolve');
  await user.reach(page.getByLabel('Version to keep for a.txt'));
  await user.keys.press('ArrowDown');
  await user.use('button', 'See the result');
  await user.use('button', 'Merge into main');
  assert.deepEqual([await server.paths('lake/main'), String(await server.read('lake/main', 'a.txt'))], [['a.txt', 'moved/b.txt'], 'mine']);
});
