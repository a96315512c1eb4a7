// What users write stays text, other origins change nothing, and no file harms the server.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

const MARKUP = `"'><x-bad id=bad><img src=x onerror=alert(1)>`;
const table = (name, data) => Buffer.from(parquetWriteBuffer({ columnData: [{ name, data }] }));
const object = (repository, path) => `/ui/r/${repository}/object?path=${encodeURIComponent(path)}`;

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

test('markup in names, paths, messages and files is text on every page that links reach', async (t) => {
  const objects = (version) => ({
    [`${MARKUP}/${MARKUP}.txt`]: MARKUP + version,
    'README.md': `${MARKUP}\n\n<script>alert(1)</script>\n\n[a](javascript:alert(1)) ![b](http://example.invalid/b.png) ${version}`,
    'a.csv': `${MARKUP.replace('"', '')},${version}\n1,<x-bad>`,
    'a.parquet': table(MARKUP + version, [MARKUP]),
    'a.svg': `<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9" onload="alert(${version})"><script>alert(1)</script></svg>`,
    'a.html': `<script>alert(${version})</script><x-bad>`,
    'gnp.\u202eexe': version,
  });
  server.run('repo create markup');
  await server.put('markup/main', objects('1'), MARKUP);
  server.run('branch create braid://markup/side');
  await server.put('markup/side', objects('2'), MARKUP);
  await server.put('markup/main', objects('3'), MARKUP);
  server.run('attr set braid://markup/side/a.csv', `${MARKUP.replaceAll('=', '')}=${MARKUP}`);
  server.run('tag create', `braid://markup/"'><x-bad>`, 'main');
  server.run('user create --role none', MARKUP);
  server.run('group create', MARKUP);
  writeFileSync(join(server.folder, 'policy'), JSON.stringify({ statement: [{ effect: 'deny', action: ['fs:*'], resource: `arn:lakefs:fs:::repository/markup/object/</textarea>${MARKUP}*` }] }));
  server.run('policy create', MARKUP, join(server.folder, 'policy'));
  server.run('policy attach', MARKUP, '--group', MARKUP);
  server.run('group add', MARKUP, MARKUP);
  server.run('grant reader --repo markup --user', MARKUP, '--path', MARKUP);

  const admin = await Session.open(t, server, server.admin);
  const { page, context } = admin;
  const opened = await context.request.post('/ui/r/markup/pulls?base=main&ref=side', { form: { title: MARKUP, description: MARKUP } });
  await context.request.post(opened.url(), { form: { do: 'comment', text: MARKUP } });
  const query = `q=${encodeURIComponent(MARKUP)}`;
  const waiting = [`/ui/?${query}`, '/ui/r/markup/', `/ui/r/markup/search?${query}`, '/ui/r/markup/search?q=a', '/ui/r/markup/changes?ref=side'];
  const [seen, routes] = [new Set(), new Set()];
  for (const address of waiting) {
    const url = new URL(address, server.url);
    const kind = [url.pathname, ...['path', 'name', 'view', 'q'].map((key) => url.searchParams.get(key))].join();
    if (seen.has(kind) || /archive|picture/.test(url.pathname)) continue;
    seen.add(kind);
    routes.add(url.pathname);
    assert.ok((await page.goto(address)).status() < 500, address);
    await admin.settle();
    assert.equal(await page.locator('x-bad, #bad, [onerror], [href^="javascript"], main script:not([integrity])').count(), 0, address);
    assert.doesNotMatch(await page.content(), /\u202e/, address);
    waiting.push(...(await page.locator('a[href^="/ui/"]').evaluateAll((links) => links.map((link) => link.getAttribute('href')))));
  }
  assert.ok(routes.size >= 30, [...routes].join(' '));

  await page.goto(`/ui/r/markup/?path=${encodeURIComponent(`${MARKUP}/`)}`);
  await admin.follow(`${MARKUP}.txt`);
  assert.equal(await page.locator('.lines').textContent(), `${MARKUP}3\n`);
  await page.goto('/ui/r/markup/picture?ref=main&path=a.svg');
  assert.equal(await page.evaluate('origin'), 'null');
  assert.equal((await context.request.get('/ui/r/markup/picture?ref=main&path=a.html')).status(), 400);
});

test('paths that browsers would rewrite are opened and deleted exactly', async (t) => {
  const paths = ['a\nb', 'a\r\nb', '../up', '/root', 'x//y', '100%41', 'back\\slash', ' blank '];
  server.run('repo create paths');
  await server.put('paths/main', Object.fromEntries(paths.map((path, index) => [path, `data ${index}`])));
  const admin = await Session.open(t, server, server.admin);
  await admin.follow('paths');
  await admin.follow('../');
  await admin.follow('up');
  await admin.sees('data 2');
  await admin.follow('Objects');
  await admin.select('a⟨U+000A⟩b', '100%41', '/', 'blank');
  await admin.press('Delete');
  await admin.press('Delete');
  assert.deepEqual(await server.paths('paths/main'), ['../up', 'a\r\nb', 'back\\slash', 'x//y']);
  const everything = await admin.context.request.post('/ui/r/paths/delete?ref=main', { form: { item: '', confirmed: '1' } });
  assert.equal(everything.status(), 400);
});

test('a mistyped address is not found', async (t) => {
  const admin = await Session.open(t, server, server.admin);
  assert.equal((await admin.page.goto('/ui/mistyped')).status(), 404);
  await admin.sees('There is no page at this address');
});

