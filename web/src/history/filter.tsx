// The form that filters the commits, and the button that undoes all commits that it finds.
import { mayChange } from '../app/rights';
import { Button } from '../ui/controls';
import { plural } from '../ui/text';
import { Time } from './rows';
import { isEmpty, noFilter, type Filter, type Selected } from './selection';
import type { Window } from './source';
import { openUndo } from './undo';

const fields: { name: keyof Filter; label: string; type: 'text' | 'datetime-local' }[] = [
  { name: 'user', label: 'Made by', type: 'text' },
  { name: 'key', label: 'Metadata key', type: 'text' },
  { name: 'value', label: 'Metadata value', type: 'text' },
  { name: 'from', label: 'Not before', type: 'datetime-local' },
  { name: 'until', label: 'Not after', type: 'datetime-local' },
];

export const FilterForm = ({ filter, apply }: { filter: Filter; apply: (filter: Filter) => void }) => {
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const typed = Object.fromEntries(new FormData(form)) as unknown as Filter;
    const key = form.elements.namedItem('key') as HTMLInputElement;
    key.setCustomValidity(typed.value && !typed.key ? 'Give the key that has this value' : '');
    if (form.reportValidity()) apply(typed);
  };
  return (
    <form class="history-form" aria-label="Filter" noValidate onSubmit={submit} onReset={() => apply(noFilter)}>
      {fields.map(({ name, label, type }) => (
        <label key={name} class={`field ${name}`}>
          {label}
          {type === 'text' ? (
            <input name={name} type="text" autocomplete="off" autocapitalize="none" />
          ) : (
            <input name={name} type="datetime-local" step={1} />
          )}
        </label>
      ))}
      <div class="row">
        <Button type="submit">Filter</Button>
        {!isEmpty(filter) && (
          <Button type="reset" class="quiet">
            Clear
          </Button>
        )}
      </div>
    </form>
  );
};

interface Props {
  database: string;
  filter: Filter;
  selected: Selected;
  window: Window;
  isListed: boolean; // false if the list hides some of the selected commits
  undone: () => void;
}

export const Selection = ({ database, filter, selected: { count, target }, window, isListed, undone }: Props) => {
  const mayMiss = window.earliest > 0 && !(window.earliestAt !== undefined && Date.parse(filter.from) > window.earliestAt);
  return (
    <div class="selection" role="status">
      <p>
        The filter selects {plural(count, 'commit')} for an undo.{' '}
        {mayMiss && (
          <span class="warn">
            The history begins with commit {window.earliest + 1}
            {window.earliestAt !== undefined && (
              <>
                , after <Time at={window.earliestAt} />
              </>
            )}
            . Earlier commits are not among them.
          </span>
        )}
      </p>
      {target && mayChange('past', database) && mayChange('write', database) && (
        <Button
          disabled={!isListed}
          title={isListed ? 'Shows what would change first' : 'Turn off “Only those that deleted” to see them all first'}
          onClick={() => openUndo({ database, target, done: undone })}
        >
          Undo the selection…
        </Button>
      )}
    </div>
  );
};
