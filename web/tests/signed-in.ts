// For a group of tests: one real server, and the page of dist/ with the administrator signed in.
import fs from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect } from 'vitest';
import { browserPath, open, serve, signIn, visit, type Site } from './pages';
import { program, Servers } from './servers';

export const ready =
  !!browserPath && fs.existsSync(program) && fs.existsSync(new URL('../dist/index.html', import.meta.url));
if (!ready) console.warn('Without Chromium, lgraph_server and dist/: no test of the page on a real server');
export const patient = { timeout: 55_000 };

interface Setting {
  page: Page;
  servers: Servers;
  ask: (statement: string) => Promise<unknown[][]>; // not through the page
}

export const usePage = (statements: string[] = []): Setting => {
  let site: Site | undefined;
  let browser: Browser | undefined;
  let problems: string[] = [];
  const setting = {
    ask: async (statement) => {
      const answer = JSON.parse(await setting.servers.query(1, statement));
      expect(answer.errors).toBeUndefined();
      return answer.data.values;
    },
  } as Setting;
  beforeAll(async () => {
    setting.servers = new Servers(1);
    await setting.servers.start();
    for (const statement of statements) await setting.ask(statement);
    site = await serve([`${setting.servers.host(1)}:7687`]);
    browser = await open();
    ({ page: setting.page, problems } = await visit(browser, site, { width: 1280, height: 800 }));
    await signIn(setting.page);
  });
  afterAll(async () => {
    await browser?.close();
    site?.close();
    setting.servers.stop();
    expect(problems).toEqual([]);
  });
  return setting;
};
