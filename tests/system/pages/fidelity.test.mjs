// A page shows what is there: a preview alters no file silently, and a name is found and sorted as people read it.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { Session } from './browser.mjs';
import { pdf } from './samples.mjs';
import { start } from './servers.mjs';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

async function open(t, name, objects, address = '') {
  server.run(`repo create ${name}`);
  await server.put(`${name}/main`, objects, 'Add files');
  const user = await Session.open(t, server, server.admin);
  await user.page.goto(`/ui/r/${name}/${address}`);
  return user;
}

const readNames = ({ page }) => page.locator('.list .name').allTextContents();
const readProse = async ({ page }) => (await page.locator('.prose').allInnerTexts()).join('\n');
const fill = (count, name) => Array.from({ length: count }, (_, index) => name(index));

/** Adds many objects at once, as copies of `seed`. */
function copySeed(repository, paths) {
  const copy = (path) => JSON.stringify({ op: 'copy', from: `braid://${repository}/main/seed`, address: `braid://${repository}/main/${path}` });
  writeFileSync(join(server.folder, 'copies'), paths.map(copy).join('\n'));
  server.run('-q apply', join(server.folder, 'copies'));
  server.run(`commit braid://${repository}/main -m Fill`);
}

async function assertNoteAbove({ page }, words, content) {
  const [note, below] = [await page.getByRole('note').filter({ hasText: words }).boundingBox(), await page.locator(content).first().boundingBox()];
  assert.ok(note.y < below.y, `${words} is not above ${content}`);
}

const FORMULAS = [
  String.raw`$\hat{y}_i = \sum_{j} w_j$`,
  '$A = w*h$',
  '$V = w*h*d$',
  String.raw`\(a*b*c \{x\}\)`,
  String.raw`\[a_{1} \, b_{2} <i>\]`,
  '$$\n\\begin{pmatrix} a & b \\\\\n- c & d \\end{pmatrix}\n=\nM\n$$',
  '\\begin{align*}\nx &= 1 \\\\\n+ y &= 2\n\\end{align*}',
];
const MATHEMATICS = `We fit ${FORMULAS.slice(0, 5).join(' and ')}.\n\n${FORMULAS.slice(5).join('\n\n')}\n\nIt costs $5, or *more* than $6.`;

const writeNotebook = (...cells) => JSON.stringify({ nbformat: 4, metadata: {}, cells }, null, 1);
const display = (source, data) => ({ cell_type: 'code', source, outputs: [{ output_type: 'display_data', data }] });

test('formulas keep every character, in Markdown and in a notebook', async (t) => {
  const user = await open(t, 'formulas', { 'a.md': MATHEMATICS, 'a.ipynb': writeNotebook({ cell_type: 'markdown', source: MATHEMATICS }) });
  for (const path of ['a.ipynb', 'a.md']) {
    await user.page.goto(`/ui/r/formulas/object?path=${path}`);
    assert.deepEqual(await user.page.locator('.prose code').allInnerTexts(), FORMULAS);
    assert.deepEqual(await user.page.locator('.prose em').allTextContents(), ['more']);
  }
  await user.inspect('formulas');
});

test('placeholders, footnotes, surplus cells and numbers survive, and what does not is named above', async (t) => {
  const text = `Files are in data/<split>/<label>/<id>.png, or in <s3://lake/raw>.[^1]

<table>/<source>.csv has the rest.

| unit |
|---|
| m | metres |

2019. Begun
2021. Ended

[^1]: CC-BY-4.0
`;
  const user = await open(t, 'words', { 'README.md': text, 'b.md': 'See [the data](s3://lake/raw). <!-- Old -->\n\n[Note]: unused' });
  const { page } = user;
  const shown = await readProse(user);
  for (const part of ['data/<split>/<label>/<id>.png', '<s3://lake/raw>.[1]', '<table>/<source>.csv', 'metres', 'CC-BY-4.0']) {
    assert.ok(shown.includes(part), `${shown} lacks ${part}`);
  }
  assert.equal(await page.getByText('Ended').getAttribute('value'), '2021');
  assert.equal(await page.getByRole('note').count(), 0);
  await user.inspect('placeholders');
  await user.control('link', '[1]').click();
  await page.locator('dl:has(:target)').getByText('CC-BY-4.0').waitFor();

  await page.goto('/ui/r/words/object?path=b.md');
  await assertNoteAbove(user, 'The preview leaves out comments, link definitions that nothing uses and the addresses of some links.', '.prose');
  await user.follow('Source');
  await user.sees('[Note]: unused');
});

