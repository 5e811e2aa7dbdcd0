// The user's selection in the graph view.
import { signal } from '@preact/signals';
import type { Node } from '../bolt/values';

export const selected = signal<string | null>(null); // the element id of a node or a relationship
export const found = signal<string | null>(null); // a node to select as soon as the graph contains that node
export const pathStart = signal<{ node: Node; directed: boolean } | null>(null);
