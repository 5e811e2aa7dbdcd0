// A second sample graph: apples, their parents and their rootstocks.
import { quoted } from '../cypher/tokens';
import type { Example } from './shop';

type Apple = [name: string, year: number, country: string, parents?: string[], stock?: string, breeder?: string];
const apples: Apple[] = [
  ["Cox's Orange Pippin", 1830, 'England', [], 'M.9'],
  ['Golden Delicious', 1914, 'United States', [], 'M.9'],
  ['Red Delicious', 1880, 'United States', [], 'MM.106'],
  ['Jonathan', 1826, 'United States'],
  ['McIntosh', 1811, 'Canada'],
  ['Ralls Janet', 1795, 'United States'],
  ['Granny Smith', 1868, 'Australia', [], 'MM.106'],
  ['Ingrid Marie', 1910, 'Denmark', ["Cox's Orange Pippin"]],
  ["Kidd's Orange Red", 1924, 'New Zealand', ["Cox's Orange Pippin", 'Red Delicious'], undefined, 'J. H. Kidd'],
  ['Gala', 1934, 'New Zealand', ["Kidd's Orange Red", 'Golden Delicious'], 'M.9', 'J. H. Kidd'],
  ['Lady Williams', 1935, 'Australia', ['Granny Smith']],
  ['Fuji', 1962, 'Japan', ['Ralls Janet', 'Red Delicious'], 'MM.106'],
  ['Mutsu', 1948, 'Japan', ['Golden Delicious']],
  ['Jonagold', 1968, 'United States', ['Golden Delicious', 'Jonathan'], 'M.9', 'Cornell, Geneva'],
  ['Idared', 1942, 'United States', ['Jonathan']],
  ['Elstar', 1955, 'Netherlands', ['Golden Delicious', 'Ingrid Marie'], 'M.9'],
  ['Empire', 1966, 'United States', ['McIntosh', 'Red Delicious'], undefined, 'Cornell, Geneva'],
  ['Cripps Pink', 1973, 'Australia', ['Golden Delicious', 'Lady Williams']],
  ['Braeburn', 1952, 'New Zealand', [], 'MM.106'],
  ['Jazz', 1985, 'New Zealand', ['Gala', 'Braeburn'], undefined, 'Plant & Food, Havelock'],
  ['Envy', 2009, 'New Zealand', ['Gala', 'Braeburn'], undefined, 'Plant & Food, Havelock'],
];
const stocks = [
  ['M.9', 'dwarfing'],
  ['MM.106', 'semi-vigorous'],
];
const breeders = ['J. H. Kidd', 'Cornell, Geneva', 'Plant & Food, Havelock'];

const text = (value: string) => (value.includes("'") ? `"${value}"` : `'${value}'`);
const variable = (name: string) =>
  quoted(
    name
      .toLowerCase()
      .replace(/[^a-z0-9]+/g, '_')
      .replace(/_$/, ''),
  );

// One statement that anybody can read.
export const appleTree = (): string => {
  const lines = [
    ...stocks.map(([name, vigour]) => `(${variable(name)}:Rootstock {name: ${text(name)}, vigour: ${text(vigour)}})`),
    ...breeders.map((name) => `(${variable(name)}:Breeder {name: ${text(name)}})`),
    ...apples.map(
      ([name, year, country]) =>
        `(${variable(name)}:Apple {name: ${text(name)}, year: ${year}, country: ${text(country)}})`,
    ),
    ...apples.flatMap(([name, , , parents = [], stock, breeder]) => [
      ...parents.map((parent) => `(${variable(parent)})-[:PARENT_OF]->(${variable(name)})`),
      ...(stock ? [`(${variable(name)})-[:GRAFTED_ON]->(${variable(stock)})`] : []),
      ...(breeder ? [`(${variable(name)})-[:BRED_BY]->(${variable(breeder)})`] : []),
    ]),
  ];
  return `CREATE\n  ${lines.join(',\n  ')}`;
};

export const tour: Example[] = [
  {
    title: 'Look around',
    note: 'Every apple with its relationships',
    view: 'graph',
    text: 'MATCH (a:Apple)-[r]->(b)\nRETURN a, r, b',
  },
  {
    title: 'Children of one apple',
    note: 'Answers as a table',
    view: 'table',
    text:
      "MATCH (:Apple {name: 'Golden Delicious'})-[:PARENT_OF]->(a:Apple)\n" +
      'RETURN a.name AS apple, a.year AS year, a.country AS country\nORDER BY year',
  },
  {
    title: 'A whole family',
    note: 'Paths of one to four generations',
    view: 'graph',
    inputs: { root: "Cox's Orange Pippin" },
    text: 'MATCH p = (:Apple {name: $root})-[:PARENT_OF*1..4]->(:Apple)\nRETURN p',
  },
  {
    title: 'How two are related',
    note: 'The shortest path between them',
    view: 'graph',
    text: "MATCH p = shortestPath((:Apple {name: 'Fuji'})-[:PARENT_OF*]-(:Apple {name: 'Jazz'}))\nRETURN p",
  },
  {
    title: 'Graft one of your own',
    note: 'A write, safe on a majority',
    view: 'table',
    text:
      "MERGE (a:Apple {name: 'My first apple'})\nON CREATE SET a.year = date().year\n" +
      'RETURN a.name AS apple, a.year AS year',
  },
];
