// The form that shows and runs one change of a node's or a relationship's properties.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { connections } from '../app/session';
import { isNode, toJsonText, type Node, type Relationship } from '../bolt/values';
import { Cypher } from '../cypher/highlight';
import { showEdit } from '../graph/explore';
import { homeOf } from '../graph/homes';
import { useAction } from '../ui/act';
import { Button } from '../ui/controls';
import type { Result } from './result';

export interface Target {
  result: Result;
  entity: Node | Relationship;
}

interface Props extends Target {
  condition: string; // a predicate on `e`, which keeps the change from overwriting another user's change unnoticed
  change: string;
  parameters: { old?: unknown; new?: unknown };
  incomplete?: boolean;
  invalid?: string | false; // why the input cannot be saved
  act: string;
  danger?: boolean;
  close: () => void;
  children?: ComponentChildren;
}

export const PropertyForm = (props: Props) => {
  const { result, entity, condition, change, parameters, incomplete, invalid, act, danger, close, children } = props;
  const { busy, problem: failure, start } = useAction();
  const form = useRef<HTMLFormElement>(null);
  const pattern = isNode(entity) ? '(e)' : '()-[e]->()';
  const statement = `MATCH ${pattern} WHERE elementId(e) = $id\n  AND ${condition}\n${change} RETURN e`;
  const comment = parameters.new === undefined ? '' : `\n// $new: ${toJsonText(parameters.new).slice(0, 200)}`;
  const problem = invalid || failure;
  const disabled = incomplete || !!invalid || busy;

  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    const first = form.current!.querySelector<HTMLElement>('input, textarea, button')!;
    first.focus();
    if (first instanceof HTMLTextAreaElement) first.select();
    return () => opener?.focus({ preventScroll: true });
  }, []);
  useLayoutEffect(() => void form.current!.scrollIntoView({ block: 'nearest' }), [problem, statement, comment]);

  const save = (event: Event) => {
    event.preventDefault();
    if (disabled) return;
    start(`${entity.elementId} ${statement} ${toJsonText(parameters)}`, async () => {
      const home = homeOf(result.homes, entity.elementId)!;
      const [row] = await connections().write(home, statement, { id: entity.elementId, ...parameters });
      if (!row)
        throw new Error('Nothing was saved, because the data was changed or deleted meanwhile. Run the query again.');
      await showEdit(result, row.e as Node | Relationship);
      close();
    });
  };
  const onKey = (event: KeyboardEvent) => {
    const inText = event.target instanceof HTMLTextAreaElement;
    if (event.key === 'Enter' && inText && !event.shiftKey && !event.isComposing) save(event);
    if (event.key === 'Escape') {
      event.stopPropagation();
      close();
    }
  };
  return (
    <form ref={form} onSubmit={save} onKeyDown={onKey}>
      {children}
      {!incomplete && (
        <pre class="call">
          <Cypher text={statement + comment} />
        </pre>
      )}
      {problem && (
        <p class="form-error" role="alert">
          {problem}
        </p>
      )}
      <Button onClick={close}>Cancel</Button>
      <button type="submit" class={`btn ${danger ? 'danger' : 'primary'}`} disabled={disabled}>
        {act}
      </button>
    </form>
  );
};