test('a leading rule and front matter are shown', async (t) => {
  const objects = { 'rule.md': '---\n\nWarning: *not* for training\n\n---\n\nEnd', 'card.md': '---\nlicense: mit\ntags:\n- a*b*c\n---\n# Card' };
  const user = await open(t, 'rules', objects, 'object?path=rule.md');
  await user.sees('Warning: not for training');
  assert.equal(await user.page.locator('.prose hr').count(), 2);
  await user.page.goto('/ui/r/rules/object?path=card.md');
  assert.match(await readProse(user), /^Front matter\s+license: mit\ntags:\n- a\*b\*c\s+Card$/);
  await user.inspect('front-matter');
});

test('a notebook shows LaTeX and JSON outputs as they are written, and names what it cannot show', async (t) => {
  const file = writeNotebook(
    display('Math(m)', { 'text/latex': String.raw`$\frac{a_1}{b_2} \\ c$`, 'text/plain': '<IPython.core.display.Math object>' }),
    display('JSON(scores)', { 'application/json': { loss: 'NUMBERS' }, 'text/plain': '<IPython.core.display.JSON object>' }),
    display('slider', { 'application/vnd.jupyter.widget-view+json': {}, 'text/plain': 'IntSlider(value=0)' }),
  ).replace('"NUMBERS"', '[NaN, 1.10, 12345678901234567890]');
  const user = await open(t, 'outputs', { 'a.ipynb': file, 'a.json': '{"a":1.10}' }, 'object?path=a.ipynb');
  assert.deepEqual(await user.page.locator('pre.output').allTextContents(), [
    String.raw`$\frac{a_1}{b_2} \\ c$`,
    '{\n  "loss": [\n    NaN,\n    1.10,\n    12345678901234567890\n  ]\n}',
    'IntSlider(value=0)',
  ]);
  await assertNoteAbove(user, 'need a script or a plug-in', '.notebook');
  await user.inspect('outputs');
  await user.page.goto('/ui/r/outputs/object?path=a.json');
  await assertNoteAbove(user, 'adds line breaks', '.lines');
  await user.follow('Source');
  await user.sees('{"a":1.10}');
});

test('a text that is cut says so above its lines', async (t) => {
  const user = await open(t, 'cut', { 'a.txt': 'line\n'.repeat(2001) }, 'object?path=a.txt');
  await assertNoteAbove(user, 'These are the first 2,000 lines.', '.lines');
});

function writePdf({ catalog = '', annotation = '/Subtype/Link', drawing = 'BT /F1 24 Tf 50 700 Td (Survey) Tj ET' }) {
  return pdf([
    `<</Type/Catalog/Pages 2 0 R${catalog}>>`,
    '<</Type/Pages/Kids[3 0 R]/Count 1>>',
    '<</Type/Page/Parent 2 0 R/MediaBox[0 0 612 792]/Contents 4 0 R/Resources<</Font<</F1 5 0 R>>/Properties<</L 7 0 R>>>>/Annots[6 0 R]>>',
    `<</Length ${drawing.length}>>\nstream\n${drawing}\nendstream`,
    '<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>',
    `<</Type/Annot/Rect[50 690 300 730]${annotation}>>`,
    '<</Type/OCG/Name(Answers)>>',
  ]);
}

test('a PDF with layers, a filled form or marks on its pages is only offered for download', async (t) => {
  const objects = {
    'plain.pdf': writePdf({}),
    'layers.pdf': writePdf({ catalog: '/OCProperties<</OCGs[7 0 R]/D<</OFF[7 0 R]>>>>', drawing: '/OC /L BDC BT /F1 24 Tf 50 700 Td (Hidden) Tj ET EMC' }),
    'form.pdf': writePdf({ catalog: '/AcroForm<</Fields[6 0 R]>>', annotation: '/Subtype/Widget/FT/Tx/T(name)/V(Ada)' }),
    'annotations.pdf': writePdf({ annotation: '/Subtype/Square/IC[0 0 0]' }),
  };
  const user = await open(t, 'pdfs', objects, 'object?path=plain.pdf');
  const { page, context } = user;
  const fetchCopy = (name) => context.request.get(`/ui/r/pdfs/pdf?ref=main&path=${name}.pdf`);
  await assertNoteAbove(user, 'It leaves out links, comments', 'iframe');
  assert.match(await (await fetchCopy('plain')).text(), /^%PDF/);
  for (const cause of ['annotations', 'form', 'layers']) {
    await page.goto(`/ui/r/pdfs/object?path=${cause}.pdf`);
    await page.frameLocator('iframe').getByText(new RegExp(`it has (a )?${cause}.*Download it instead`)).waitFor();
    assert.equal((await fetchCopy(cause)).status(), 400);
  }
  await user.inspect('pdf-with-layers');
  assert.equal(String(await user.download(() => user.control('link', 'Download').click())), objects['layers.pdf']);
});

