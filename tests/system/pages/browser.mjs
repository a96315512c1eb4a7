// A user in a browser. Every session fails on a violation of the content security policy, a script's error or a dialog.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after } from 'node:test';
import axe from 'axe-core';
import { isFirefox, isNoise, launch, openContext } from './engines.mjs';

const WIDE = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 800 };
const browsers = {};

after(() => Promise.all(Object.values(browsers).map((browser) => browser.close())));

export class Session {
  static async open(test, server, key, { viewsPdfs = false, ...options } = {}) {
    const browser = (browsers[viewsPdfs] ??= await launch({ viewsPdfs }));
    const session = new Session();
    const context = await openContext(browser, { viewport: WIDE, baseURL: server.url, ...options });
    const [page, faults] = [await context.newPage(), []];
    page.setDefaultTimeout(60_000);
    // Firefox asks for an icon also for a sandboxed object. The frame of its PDF viewer has a style that its own policy blocks too.
    const harmless = viewsPdfs ? /\/favicon\.ico|style-src-elem/ : /\/favicon\.ico/;
    page.on('console', (message) => /Content Security Policy|integrity/i.test(message.text()) && faults.push(message.text()));
    page.on('pageerror', (error) => faults.push(String(error)));
    page.on('dialog', (dialog) => dialog.dismiss(faults.push(`a dialog: ${dialog.message()}`)));
    page.on('request', (request) => {
      if (/^https?:\/\/(?!(127\.0\.0\.1|lake\.test):)/.test(request.url()) && page.url().includes('/ui/')) faults.push(request.url());
    });
    test.after(async () => {
      await context.close();
      assert.deepEqual(faults.filter((fault) => !isNoise(fault) && !(isFirefox && harmless.test(fault))), []);
    });
    Object.assign(session, { page, context });
    if (key) {
      await page.goto('/');
      await session.signIn(key);
    }
    return session;
  }

  async signIn(key) {
    await this.fill({ 'Access key ID': key.id, 'Secret access key': key.secret });
    await this.press('Sign in');
  }

  control(role, name) {
    return this.page.getByRole(role, { name, exact: true }).first();
  }

  /** Does something that leads to another page, and waits for it. */
  async leave(action) {
    // A page that has reloaded itself can show its text before its own load event.
    await this.page.waitForLoadState();
    try {
      await Promise.all([this.page.waitForEvent('load'), action()]);
    } catch (cause) {
      const notices = await this.page.locator('.notice').allTextContents();
      throw new Error(`the browser stays at ${this.page.url()}, with the notices ${JSON.stringify(notices)}`, { cause });
    }
  }

  follow(name) {
    return this.leave(() => this.control('link', name).click());
  }

  press(name) {
    return this.leave(() => this.control('button', name).click());
  }

  /** Presses a button whose form is refused, and returns the words. */
  async refused(name) {
    await this.control('button', name).click();
    return this.page.getByRole('alert').textContent();
  }

  /** Presses a button whose form succeeds with a warning, and goes on. */
  async warned(name, warning) {
    await this.press(name);
    await this.sees(warning);
    await this.follow('Continue');
  }

  async fill(fields) {
    for (const [label, text] of Object.entries(fields)) await this.page.getByLabel(new RegExp(`^${label}(?! begins)`)).fill(text);
  }

  /** Opens the part of the merge form that has its message, metadata and squash. */
  async unfoldMerge() {
    await this.page.waitForLoadState();
    if (!(await this.page.locator('.merge details[open]').count())) await this.page.getByText('Message, metadata and squash').click();
  }

  async select(...names) {
    for (const name of names) await this.control('checkbox', `Select ${name}`).check();
  }

  async more(name) {
    await this.page.locator('summary', { hasText: 'More' }).click();
    if (name) await this.follow(name);
  }

  async choose(reference) {
    await this.page.locator('.picker summary').first().click();
    await this.page.getByRole('searchbox', { name: 'Branch, tag or commit' }).fill(reference);
    await this.leave(() => this.page.keyboard.press('Enter'));
  }

  async sees(...texts) {
    for (const text of texts) await this.page.locator('main').getByText(text).filter({ visible: true }).first().waitFor();
  }

  async download(action) {
    const [download] = await Promise.all([this.page.waitForEvent('download'), action()]);
    return Buffer.concat(await (await download.createReadStream()).toArray());
  }

  /** Waits until the parts that come in a second request are there. */
  settle() {
    return this.page.locator(':not(.popup) > [data-load]:not([data-repeat])').first().waitFor({ state: 'detached' });
  }

  /** Checks the page with axe, light and wide and then dark on a phone, where it must fit the screen. */
  async inspect(name) {
    const { page } = this;
    const pictures = process.env.PICTURES;
    const looks = [['light', PHONE, false], ['dark', WIDE, false], ['dark', PHONE, true], ['light', WIDE, true]];
    await page.waitForLoadState();
    await this.settle();
    await page.evaluate(axe.source);
    for (const [colorScheme, size, isChecked] of looks.filter((look) => look[2] || pictures)) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize(size);
      if (pictures) await page.screenshot({ path: join(pictures, `${name}-${colorScheme}-${size.width}.png`), fullPage: true, caret: 'initial' });
      if (!isChecked) continue;
      const { violations } = await page.evaluate("axe.run({ preload: false, iframes: false, resultTypes: ['violations'] })");
      const serious = violations.filter(({ impact }) => ['serious', 'critical'].includes(impact));
      assert.deepEqual(serious.map(({ id, nodes }) => `${name}, ${colorScheme}: ${id}: ${nodes[0].html} ${nodes[0].failureSummary}`), []);
      assert.ok((await page.evaluate('document.documentElement.scrollWidth')) <= size.width, `${name} is wider than ${size.width}`);
    }
  }
}
