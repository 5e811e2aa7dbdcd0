// Describes a statement's changes in words: "1 node created, 2 properties set".
import { number } from '../ui/text';

const singular = (noun: string) => noun.replace(/ies$/, 'y').replace(/(?<=x)es$|s$/, '');

// `counters` has the driver's names, such as nodesCreated.
export const changesOf = (counters: Record<string, number> = {}): string =>
  Object.entries(counters)
    .filter(([, count]) => count > 0)
    .map(([name, count]) => {
      const [noun, ...verb] = name.split(/(?=[A-Z])/).map((word) => word.toLowerCase());
      return [number(count), count === 1 ? singular(noun) : noun, ...verb].join(' ');
    })
    .join(', ');
