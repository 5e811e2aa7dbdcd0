// The dialog that grants or denies a privilege to a role.
import { useState } from 'preact/hooks';
import { connections } from '../app/session';
import { system } from '../bolt/connections';
import { presentOf } from '../database/name';
import { database } from '../database/state';
import { useLoaded } from '../ui/load';
import { openDialog } from '../ui/overlay';
import { list } from '../ui/text';
import { Change, DatabaseField, Field } from './fields';
import { bundles, grantStatements, namesIn, offers, type Grant } from './privileges';

const groups = { GRAPH: 'Data', DATABASE: 'Database', DBMS: 'Cluster' };
const verbs = [
  { verb: 'GRANT', text: 'Grant', note: 'Allows it, unless a role of the user denies it.' },
  { verb: 'DENY', text: 'Deny', note: 'Forbids it, whatever other roles grant.' },
] as const;

const listings = {
  label: 'CALL db.labels() YIELD label AS name',
  type: 'CALL db.relationshipTypes() YIELD relationshipType AS name',
  property: 'CALL db.propertyKeys() YIELD propertyKey AS name',
};

// The server accepts any name in a privilege, so a misspelt denial would hide nothing.
const UnknownNames = ({ kind, typed, where }: { kind: keyof typeof listings; typed: string; where: string }) => {
  const { value: known } = useLoaded(
    async () => (where && where !== '*' ? connections().ask(where, `${listings[kind]} RETURN name`) : undefined),
    [kind, where],
  );
  const unknown = namesIn(typed).filter((name) => name !== '*' && known?.every((row) => row.name !== name));
  if (!unknown.length) return null;
  return (
    <p class="warn" role="status">
      Nothing in “{where}” has the {kind}{' '}
      {list(
        unknown.map((name) => `“${name}”`),
        'or',
      )}{' '}
      yet. Check the spelling.
    </p>
  );
};

const Form = ({ role }: { role: string }) => {
  const [chosen, setGrant] = useState<Grant>({
    verb: 'GRANT',
    choice: Object.keys(bundles)[0],
    database: database.value === system ? '' : presentOf(database.value),
    elements: 'ELEMENTS',
    names: '',
    properties: '',
  });
  const set = (part: Partial<Grant>) => setGrant((before) => ({ ...before, ...part }));
  // A set of privileges can only be granted, and stays chosen for the return to Grant.
  const grant = chosen.verb === 'DENY' && chosen.choice in bundles ? { ...chosen, choice: offers[0].name } : chosen;
  const offer = offers.find(({ name }) => name === grant.choice);
  const granting = grant.verb === 'GRANT';
  const complete = offer?.on === 'DBMS' || grant.database.trim();
  return (
    <Change
      title={`A privilege for “${role}”`}
      act={granting ? 'Grant it' : 'Deny it'}
      statements={complete ? grantStatements(role, { ...grant, database: grant.database.trim() }) : []}
      done={granting ? 'Granted' : 'Denied'}
    >
      <fieldset aria-label="Grant or deny">
        {verbs.map(({ verb, text, note }) => (
          <label class="choice" key={verb}>
            <input
              type="radio"
              name="verb"
              checked={grant.verb === verb}
              data-autofocus={verb === 'GRANT' || undefined}
              onChange={() => set({ verb })}
            />
            <span>
              <b>{text}</b>
              <small>{note}</small>
            </span>
          </label>
        ))}
      </fieldset>
      <label class="field">
        Privilege
        <select value={grant.choice} onChange={(e) => set({ choice: e.currentTarget.value })}>
          {granting && (
            <optgroup label="All that is needed to">
              {Object.keys(bundles).map((name) => (
                <option key={name}>{name}</option>
              ))}
            </optgroup>
          )}
          {Object.entries(groups).map(([on, label]) => (
            <optgroup key={on} label={label}>
              {offers
                .filter((each) => each.on === on)
                .map(({ name, words }) => (
                  <option key={name} value={name}>
                    {words} ({name.replace(/ [{(*].*/, '')})
                  </option>
                ))}
            </optgroup>
          ))}
        </select>
      </label>
      <div class="form two-fields" hidden={offer?.on === 'DBMS'}>
        <DatabaseField label="Database, or * for all" value={grant.database} set={(name) => set({ database: name })} />
        {offer?.name.includes('{}') && (
          <Field
            label="Properties"
            placeholder="all, or: a, b"
            value={grant.properties}
            set={(properties) => set({ properties })}
          />
        )}
        {offer?.elements && (
          <label class="field">
            Applies to
            <select value={grant.elements} onChange={(e) => set({ elements: e.currentTarget.value })}>
              <option value="ELEMENTS">Everything</option>
              <option value="NODES">Nodes</option>
              <option value="RELATIONSHIPS">Relationships</option>
            </select>
          </label>
        )}
        {offer?.elements && grant.elements !== 'ELEMENTS' && (
          <Field
            label={grant.elements === 'NODES' ? 'Labels' : 'Types'}
            placeholder="all, or: A, B"
            value={grant.names}
            set={(names) => set({ names })}
          />
        )}
      </div>
      {offer?.name.includes('{}') && (
        <UnknownNames kind="property" typed={grant.properties} where={grant.database.trim()} />
      )}
      {offer?.elements && grant.elements !== 'ELEMENTS' && (
        <UnknownNames
          kind={grant.elements === 'NODES' ? 'label' : 'type'}
          typed={grant.names}
          where={grant.database.trim()}
        />
      )}
      {granting && offer?.on === 'GRAPH' && <p class="note">To use it, a user also needs ACCESS to the database.</p>}
    </Change>
  );
};

export const openGrant = (role: string) => openDialog('Grant or deny', <Form role={role} />);
