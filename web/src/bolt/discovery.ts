// Where the member that served this page speaks Bolt. Its discovery document names the advertised address, or else the
// host that this browser has asked for.
export interface Discovery {
  bolt_direct?: string;
  bolt_routing?: string;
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

// address: "host:port"; brackets around an IPv6 host stay.
export const discover = async (): Promise<{ address: string; authDisabled: boolean; providers: Provider[] }> => {
  const fallback = `${location.hostname || 'localhost'}:${defaultPort}`; // an older server, or a file server in front
  try {
    const answer = await fetch('./', { headers: { Accept: 'application/json' } });
    const document = (await answer.json()) as Discovery;
    const address = addressIn(document.bolt_direct ?? document.bolt_routing) ?? fallback;
    return {
      address,
      authDisabled: document.auth_disabled === true,
      providers: document.auth_config?.oidc_providers ?? [],
    };
  } catch {
    return { address: fallback, authDisabled: false, providers: [] };
  }
};
