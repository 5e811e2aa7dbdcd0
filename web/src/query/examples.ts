// Example queries for a new user. Only queries that return data in the current database are offered.
import { isGranted, mayChange } from '../app/rights';
import { system } from '../bolt/connections';
import { presentOf } from '../database/name';
import { database } from '../database/state';
import { names, nodeCount } from '../schema/names';
import { appleTree, tour } from './apple-tree';
import { replaceText } from './draft';
import { typeParameter } from './parameters';
import { run } from './run';
import { shop, shopTour, type Example } from './shop';

const connected: Example[] = [
  {
    title: 'Look around',
    note: 'Some nodes with their relationships',
    view: 'graph',
    text: 'MATCH (a)-[r]->(b)\nRETURN a, r, b\nLIMIT 50',
  },
  {
    title: 'How it is connected',
    note: 'Relationship types and how often they occur',
    view: 'table',
    text: 'MATCH ()-[r]->()\nRETURN type(r) AS type, count(*) AS relationships\nORDER BY relationships DESC',
  },
  {
    title: 'Who has most relationships',
    note: 'The ten best connected nodes',
    view: 'table',
    text: 'MATCH (n)-[r]-()\nRETURN n, count(r) AS relationships\nORDER BY relationships DESC\nLIMIT 10',
  },
];

const general: Example[] = [
  { title: 'Some nodes', note: 'The first fifty', view: 'graph', text: 'MATCH (n)\nRETURN n\nLIMIT 50' },
  {
    title: 'What is in it',
    note: 'Labels and how many nodes have them',
    view: 'table',
    text: 'MATCH (n)\nRETURN labels(n) AS labels, count(*) AS nodes\nORDER BY nodes DESC',
  },
];

const indexes: Example = {
  title: 'What is indexed',
  note: 'Indexes with their state',
  view: 'table',
  text: 'SHOW INDEXES',
};

const administration: Example[] = [
  { title: 'Databases', note: 'With their state', view: 'table', text: 'SHOW DATABASES' },
  { title: 'What you may do', note: 'Your privileges', view: 'table', text: 'SHOW USER PRIVILEGES AS COMMANDS' },
];

export const examples = (): Example[] => {
  if (database.value === system) return administration;
  const { labels, types } = names.value;
  if (nodeCount.value === 0 && mayChange('create', database.value))
    return [
      { title: 'Load the shop', note: 'The graph of the manual', view: 'table', text: shop, writes: true },
      { title: 'Load the apple tree', note: 'Another small graph', view: 'table', text: appleTree(), writes: true },
    ];
  if (labels.get('Product') && types.get('INCLUDES') && types.get('PLACED') && types.get('REFERRED')) return shopTour;
  if (labels.get('Apple') && labels.get('Rootstock') && types.get('PARENT_OF')) return tour;
  return [
    ...([...types.values()].some((count) => count > 0) ? connected : []),
    ...general,
    ...(isGranted('showIndex', presentOf(database.value)) ? [indexes] : []),
  ];
};

export const editExample = (example: Example) => {
  replaceText(example.text);
  for (const [name, value] of Object.entries(example.inputs ?? {})) typeParameter(name, value);
};

export const runExample = (example: Example, where?: string) => {
  editExample(example);
  void run(example.text, { show: example.view, where, isAnnounced: example.writes });
};
