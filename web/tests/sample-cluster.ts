// A cluster that exists only in tests: it shows states that real members reach seldom, and the same picture every time.
import { appleTree } from '../src/query/apple-tree';
import { serveBolt, Structure, type Answer, type Fields } from './sample-bolt';

const node = (id: number, label: string, properties: Fields) =>
  new Structure(0x4e, [id, [label], properties, `n${id}`]);
const relationship = (id: number, from: number, to: number, type: string) =>
  new Structure(0x52, [id, from, to, type, {}, `r${id}`, `n${from}`, `n${to}`]);

// The apple tree, read from its own statement.
const parse = () => {
  const text = appleTree();
  const nodes = new Map<string, Structure>();
  for (const [, name, label, properties] of text.matchAll(/\((\w+):(\w+) \{(.+)\}\)/g)) {
    const found = [...properties.matchAll(/(\w+): (?:'([^']*)'|"([^"]*)"|(\d+))/g)].map((m) => [
      m[1],
      m[2] ?? m[3] ?? Number(m[4]),
    ]);
    nodes.set(name, node(nodes.size, label, Object.fromEntries(found)));
  }
  const id = (name: string) => nodes.get(name)!.fields[0] as number;
  const links = [...text.matchAll(/\((\w+)\)-\[:(\w+)\]->\((\w+)\)/g)].map(([, from, type, to], i) =>
    relationship(i, id(from), id(to), type),
  );
  return { nodes: [...nodes.values()], links };
};

export interface SampleMember {
  id: number;
  learner?: boolean;
  behind?: number;
  away?: boolean;
}
export interface SampleCluster {
  leader: number | null;
  term: number;
  commit: number;
  members: SampleMember[];
}

const functions = [
  ['toUpper', 'toUpper(input :: STRING) :: STRING', 'The text in capital letters.'],
  ['count', 'count(input :: ANY) :: INTEGER', 'How many values there are.'],
];
const unknown = (statement: string) => {
  const offset = statement.indexOf('aple');
  const before = statement.slice(0, offset).split('\n');
  return {
    code: 'Neo.ClientError.Statement.SyntaxError',
    diagnostic_record: { _detail: 'UndefinedVariable' },
    message:
      'Variable `aple` not defined: did you mean `apple`? ' +
      `(line ${before.length}, column ${before.at(-1)!.length + 1} (offset: ${offset}))\n"x"\n ^`,
  };
};
const step = (operatorType: string, Details: string, ms: number, children: unknown[] = []) => ({
  operatorType: `${operatorType}@default`,
  identifiers: [],
  args: { Details, EstimatedRows: 21, Rows: 37, Time: ms * 1e6, DbHits: 60 },
  dbHits: 60,
  rows: 37,
  time: ms * 1e6,
  children,
});
const profile = step('ProduceResults', 'a, r, b', 0.4, [
  step('Expand(All)', '(a)-[r]->(b)', 0.9, [step('NodeByLabelScan', 'a:Apple', 0.2)]),
]);

const ago = (seconds: number) => new Date(Date.now() - seconds * 1000).toISOString();
const records = (all: Fields[]): Answer => ({ fields: Object.keys(all[0]), rows: all.map(Object.values) });

export class Sample {
  private tree = parse();
  empty = false;
  constructor(
    public cluster: SampleCluster,
    private ports: number[],
  ) {}

  start() {
    return Promise.all(
      this.cluster.members.map((member, i) =>
        serveBolt(this.ports[i], (text, parameters) =>
          this.answer(
            this.cluster.members.find((now) => now.id === member.id)!,
            text,
            parameters,
          ),
        ),
      ),
    );
  }

  private health(self: SampleMember) {
    const { leader, term, commit, members } = this.cluster;
    return members.map((m, i) => ({
      node_id: m.id,
      ip: '127.0.0.1',
      bolt_port: this.ports[i],
      bolt_raft_port: 7688,
      is_self: m === self,
      role: m.id === leader ? 'leader' : m.learner ? 'learner' : 'follower',
      health: m.away ? 'away' : 'up',
      since: ago(38),
      last_seen: ago(m.away ? 38 : 0),
      term,
      applied: commit - (m.behind ?? 0),
      lag: m.behind ?? 0,
      reason: null,
      problems: [],
    }));
  }

