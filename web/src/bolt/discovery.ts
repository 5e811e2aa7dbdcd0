// Finds the address at which this browser reaches Bolt. The server cannot know that address, because a tunnel or a
// proxy may lie in between, so the candidates are tried.
export interface Discovery {
  bolt_direct?: string;
  bolt_routing?: string;
  bolt_members?: string[]; // "host:port"
  neo4j_version?: string;
  neo4j_edition?: string;
  auth_disabled?: boolean;
  auth_config?: { oidc_providers?: Provider[] };
}

// Of OpenID Connect.
export interface Provider {
  id: string;
  name: string;
  well_known_discovery_uri: string;
  params: { client_id: string; response_type: string; scope: string; [name: string]: string };
  token_params?: Record<string, string>;
  config: { token_type_authentication: 'access_token' | 'id_token' };
}

const defaultPort = 7687;

export const addressIn = (uri: string | undefined): string | undefined => /:\/\/(.+:\d+)\/?$/.exec(uri ?? '')?.[1];

const patience = 2500; // ms

// A proxy that serves the page under a path passes WebSockets to Bolt only there. The driver's addresses have no path.
export const openSocketsUnderOwnPath = () => {
  const ownPath = (address: string | URL) => {
    const url = new URL(address);
    if (url.host === location.host) url.pathname = new URL('.', location.href).pathname;
    return url;
  };
  window.WebSocket = class extends WebSocket {
    constructor(address: string | URL, protocols?: string | string[]) {
      super(ownPath(address), protocols);
    }
  };
};

// The probe carries no credentials.
const answers = (address: string): Promise<boolean> =>
  new Promise<boolean>((resolve) => {
    const socket = new WebSocket(`${location.protocol === 'https:' ? 'wss' : 'ws'}://${address}`);
    const end = (opened: boolean) => {
      clearTimeout(timer);
      resolve(opened);
      socket.close();
    };
    const timer = setTimeout(() => end(false), patience);
    socket.onopen = () => end(true);
    socket.onerror = () => end(false);
  }).catch(() => false);

// Prefers earlier candidates. If none answers, the sign-in reports the failure of the first.
const firstThatAnswers = async ([first, ...others]: string[]): Promise<string> => {
  if (await answers(first)) return first;
  const probes = others.map(answers);
  for (const [i, probe] of probes.entries()) if (await probe) return others[i];
  return first;
};

let known: Discovery | undefined; // the document is read once, while the member that has served the page still lives
let members: string[] = [];

// The member that has served the page may be dead at the next sign-in, which then tries these addresses too.
export const rememberMembers = (addresses: string[]) => void (members = addresses);

const readDocument = (): Promise<Discovery> =>
  fetch('./', { headers: { Accept: 'application/json' }, signal: AbortSignal.timeout(4 * patience) })
    .then((answer) => answer.json() as Promise<Discovery>)
    .catch(() => ({})); // a file server in front

// address: "host:port"; brackets around an IPv6 host stay.
export const discover = async (): Promise<{ address: string; authDisabled: boolean; providers: Provider[] }> => {
  const document = (known ??= await readDocument());
  const host = location.hostname || 'localhost';
  const candidates = new Set([
    addressIn(document.bolt_direct ?? document.bolt_routing) ?? `${host}:${defaultPort}`,
    `${host}:${location.port || (location.protocol === 'https:' ? 443 : 80)}`, // a proxy that passes WebSockets to Bolt
    ...(document.bolt_members ?? []),
    ...members,
  ]);
  return {
    address: await firstThatAnswers([...candidates]),
    authDisabled: document.auth_disabled === true,
    providers: document.auth_config?.oidc_providers ?? [],
  };
};
