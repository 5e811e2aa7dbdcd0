// The user's selection in the graph view.
import { userSignal } from '../app/session';
import type { Node } from '../bolt/values';

export const selected = userSignal<string | null>(null); // the element id of a node or a relationship
export const found = userSignal<string | null>(null); // a node to select as soon as the graph contains that node
export const pathStart = userSignal<{ node: Node; directed: boolean } | null>(null);
