// Loads data for a component. The previous answer stays until the next answer arrives. Outdated answers are ignored.
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { readFailure, type Failure } from '../bolt/errors';

export interface Loaded<T> {
  value?: T;
  failure?: Failure;
}

// Counts how often the page has found a member after losing one. Each view then loads its data again.
export const reconnections = signal(0);

export const useLoaded = <T>(read: () => Promise<T>, inputs: unknown[]): Loaded<T> => {
  const [loaded, setLoaded] = useState<Loaded<T>>({});
  useEffect(() => {
    let wanted = true;
    read().then(
      (value) => wanted && setLoaded({ value }),
      (error) => wanted && setLoaded({ failure: readFailure(error) }),
    );
    return () => {
      wanted = false;
    };
  }, [...inputs, reconnections.value]);
  return loaded;
};
