import neo4j from 'neo4j-driver-lite';
import { describe, expect, it } from 'vitest';
import { consequenceOf, MovedError, readFailure, readNotice, titleOf, UnansweredWrite } from '../src/bolt/errors';
import { addressIn } from '../src/bolt/discovery';
import { fromInput, toDisplayText, toExportedJson, toJsonText, toText } from '../src/bolt/values';
import { inScript, replaceAt, split } from '../src/cypher/script';
import { GraphData } from '../src/graph/data';
import type { Box, Line } from '../src/graph/geometry';
import { grow, layout as looks } from '../src/graph/layout';
import { appleTree } from '../src/query/apple-tree';
import { changesOf } from '../src/query/changes';
import { toCsv } from '../src/query/export';
import { stepsOf } from '../src/query/plan-steps';

const { Node, Relationship, Path, PathSegment, Date: CypherDate } = neo4j.types;
const node = (id: number, label: string, properties = {}) =>
  new Node(BigInt(id) as never, [label], properties, `n${id}`);
const between = (id: number, from: number, to: number) =>
  new Relationship(
    BigInt(id) as never,
    BigInt(from) as never,
    BigInt(to) as never,
    'KNOWS',
    {},
    `r${id}`,
    `n${from}`,
    `n${to}`,
  );

const unknownName = {
  code: 'Neo.ClientError.Statement.SyntaxError',
  gqlStatus: '42N62',
  diagnosticRecord: { _detail: 'UndefinedVariable' },
  message:
    'Variable `aple` not defined: did you mean `apple`? (line 1, column 39 (offset: 38))\n' +
    '"EXPLAIN MATCH (apple:Apple) RETURN aple"\n   ^',
};

describe('errors', () => {
  it('are read in parts', () => {
    const failure = readFailure(unknownName);
    expect(failure).toMatchObject({
      line: 1,
      column: 39,
      offset: 38,
      wrong: 'aple',
      suggestion: 'apple',
      status: '42N62',
    });
    expect(failure.message).toBe('Variable `aple` is not defined. Did you mean `apple`?');
    expect(titleOf(failure)).toBe('This name is not known');
    expect(consequenceOf(failure, true)).toBe('Nothing was read or written.');
  });
  it('move back by what the page has put before the statement', () => {
    expect(readFailure(new MovedError(unknownName, 8))).toMatchObject({ column: 31, offset: 30 });
  });
  it('say what is not known after a lost write', () => {
    expect(consequenceOf(readFailure(new UnansweredWrite()), true)).toContain('is not known');
  });
  it('have quieter relatives: names that the database does not have', () => {
    const description = 'One of the labels ... (the missing label name is: Aple). Did you mean `Apple`?';
    const code = 'Neo.ClientNotification.Statement.UnknownLabelWarning';
    expect(readNotice({ code, description })?.message).toBe('No node has the label `Aple`. Did you mean `Apple`?');
    expect(readNotice({ code: 'Neo.ClientNotification.Statement.FeatureDeprecationWarning', description })).toBeNull();
  });
  it('are mended at their place, not at the first word that looks alike', () => {
    expect(replaceAt('RETURN aple.x, aple.y', 15, 'aple', 'apple')).toBe('RETURN aple.x, apple.y');
  });
});

describe('values', () => {
  it('keep integers that JSON cannot hold', () => {
    expect(toExportedJson([1n, 9007199254740993n, NaN])).toBe('[1,"9007199254740993","NaN"]');
    expect(toJsonText([9007199254740993n])).toBe('[9007199254740993]');
  });
  it('show floats as floats, at any depth', () => {
    expect([1, -0, 2.5, 1e21, -Infinity, 1n].map(toText)).toEqual(['1.0', '-0.0', '2.5', '1e+21', '-Infinity', '1']);
    expect(toText({ a: [1, 1n], b: new Int8Array([1]) })).toBe('{"a":[1.0,1],"b":[1]}');
    const nested = { a: [1.5, { b: [], 'c"': {} }], d: 'x' };
    expect(toJsonText(nested, true)).toBe(JSON.stringify(nested, null, 2));
  });
  it('become text', () => {
    expect(toText(new CypherDate(2026, 12, 17))).toBe('2026-12-17');
    const id = '11111111-2222-4333-8444-555555555555';
    expect([neo4j.uuid(id), id].map(toDisplayText)).toEqual([`uuid('${id}')`, id]);
    expect(toText({ a: [1n, null] })).toBe('{"a":[1,null]}');
  });
  it('are read from what somebody types', () => {
    expect(fromInput('12')).toBe(12n);
    expect(fromInput('"12"')).toBe('12');
    expect(fromInput("Cox's Orange Pippin")).toBe("Cox's Orange Pippin");
    expect(fromInput('[1, {"a": 2.5}]')).toEqual([1n, { a: 2.5 }]);
    expect(fromInput('[1.0, 1e3, 9007199254740993, {"i1" : "i2 \\" 3"}]')).toEqual([
      1,
      1000,
      9007199254740993n,
      { i1: 'i2 " 3' },
    ]);
  });
  it('survive a spreadsheet', () => {
    expect(
      toCsv({
        columns: ['a', 'b'],
        rows: [
          ['x, "y"', null],
          [1n, 'z'],
        ],
      }).join(''),
    ).toBe('a,b\r\n"x, ""y""",\r\n1,z\r\n');
  });
});

