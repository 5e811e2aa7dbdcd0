// The law of controls: a control that writes says so, and acts once. If the member falls silent, the control says that
// the outcome is unknown, and does not try again.
//
// The test finds the controls of each scene by their roles, and also those that a press brings up. It presses each, and
// compares the database before and after. GRAFT_CONTROLS_SEED chooses the order. With GRAFT_CONTROLS_ALL=1, as in
// `make deep`, it presses all controls, each also while the member falls silent. Otherwise it takes a sample.
import { beforeAll, describe, expect, it } from 'vitest';
import { addControls } from './controls';
import { signIn } from './pages';
import { until } from './servers';
import { ready, usePage } from './signed-in';
import { tapWire } from './wire';

const seed = Number(process.env.GRAFT_CONTROLS_SEED ?? 1);
const pressesAll = !!process.env.GRAFT_CONTROLS_ALL;
const mostPresses = pressesAll ? Infinity : 10; // in a scene
const silenceOdds = pressesAll ? 1 : 4;
const saysItWrites =
  /^(Run|Load|Create|Make|Add|Save|Set|Change|Remove|Drop|Purge|Undrop|Undo|Restore|Start|Grant|Deny|Revoke|Suspend|Activate|Give)\b[^…]*$|\band run\b/;

// What has to be there for all controls to appear. It is made again after a write.
const fixture = [
  'CREATE DATABASE spare IF NOT EXISTS',
  'DROP DATABASE spare',
  'CREATE DATABASE empty IF NOT EXISTS',
  "CREATE USER bob IF NOT EXISTS SET PASSWORD 'a password'",
  'CREATE ROLE staff IF NOT EXISTS',
  'CREATE INDEX by_name IF NOT EXISTS FOR (p:Person) ON (p.name)',
  "MERGE (a:Person {name: 'Ann'}) MERGE (b:Person {name: 'Bob'}) MERGE (a)-[:KNOWS]->(b) SET a.age = rand()",
  "CALL db.snapshot.create('first')",
];

interface Scene {
  view: string;
  statement?: string; // is typed and run
  database?: string;
  hasFrame?: boolean; // the controls that many scenes share are pressed in this one
}
const scenes: Record<string, Scene> = {
  'the plan of a deletion': { view: 'query', statement: 'EXPLAIN MATCH (n) DETACH DELETE n' },
  'the result of a write': { view: 'query', statement: 'CREATE (n:Note) RETURN count(n)' },
  'a failure': { view: 'query', statement: "CREATE (:Note {text: toUper('a')})" },
  'a graph': { view: 'query', statement: "MATCH (a:Person {name: 'Ann'})-[r]->(b) RETURN a, r, b" },
  'an empty database': { view: 'query', statement: ':clear', database: 'empty' },
  Schema: { view: 'schema' },
  History: { view: 'history' },
  Performance: { view: 'performance' },
  Access: { view: 'access' },
  Cluster: { view: 'cluster' },
  'the frame and the editor': { view: 'query', statement: 'CREATE (:Note)', hasFrame: true },
};

