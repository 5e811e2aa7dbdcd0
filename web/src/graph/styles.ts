// Computes each node's colour and size from its label's look. A look is either fixed or follows a property.
import { toText, type Node, type Relationship } from '../bolt/values';
import { typeKey, type Look } from '../schema/look';
import { fade, type Palette } from './colours';

const radii = { least: 6, plain: 13, most: 20 }; // px at 100% zoom

export type Styled = Pick<Node, 'labels' | 'properties'>;
export interface Scale {
  title: string; // the property
  entries: { text: string; colour: string }[]; // each value, or both ends of the shades
  colourOf: (value: unknown) => string | undefined;
}
export interface Styles {
  scales: Scale[];
  colour: (node: Styled) => string;
  radius: (node: Styled, degree: number) => number;
}

export const isNumeric = (value: unknown): value is number | bigint =>
  typeof value === 'bigint' || Number.isFinite(value);

// Beyond the page's own colours come darker and lighter ones, with hues that are a golden angle apart.
const nthColour = (nth: number, palette: Palette): string => {
  const own = palette.data.slice(1);
  if (nth < own.length) return own[nth];
  const hue = (nth * 137.5 * Math.PI) / 180;
  const channel = (third: number) => Math.round((nth % 2 ? 185 : 80) + 70 * Math.cos(hue - (third * 2 * Math.PI) / 3));
  return `#${[0, 1, 2].map((third) => channel(third).toString(16).padStart(2, '0')).join('')}`;
};

const byValue = (title: string, values: unknown[], palette: Palette): Scale => {
  const texts = [...new Set(values.map(toText))].sort(new Intl.Collator('en', { numeric: true }).compare);
  const colours = new Map(texts.map((text, nth) => [text, nthColour(nth, palette)]));
  return {
    title,
    entries: [...colours].map(([text, colour]) => ({ text, colour })),
    colourOf: (value) => colours.get(toText(value)),
  };
};

// Returns the lowest and the highest number among the values, and a function that maps this range to 0..1.
const spanOf = (values: unknown[]) => {
  const sorted = values.filter(isNumeric).sort((a, b) => Number(a) - Number(b));
  const [low, high] = [Number(sorted[0]), Number(sorted.at(-1))];
  return {
    ends: [...new Set([...sorted.slice(0, 1), ...sorted.slice(-1)])],
    share: (value: number | bigint) => (high > low ? (Number(value) - low) / (high - low) : 0.5),
  };
};

const byShade = (title: string, values: unknown[], palette: Palette): Scale => {
  const { ends, share } = spanOf(values);
  const shade = (value: number | bigint) => fade(palette.accent, palette.data[3], share(value));
  const text = (value: number | bigint) => String(typeof value === 'bigint' ? value : Number(value.toPrecision(3)));
  return {
    title,
    entries: ends.map((value) => ({ text: text(value), colour: shade(value) })),
    colourOf: (value) => (isNumeric(value) ? shade(value) : undefined),
  };
};

// Labels that are styled by the same property share a scale, so that a community has the same colour in all labels.
export const stylesOf = (nodes: Styled[], lookOf: (label: string | undefined) => Look, palette: Palette): Styles => {
  const look = (node: Styled) => lookOf(node.labels[0]);
  const valueOf = (node: Styled, key: string) =>
    Object.hasOwn(node.properties, key) ? node.properties[key] : undefined;
  const gather = <T>(choice: 'colourBy' | 'shadeBy' | 'sizeBy', make: (key: string, values: unknown[]) => T) => {
    const values = new Map<string, unknown[]>();
    for (const node of nodes) {
      const key = look(node)[choice];
      if (key === undefined || valueOf(node, key) === undefined) continue;
      if (!values.has(key)) values.set(key, []);
      values.get(key)!.push(valueOf(node, key));
    }
    return new Map<string | undefined, T>([...values].map(([key, all]) => [key, make(key, all)]));
  };
  const colours = gather('colourBy', (key, values) => byValue(key, values, palette));
  const shades = gather('shadeBy', (key, values) => byShade(key, values, palette));
  const sizes = gather('sizeBy', (_, values) => spanOf(values));
  // A look outlives the result: where no node has its property, the label's plain look applies.
  return {
    scales: [...colours.values(), ...shades.values()],
    colour: (node) => {
      const scale = colours.get(look(node).colourBy) ?? shades.get(look(node).shadeBy);
      if (!scale) return palette.data[look(node).colour];
      return scale.colourOf(valueOf(node, scale.title)) ?? fade(palette.line, palette.ground, 0.5);
    },
    radius: (node, degree) => {
      const { size, sizeBy } = look(node);
      const span = sizes.get(sizeBy);
      if (!span) return size === 'same' ? radii.plain : Math.min(radii.most, 9 + Math.sqrt(degree) * 2.6);
      const value = valueOf(node, sizeBy!);
      // Scale the area rather than the radius, because the eye compares areas.
      return Math.sqrt(
        radii.least ** 2 + (isNumeric(value) ? span.share(value) : 0) * (radii.most ** 2 - radii.least ** 2),
      );
    },
  };
};

// A relationship is styled like a node whose label stands for its type.
export const asStyled = ({ type, properties }: Relationship): Styled => ({ labels: [typeKey(type)], properties });

export const relationshipStylesOf = (
  all: Relationship[],
  lookOf: (key: string | undefined) => Look,
  palette: Palette,
) => {
  const { scales, colour, radius } = stylesOf(all.map(asStyled), lookOf, palette);
  const of = (r: Relationship) => {
    const { caption, sizeBy } = lookOf(typeKey(r.type));
    const has = (key?: string): key is string => key !== undefined && Object.hasOwn(r.properties, key);
    return {
      name: has(caption) ? toText(r.properties[caption]) : r.type,
      colour: colour(asStyled(r)), // empty: the colour of plain lines
      width: has(sizeBy) ? radius(asStyled(r), 0) / radii.least : 1,
    };
  };
  return { scales, of };
};
