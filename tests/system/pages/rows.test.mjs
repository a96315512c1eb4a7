// Data by rows and cells: previews with pages and options, and diffs that show or name each difference.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { Session } from './browser.mjs';
import { start } from './servers.mjs';

const MARKUP = '<x-bad><img src=x onerror=alert(1)>';

let server;
before(async () => (server = await start('up')));
after(() => server.stop());

const parquet = (columns) => Buffer.from(parquetWriteBuffer({ columnData: Object.entries(columns).map(([name, data]) => ({ name, data })) }));
const range = (count, first = 0) => Array.from({ length: count }, (_, index) => first + index);
const lines = (count, line) => range(count).map((index) => `${line(index)}\n`).join('');
const unfold = (user, hasText) => user.page.locator('summary', { hasText }).click();
const marks = (user) => user.page.locator('mark').allTextContents();

/** Returns the rows of a table, with bars between their cells. */
function rows(user, name = 'Rows that differ') {
  const texts = (all) => all.map((row) => [...row.cells].map((cell) => cell.textContent).join('|'));
  return user.control('region', name).locator('tbody tr').evaluateAll(texts);
}

/** Returns the files of one version of the Delta table `delta/`, which adds a file and may remove one. */
function deltaVersion(version, ids, removed) {
  const [path, data] = [`part-${version}.parquet`, parquet({ id: ids })];
  const schemaString = JSON.stringify({ type: 'struct', fields: [{ name: 'id', type: 'integer', nullable: true, metadata: {} }] });
  const actions = [
    !version && { protocol: { minReaderVersion: 1, minWriterVersion: 2 } },
    !version && { metaData: { id: 'a', format: { provider: 'parquet', options: {} }, schemaString, partitionColumns: [], configuration: {} } },
    { add: { path, size: data.length, partitionValues: {}, modificationTime: 1, dataChange: true } },
    removed && { remove: { path: removed, deletionTimestamp: 1, dataChange: true } },
  ];
  const log = actions.filter(Boolean).map((action) => JSON.stringify(action)).join('\n');
  return { [`delta/${path}`]: data, [`delta/_delta_log/${String(version).padStart(20, '0')}.json`]: log };
}

/** Commits files to `main` and their new versions to `work`, and opens the comparison. */
async function review(t, repository, old, fresh) {
  server.run(`repo create ${repository}`);
  await server.put(`${repository}/main`, old, 'Before');
  server.run(`branch create braid://${repository}/work`);
  await server.put(`${repository}/work`, fresh, 'After');
  const user = await Session.open(t, server, server.admin);
  await user.page.goto(`/ui/r/${repository}/compare?ref=work`);
  return user;
}

test('a file that a spreadsheet saved again shows its edit first, and its spelling apart', async (t) => {
  const old = `id,price\n${lines(30, (id) => `${id},${id}.50`)}`;
  const fresh = `id,price\n${lines(30, (id) => `${id},${id === 27 ? 72 : id}.5`)}`;
  const user = await review(t, 'spelling', { 'prices.csv': old }, { 'prices.csv': fresh });
  await user.sees('30 changed', '1 in price', 'Only spelling', '29 in price', 'Nothing but the spelling differs in 29 changed rows.');
  assert.deepEqual((await rows(user)).slice(0, 2), ['changed|27|27.50 → 72.5', 'respelled|0|0.50 → 0.5']);
});

test('the key is guessed for versions of 8 MiB each', async (t) => {
  const file = (price) => `id,price,text\n${lines(2040, (id) => `${id},${id === 1000 ? price : 3},${'x'.repeat(4096)}`)}`;
  assert.ok(file(3).length > 7.9 * 2 ** 20 && file(3).length <= 8 << 20);
  const user = await review(t, 'guessed', { 'prices.csv': file(3) }, { 'prices.csv': file(9) });
  await user.sees('id (guessed)', '1 in price');
});