test('a struct and a map count as one column each', async (t) => {
  const field = (name, type, more) => ({ name, type, repetition_type: 'REQUIRED', ...more });
  const schema = [
    { name: 'root', num_children: 3 },
    field('id', 'INT32'),
    field('point', undefined, { num_children: 2 }),
    field('x', 'INT32'),
    field('y', 'INT32'),
    field('tags', undefined, { num_children: 1, converted_type: 'MAP' }),
    { name: 'key_value', repetition_type: 'REPEATED', num_children: 2 },
    field('key', 'BYTE_ARRAY', { converted_type: 'UTF8' }),
    field('value', 'INT32'),
  ];
  const columnData = Object.entries({ id: [1], point: [{ x: 2, y: 3 }], tags: [{ depth: 4 }] }).map(([name, data]) => ({ name, data }));
  const user = await open(t, 'nested', { 'a.parquet': Buffer.from(parquetWriteBuffer({ columnData, schema })) }, 'object?path=a.parquet');
  await user.sees('1 row · 3 columns', 'point.y', 'Each field of a nested column');
  await user.inspect('nested-columns');
});

test('search finds a name as it was typed, also on the command line', async (t) => {
  const paths = ['Q1 - final.txt', 'Terms and Conditions.txt', 'cafe\u0301.txt', 'log 12:30.txt', 't/year=2026/a.csv', 'Q1 draft.md', 'img10050.txt'];
  const user = await open(t, 'typed', Object.fromEntries(paths.map((path) => [path, 'x'])), 'search');
  const search = async (query) => {
    await user.fill({ Query: query });
    await user.press('Search');
    return readNames(user);
  };
  for (const [query, expected] of [
    ['year=2026', ['t/year=2026/a.csv']],
    ['Q1 - final.txt', ['Q1 - final.txt', 'Q1 draft.md']],
    ['log 12:30.txt', ['log 12:30.txt']],
    ['Terms and Conditions.txt', ['Terms and Conditions.txt']],
    ['caf\u00e9', ['cafe\u0301.txt']],
    ['Q1 -final', ['Q1 draft.md']],
  ]) {
    assert.deepEqual(await search(query), expected);
    assert.ok(server.run('find braid://typed/main', query).includes(expected[0]), query);
  }
  await search('cats and dogs');
  await user.sees('write AND for the operator');
  await search('10050');
  await user.inspect('nothing-matches');
  await user.follow('Search for paths that contain “10050”');
  assert.deepEqual(await readNames(user), ['img10050.txt']);
});

test('a large folder says how it is ordered, shows its readme, and its filter leads to a search that finds the same', async (t) => {
  const user = await open(t, 'large', { seed: 'x', 'flat/readme.md': 'About the pictures' });
  copySeed('large', fill(10_000, (index) => `flat/img${String(100 + index).padStart(6, '0')}.txt`));
  await user.page.goto('/ui/r/large/?path=flat/');
  await user.sees('This folder is large, so capitals come before small letters.', 'About the pictures');
  await user.page.goto('/ui/r/large/?path=flat/&filter=10050');
  await user.follow('Search all of it, with its folders');
  assert.deepEqual(await readNames(user), ['flat/img010050.txt']);
});

test('names are sorted and filtered in any case and any encoding of accents', async (t) => {
  const user = await open(t, 'names', { Zebra: 'x'.repeat(17), apple: 'x', 'cafe\u0301': 'xx', 'big/a': 'x'.repeat(9000) });
  assert.deepEqual(await readNames(user), ['apple', 'big/', 'cafe\u0301', 'Zebra']);
  await user.follow('Size');
  await assertNoteAbove(user, 'Only files are sorted by size. Folders come last', '.list');
  await user.inspect('largest-first');
  await user.fill({ 'Filter by name': 'CAF\u00c9' });
  await user.page.waitForURL(/filter=CAF/);
  assert.deepEqual(await readNames(user), ['cafe\u0301']);
});

test('the pages of a folder have each name once, and the first shows a readme from a later one', async (t) => {
  const user = await open(t, 'paged', { seed: 'x', 'dir/readMe.md': 'About the rest' });
  const names = fill(60, (index) => `${index % 2 ? 'F' : 'f'}${100 + index}`);
  copySeed('paged', names.map((name) => `dir/${name}`));
  await user.page.goto('/ui/r/paged/?path=dir/');
  await user.sees('About the rest');
  const first = await readNames(user);
  await user.follow('Next page');
  assert.deepEqual([...first, ...(await readNames(user))], [...names, 'readMe.md']);
});

test('blame shows its commits on a phone', async (t) => {
  const user = await open(t, 'blamed', { 'a.txt': 'x', 'a folder/with a long name/and a long file.txt': 'x' }, 'blame');
  await user.inspect('blame');
  await user.page.setViewportSize({ width: 390, height: 800 });
  assert.equal(await user.page.getByRole('link', { name: 'Add files' }).count(), 2);
});
