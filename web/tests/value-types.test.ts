import neo4j from 'neo4j-driver-lite';
import { expect, it } from 'vitest';
import { typeToKeep } from '../src/query/value-types';

const point = new neo4j.types.Point(7203, 1, 2);
const refused = undefined;

// prettier-ignore
it.each<[unknown, string, unknown]>([
  [[1.0, 2.0], '[3, 4]', [3, 4]],
  [[1n, 2n], '[3]', [3n]],
  [[1n, 2n], '["x"]', refused],
  [[1n], '[1.5]', refused],
  [[1n], '[9223372036854775808]', refused],
  [['a'], '[null]', refused],
  [['a'], '[]', []],
  [[], '[true]', [true]],
  [[], '[1, "a"]', refused],
  [true, 'false', false],
  [1n, 'null', refused],
  [1.5, '', refused],
  [point, 'null', refused],
  [point, '{"x": null, "y": 1}', refused],
  [point, '{"x": 1.5, "y": 2.5}', { x: 1.5, y: 2.5 }],
  ['a\r\nb', 'a\nbc\nd', 'a\r\nbc\r\nd'],
  ['a\r\nb\nc\rd', 'ax\nb\nc\ndx', 'ax\r\nb\nc\rdx'],
  ['a\r\nb\nc\rd', 'a\nc\nd', 'a\r\nc\rd'],
  ['a', 'a\nb', 'a\nb'],
])('an edit of %o to %j keeps the type', (old, typed, stored) => {
  expect(typeToKeep(old)!.read(typed)).toEqual(stored);
});
