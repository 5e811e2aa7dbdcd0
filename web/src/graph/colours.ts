// The page's tokens for drawing on a canvas, which knows no CSS variables.
import { colours } from '../schema/look';

export interface Palette {
  data: string[];
  line: string;
  ink: string;
  quiet: string;
  accent: string;
  ground: string;
  font: string;
}

export const readPalette = (): Palette => {
  const style = getComputedStyle(document.documentElement);
  const token = (name: string) => style.getPropertyValue(`--${name}`).trim();
  return {
    data: ['', ...colours.map((i) => token(`data-${i}`))],
    line: token('line-strong'),
    ink: token('ink'),
    quiet: token('ink-2'),
    accent: token('accent'),
    ground: token('bg'),
    font: token('font'),
  };
};

const parts = (colour: string) => [1, 3, 5].map((i) => parseInt(colour.slice(i, i + 2), 16));

// Mixes a colour with the background, so that it fades but stays opaque.
export const fade = (colour: string, ground: string, share = 0.32): string => {
  const [a, b] = [parts(colour), parts(ground)];
  return `#${a
    .map((value, i) =>
      Math.round(value * share + b[i] * (1 - share))
        .toString(16)
        .padStart(2, '0'),
    )
    .join('')}`;
};
