// Single sign-on, at the provider of tests/oidc. The page is the server's own, for its policy and discovery document.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { renewalScope } from '../src/app/oidc';
import { browserPath, faults, open, run, summary, type, visit } from './pages';
import { program, Servers, until } from './servers';

const ready = !!browserPath && fs.existsSync(program);
if (!ready) console.warn('Without Chromium and lgraph_server: no test of single sign-on');
const patient = { timeout: 55_000 };
const root = fileURLToPath(new URL('../..', import.meta.url));

const freePort = () =>
  new Promise<number>((resolve) => {
    const listener = net.createServer().listen(0, '127.0.0.1', () => {
      const { port } = listener.address() as net.AddressInfo;
      listener.close(() => resolve(port));
    });
  });

it('renews a token for the scopes that were granted', () => {
  const requested = 'openid profile offline_access api://graft/login';
  expect(renewalScope(requested)).toBe(requested);
  expect(renewalScope(requested, 'api://graft/login')).toBe('openid api://graft/login');
  expect(renewalScope('read write', 'read')).toBe('read');
});

describe.skipIf(!ready)('single sign-on', () => {
  let folder: string;
  let provider: ChildProcess;
  let issuer: string;
  let servers: Servers;
  let browser: Browser;
  let page: Page;
  let problems: string[];

  beforeAll(async () => {
    execFileSync(`${root}scripts/npm-install`, [`${root}tests/oidc`]);
    const port = await freePort();
    issuer = `http://127.0.0.1:${port}`;
    const common = { issuer, audience: 'graft', group_to_role_mapping: { admins: 'admin' } };
    servers = new Servers(1, {
      oidc: [
        { ...common, name: 'corp', display_name: 'Corp', client_id: 'page' },
        { ...common, name: 'brief', client_id: 'brief-page', audience: 'brief-page', token_type: 'id_token' },
        {
          ...common,
          name: 'strict',
          client_id: 'secret-page',
          params: { audience: 'urn:graft' },
          token_params: { client_secret: 'a&b=c' },
        },
        { ...common, name: 'wrong', client_id: 'page', audience: 'another', token_type: 'id_token' },
      ],
    });
    const key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' });
    folder = fs.mkdtempSync(path.join(os.tmpdir(), 'graft-sso-'));
    const settings = path.join(folder, 'provider.json');
    fs.writeFileSync(settings, JSON.stringify({ port, keys: [key], page: servers.site(1).url }));
    provider = spawn('node', [`${root}tests/oidc/provider.js`, settings], { stdio: ['pipe', 'ignore', 'ignore'] });
    await servers.start();
    await until('the provider answers', async () => (await fetch(`${issuer}/jwks`)).ok);
    browser = await open();
  });
  afterAll(async () => {
    await browser?.close();
    provider?.kill();
    servers?.stop();
    if (folder) fs.rmSync(folder, { recursive: true });
  });
  beforeEach(async () => {
    ({ page, problems } = await visit(browser, servers.site(1)));
  });
  afterEach(async () => {
    await page.context().close();
    expect(problems).toEqual([]);
  });

  const leaveFor = (name: string) => page.getByRole('button', { name: `Continue with ${name}` }).click();
  const signInAt = async (name: string, answer = 'I am Ann') => {
    await leaveFor(name);
    await page.getByRole('link', { name: answer }).click();
  };
  const notice = () => page.locator('.login').getByRole('alert').innerText();
  const editor = () => page.getByLabel('Cypher statement').innerText();

  it('leads to the page that was asked for, and leaves no token behind', async () => {
    await page.goto(`${servers.site(1).url}#/access`);
    await page.getByLabel('User').waitFor();
    expect(await faults(page)).toEqual([]);
    await signInAt('Corp');
    await page.getByRole('button', { name: 'corp:ann' }).click();
    expect(await page.getByRole('menuitem').allInnerTexts()).toEqual(['Keyboard shortcuts\n?', 'Manual', 'Sign out']);
    expect(page.url()).toBe(`${servers.site(1).url}#/access`);
    expect(await page.evaluate(() => sessionStorage.length)).toBe(0);
    expect(await page.evaluate(() => JSON.stringify(localStorage))).not.toContain('eyJ'); // how each JWT begins
  });

  it("keeps the editor's text when the token ends", async () => {
    await signInAt('Corp');
    await type(page, 'RETURN "not run yet"');
    await page.clock.setSystemTime(Date.now() + 3_600_000);
    expect(await notice()).toBe('Your sign-in has expired. Sign in again to go on.');
    await page.clock.setSystemTime(Date.now());
    await leaveFor('Corp'); // which remembers Ann
    expect(await editor()).toBe('RETURN "not run yet"');
  });

  it('renews tokens until the provider refuses', async () => {
    let tokens = 0;
    page.on('response', (answer) => answer.url() === `${issuer}/token` && answer.ok() && tokens++);
    await signInAt('brief');
    await page.getByRole('button', { name: 'brief:ann' }).waitFor();
    await expect.poll(() => tokens, patient).toBeGreaterThan(3); // by then the first has ended
    await run(page, 'CREATE (:Note)');
    await summary(page, 'written through');
    await page.route(`${issuer}/token`, (route) => route.fulfill({ status: 400, json: { error: 'invalid_grant' } }));
    expect(await notice()).toContain('has expired');
  });

  it('sends the parameters that a provider demands, also to renew a token', async () => {
    const authorization = page.waitForRequest((request) => request.url().startsWith(`${issuer}/auth?`));
    const renewal = page.waitForResponse(
      (answer) => /grant_type=refresh_token/.test(answer.request().postData() ?? ''),
      patient,
    );
    await signInAt('strict');
    const sent = new URL((await authorization).url()).searchParams;
    expect([sent.get('audience'), sent.get('client_secret')]).toEqual(['urn:graft', null]);
    expect(new URLSearchParams((await renewal).request().postData()!).get('scope')).toBe('openid');
    expect((await renewal).status()).toBe(200);
  });

  it('says why a sign-in has failed', async () => {
    await signInAt('Corp', 'Cancel');
    expect(await notice()).toBe('Corp refused the sign-in: Ann has cancelled.');
    await signInAt('wrong');
    expect(await notice()).toContain('Graft does not accept the provider’s token');
    await page.goto(`${servers.site(1).url}?code=old&state=old`);
    expect(await notice()).toContain('not begun in this tab');
    expect(page.url()).toBe(servers.site(1).url);
    await page.route(`${issuer}/**`, (route) => route.abort());
    await leaveFor('Corp');
    await expect.poll(notice, patient).toContain('Corp does not answer');
  });
});
