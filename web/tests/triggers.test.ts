// The Cluster page warns of a failing trigger. The page is the one in dist/.
import { describe, expect, it } from 'vitest';
import { patient, ready, usePage } from './signed-in';

describe.skipIf(!ready)('a failing trigger', () => {
  const at = usePage([
    "CALL apoc.trigger.add('broken', 'RETURN size($createdNodes) / 0', {phase: 'after'})",
    'CREATE ()',
  ]);

  it('is shown until the trigger is removed', patient, async () => {
    await at.page.getByRole('navigation').getByRole('link', { name: 'Cluster' }).click();
    const warning = at.page.locator('.problems li', { hasText: 'trigger or job is failing' });
    expect(await warning.innerText()).toContain('apoc.trigger.list()');
    await at.page.locator('.background-work li', { hasText: 'broken' }).waitFor();
    await at.ask("CALL apoc.trigger.remove('broken')");
    await warning.waitFor({ state: 'detached' });
  });
});
