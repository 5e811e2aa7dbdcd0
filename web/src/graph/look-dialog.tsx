import { Label } from '../schema/label';
import { change, colours, lookOf, typeIn } from '../schema/look';
import { Button } from '../ui/controls';
import { closeDialog } from '../ui/overlay';
import { isNumeric, type Styled } from './styles';

const keysOf = (nodes: Styled[], fits: (value: unknown) => boolean): string[] =>
  [
    ...new Set(nodes.flatMap(({ properties }) => Object.keys(properties).filter((key) => fits(properties[key])))),
  ].sort();

// The value of such an option is the field of the look that it sets, a colon, and the property.
const Properties = ({ title, field, keys }: { title: string; field: string; keys: string[] }) => (
  <optgroup label={title}>
    {keys.map((key) => (
      <option key={key} value={`${field}:${key}`}>
        {key}
      </option>
    ))}
  </optgroup>
);
const keyIn = (option: string, field: string) =>
  option.startsWith(`${field}:`) ? option.slice(field.length + 1) : undefined;

export const LookDialog = ({ label, nodes }: { label: string; nodes: Styled[] }) => {
  const look = lookOf(label);
  const isType = !!typeIn(label);
  const keys = keysOf(nodes, () => true);
  const numbers = keysOf(nodes, isNumeric);
  const chosen = (field: 'colourBy' | 'shadeBy' | 'sizeBy') =>
    keys.includes(look[field] ?? '') ? `${field}:${look[field]}` : undefined;
  const setColours = (option: string) =>
    change(label, { colourBy: keyIn(option, 'colourBy'), shadeBy: keyIn(option, 'shadeBy') });
  const setSize = (option: string) =>
    change(label, { size: option === 'same' ? 'same' : 'degree', sizeBy: keyIn(option, 'sizeBy') });
  return (
    <>
      <h2>
        <Label name={label} />
      </h2>
      <fieldset>
        <legend>Colour</legend>
        <div class="swatches">
          {(isType ? [0, ...colours] : colours).map((colour) => (
            <input
              type="radio"
              name="colour"
              key={colour}
              data-c={colour}
              checked={look.colour === colour}
              aria-label={`Colour ${colour}`}
              onChange={() => change(label, { colour, colourChosen: true, colourBy: undefined, shadeBy: undefined })}
            />
          ))}
        </div>
      </fieldset>
      <label class="field">
        Colour by a property
        <select
          value={chosen('colourBy') ?? chosen('shadeBy') ?? ''}
          onChange={(e) => setColours(e.currentTarget.value)}
        >
          <option value="">none</option>
          <Properties title="A colour for each value of" field="colourBy" keys={keys} />
          <Properties title="Shades from low to high" field="shadeBy" keys={numbers} />
        </select>
      </label>
      <label class="field">
        Caption
        <select
          value={look.caption ?? ''}
          onChange={(e) => change(label, { caption: e.currentTarget.value || undefined })}
        >
          <option value="">{isType ? 'the type' : 'the first that names it'}</option>
          {keys.map((key) => (
            <option key={key}>{key}</option>
          ))}
        </select>
      </label>
      <label class="field">
        {isType ? 'Width' : 'Size'}
        <select
          value={chosen('sizeBy') ?? (isType ? 'same' : look.size)}
          onChange={(e) => setSize(e.currentTarget.value)}
        >
          {!isType && <option value="degree">by number of relationships</option>}
          <option value="same">all the same</option>
          <Properties title="By a property" field="sizeBy" keys={numbers} />
        </select>
      </label>
      <footer>
        <Button class="primary" data-autofocus onClick={closeDialog}>
          Done
        </Button>
      </footer>
    </>
  );
};
