// READMEs, notebooks, SVG and PDF: they are shown, nothing in them runs, and nothing is loaded from another host.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Session } from './browser.mjs';
import { activePdf, otherHost, png } from './samples.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

/** Creates a repository with the objects that `objects` returns for the URL of another host. */
async function open(t, name, objects, options) {
  const user = await Session.open(t, server, server.admin, options);
  server.run(`repo create ${name}`);
  await server.put(`${name}/main`, objects(await otherHost(t, user)), 'Add files');
  return user;
}

/** Returns the widths of the pictures in a part of the page, once they are loaded. */
async function widths({ page }, part) {
  const found = [];
  for (const picture of await page.locator(`${part} img`).all()) {
    await picture.scrollIntoViewIfNeeded();
    found.push(await picture.evaluate((each) => each.decode().then(() => each.naturalWidth)));
  }
  return found;
}

const activeSvg = (other) => `<svg xmlns="http://www.w3.org/2000/svg" width="90" height="40" onload="alert(1)">
<script>alert(2); fetch('${other}/script')</script><style>@import url(${other}/style);</style>
<rect width="90" height="40" fill="teal"/><image href="${other}/image" width="9" height="9"/></svg>`;

const activeHtml = (other) => `<div><script>alert(1)</script><script src="${other}/script"></script>
<style>@import url(${other}/style); main { display: none }</style><link rel="stylesheet" href="${other}/link">
<meta http-equiv="refresh" content="0; url=${other}/refresh"><iframe src="${other}/frame"></iframe>
<object data="${other}/object"></object><video src="${other}/video" poster="${other}/poster"></video>
<svg onload="alert(2)"><image href="${other}/image"/></svg><img src="${other}/img" onerror="alert(3)" alt="Badge">
<form action="${other}/form"><input autofocus onfocus="alert(4)"><button>Send</button></form>
<details open ontoggle="alert(5)" style="background: url(${other}/background)"><summary>Active</summary>
<a href="javascript:alert(6)" ping="${other}/ping" data-load class="button">Press</a></details>
<ul><li><div><li>One</li></div></li></ul><table><div><table></table></div></table></div></section></main><p>Last words</p>`;

async function assertInert({ page }, part) {
  await page.getByText('Press', { exact: true }).click();
  const active = 'script, style, link, meta, iframe, object, video, svg, form, input, button, [style], [data-load], .button, [ping]';
  assert.equal(await page.locator(part).locator(active).count(), 0);
  assert.doesNotMatch(await page.locator(part).innerHTML(), /alert|127\.0\.0\.1/);
  assert.equal(await page.locator(part).getByText('Last words').count(), 1, 'the text has left its place on the page');
}

test('a README shows its safe HTML, with pictures from the repository', async (t) => {
  const readme = (other) => `<!-- A note for editors -->
<div align="center"><img src="docs/logo.png" width="120" srcset="${other}/srcset 1x" alt="Logo">
<h1>Lakes</h1><p>Depth in m<sup>2</sup><br>of H<sub>2</sub>O</p></div>

Files are in data/<split>/. Press <kbd>Enter</kbd>, or see [the logo](docs/logo.png) and [the folder](docs). ![Shape](/docs/a.svg)

<details><summary>Columns</summary>

| name | depth |
|---|--:|
| Baikal | 1,642 |

</details>

${activeHtml(other)}`;
  const user = await open(t, 'readme', (other) => ({ 'README.md': readme(other), 'docs/logo.png': png(240, 80), 'docs/a.svg': activeSvg(other) }));
  const { page } = user;
  await page.goto('/ui/r/readme/');
  await user.sees('data/<split>/', 'Badge');
  assert.deepEqual(await widths(user, '.prose'), [240, 90]);
  const [prose, logo] = [await page.locator('.prose').boundingBox(), await page.getByAltText('Logo').boundingBox()];
  assert.deepEqual([logo.width, logo.height, Math.round(logo.x + logo.width / 2)], [120, 40, Math.round(prose.x + prose.width / 2)]);
  assert.deepEqual(await page.locator('.prose :is(sup, sub, kbd)').allTextContents(), ['2', '2', 'Enter']);
  assert.doesNotMatch(await page.content(), /note for editors/);
  assert.equal(await page.getByText('Baikal').isVisible(), false);
  await page.getByText('Columns').click();
  await user.sees('Baikal');
  await assertInert(user, '.prose');
  await user.inspect('readme');
  await user.follow('the folder');
  await user.sees('logo.png');
});

