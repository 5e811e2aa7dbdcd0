import type { Page } from 'playwright-core';

// The patches of colour in a screenshot of sigma's canvas. Nodes that touch make one patch; relationships are grey.
export const patchesIn = async (page: Page) => {
  const stage = page.locator('.stage[data-drawn]');
  const showOthers = (shown: boolean) =>
    page.locator('.graph > :not(.stage), .stage > :not(.sigma-stage), .toast').evaluateAll((all, shown) => {
      for (const element of all) element.style.opacity = shown ? '' : '0';
    }, shown);
  await stage.waitFor();
  await showOthers(false);
  const png = await stage.screenshot();
  await showOthers(true);
  return page.evaluate(async (base64) => {
    const image = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))]));
    const { width, height } = image;
    const context = new OffscreenCanvas(width, height).getContext('2d')!;
    context.drawImage(image, 0, 0);
    const { data } = context.getImageData(0, 0, width, height);
    const rgb = (i: number) => data.subarray(4 * i, 4 * i + 3);
    const chroma = (i: number) => Math.max(...rgb(i)) - Math.min(...rgb(i));
    const open = new Set<number>();
    for (let i = 0; i < width * height; i++) if (chroma(i) > 24) open.add(i);
    const found: { x: number; area: number; colour: string }[] = [];
    for (const first of open) {
      const patch = [first];
      open.delete(first);
      for (const i of patch) patch.push(...[i - 1, i + 1, i - width, i + width].filter((next) => open.delete(next)));
      const purest = patch.reduce((a, b) => (chroma(b) > chroma(a) ? b : a));
      const colour = ['red', 'green', 'blue'][rgb(purest).indexOf(Math.max(...rgb(purest)))]; // small nodes are paler
      if (patch.length > 4) found.push({ x: (first % width) / width, area: patch.length, colour });
    }
    return found.filter(({ x }) => x > 0.01); // without the ring of the keyboard's focus
  }, png.toString('base64'));
};