describe('a CSV file', () => {
  it('holds no formula', () => {
    const cells = ['=1+1', '@SUM(1)', '+1', '-1+2', ' =1', '\t1', -1n, -1.5, 'a=1', 'a;=1'];
    const lines = toCsv({ columns: ['=name'], rows: cells.map((cell) => [cell]) })
      .join('')
      .split('\r\n');
    expect(lines).toEqual([
      "'=name",
      "'=1+1",
      "'@SUM(1)",
      "'+1",
      "'-1+2",
      "' =1",
      `"'\t1"`,
      '-1',
      '-1.5',
      'a=1',
      '"a;=1"',
      '',
    ]);
  });
});

describe('changes', () => {
  it('are counted in the singular and the plural', () => {
    expect(changesOf({ nodesCreated: 1, propertiesSet: 1, indexesAdded: 1, labelsAdded: 0, nodesDeleted: 2000 })).toBe(
      '1 node created, 1 property set, 1 index added, 2,000 nodes deleted',
    );
  });
});

describe('a script', () => {
  it('is split at semicolons outside texts, names and comments', () => {
    const script = "// one; two\nRETURN ';' AS `a;b`; ;\n/* ; */ RETURN 2 // end";
    expect(split(script).map((part) => part.text)).toEqual(["RETURN ';' AS `a;b`", 'RETURN 2']);
  });
  it('has commands that end with their line', () => {
    const script = ':param {a: 1,\n b: 2}\n:use x;:help\nMATCH (n\n:A)\nRETURN n';
    expect(split(script).map((part) => part.text)).toEqual([
      ':param {a: 1,\n b: 2}',
      ':use x',
      ':help',
      'MATCH (n\n:A)\nRETURN n',
    ]);
  });
  it('has statements after :auto, which go on beyond their line', () => {
    const script = ':auto MATCH (n:auto)\nRETURN n;\n:auto\nRETURN 1;:automatic';
    expect(split(script)).toEqual([
      { text: 'MATCH (n:auto)\nRETURN n', from: 6 },
      { text: 'RETURN 1', from: 37 },
      { text: ':automatic', from: 46 },
    ]);
  });
  it('is read only within a range', () => {
    expect(split("DELETE ';RETURN 1; RETURN 23", { from: 9, to: 27 })).toEqual([
      { text: 'RETURN 1', from: 9 },
      { text: 'RETURN 2', from: 19 },
    ]);
  });
  it('has errors at their place in the whole text', () => {
    const script = 'RETURN 1;\nRETURN 2; RETURN x';
    expect(inScript({ line: 1, column: 8, offset: 7 }, script, split(script)[2])).toEqual({
      line: 2,
      column: 18,
      offset: 27,
    });
  });
});

describe('the discovery document', () => {
  it('names the Bolt address', () => {
    expect(['bolt://db.example:7688', 'bolt://[::1]:7689/', undefined].map(addressIn)).toEqual([
      'db.example:7688',
      '[::1]:7689',
      undefined,
    ]);
  });
});

const layout = (boxes: Box[], lines: Line[], aspect: number) => [...looks(boxes, lines, aspect, 500)].at(-1)!;

