import { describe, expect, it } from 'vitest';
import { grantStatements, readPrivilege } from '../src/access/privileges';

describe('privileges', () => {
  it('are granted with every name quoted', () => {
    const grant = {
      verb: 'DENY',
      choice: 'READ {}',
      database: 'a-b',
      elements: 'NODES',
      names: 'A, x`y',
      properties: '$&',
    } as const;
    expect(grantStatements('ALL', grant)).toEqual(['DENY READ {`$&`} ON GRAPH `a-b` NODES `A`, `x``y` TO `ALL`']);
  });

  it('of a bundle are not narrowed by fields that are out of sight', () => {
    const grant = {
      verb: 'GRANT',
      choice: 'Read',
      database: '*',
      elements: 'NODES',
      names: 'A',
      properties: 'b',
    } as const;
    expect(grantStatements('r', grant)).toEqual([
      'GRANT ACCESS ON DATABASE * TO `r`',
      'GRANT MATCH {*} ON GRAPH * TO `r`',
    ]);
  });

  it('are read and revoked, whatever their names hold', () => {
    expect(readPrivilege('DENY READ {`a ON DBMS TO `` b`} ON GRAPH `sales` NODE `x TO ``y` TO `r`')).toEqual({
      denied: true,
      scope: 'sales',
      named: true,
      text: 'READ {`a ON DBMS TO `` b`} NODE `x TO ``y`',
      words: 'Read properties',
      role: 'r',
      revoke: 'REVOKE DENY READ {`a ON DBMS TO `` b`} ON GRAPH `sales` NODE `x TO ``y` FROM `r`',
    });
    expect(readPrivilege('GRANT ACCESS ON HOME DATABASE TO `PUBLIC`').scope).toBe('The home database');
  });
});