test('changed cells are marked and stay text, and choosing a key keeps the commit', async (t) => {
  const name = `name\n${MARKUP}`;
  const old = parquet({ id: [1, 2, 3], [name]: ['tea', 'rye', 'oil'], price: [10, 20, 30], unit: ['g', 'g', 'l'] });
  const fresh = parquet({ id: [1, 2, 4], price: [10, -20.5, 30], [name]: ['tea', 'rye', 'oil'], note: [null, MARKUP, 'new '] });
  const user = await review(t, 'cells', { prices: old }, { prices: fresh });
  await user.sees('id (guessed)', '1 in price', 'Column order', 'int32 → double');
  assert.deepEqual(await rows(user), [`changed|2|20 → -20.5|rye|${MARKUP}|g`, 'removed|3|30|oil||l', 'added|4|30.0|oil|new |']);
  assert.equal(await user.page.locator('x-bad').count(), 0);
  await unfold(user, 'Statistics');
  assert.equal((await rows(user, 'Statistics'))[1], 'price|0|10 → -20.5|30 → 30.0');
  await unfold(user, 'Key columns');
  await user.inspect('row-diff');

  await server.put('cells/work', { prices: parquet({ id: [999] }) }, 'Later');
  await user.control('checkbox', 'id').uncheck();
  await user.control('checkbox', name).check();
  await user.press('Match rows');
  await user.sees('2 changed', '3 → 4', 'has newer commits');
  await unfold(user, 'Key columns');
  await user.control('checkbox', name).uncheck();
  await user.press('Match rows');
  await user.sees('2 added', '2 removed');
});

test('a new column shows its values, and values that look alike are told apart', async (t) => {
  const old = 'id,city\n1,New York\n2,Oslo\n';
  const user = await review(t, 'subtle', { 'cities.csv': old }, { 'cities.csv': 'id,city,zip\n1,New York,10001\n2,Oslo,0150\n' });
  await user.sees('Same values in the columns that both versions have');
  assert.deepEqual(await rows(user), ['kept|1|New York|10001', 'kept|2|Oslo|0150']);
  await user.inspect('new-column');

  await server.put('subtle/work', { 'cities.csv': old.replace(' ', '\u00a0') }, 'Paste');
  await user.page.goto('/ui/r/subtle/compare?ref=work');
  await user.sees('U+0020 became U+00A0');
});

test('differences outside of cells are named, and lines are a click away', async (t) => {
  const cities = 'city,count\nZürich,1\nMálaga,2\nOslo,3\n';
  const labelled = (label) => `${JSON.stringify({ id: 1, text: `${'word '.repeat(900)}${label}` })}\n`;
  const files = {
    'saved.csv': [cities, Buffer.from(`\ufeff${cities.replace('3', '4').replaceAll('\n', '\r\n')}`, 'utf16le')],
    'long.jsonl': [labelled('safe'), labelled('toxic')],
    'many.csv.gz': [1, 2].map((value) => gzipSync(`id,n\n${lines(30, (id) => `${id},${value}`)}`)),
    'quoted.csv': ['a,b\nx,y\n', 'a,b\n"x",y\n'],
    'broken.parquet': [parquet({ id: [1] }), 'PAR1 and no more'],
  };
  const side = (index) => Object.fromEntries(Object.entries(files).map(([path, versions]) => [path, versions[index]]));
  const user = await review(t, 'named', side(0), side(1));
  const list = user.page.url();
  const open = async (path) => {
    await user.page.goto(list);
    await user.settle();
    await user.follow(path);
  };
  await user.sees('The rows cannot be compared');
  await user.inspect('row-diffs');
  await open('saved.csv');
  const reasons = ['encoding changed from UTF-8 to UTF-16LE', 'line ends changed from LF to CRLF'];
  await user.sees(...reasons, '3 → 4');
  await user.follow('Compare the lines');
  await user.sees(...reasons);
  assert.deepEqual(await marks(user), ['3', '4']);
  await open('long.jsonl');
  assert.deepEqual(await marks(user), ['safe', 'toxic']);
  await user.follow('Compare the lines');
  assert.deepEqual(await marks(user), ['safe', 'toxic']);
  await user.inspect('line-diff');
  await open('many.csv.gz');
  await user.sees('20 of the 30 rows');
  await user.follow('Show more rows');
  assert.equal((await rows(user)).length, 30);
  await open('quoted.csv');
  await user.sees('Same rows', 'Other changes');
});

