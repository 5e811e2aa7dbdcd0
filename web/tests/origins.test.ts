// The public password in Chromium: it works for the server's own page, and not for a page of another site.
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { chromium, type Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, run, signIn, summary } from './pages';
import { program, Servers } from './servers';

const slow = 120_000; // the machine may have other work

describe.skipIf(!browserPath || !fs.existsSync(program))('the public password', () => {
  const servers = new Servers(1);
  const otherSite = http.createServer((_, response) => response.end('<!doctype html><title>Another site</title>'));
  let browser: Browser;
  beforeAll(async () => {
    await servers.start();
    await new Promise<void>((listening) => otherSite.listen(0, '127.0.0.1', listening));
    const names = `--host-resolver-rules=MAP other.example 127.0.0.1, MAP graft.example ${servers.host(1)}`;
    browser = await chromium.launch({ executablePath: browserPath, args: ['--no-sandbox', names] });
  }, slow);
  afterAll(async () => {
    await browser?.close();
    otherSite.close();
    servers.stop();
  });

  // Runs in the page. Returns the answers to a login over HTTP and over WebSocket.
  const logIn = async (host: string) => {
    const overHttp = await fetch(`http://${host}:7070/db/neo4j/query/v2`, {
      method: 'POST',
      headers: { Authorization: `Basic ${btoa('admin:73@TuGraph')}`, 'Content-Type': 'application/json' },
      body: '{"statement": "RETURN 41 + 1"}',
    });
    const texts = ['user_agent', 'page', 'scheme', 'basic', 'principal', 'admin', 'credentials', '73@TuGraph'];
    const packed = texts.flatMap((text) => [0x80 + text.length, ...new TextEncoder().encode(text)]);
    const hello = [0xb1, 0x01, 0xa4, ...packed];
    const handshake = [0x60, 0x60, 0xb0, 0x17, 0, 0, 4, 4, ...new Array<number>(12).fill(0)];
    const socket = new WebSocket(`ws://${host}:7687`);
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => socket.send(new Uint8Array([...handshake, 0, hello.length, ...hello, 0, 0]));
    const overSocket = await new Promise<string>((answered) => {
      socket.onmessage = ({ data }) => (data as ArrayBuffer).byteLength > 4 && answered(new TextDecoder().decode(data));
    });
    socket.close();
    return [await overHttp.text(), overSocket];
  };

  it(
    'is refused for a page of another site',
    async () => {
      const page = await browser.newPage();
      const { port } = otherSite.address() as AddressInfo;
      await page.goto(`http://other.example:${port}/`);
      for (const answer of await page.evaluate(logIn, servers.host(1)))
        expect(answer).toContain('does not work for a page');
      await page.goto(`http://localhost:${port}/`);
      const [overHttp, overSocket] = await page.evaluate(logIn, servers.host(1));
      expect(overHttp).toContain('[[42]]');
      expect(overSocket).toContain('connection_id');
    },
    slow,
  );

  it(
    'tells the way on under a name, and keeps the statements of each user apart',
    async () => {
      const page = await browser.newPage();
      page.setDefaultTimeout(slow);
      await page.goto('http://graft.example:7070/');
      await signIn(page);
      const refusal = await page.getByRole('alert').textContent();
      expect(refusal).toContain(`http://${servers.host(1)}:7070`);
      expect(refusal).toContain('ALTER CURRENT USER');

      await page.goto(servers.site(1).url);
      await signIn(page);
      await fetch(`${servers.site(1).url}db/system/query/v2`, {
        method: 'POST',
        headers: { Authorization: `Basic ${btoa('admin:73@TuGraph')}`, 'Content-Type': 'application/json' },
        body: JSON.stringify({ statement: "CREATE USER ann SET PASSWORD 'a long secret' CHANGE NOT REQUIRED" }),
      });
      await run(page, "RETURN 'sesame' AS word");
      await summary(page, '1 row');
      for (const [user, password, count] of [
        ['ann', 'a long secret', 0],
        ['admin', '73@TuGraph', 1],
      ] as const) {
        await page.goto('about:blank');
        await page.goto(servers.site(1).url);
        await signIn(page, password, user);
        await run(page, 'RETURN 1 AS one'); // the first screen has no lists
        await summary(page, '1 row');
        await page.getByRole('tab', { name: 'Recent' }).click();
        await expect.poll(() => page.getByRole('tabpanel', { name: 'Recent' }).getByText('sesame').count()).toBe(count);
      }
    },
    slow,
  );
});
