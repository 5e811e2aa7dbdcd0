// Loads data for a component. The previous answer stays until the next answer arrives. Outdated answers are ignored.
import { useEffect, useState } from 'preact/hooks';
import { readFailure, type Failure } from '../bolt/errors';

export interface Loaded<T> {
  value?: T;
  failure?: Failure;
}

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
  }, inputs);
  return loaded;
};