test('an SVG is a picture, also at its own address', async (t) => {
  const user = await Session.open(t, server, server.admin);
  // The browser reports what the policy blocks, so the picture's own address gets a tab that only watches for scripts.
  const tab = await user.context.newPage();
  const [other, dialogs] = [await otherHost(t, user), []];
  tab.on('dialog', (dialog) => dialog.dismiss(dialogs.push(dialog.message())));
  server.run('repo create svg');
  await server.put('svg/main', { 'a.svg': activeSvg(other) });
  await user.page.goto('/ui/r/svg/object?path=a.svg');
  assert.deepEqual(await widths(user, '.canvas'), [90]);
  await tab.goto('/ui/r/svg/picture?ref=main&path=a.svg');
  assert.deepEqual([await tab.evaluate('origin'), dialogs], ['null', []]);
});

const FRAME = `<div><style scoped>.dataframe tbody tr th { vertical-align: top; }</style>
<table border="1" class="dataframe"><thead><tr style="text-align: right;"><th></th><th>lake</th><th>depth</th></tr></thead>
<tbody><tr><th>0</th><td>Baikal</td><td>1642</td></tr><tr><th>1</th><td>Tanganyika</td><td>1470</td></tr></tbody></table></div>`;

function notebook(other) {
  const code = (execution_count, source, ...outputs) => ({ cell_type: 'code', execution_count, source, outputs });
  const display = (data) => ({ output_type: 'display_data', data });
  const attachments = { 'map.png': { 'image/png': png(60, 30, 1).toString('base64') } };
  const cells = [
    { cell_type: 'markdown', source: ['# Deep lakes\n', 'From **the survey**. ![Map](attachment:map.png) ![Logo](../logo.png)'], attachments },
    code(1, ['import pandas\n', 'lakes = pandas.read_csv("lakes.csv")\n', 'print("<b>read</b>")'], { output_type: 'stream', text: [' 10%\r100%\n', '<b>read</b>\n'] }),
    code(2, 'lakes.head()', { output_type: 'execute_result', data: { 'text/html': FRAME, 'text/plain': 'the plain frame' } }),
    code(3, 'lakes.plot()', display({ 'image/png': png(480, 200, 2).toString('base64') }), display({ 'image/svg+xml': activeSvg(other) })),
    code(4, '1 / 0', { output_type: 'error', ename: 'E', evalue: '', traceback: ['\x1b[0;31mZeroDivisionError\x1b[0m', 'division by zero'] }),
    code(5, 'show()', display({ 'application/javascript': 'alert(7)' }), display({ 'text/html': activeHtml(other) })),
  ];
  return JSON.stringify({ nbformat: 4, metadata: { language_info: { name: 'python' } }, cells });
}

test('a notebook shows its texts, code and outputs', async (t) => {
  const user = await open(t, 'notebook', (other) => ({
    'work/a.ipynb': notebook(other),
    'logo.png': png(40, 30),
    'old.ipynb': '{"nbformat": 3, "worksheets": []}',
    'huge.ipynb': ' '.repeat(33 << 20),
  }));
  const { page } = user;
  await page.goto('/ui/r/notebook/object?path=work/a.ipynb');
  await user.sees('6 cells · python', 'Deep lakes', 'pandas.read_csv("lakes.csv")', 'needs a script');
  assert.deepEqual(await page.locator('pre.output').allTextContents(), ['100%\n<b>read</b>', 'ZeroDivisionError\ndivision by zero']);
  assert.deepEqual(await page.locator('.notebook td').allTextContents(), ['Baikal', '1642', 'Tanganyika', '1470']);
  assert.deepEqual(await widths(user, '.notebook'), [60, 40, 480, 90]);
  await assertInert(user, '.cell:last-child .prose');
  await user.inspect('notebook');
  await user.follow('Source');
  await user.sees('"nbformat":4');
  await page.goto('/ui/r/notebook/object?path=old.ipynb');
  await user.sees('no cells in format 4', '"worksheets": []');
  await page.goto('/ui/r/notebook/object?path=huge.ipynb');
  await user.sees('Notebooks above 32.0 MiB have no preview');
});

