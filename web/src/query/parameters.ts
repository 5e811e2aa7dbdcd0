// The values of $names: typed into their fields, or computed by :param.
import { userSignal } from '../app/session';
import type { Parameters } from '../bolt/connections';
import { CommandError } from '../bolt/errors';
import { fromInput, toText, Unstorable } from '../bolt/values';
import { parametersOf } from '../cypher/tokens';

interface Parameter {
  text: string; // the text in the parameter's input field
  value: unknown;
}

export const parameters = userSignal<ReadonlyMap<string, Parameter>>(new Map());

const set = (name: string, parameter: Parameter) => {
  parameters.value = new Map(parameters.value).set(name, parameter);
};
export const typeParameter = (name: string, text: string) => set(name, { text, value: fromInput(text) });
export const assignParameter = (name: string, value: unknown) => set(name, { text: toText(value), value });

export const typedParameters = (): string[] => [...parameters.value].map(([name, { text }]) => `${name} ${text}`);

export const parameterOf = (name: string): Parameter => parameters.value.get(name) ?? { text: '', value: '' };

export const storable = (value: unknown): unknown => {
  if (value instanceof Unstorable) throw new CommandError(value.reason);
  return value;
};

// Throws if a value cannot be sent as it was typed.
export const parameterValues = (statement: string): Parameters =>
  Object.fromEntries(parametersOf(statement).map((name) => [name, storable(parameterOf(name).value)]));
