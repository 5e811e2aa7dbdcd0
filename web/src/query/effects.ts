// Whether a statement can change anything, as the server tells in its answer to EXPLAIN.
import type { Plan, ResultSummary } from 'neo4j-driver-lite';

// A procedure or a command has the type of a read even if it removes a member, writes a file or ends a transaction.
const callsServer = ({ operatorType, children }: Plan): boolean =>
  /^(ProcedureCall|Show)\b/.test(operatorType) || children.some(callsServer);

export const mayWrite = ({ queryType, plan }: ResultSummary): boolean =>
  queryType !== 'r' || (!!plan && callsServer(plan));