/** Waits until a tenth of an element is red on the screen. Nothing else tells what the browser's viewer has drawn. */
async function waitForRed(page, element) {
  const shareOfRed = async (base64) => {
    const bitmap = await globalThis.createImageBitmap(new Blob([Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0))]));
    const canvas = new globalThis.OffscreenCanvas(bitmap.width, bitmap.height).getContext('2d');
    canvas.drawImage(bitmap, 0, 0);
    const pixels = new Uint32Array(canvas.getImageData(0, 0, bitmap.width, bitmap.height).data.buffer);
    return pixels.filter((pixel) => pixel === 0xff0000ff).length / pixels.length;
  };
  const deadline = Date.now() + 60_000;
  while ((await page.evaluate(shareOfRed, (await element.screenshot({ caret: 'initial' })).toString('base64'))) < 0.1) {
    assert.ok(Date.now() < deadline, 'the PDF is not drawn');
  }
}

test('a PDF is drawn, without its script and its form', async (t) => {
  const user = await open(t, 'pdf', (other) => ({
    'a.pdf': activePdf(`${other}/form`),
    'page.pdf': '<script>alert(1)</script>',
    'huge.pdf': Buffer.alloc(33 << 20),
  }), { viewsPdfs: true });
  const { page, context } = user;
  await page.goto('/ui/r/pdf/object?path=a.pdf');
  await waitForRed(page, page.locator('iframe'));
  await page.locator('iframe').click();
  await user.inspect('pdf');
  const copy = await context.request.get('/ui/r/pdf/pdf?ref=main&path=a.pdf');
  assert.match(copy.headers()['content-security-policy'], /default-src 'none'.*sandbox$/);
  assert.doesNotMatch(await copy.text(), /alert|SubmitForm/);

  await page.goto('/ui/r/pdf/object?path=page.pdf');
  await page.frameLocator('iframe').getByText('The PDF cannot be shown: it is damaged, or not a PDF.').waitFor();
  await page.goto('/ui/r/pdf/object?path=huge.pdf');
  await user.sees('PDFs above 32.0 MiB have no preview');
  assert.match(await (await context.request.get('/ui/r/pdf/pdf?ref=main&path=huge.pdf')).text(), /more than 32 MiB/);
});

test('permissions and erasures hold in each preview', async (t) => {
  const padding = ' '.repeat(20_000);
  const admin = await open(t, 'guarded', (other) => ({
    'closed/a.pdf': activePdf(other) + padding,
    'closed/a.ipynb': notebook(other) + padding,
    'closed/a.png': png(200, 200, 3),
    'open/README.md': '<img src="../closed/a.png" alt="Closed">',
  }));
  const addresses = [['pdf', 'pdf'], ['picture', 'png'], ['object', 'ipynb']].map(([page, ending]) => `/ui/r/guarded/${page}?ref=main&path=closed/a.${ending}`);
  const guest = await Session.open(t, server, server.createUser('guest', 'reader --repo guarded --path open/'));
  const tags = [];
  for (const address of addresses) {
    tags.push({ 'if-none-match': (await admin.context.request.get(address)).headers().etag ?? '' });
    assert.equal((await guest.context.request.get(address, { headers: tags.at(-1) })).status(), 403, address);
  }
  assert.equal((await admin.context.request.get(addresses[0], { headers: tags[0] })).status(), 304);
  await guest.page.goto('/ui/r/guarded/?path=open');
  await assert.rejects(widths(guest, '.prose'), /EncodingError/);

  server.run('erase guarded closed/ --reason Leak --yes');
  for (const [index, address] of addresses.entries()) {
    const text = await (await admin.context.request.get(address, { headers: tags[index] })).text();
    assert.ok(/was erased on/.test(text) && !/Baikal|%PDF/.test(text), `${address}: ${text.slice(-300)}`);
  }
  await admin.page.goto('/ui/r/guarded/?path=closed/&view=grid');
  await admin.sees('erased');
  assert.equal(await admin.page.locator('.grid img').count(), 0);
});
