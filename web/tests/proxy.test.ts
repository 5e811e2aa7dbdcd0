// Signing in through nginx, with the manual's configuration and with its simpler relatives.
import { execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, open, run, signIn, summary } from './pages';
import { program, Servers, until } from './servers';

const nginx = '/usr/sbin/nginx';
const ready = !!browserPath && fs.existsSync(program) && fs.existsSync(nginx);
if (!ready) console.warn('No Chromium, server or nginx: no test of signing in behind a proxy');
const slow = 120_000; // the machine may have other work

describe.skipIf(!ready)('behind nginx', () => {
  const servers = new Servers(1);
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'graft-proxy-'));
  const manual = fs.readFileSync(new URL('../../docs/develop/http.md', import.meta.url), 'utf8');
  const documented = /```nginx\n([^`]*)```/.exec(manual)![1];
  const withoutBolt = (text: string) => text.replace(':7687', ':7070');
  const withoutTls = (text: string) => text.replace(' ssl;', ';');
  const underPath = (text: string) => text.replace('location / {', 'location /graft/ { rewrite ^/graft(.*) $1 break;');
  let browser: Browser;
  beforeAll(async () => {
    const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=proxy -keyout graft.key -out graft.crt';
    execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'ignore' });
    await servers.start();
    browser = await open();
  }, slow);
  afterAll(async () => {
    await browser?.close();
    servers.stop();
    fs.rmSync(folder, { recursive: true, force: true });
  });

  it.each([
    ['with the configuration of the manual', documented, 'https', true],
    ['without TLS', withoutTls(documented), 'http', true],
    ['if the proxy passes only HTTP', withoutTls(withoutBolt(documented)), 'http', true],
    ['under a path', underPath(documented), 'https', true],
    ['or names the missing TLS', withoutBolt(documented), 'https', false],
  ])(
    'signs in %s',
    async (_name, configuration, scheme, succeeds) => {
      const address = `${servers.host(9)}:8443`;
      const site = configuration
        .replace('listen 443', `listen ${address}`)
        .replaceAll('10.0.0.1', servers.host(1))
        .replaceAll('/etc/ssl/', `${folder}/`);
      const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path temp;`);
      fs.writeFileSync(
        path.join(folder, 'nginx.conf'),
        `daemon off; master_process off; pid pid; events {} http { access_log off; ${temporary.join(' ')} ${site} }`,
      );
      const proxy = spawn(nginx, ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'inherit' });
      const ended = new Promise((resolve) => proxy.once('exit', resolve));
      const page = await browser.newPage({ ignoreHTTPSErrors: true });
      try {
        page.setDefaultTimeout(slow);
        await until('nginx serves', () => page.goto(`${scheme}://${address}${/location (\S+)/.exec(site)![1]}`));
        await signIn(page);
        if (succeeds) {
          await run(page, 'RETURN 1 AS one');
          await summary(page, '1 row');
        } else expect(await page.getByRole('alert').textContent()).toContain('demands TLS');
      } finally {
        await page.close();
        proxy.kill('SIGKILL');
        await ended;
      }
    },
    slow,
  );
});