test('tables are compared in place of their files, also before a commit, and a move is named', async (t) => {
  const old = { ...deltaVersion(0, [1, 2]), 'hive/day=1/a.parquet': parquet({ id: [1] }), 'note.txt': 'note' };
  const user = await review(t, 'folders', old, deltaVersion(1, [2, 1], 'part-0.parquet'));
  const previews = () => user.page.locator('.change > summary').allTextContents();
  await user.sees('Same rows');
  assert.deepEqual(await previews(), ['delta/']);

  await server.put('folders/work', { 'hive/day=2/a.parquet': parquet({ id: [7] }) });
  server.run('mv braid://folders/work/note.txt braid://folders/work/memo.txt');
  await user.follow('Uncommitted');
  await user.sees('moved from note.txt', 'in the files that differ');
  assert.deepEqual(await previews(), ['hive/']);
  await user.inspect('table-diff');
  await user.follow('hive/');
  await user.follow('Compare as one table');
  assert.deepEqual(await rows(user), ['added|7|2']);

  const limited = await Session.open(t, server, server.createUser('day-one', 'reader --repo folders --path hive/day=1/'));
  for (const address of [user.page.url(), '/ui/r/folders/rows?ref=work&path=hive/']) {
    await limited.page.goto(address);
    await limited.sees('that you may not read');
    assert.equal(await limited.control('cell', '7').count(), 0, address);
  }
});

test('rows have further pages, which stay at one commit', async (t) => {
  const objects = {
    'a.csv': `id\n${lines(250, String)}`,
    'a.jsonl.gz': gzipSync(lines(250, (id) => JSON.stringify({ id }))),
    'parts/1.parquet': parquet({ id: range(150) }),
    'parts/2.parquet': parquet({ id: range(100, 150) }),
    ...deltaVersion(0, [999]),
    ...deltaVersion(1, range(250), 'part-0.parquet'),
  };
  server.run('repo create paged');
  await server.put('paged/main', objects, 'Rows');
  const user = await Session.open(t, server, server.admin);
  for (const name of ['a.csv', 'a.jsonl.gz', 'parts/', 'delta/']) {
    await user.page.goto('/ui/r/paged/');
    await user.follow(name);
    if (name.endsWith('/')) await user.follow('Rows');
    if (name === 'a.csv') await server.put('paged/main', { 'a.csv': 'id\n' }, 'Later');
    await user.follow('Next');
    assert.deepEqual(await rows(user, 'Rows'), range(100, 100).map((id) => `${id + 1}|${id}`), name);
    await user.follow('Next');
    await user.sees('Rows 201 to 250');
    assert.equal(await user.control('link', 'Next').count(), 0);
  }
  await user.inspect('folder-rows');
});

test('a doubtful file has a warning, and the user can say how to read it', async (t) => {
  server.run('repo create doubts');
  await server.put('doubts/main', {
    'quote.tsv': `id\ttext\n${lines(50, (id) => `${id}\t${id === 1 ? '"Well, no' : 'plain'}`)}`,
    'gaps.csv': 'name\nAnn\n\n Bob\n',
    'odd\n.csv': Buffer.from('Export\n\xe4\xe0:1\n\xed\xe5\xf2:2\n', 'latin1'),
  });
  const user = await Session.open(t, server, server.admin);
  const open = (path) => user.page.goto(`/ui/r/doubts/object?path=${encodeURIComponent(path)}`);
  await open('quote.tsv');
  await user.sees('50 rows', 'quotation mark in line 3', 'quoting=3');
  await unfold(user, 'How the file is read');
  await user.inspect('read-options');
  await open('gaps.csv');
  assert.deepEqual(await rows(user, 'Rows'), ['1|Ann', '2|empty', '3| Bob']);
  assert.equal(await user.page.locator('.space').count(), 1);
  await open('odd\n.csv');
  await user.sees('not UTF-8 in line 2', '\\xe4\\xe0');
  await unfold(user, 'How the file is read');
  for (const [name, label] of Object.entries({ Encoding: 'Cyrillic (Windows)', Delimiter: 'Colon', Header: 'None' })) {
    await user.control('combobox', name).selectOption({ label });
  }
  await user.fill({ 'Lines to skip': '1' });
  await user.press('Read again');
  assert.deepEqual(await rows(user, 'Rows'), ['1|да|1', '2|нет|2']);
  assert.equal(await user.page.locator('.warnings').count(), 0);
  await user.sees('sep=":", encoding="windows-1251", header=None, skiprows=1');
});
