// The fields of an import's plan, and the first rows of the file.
import { names } from '../schema/names';
import { number, plural } from '../ui/text';
import { isEnd, type Column, type End, type Plan } from './plan';
import type { Table } from './table';
import { types } from './types';

const mostShown = 5; // rows

interface Props {
  table: Table;
  plan: Plan;
  change: (to: Partial<Plan>) => void;
}
interface FieldProps<T> {
  label: string;
  value: T;
  set: (value: T) => void;
}

export function Select<T extends string>({
  label,
  value,
  set,
  options,
}: FieldProps<T> & { options: [string, string][] }) {
  return (
    <label class="field">
      {label}
      <select value={value} onChange={(event) => set(event.currentTarget.value as T)}>
        {options.map(([id, title]) => (
          <option key={id} value={id}>
            {title}
          </option>
        ))}
      </select>
    </label>
  );
}

export const Check = ({ label, value, set }: FieldProps<boolean>) => (
  <label class="choice">
    <input type="checkbox" checked={value} onChange={(event) => set(event.currentTarget.checked)} />
    <span>{label}</span>
  </label>
);

const Name = ({ label, value, set, known }: FieldProps<string> & { known: 'labels' | 'types' | 'keys' }) => (
  <label class="field">
    {label}
    <input value={value} list={`known-${known}`} onInput={(event) => set(event.currentTarget.value)} />
  </label>
);

const KnownNames = () => {
  const { labels, types, keys } = names.value;
  return (
    <>
      {Object.entries({ labels: [...labels.keys()], types: [...types.keys()], keys }).map(([kind, all]) => (
        <datalist key={kind} id={`known-${kind}`}>
          {all.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      ))}
    </>
  );
};

const columnsOf = (table: Table): [string, string][] => table.names.map((name, i) => [String(i), name]);

const EndFields = ({ table, plan, change, side }: Props & { side: 0 | 1 }) => {
  const end = plan.ends[side];
  const word = side ? 'End' : 'Start';
  const set = (to: Partial<End>) => change({ ends: plan.ends.with(side, { ...end, ...to }) as Plan['ends'] });
  return (
    <>
      <Select
        label={`${word}: column`}
        value={String(end.column)}
        options={columnsOf(table)}
        set={(column) => set({ column: Number(column) })}
      />
      <Name label={`${word}: label of the node`} known="labels" value={end.label} set={(label) => set({ label })} />
      <Name label={`${word}: its property`} known="keys" value={end.key} set={(key) => set({ key })} />
    </>
  );
};

export const PlanFields = (props: Props) => {
  const { table, plan, change } = props;
  const nodes = plan.kind === 'nodes';
  return (
    <div class="fields">
      <Select
        label="Each row is"
        value={plan.kind}
        options={Object.entries({ nodes: 'a node', relationships: 'a relationship' })}
        set={(kind) => change({ kind })}
      />
      {nodes ? (
        <>
          <Name label="Label" known="labels" value={plan.label} set={(label) => change({ label })} />
          <Select
            label="Key, to update nodes that exist"
            value={String(plan.key ?? '')}
            options={[['', 'none: always a new node'], ...columnsOf(table)]}
            set={(key) => change({ key: key ? Number(key) : null })}
          />
        </>
      ) : (
        <>
          <Name label="Type" known="types" value={plan.type} set={(type) => change({ type })} />
          <Check label="Create missing nodes" value={plan.createEnds} set={(createEnds) => change({ createEnds })} />
          <EndFields {...props} side={0} />
          <EndFields {...props} side={1} />
        </>
      )}
      <KnownNames />
    </div>
  );
};

const Head = ({ table, plan, change, at }: Props & { at: number }) => {
  const column = plan.columns[at];
  const set = (to: Partial<Column>) => change({ columns: plan.columns.with(at, { ...column, ...to }) });
  if (isEnd(plan, at))
    return (
      <>
        {table.names[at]} <span class="tag">{plan.ends[0].column === at ? 'start' : 'end'}</span>
      </>
    );
  return (
    <div class="field">
      <span class="sr">{table.names[at]}</span>
      <input
        aria-label={`Property for ${table.names[at]}`}
        value={column.property}
        onInput={(event) => set({ property: event.currentTarget.value })}
      />
      <select
        aria-label={`Type of ${table.names[at]}`}
        value={column.type}
        onChange={(event) => set({ type: event.currentTarget.value as Column['type'] })}
      >
        {Object.entries(types).map(([name, { title }]) => (
          <option key={name} value={name}>
            {title}
          </option>
        ))}
        <option value="skip">Leave it out</option>
      </select>
    </div>
  );
};

export const Preview = (props: Props) => {
  const { names, rows } = props.table;
  return (
    <div>
      <div class="preview scroll" tabIndex={0} role="region" aria-label="The first rows">
        <table class="data">
          <thead>
            <tr>
              {names.map((_, at) => (
                <th key={at} scope="col">
                  <Head {...props} at={at} />
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.slice(0, mostShown).map((row) => (
              <tr key={row.number}>
                {row.cells.map((cell, at) => (
                  <td key={at}>{cell.slice(0, 200)}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <p class="note">
        {rows.length > mostShown && `The first ${number(mostShown)} of `}
        {plural(rows.length, 'row')}. An empty cell gives no property.
      </p>
    </div>
  );
};
