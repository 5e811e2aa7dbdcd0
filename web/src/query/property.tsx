// The properties in the details panel, which can be edited, added and removed. An edit keeps the value's type.
import { useState } from 'preact/hooks';
import { mayChange } from '../app/rights';
import { fromInput, toDisplayText, toShownText, toText, Unstorable } from '../bolt/values';
import { quoted } from '../cypher/tokens';
import { isPast } from '../database/name';
import { homeOf, isVirtual } from '../graph/homes';
import { Button, IconButton } from '../ui/controls';
import { Folded } from '../ui/folded';
import { PropertyForm, type Target } from './property-form';
import { typeToKeep, valueTypes, type ValueType } from './value-types';

type FormProps = Target & { close: () => void };

const assignment = (name: string, { convert }: ValueType) =>
  `SET e.${quoted(name)} = ${convert ? `${convert}($new)` : '$new'}`;

const refusalOf = (text: string, { expected }: ValueType): string => {
  const typed = fromInput(text);
  return typed instanceof Unstorable ? typed.reason : `The value must be ${expected}.`;
};

const EditForm = ({ name, type, ...form }: FormProps & { name: string; type: ValueType }) => {
  const old: unknown = form.entity.properties[name];
  const [text, setText] = useState(toText(old));
  const value = type.read(text);
  return (
    <PropertyForm
      {...form}
      act="Save"
      condition={`e.${quoted(name)} = $old`}
      change={assignment(name, type)}
      parameters={{ old, new: value }}
      invalid={value === undefined && refusalOf(text, type)}
    >
      <textarea aria-label={`New value of ${name}`} value={text} onInput={(e) => setText(e.currentTarget.value)} />
    </PropertyForm>
  );
};

const RemoveForm = ({ name, ...form }: FormProps & { name: string }) => {
  const old: unknown = form.entity.properties[name];
  const comparable = !!typeToKeep(old); // NaN equals nothing, and the driver cannot send every type back
  return (
    <PropertyForm
      {...form}
      act="Remove"
      danger
      condition={`e.${quoted(name)} ${comparable ? '= $old' : 'IS NOT NULL'}`}
      change={`REMOVE e.${quoted(name)}`}
      parameters={comparable ? { old } : {}}
    />
  );
};

const AddForm = (form: FormProps) => {
  const [key, setKey] = useState('');
  const [type, setType] = useState(valueTypes[0]);
  const [text, setText] = useState('');
  const [name, value] = [key.trim(), type.read(text)];
  const taken = Object.hasOwn(form.entity.properties, name) && `The property ${name} exists already. Edit it instead.`;
  return (
    <PropertyForm
      {...form}
      act="Add"
      condition={`e.${quoted(name)} IS NULL`}
      change={assignment(name, type)}
      parameters={{ new: value }}
      incomplete={!name || value === undefined}
      invalid={taken || (text !== '' && value === undefined && refusalOf(text, type))}
    >
      <input
        aria-label="Key of the new property"
        placeholder="Key"
        autocapitalize="none"
        value={key}
        onInput={(e) => setKey(e.currentTarget.value)}
      />
      <select
        aria-label="Type of the new property"
        onChange={(e) => setType(valueTypes[e.currentTarget.selectedIndex])}
      >
        {valueTypes.map((choice) => (
          <option key={choice.name}>{choice.name}</option>
        ))}
      </select>
      <textarea
        aria-label="Value of the new property"
        placeholder={type.example || 'Value'}
        value={text}
        onInput={(e) => setText(e.currentTarget.value)}
      />
    </PropertyForm>
  );
};

// Why the entity's properties cannot be changed here, if they cannot.
const obstacleOf = ({ result, entity }: Target): string | undefined => {
  const home = homeOf(result.homes, entity.elementId);
  if (isVirtual(entity.elementId)) return 'It exists only in this result, so it cannot be changed or expanded.';
  if (!home) return 'Its database could not be found out. Run the query again to change or expand it.';
  if (isPast(home)) return `It is from “${home}”, and the past is read-only.`;
  return mayChange('edit', home) ? undefined : `You may not change properties in “${home}”.`;
};

const Property = (props: Target & { name: string }) => {
  const [open, setOpen] = useState<'Edit' | 'Remove' | null>(null);
  const { entity, name } = props;
  const value = entity.properties[name];
  const type = typeToKeep(value);
  const writable = !obstacleOf(props);
  const close = () => setOpen(null);
  const toggle = (action: 'Edit' | 'Remove') => ({
    label: `${action} ${name}`,
    'aria-expanded': open === action,
    onClick: () => setOpen(open === action ? null : action),
  });
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        <Folded text={ArrayBuffer.isView(value) ? toDisplayText(value) : toShownText(value)} />
        {writable && type && <IconButton icon="edit" class="quiet" {...toggle('Edit')} />}
        {writable && <IconButton icon="close" class="quiet" {...toggle('Remove')} />}
      </dd>
      {open && (
        <dd class="edit">
          {open === 'Edit' && type && <EditForm {...props} type={type} close={close} />}
          {open === 'Remove' && <RemoveForm {...props} close={close} />}
        </dd>
      )}
    </div>
  );
};

export const Properties = (target: Target) => {
  const [adding, setAdding] = useState(false);
  const obstacle = obstacleOf(target);
  return (
    <div>
      <dl>
        {Object.keys(target.entity.properties).map((name) => (
          <Property key={name} {...target} name={name} />
        ))}
      </dl>
      {obstacle ? (
        <p class="note">{obstacle}</p>
      ) : (
        <Button icon="plus" class="quiet" aria-expanded={adding} onClick={() => setAdding(!adding)}>
          Add a property
        </Button>
      )}
      {adding && <AddForm {...target} close={() => setAdding(false)} />}
    </div>
  );
};
