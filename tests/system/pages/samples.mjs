// Files for the tests, and another host that no page may reach.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { crc32, deflateSync } from 'node:zlib';

/** Returns a PNG with a gradient, whose colour follows `seed`. */
export function png(width, height, seed = 0) {
  const number = (value) => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
  const chunk = (name, data) => {
    const body = Buffer.concat([Buffer.from(name), data]);
    return Buffer.concat([number(data.length), body, number(crc32(body))]);
  };
  const row = (y) => [0, ...Array.from({ length: width }, (_, x) => [(seed * 67) % 256, (x * 255) / width, (y * 255) / height]).flat()];
  const header = Buffer.concat([number(width), number(height), Buffer.from([8, 2, 0, 0, 0])]);
  const pixels = deflateSync(Buffer.from(Array.from({ length: height }, (_, y) => row(y)).flat()));
  return Buffer.concat([Buffer.from('89504e470d0a1a0a', 'hex'), chunk('IHDR', header), chunk('IDAT', pixels), chunk('IEND', Buffer.alloc(0))]);
}

/** Returns a PDF with a title and a red box. It runs a script when it is opened, and a click anywhere sends its form to `url`. */
export function activePdf(url) {
  const drawing = 'BT /F1 32 Tf 50 730 Td (Survey of the lakes) Tj ET 1 0 0 rg 50 300 512 400 re f';
  return pdf([
    '<</Type/Catalog/Pages 2 0 R/AcroForm<</Fields[6 0 R]>>/OpenAction<</S/JavaScript/JS(app.alert\\("ran"\\))>>>>',
    '<</Type/Pages/Kids[3 0 R]/Count 1>>',
    '<</Type/Page/Parent 2 0 R/MediaBox[0 0 612 792]/Contents 4 0 R/Resources<</Font<</F1 5 0 R>>>>/Annots[6 0 R]>>',
    `<</Length ${drawing.length}>>\nstream\n${drawing}\nendstream`,
    '<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>',
    `<</Type/Annot/Subtype/Widget/FT/Btn/Ff 65536/T(b)/F 4/Rect[0 0 612 792]/A<</S/SubmitForm/Flags 4/F(${url})>>>>`,
  ]);
}

/** Returns a PDF of these objects, which are numbered from 1. The first is the catalog. */
export function pdf(objects) {
  let [file, table] = ['%PDF-1.7\n', `xref\n0 ${objects.length + 1}\n0000000000 65535 f \n`];
  for (const [index, object] of objects.entries()) {
    table += `${String(file.length).padStart(10, '0')} 00000 n \n`;
    file += `${index + 1} 0 obj\n${object}\nendobj\n`;
  }
  return `${file}${table}trailer\n<</Size ${objects.length + 1}/Root 1 0 R>>\nstartxref\n${file.length}\n%%EOF`;
}

/** Starts a server, and returns its URL. The test fails if anything connects to it, or if the user's page only tries to. */
export async function otherHost(test, { page }) {
  const contacts = [];
  const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1').unref();
  await once(server, 'listening');
  const url = `http://127.0.0.1:${server.address().port}`;
  server.on('connection', () => contacts.push('a connection'));
  page.on('request', (request) => request.url().startsWith(url) && contacts.push(request.url()));
  page.on('console', (message) => message.text().includes(url) && contacts.push(message.text()));
  test.after(() => {
    server.close().closeAllConnections();
    assert.deepEqual(contacts, []);
  });
  return url;
}
