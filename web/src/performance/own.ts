// The server's statistics keep only a statement's text, without comments, values or the client's name. So the page
// recognises its own statements by their texts, and keeps them from crowding out an application's statements.

// Statements that the page composes from labels, types or keys return a column of this name.
export const ownColumn = 'forGraftPage';

// The fixed statements of the page and of the shell, as the statistics spell them.
const fixed = new Set([
  'CALL db.labels()',
  'CALL db.history.window()',
  'CALL db.propertyKeys()',
  'CALL db.relationshipTypes()',
  'CALL db.schema.model()',
  'CALL dbms.meta.countDetail()',
  'MATCH (found) WHERE elementId(found) = ? RETURN found',
  'MATCH (n) RETURN count(n) AS nodes',
  'MATCH (a) WHERE elementId(a) IN $ids WITH collect(a) AS nodes ' +
    'UNWIND nodes AS a MATCH (a)-[r]->(b) WHERE b IN nodes RETURN r LIMIT $most',
  'SHOW CONSTRAINTS YIELD type, entityType, labelsOrTypes, properties WHERE entityType = ? AND type =~ ? AND ' +
    'size(properties) = ? RETURN labelsOrTypes[?] AS label, properties[?] AS key',
  'SHOW CONSTRAINTS YIELD *',
  'SHOW INDEXES YIELD * WHERE owningConstraint IS NULL',
  'SHOW INDEXES WHERE type IN [?] AND entityType = ? AND state = ?',
]);

const beginnings = [
  'CALL db.history($before) YIELD txId, ',
  'CALL db.schema.model() YIELD kind, name, count, details ',
];

export const isOwn = (query: string): boolean =>
  query.includes(` AS ${ownColumn}`) || beginnings.some((text) => query.startsWith(text)) || fixed.has(query);