describe('the graph of a result', () => {
  it('is found in paths, lists and maps', () => {
    const graph = new GraphData();
    const [a, b, c] = [node(1, 'A'), node(2, 'B'), node(3, 'C')];
    graph.add(new Path(a, b, [new PathSegment(a, between(1, 1, 2), b)]));
    graph.add({ inner: [c, between(2, 3, 9)] });
    expect([...graph.nodes.keys()]).toEqual(['n1', 'n2', 'n3']);
    expect(graph.drawn().map((r) => r.elementId)).toEqual(['r1']); // the other one's end is not here
  });
  describe('that is explored', () => {
    const start = new GraphData();
    start.add([node(1, 'A'), node(2, 'A')]);
    const expand = (graph: GraphData, id: number, ...others: number[]) =>
      graph.expanded(
        `n${id}`,
        others.map((other) => [between(id * 10 + other, id, other), node(other, 'B')]),
      );
    const shown = (graph: GraphData) =>
      [...graph.nodes.keys(), ...graph.drawn().map((r) => r.elementId)].sort().join(' ');

    it("collapses what came through a node, but neither the result's own nor what came through another", () => {
      const graph = expand(expand(expand(expand(start, 1, 2, 3, 4), 3, 5), 5, 3), 2, 4);
      expect(shown(graph.collapsed('n1'))).toBe('n1 n2 n4 r24');
      expect([...graph.collapsed('n1').expansions.keys()]).toEqual(['n2']);
      expect(shown(graph.collapsed('n1').collapsed('n2'))).toBe('n1 n2');
      expect(shown(graph.collapsed('n3'))).toBe('n1 n2 n3 n4 r12 r13 r14 r24');
    });
    it('hides a node with its relationships, until it is asked for again', () => {
      const graph = expand(expand(start, 1, 3), 2, 4).hiding(['n3']);
      expect(shown(graph)).toBe('n1 n2 n4 r24');
      expect(shown(graph.collapsed('n2'))).toBe('n1 n2');
      expect(shown(graph.hiding([]))).toBe('n1 n2 n3 n4 r13 r24');
      expect(shown(expand(graph, 4, 3))).toBe('n1 n2 n3 n4 r13 r24 r43');
      expect(graph.collapsed('n1').hidden.size).toBe(0);
    });
  });
  it('keeps everybody in place when it grows', () => {
    const boxes = [
      { id: 'a', width: 40 },
      { id: 'b', width: 40 },
    ];
    const places = layout(boxes, [{ from: 'a', to: 'b' }], 1);
    const grown = grow(places, [...boxes, { id: 'c', width: 40 }], [{ from: 'a', to: 'c' }]);
    expect(grown.a).toEqual(places.a);
    expect(Math.hypot(grown.c.x - grown.b.x, grown.c.y - grown.b.y)).toBeGreaterThan(60);
  });
  it('has no captions on each other', () => {
    const boxes = Array.from({ length: 14 }, (_, i) => ({ id: String(i), width: 90 }));
    const places = layout(
      boxes,
      boxes.slice(1).map((box) => ({ from: '0', to: box.id })),
      1.2,
    );
    const all = Object.values(places);
    all.forEach((a, i) =>
      all.slice(i + 1).forEach((b) => expect(Math.abs(a.x - b.x) > 60 || Math.abs(a.y - b.y) > 30).toBe(true)),
    );
  });
});

describe('a plan', () => {
  it('is told in the order in which it runs', () => {
    const operator = (operatorType: string, children: unknown[] = []) => ({
      operatorType,
      identifiers: [],
      arguments: { EstimatedRows: 2, Details: 'd' },
      children,
    });
    const steps = stepsOf(
      operator('ProduceResults@default', [operator('Join', [operator('ScanA'), operator('ScanB')])]) as never,
    );
    expect(steps.map((step) => [step.operator, step.lane])).toEqual([
      ['ScanA', 0],
      ['ScanB', 1],
      ['Join', 0],
      ['ProduceResults', 0],
    ]);
    expect(steps[2].rails.filter((rail) => rail.half === 'upper')).toHaveLength(2);
  });
});

describe('the apple tree', () => {
  it('names every node once', () => {
    const defined = [...appleTree().matchAll(/\((\w+):/g)].map((match) => match[1]);
    const used = [...appleTree().matchAll(/\((\w+)\)/g)].map((match) => match[1]);
    expect(new Set(defined).size).toBe(defined.length);
    expect(used.filter((name) => !defined.includes(name))).toEqual([]);
  });
});
