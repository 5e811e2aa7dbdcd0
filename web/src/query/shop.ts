// The sample graph for a first visit. The tutorial, the guide and the examples of :help use the same graph.
import script from '../../../examples/shop.cypher?raw';

export interface Example {
  title: string;
  note: string;
  text: string;
  view: 'graph' | 'table';
  writes?: boolean; // its title says so
  inputs?: Record<string, string>;
}

export const shop = script.trim();

export const shopTour: Example[] = [
  { title: 'Look around', note: 'The whole shop', view: 'graph', text: 'MATCH (a)-[r]->(b)\nRETURN a, r, b\nLIMIT 50' },
  {
    title: 'Revenue by product',
    note: 'Answers as a table',
    view: 'table',
    text:
      'MATCH (:Order)-[line:INCLUDES]->(p:Product)\n' +
      'RETURN p.name AS product, sum(line.quantity * p.price) AS revenue\nORDER BY revenue DESC',
  },
  {
    title: 'A chain of referrals',
    note: 'Paths of one to three steps',
    view: 'graph',
    inputs: { name: 'Ada' },
    text: 'MATCH p = (:Customer {name: $name})-[:REFERRED]->{1,3}(:Customer)\nRETURN p',
  },
  {
    title: 'How two are connected',
    note: 'The shortest path between them',
    view: 'graph',
    text: "MATCH p = SHORTEST 1 (:Customer {name: 'Dan'})--+(:Product {name: 'Kettle'})\nRETURN p",
  },
  {
    title: 'Add a product',
    note: 'A write, safe on a majority',
    view: 'table',
    text: "MERGE (p:Product {sku: 'S1'})\nON CREATE SET p.name = 'Spoon', p.price = 2\nRETURN p.name AS product, p.price AS price",
  },
];
