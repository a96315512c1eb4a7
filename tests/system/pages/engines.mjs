// Starts Chromium or Firefox, so that nothing leaves this machine. A proxy in front of Braid gets the name lake.test, because
// browsers treat loopback differently.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { chromium, firefox } from 'playwright-core';

export const isFirefox = process.env.BROWSER === 'firefox';

/** Returns the options of a test that the driver of Firefox cannot run, because of this limit. */
export const skipInFirefox = (limit) => ({ skip: isFirefox && `WebDriver BiDi: ${limit}` });

/** Chromium's headless shell takes half the time of the whole browser, but has no viewer for PDFs. */
export function launch({ viewsPdfs }) {
  return isFirefox ? launchFirefox() : launchChromium((!viewsPdfs && process.env.CHROMIUM_SHELL) || process.env.CHROMIUM);
}

/** Opens a context. Firefox's driver ignores `colorScheme` and `javaScriptEnabled`. */
export async function openContext(browser, options) {
  const context = await browser.newContext(options);
  if (isFirefox && options.javaScriptEnabled === false) await withholdScripts(context);
  return context;
}

/** Gives the pages no scripts, and the styles for that case. With Firefox's own switch, the driver could not click. */
async function withholdScripts(context) {
  await context.route('**/ui/assets/*/*.js', (route) => route.abort());
  await context.route('**/ui/assets/*/*.css', async (route) => {
    const styles = await (await fetch(route.request().url())).text();
    const body = styles.replace(/\(scripting: (\w+)\)/g, (_, value) => `(scripting: ${value === 'none' ? 'enabled' : 'none'})`);
    await route.fulfill({ contentType: 'text/css', body });
  });
}

/** The hash of no bytes, which Firefox computes for a script that is withheld. */
const EMPTY_HASH = createHash('sha256').digest('base64');

/** Returns whether a line is only Firefox's report of a failed request, which its driver passes on like a script's error. */
export const isNoise = (line) => isFirefox && (/^(Cross-Origin Request Blocked|XML Parsing Error)/.test(line) || line.includes(EMPTY_HASH));

function launchChromium(executablePath) {
  const args = ['--host-resolver-rules=MAP lake.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'];
  return chromium.launch({ executablePath, args });
}

/** Drives an unpatched Firefox by WebDriver BiDi. What is not for loopback goes to a proxy that hangs up. */
async function launchFirefox() {
  const deadEnd = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1').unref();
  await once(deadEnd, 'listening');
  const firefoxUserPrefs = {
    'network.proxy.type': 1,
    'network.proxy.socks': '127.0.0.1',
    'network.proxy.socks_port': deadEnd.address().port,
    'network.proxy.socks5_remote_dns': true,
    'network.proxy.no_proxies_on': 'lake.test',
    'network.proxy.allow_bypass': false,
    'network.proxy.failover_direct': false,
    'network.dns.localDomains': 'lake.test',
    'network.dns.disablePrefetch': true,
    'network.dns.native_https_query': false,
    'network.trr.mode': 5,
    'network.captive-portal-service.enabled': false,
    'dom.push.connection.enabled': false,
    'media.peerconnection.enabled': false,
  };
  return firefox.launch({ channel: 'moz-firefox', executablePath: process.env.FIREFOX, firefoxUserPrefs });
}