describe.skipIf(!ready)('the law of controls', () => {
  const at = usePage([
    "CREATE USER watcher SET PASSWORD 'a password' CHANGE NOT REQUIRED",
    'GRANT ROLE admin TO watcher',
  ]);
  const pressed = new Set<string>();
  const writers = new Set<string>();
  let password = '73@TuGraph';
  let random = seed;
  let inputs = 0;
  let needsFixture = true;
  let known = { position: '', state: '' };

  const roll = (sides: number) => (random = (random * 48271) % 2147483647) % sides;
  const ask = async (statement: string, database = 'default') =>
    JSON.parse(await at.servers.query(1, statement, database, 'watcher:a password'));

  // The state cannot have changed unless the log has grown.
  const databaseState = async () => {
    const position = String((await ask('RETURN 1')).bookmarks);
    if (position === known.position) return known.state;
    const lists = ['USERS', 'PRIVILEGES', 'ROLES', 'DATABASES', 'DROPPED DATABASES YIELD name'];
    const answers = await Promise.all([
      ...['default', 'empty'].map((name) => ask('CALL db.history.window() YIELD lastTxId', name)),
      ...lists.map((what) => ask(`SHOW ${what}`)),
      ask('CALL db.snapshot.list() YIELD name'),
    ]);
    known = { position, state: JSON.stringify(answers.map(({ data }) => data)) };
    return known.state;
  };

  const look = () =>
    at.page.evaluate((input) => controls.look(input), {
      fresh: `something${++inputs}`,
      password,
      address: at.servers.host(2),
    });

  // Lets the page's time pass, so that the next press is no repetition.
  const pause = () => at.page.evaluate(() => wire.rest().then(wire.hurry).then(wire.rest));

  // A link chooses the database, and fills the editor.
  const enter = async ({ view, statement, database = 'default' }: Scene) => {
    if (needsFixture) {
      for (const each of fixture) await ask(each);
      await ask('MATCH (n) DETACH DELETE n', 'empty');
    }
    needsFixture = false;
    if (await at.page.locator('.login').count()) await signIn(at.page, password);
    await at.page.evaluate(
      async ({ view, statement, link }) => {
        const key = (target: Element | null, key: string, ctrlKey = false) =>
          target?.dispatchEvent(new KeyboardEvent('keydown', { key, ctrlKey, bubbles: true }));
        const show = (hash: string) =>
          new Promise((shown) => {
            addEventListener('hashchange', shown, { once: true });
            location.hash = hash;
          }).then(wire.rest);
        key(document.querySelector('[role=menu]'), 'Escape');
        document.querySelector('dialog')?.close();
        await show(`/query?${link}`);
        wire.hurry();
        if (statement) key(document.body, 'Enter', true);
        await (view === 'query' ? wire.rest() : show(`/${view}`));
      },
      { view, statement, link: String(new URLSearchParams({ text: statement ?? 'RETURN 1', database })) },
    );
    if (statement?.includes('RETURN a')) {
      await at.page.getByRole('tab', { name: 'Graph' }).dispatchEvent('click');
      await at.page.locator('.stage[data-drawn]').dispatchEvent('keydown', { key: 'ArrowRight' });
    }
    await pause();
  };

  // Presses the controls that lead to the last one of the path. Returns whether that one is there.
  const reach = async (scene: Scene, path: string[]) => {
    await enter(scene);
    for (const key of path) {
      const there = await look();
      if (there.includes(path.at(-1)!)) return true;
      if (there.includes(key) && !writers.has(key)) await at.page.evaluate((key) => controls.press(key), key);
    }
    return false;
  };

  // Returns whether the control has tried to write.
  const press = async (key: string, fallsSilent: boolean) => {
    const before = await databaseState();
    const { caption, writes } = await at.page.evaluate(
      async ({ key, fallsSilent }) => {
        if (fallsSilent) wire.silence = 'at the next write';
        const press = await controls.press(key);
        if (wire.silence !== 'now') wire.silence = 'none';
        return press;
      },
      { key, fallsSilent },
    );
    if (writes.length || (await databaseState()) !== before)
      expect(caption, 'a control that writes says so').toMatch(saysItWrites);
    if (!writes.length) return false;
    if (fallsSilent) {
      await outlastSilence(key);
      expect(await databaseState(), `${key} has not tried again`).toBe(before);
    } else password = /changePassword.*(something\d+)/.exec(writes[0])?.[1] ?? password;
    const sent = await at.page.evaluate(() => wire.writes);
    expect(sent, `${key} acts once`).toEqual([...new Set(sent)]);
    writers.add(key);
    needsFixture = true;
    await pause();
    return true;
  };

  const outlastSilence = async (key: string) => {
    const after = (selector: string) => () => pause().then(() => at.page.locator(selector).count());
    await until(`${key} says that its outcome is unknown`, after(':text("may have been made")'));
    await at.page.evaluate(() => wire.revive());
    await until('the page has its member again', after('.strip a:not(.bad)'));
  };

  beforeAll(async () => {
    await tapWire(at.page);
    await addControls(at.page);
    await at.page.emulateMedia({ reducedMotion: 'reduce' });
    await at.page.reload();
    await signIn(at.page);
  });

  it.each(Object.keys(scenes))(`holds in %s (seed ${seed})`, { timeout: 600_000 }, async (name) => {
    const scene = scenes[name];
    const paths = new Map<string, string[]>(); // to the controls that are left
    await enter(scene);
    for (let path: string[] = [], presses = 0; presses < mostPresses; presses++) {
      // Another view has a scene of its own.
      const isInScene = at.page.url().endsWith(scene.view) && !(await at.page.locator('.login').count());
      const there = isInScene ? await look() : [];
      const isOwn = (key: string) => scene.hasFrame || !key.startsWith('frame');
      const fresh = there.filter((key) => isOwn(key) && !pressed.has(key) && !paths.has(key));
      for (const key of fresh) paths.set(key, [...path, key]);
      if (!paths.size) break;
      // What has just appeared comes first, and the way out of a dialog last. That spares most ways back.
      // A sample prefers the controls that lead to a write.
      const near = there.filter((key) => paths.has(key));
      const staying = near.filter((key) => !/: (Cancel|Close|Hide)/.test(key));
      const newest = fresh.filter((key) => staying.includes(key));
      const promising = near.filter((key) => saysItWrites.test(key.replace(/^.*?: |…/g, '')));
      const choices = [pressesAll ? [] : promising, newest, staying, near].find((keys) => keys.length) ?? [
        ...paths.keys(),
      ];
      const key = choices[roll(choices.length)];
      path = paths.get(key)!;
      paths.delete(key);
      if (!near.length && !(await reach(scene, path))) continue; // an earlier write has taken it away
      pressed.add(key);
      const fallsSilent = roll(silenceOdds) === 0;
      if ((await press(key, fallsSilent)) && fallsSilent && (await reach(scene, path))) await press(key, false);
    }
    pressed.delete(': Plan'); // each scene's statement has another one
  });

  it('has found the controls', () => {
    expect(pressed.size).toBeGreaterThan(pressesAll ? 150 : 50);
    expect(writers.size).toBeGreaterThan(pressesAll ? 20 : 5);
  });
});
