// The picture of the shop in the guide, from a real server: npx vite-node tests/shop-picture.ts ../docs/cypher/shop.png
import { open, signIn, summary, visit } from './pages';
import { Servers } from './servers';

const [, , path = '/tmp/shop.png'] = process.argv;
const servers = await new Servers(1).start();
const browser = await open();
try {
  const { page } = await visit(browser, servers.site(1), { width: 1000, height: 760 });
  await signIn(page);
  await page.getByRole('button', { name: 'Load the shop' }).click();
  await summary(page, '10 nodes, 10 relationships');
  await page.locator('.stage[data-drawn]').screenshot({ path });
} finally {
  await browser.close();
  servers.stop();
}
