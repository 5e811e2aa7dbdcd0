// The graph, and the moment, to which each node and relationship of a result belongs. The server tells: an element id
// names its database, and ends in @moment if a statement over several graphs has read the entity in the past.
import { system, type Connections } from '../bolt/connections';
import { forEachEntity, isRelationship } from '../bolt/values';
import { isPast } from '../database/name';
import { homeDatabase, resolve } from '../database/state';
import type { GraphData } from './data';

// Maps the kinds of element id to the names of their graphs, such as sales@41.
export type Homes = Map<string, string>;

const kindOf = (id: string) => id.replace(/^\d:|:\d+(?=@|$)/g, '');
export const isVirtual = (id: string) => id.startsWith('-');
const momentIn = (id: string) => /@.*/.exec(id)?.[0] ?? '';

// The id that the entity has within its own graph.
export const ownId = (id: string): string => id.split('@')[0];

// Undefined for a virtual entity, which no graph holds, and if the server could not be asked.
export const homeOf = (homes: Homes, id: string): string | undefined => homes.get(kindOf(id));

// The statement was sent to `where`. `only` is the graph of all entities, if the statement has used only one.
export const readHomes = async (
  connections: Connections,
  graph: GraphData,
  where: string,
  only?: string,
): Promise<Homes> => {
  const stored = [...graph.nodes.keys(), ...graph.relationships.keys()].filter((id) => !isVirtual(id));
  const examples = new Map(stored.map((id) => [kindOf(id), id]));
  if (only !== undefined || !examples.size) return new Map([...examples.keys()].map((kind) => [kind, only!]));
  const question = 'UNWIND $ids AS id RETURN id, db.nameFromElementId(id) AS name';
  const homes: Homes = new Map();
  const asked = where === system ? await homeDatabase(connections) : where; // system computes no functions
  for (const row of await connections.ask(asked, question, { ids: [...examples.values()] })) {
    const name = String(row.name);
    homes.set(kindOf(String(row.id)), isPast(name) ? await resolve(connections, name) : name);
  }
  return homes;
};

// Gives the entities that were read in the home of `id` the ids that they would have had in the result.
export const besideEntity = <T>(id: string, value: T): T => {
  const moment = momentIn(id);
  if (!moment) return value;
  return forEachEntity(value, (entity) => {
    const ids = isRelationship(entity) ? ['elementId', 'startNodeElementId', 'endNodeElementId'] : ['elementId'];
    const fields = entity as unknown as Record<string, string>;
    for (const key of ids) fields[key] = ownId(fields[key]) + moment;
  });
};
