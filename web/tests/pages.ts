// The page in Debian's Chromium, or with GRAFT_BROWSER=firefox in its Firefox, as a member serves it.
import fs from 'node:fs';
import path from 'node:path';
import type { AddressInfo } from 'node:net';
import axe from 'axe-core';
import { chromium, firefox, type Browser, type Page } from 'playwright-core';
import { servePages } from '../dev/pages.mjs';

const isFirefox = process.env.GRAFT_BROWSER === 'firefox';
const names = isFirefox ? ['firefox', 'firefox-esr'] : ['chromium', 'chromium-browser', 'google-chrome'];
export const browserPath = (process.env.PATH ?? '')
  .split(path.delimiter)
  .flatMap((folder) => names.map((name) => path.join(folder, name)))
  .find((file) => fs.existsSync(file));

type Send = (command: string, parameters: object) => Promise<unknown>;
type Insides = { _connection: { toImpl: (browser: Browser) => { _browserSession: { send: Send } } } };

// The channel moz-firefox drives an ordinary Firefox, through WebDriver BiDi. Playwright sets the colour scheme of every
// context with a command that Firefox ESR does not have, and has no option against that. So the command is left out.
const openFirefox = async (): Promise<Browser> => {
  const firefoxUserPrefs = { 'webgl.force-enabled': true };
  // A headless Firefox has no WebGL, so it needs a display, such as that of xvfb-run.
  const options = { channel: 'moz-firefox', executablePath: browserPath, headless: false, firefoxUserPrefs };
  const browser = await firefox.launch(options);
  const session = (browser as unknown as Insides)._connection.toImpl(browser)._browserSession;
  const send = session.send.bind(session);
  session.send = async (command, parameters) =>
    command === 'emulation.setMediaFeaturesOverride' ? {} : send(command, parameters);
  return browser;
};

export const open = async (): Promise<Browser> =>
  isFirefox
    ? openFirefox()
    : chromium.launch({ executablePath: browserPath, args: ['--no-sandbox', '--enable-unsafe-swiftshader'] });

export interface Site {
  url: string;
  close: () => void;
}
export const serve = async (members: string[]): Promise<Site> => {
  const server = await servePages(0, members);
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, close: () => server.close() };
};

// A page that keeps what went wrong in it: errors, refused requests, requests to elsewhere.
export const visit = async (
  browser: Browser,
  site: Site,
  size = { width: 1100, height: 800 },
  theme: 'light' | 'dark' = 'light',
) => {
  const context = await browser.newContext({ viewport: size, colorScheme: theme, acceptDownloads: true });
  const page = await context.newPage();
  page.setDefaultTimeout(55_000); // the machine may have other work
  const problems: string[] = [];
  page.on('pageerror', (error) => {
    // Firefox reports a WebSocket that has failed or was closed early as an error, although the page handles that.
    const text = String(error.stack ?? error);
    if (!/^(Firefox can’t establish a|The) connection to (the server at )?wss?:/.test(text)) problems.push(text);
  });
  page.on('console', (message) => {
    // Chromium styles what is typed over coloured text, is refused, and the editor draws it anew: no fault of the page.
    const typed = message.text().startsWith('Applying inline style') && message.location().lineNumber === 0;
    if (/Content Security Policy|Refused to/.test(message.text()) && !typed)
      problems.push(`${message.text()} ${JSON.stringify(message.location())}`);
  });
  page.on('request', (request) => {
    const { hostname, protocol } = new URL(request.url());
    if (protocol !== 'blob:' && !hostname.startsWith('127.')) problems.push(`Asked ${request.url()}`);
  });
  await page.goto(site.url);
  return { page, problems };
};

// The summary above a result.
export const summary = (page: Page, text: string) => page.locator('.sum').getByText(text).waitFor({ timeout: 55_000 });

export const signIn = async (page: Page, password = '73@TuGraph', user = 'admin') => {
  await page.getByLabel('User').fill(user);
  await page.getByLabel('Password').fill(password);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByRole('navigation', { name: 'Pages' }).or(page.getByRole('alert')).first().waitFor();
};

export const type = async (page: Page, statement: string) => {
  await page.getByLabel('Cypher statement').click();
  await page.keyboard.press('ControlOrMeta+a');
  await page.keyboard.press('Delete'); // in Firefox, inserting over a selection can leave empty lines
  await page.keyboard.insertText(statement);
};
export const run = async (page: Page, statement: string) => {
  await type(page, statement);
  await page.keyboard.press('ControlOrMeta+Enter');
};

// What axe-core finds, as "rule: element".
export const faults = async (page: Page): Promise<string[]> => {
  // The policy forbids scripts in the page, not those of the test.
  await page.evaluate(`${axe.source}; undefined`);
  // A dialog fades in, and its text has too little contrast until that animation has ended.
  await page.waitForFunction(() =>
    document
      .getAnimations()
      .every((each) => each.playState !== 'running' || each.effect?.getTiming().iterations === Infinity),
  );
  const { violations } = (await page.evaluate('axe.run()')) as {
    violations: { id: string; nodes: { target: string[] }[] }[];
  };
  return violations.flatMap((rule) => rule.nodes.map((element) => `${rule.id}: ${element.target.join(' ')}`));
};
