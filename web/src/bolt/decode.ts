// Completes the driver's decoding of a value.
import neo4j from 'neo4j-driver-lite';
import { isNode, isPath, isPlainObject, isRelationship } from './values';

// Graft sends this page a datetime with a named zone as a structure of its own, which has the offset too. The driver
// would compute the offset from the browser's zone rules, which differ from the server's for many past years.
const zonedSignature = 'z'.charCodeAt(0);

// The driver's constructor is avoided, because it refuses the zones that the browser does not know.
const zoned = ([withOffset, timeZoneId]: unknown[]): unknown =>
  Object.assign(Object.create(neo4j.types.DateTime.prototype), withOffset, { timeZoneId });

// Changes lists, maps and entities in place.
export const decode = (value: unknown): unknown => {
  if (value === null || typeof value !== 'object') return value;
  try {
    if (Array.isArray(value) || isPlainObject(value)) {
      const items = value as Record<string, unknown>;
      for (const key of Array.isArray(value) ? value.keys() : Object.keys(value))
        if (typeof items[key] === 'object') items[key] = decode(items[key]);
    } else if (isNode(value) || isRelationship(value)) decode(value.properties);
    else if (isPath(value)) decode([value.start, ...value.segments.flatMap((step) => [step.relationship, step.end])]);
    else if ('signature' in value && 'fields' in value && value.signature === zonedSignature)
      return zoned(value.fields as unknown[]);
    return value;
  } catch (error) {
    // For a value that it cannot read, the driver makes an object that throws at every use.
    return new Unreadable((error as Error).message);
  }
};

class Unreadable {
  constructor(private readonly reason: string) {}
  toString(): string {
    return `(a value that Graft Browser cannot read: ${this.reason})`;
  }
}