  private answer(member: SampleMember, text: string, parameters: Fields): Answer {
    if (member.away) return { never: true };
    const { nodes, links } = this.tree;
    const count = (label: string) => nodes.filter((n) => (n.fields[1] as string[])[0] === label).length;
    const table = (fields: string[], rows: unknown[][]): Answer => ({ fields, rows });
    const explained = text.startsWith('EXPLAIN ');
    if (/\baple\b/.test(text)) return { failure: unknown(text) };
    if (explained)
      return { summary: { plan: profile, type: /CREATE|MERGE|DELETE|CALL db.bolt/.test(text) ? 'w' : 'r' } };
    if (text.startsWith('SHOW HOME DATABASE') || text.includes('ORDER BY home')) return table(['name'], [['default']]);
    if (text.startsWith('SHOW USER PRIVILEGES'))
      return records(
        ['graph_actions', 'database_actions', 'dbms_actions'].map((action) => ({
          access: 'GRANTED',
          action,
          graph: '*',
        })),
      );
    if (text.includes('listRaftNodes')) return table([], []);
    if (text.includes('listRaftHealth')) return records(this.health(member));
    if (/listActivity|listBackupStatus|apoc\.(trigger|periodic)\.list/.test(text)) return table([], []);
    if (text.includes('listRaftEvents')) {
      const summary = 'node 2 was elected after node 1 stopped answering';
      return records([
        {
          time: ago(600),
          event: 'election',
          node_id: 2,
          duration_ms: 310,
          summary,
          detail: 'writes paused for 310 ms',
        },
      ]);
    }
    if (text.includes('countDetail')) {
      const types = new Map<string, number>();
      links.forEach((link) => types.set(link.fields[3] as string, (types.get(link.fields[3] as string) ?? 0) + 1));
      const rows = this.empty
        ? []
        : [
            ...['Apple', 'Rootstock', 'Breeder'].map((l) => [true, l, count(l)]),
            ...[...types].map(([t, n]) => [false, t, n]),
          ];
      return table(['is_vertex', 'label', 'count'], rows);
    }
    if (text.includes('count(n) AS nodes')) return table(['nodes'], [[this.empty ? 0 : nodes.length]]);
    if (text.includes('propertyKeys')) return table(['propertyKey'], [['name'], ['year'], ['country'], ['vigour']]);
    if (/dbms.(functions|procedures)/.test(text)) return table(['name', 'signature', 'description'], functions);
    if (text.includes('listTransactions')) {
      const statement =
        "LOAD CSV WITH HEADERS FROM 'file:///harvest.csv' AS row " +
        'CALL (row) { MERGE (:Apple {name: row.name}) } IN TRANSACTIONS';
      return records([
        {
          node_id: 2,
          transaction_id: 'default-transaction-9',
          user: 'loader',
          statement,
          elapsed_ms: 74_000,
          status: 'running',
        },
      ]);
    }
    if (text.includes('db.schema.model')) {
      const properties = [{ key: 'name', type: 'STRING', share: 0.9 }];
      const on = { entityType: 'NODE', labelsOrTypes: ['Apple'], properties: ['name'], createStatement: 'CREATE ...' };
      return table(
        ['kind', 'name', 'count', 'details'],
        [
          ...['Apple', 'Rootstock', 'Breeder'].map((label) => ['label', label, count(label), { properties }]),
          ['type', 'BRED_BY', 9, { properties: [] }],
          ['pattern', 'BRED_BY', 9, { start: 'Apple', end: 'Breeder' }],
          ['index', 'apple_name', null, { ...on, type: 'RANGE', state: 'ONLINE', owningConstraint: 'apple_name' }],
          ['index', 'apple_text', null, { ...on, type: 'FULLTEXT', state: 'POPULATING', populationPercent: 62.5 }],
          ['constraint', 'apple_name', null, { ...on, type: 'UNIQUENESS' }],
        ],
      );
    }
    if (text.startsWith('SHOW CONSTRAINTS')) return table(['label', 'key'], [['Apple', 'name']]);
    if (text.includes('AS forGraftPage')) return table(['forGraftPage'], []);
    if (text.includes('elementId(n) = $id')) {
      const known = (parameters.known ?? []) as unknown[];
      const near = links.filter((l) => l.fields.slice(6).includes(parameters.id as string) && !known.includes(l.fields[5]));
      return table(
        ['r', 'm'],
        near.map((l) => [l, nodes[(l.fields[6] === parameters.id ? l.fields[2] : l.fields[1]) as number]]),
      );
    }
    if (text.includes('forever')) return { never: true };
    const many = /range\(1, (\d+)\)/.exec(text);
    if (many)
      return {
        fields: ['i', 'text'],
        rows: (function* rows() {
          for (let i = 1; i <= Number(many[1]); i++) yield [i, `row ${i}`];
        })(),
      };
    if (text.startsWith('PROFILE')) return { fields: ['a'], rows: [[1]], summary: { profile } };
    if (/MATCH \(a:Apple\)-\[r\]->\(b\)/.test(text))
      return table(
        ['a', 'r', 'b'],
        links.map((l) => [nodes[l.fields[1] as number], l, nodes[l.fields[2] as number]]),
      );
    if (/CREATE/.test(text)) {
      this.empty = false;
      return { summary: { type: 'w', stats: { 'nodes-created': 26, 'relationships-created': 37 } } };
    }
    return table(
      ['apple', 'year', 'country'],
      nodes.slice(5, 26).map((n) => ['name', 'year', 'country'].map((key) => (n.fields[2] as Fields)[key] ?? null)),
    );
  }
}