test('a form on another port of the same host changes nothing', async (t) => {
  server.run('repo create forms');
  const forms = [
    `<form method="post" action="${server.url}/ui/r/forms/branches"><input name="name" value="forged"><input name="source" value="main">`,
    `<form method="post" enctype="multipart/form-data" action="${server.url}/api/v1/repositories/forms/branches/main/objects?path=forged"><input name="content" value="x">`,
  ];
  const other = createServer((request, response) => {
    response.setHeader('content-type', 'text/html').end(`${forms[request.url.slice(1)]}<button>Go</button></form>`);
  }).listen(0, '127.0.0.1');
  await once(other, 'listening');
  t.after(() => other.close().closeAllConnections());
  const admin = await Session.open(t, server, server.admin);
  for (const [index, status] of [403, 401].entries()) {
    await admin.page.goto(`http://127.0.0.1:${other.address().port}/${index}`);
    const [response] = await Promise.all([admin.page.waitForResponse((each) => each.url().startsWith(server.url)), admin.press('Go')]);
    assert.match(await response.request().headerValue('cookie'), /internal_auth_session/);
    assert.equal(response.status(), status);
    if (status === 403) await admin.sees('Host header');
  }
  assert.doesNotMatch(server.run('branch list forms'), /forged/);
  assert.deepEqual(await server.paths('forms/main'), []);
});

test('files are read as people save them; damaged and enormous ones give a message', async (t) => {
  const good = table('n', ['one', 'two']);
  const footer = (bytes) => Buffer.concat([Buffer.from('PAR1'), bytes, new Uint8Array(new Uint32Array([bytes.length]).buffer), Buffer.from('PAR1')]);
  // In Thrift: a schema of 100,000 groups that each hold the next, and a list that claims two thousand million elements.
  const nested = Buffer.from(`150219fca18d06${'3500180161150200'.repeat(100_000)}1502250018016100` + '1600190c00', 'hex');
  const cases = {
    'excel.csv': [Buffer.from('Stadt;H\xf6he\r\nZ\xfcrich;408,5\r\n', 'latin1'), /H\\xf6he.*Z\\xfcrich.*408,5/s],
    'unicode.tsv': [Buffer.from('\ufeffa\tb\r\né\t2\r\n', 'utf16le'), /<td>é<\/td><td>2/],
    'one-line.json': ['{"a":[1.10]}', / {4}1\.10/],
    'long.txt': ['x'.repeat(5 << 20), /first 256.0 KiB of 5.0 MiB/],
    'long.csv': ['a,b\n'.repeat(1 << 20), /Rows 1 to 100/],
    'quotes.md': ['>'.repeat(250_000), /class="lines"/],
    'zeros.bin': [Buffer.alloc(100), /not text/],
    'huge.png': [Buffer.alloc(33 << 20), /above 32.0 MiB/],
    'cut.parquet': [good.subarray(0, -9), /cut off/],
    'nested.parquet': [footer(nested), /rows cannot be shown/],
    'claims.parquet': [footer(Buffer.from('150219fcffffffff07', 'hex')), /rows cannot be shown/],
    'pages.parquet': [Buffer.concat([good.subarray(0, 4), Buffer.alloc(12, 255), good.subarray(16)]), /rows cannot be shown/],
    'good.parquet': [good, /<td>two<\/td>/],
  };
  for (let seed = 1; seed <= 40; seed++) {
    const mutated = Buffer.from(good);
    mutated[(seed * 7919) % (good.length - 4)] ^= 1 << seed % 8;
    cases[`mutated-${seed}.parquet`] = [mutated, /cannot be shown|>Schema/];
  }
  server.run('repo create files');
  await server.put('files/main', Object.fromEntries(Object.entries(cases).map(([path, [data]]) => [path, data])));
  const admin = await Session.open(t, server, server.admin);
  for (const [path, [, expected]] of Object.entries(cases)) {
    const response = await admin.context.request.get(object('files', path));
    assert.equal(response.status(), 200, path);
    assert.ok(expected.test(await response.text()), `${path}: ${(await response.text()).match(/aria-label="Preview".{0,900}/s)}`);
  }
  await admin.page.goto(object('files', 'one-line.json'));
  await admin.inspect('text');
  await admin.page.goto(object('files', 'cut.parquet'));
  await admin.inspect('damaged');
});

test('long lists come in pages, are summed by folder, and a first page is small', async (t) => {
  const names = Array.from({ length: 60 }, (_, index) => `part-${String(index).padStart(5, '0')}-9f1c2d3e-4b5a-6978-8a9b-0c1d2e3f4a5b.snappy.parquet`);
  server.run('repo create long');
  await server.put('long/main', Object.fromEntries([...names.flatMap((name) => [`a/${name}`, `b/${name}`]), 'c'].map((path) => [path, 'x'])));
  const admin = await Session.open(t, server, server.admin);
  await admin.page.goto('/ui/r/long/changes');
  await admin.sees('60 added');
  assert.deepEqual(await admin.page.locator('.list .name').allTextContents(), ['a/', 'b/', 'c']);
  await admin.inspect('summed');
  server.run('commit braid://long/main -m Many');

  const fresh = await Session.open(t, server, null, { storageState: await admin.context.storageState() });
  await fresh.page.goto('/ui/r/long/?path=a/');
  const loaded = await fresh.page.evaluate(`performance.getEntries().filter((each) => each.initiatorType !== 'fetch').map((each) => each.transferSize ?? 0)`);
  const bytes = loaded.reduce((sum, size) => sum + size);
  t.diagnostic(`a first page of 50 objects loads ${bytes} bytes`);
  assert.ok(bytes > 30_000 && bytes < 100 << 10, `${bytes} bytes`);
  const listed = () => fresh.page.locator('.list .name').allTextContents();
  const first = await listed();
  await fresh.follow('Next page');
  assert.deepEqual([...first, ...(await listed())], names);
});
