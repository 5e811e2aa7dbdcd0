// The Cluster page warns of a failing trigger. The page is the one in dist/.
import { describe, expect, it } from 'vitest';
import { patient, ready, usePage } from './signed-in';

describe.skipIf(!ready)('a failing trigger', () => {
  const at = usePage([
    "CALL apoc.trigger.add('broken', 'RETURN size($createdNodes) / 0', {phase: 'after'})",
    'CREATE ()',
    "CALL apoc.periodic.schedule('nightly', 'RETURN 1', '0 2 * * *', {timezone: 'Asia/Tokyo'})",
    "CALL apoc.periodic.repeat('hourly', 'RETURN 1', 3600)",
  ]);

  it('is shown until the trigger is removed', patient, async () => {
    await at.page.getByRole('navigation').getByRole('link', { name: 'Cluster' }).click();
    const warning = at.page.locator('.problems li', { hasText: 'trigger or job is failing' });
    expect(await warning.innerText()).toContain('apoc.trigger.list()');
    await at.page.locator('.background-work li', { hasText: 'broken' }).waitFor();
    await at.ask("CALL apoc.trigger.remove('broken')");
    await warning.waitFor({ state: 'detached' });
  });

  it('stands beside the jobs, with their last and next runs', patient, async () => {
    await at.page.getByRole('navigation').getByRole('link', { name: 'Cluster' }).click();
    const job = (name: string) => at.page.locator('.background-work li', { hasText: name });
    expect(await job('nightly').innerText()).toMatch(/“0 2 \* \* \*” in Asia\/Tokyo, next run at \S+ 02:00(:00)?\+09:00/);
    await job('hourly').getByText('every 1 h, last run succeeded at').waitFor();
  });
});
