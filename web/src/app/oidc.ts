// Signing in at an OpenID Connect provider: the authorization code flow with PKCE. Tokens live in memory only.
import * as oauth from 'oauth4webapi';
import type { TokenSource } from '../bolt/connections';
import type { Provider } from '../bolt/discovery';
import { putAside, takeBack } from './storage';

const patience = 10_000; // the timeout of a request to the provider, in ms
const mostLead = 30_000; // a token is renewed at most this many ms before its expiry
const pause = 5000; // ms between attempts to renew a token

// The state of a sign-in, which the page needs again when the provider redirects the browser back.
interface Attempt {
  provider: Provider;
  server: oauth.AuthorizationServer;
  verifier: string;
  state: string;
  nonce?: string;
  address: string; // the server's Bolt address
  hash: string; // the page that was asked for
}

const ownAddress = () => location.origin + location.pathname;
const clientOf = ({ params }: Provider): oauth.Client => ({ client_id: params.client_id });
// Members accept a provider without https only on loopback.
const isPlain = (provider: Provider) => provider.well_known_discovery_uri.startsWith('http:');
const optionsFor = (provider: Provider) => ({
  signal: AbortSignal.timeout(patience),
  additionalParameters: provider.token_params,
  [oauth.allowInsecureRequests]: isPlain(provider),
});

const unreachable = (provider: Provider) => () => {
  throw new Error(`${provider.name} does not answer, or does not allow requests from ${location.origin} (CORS).`);
};

const explained = (provider: Provider, error: unknown) =>
  error instanceof oauth.AuthorizationResponseError || error instanceof oauth.ResponseBodyError
    ? new Error(`${provider.name} refused the sign-in: ${error.error_description ?? error.error}`)
    : error instanceof oauth.OperationProcessingError || error instanceof oauth.WWWAuthenticateChallengeError
      ? new Error(`The answer of ${provider.name} cannot be used: ${error.message}`)
      : error;

// Entra ID renews a token for the application's own API only if the request repeats the scope. A renewal may not ask for
// more than was granted (RFC 6749, section 6), but Entra ID does not list `openid` among the granted scopes.
export const renewalScope = (requested: string, granted?: string): string => {
  const openid = requested.split(' ').filter((name) => name === 'openid');
  return [...new Set([...openid, ...(granted || requested).split(' ')])].join(' ');
};

class Expired extends Error {
  readonly code = 'Neo.ClientError.Security.TokenExpired';
  readonly message = 'Your sign-in has expired.';
}

class Tokens implements TokenSource {
  private token = '';
  private refreshToken?: string;
  private scope?: string;
  private renewAt = 0;
  private endsAt = 0;
  private renewal?: Promise<void>; // renewals never overlap, because a refresh token may be valid only once
  private over = false;

  constructor(
    private provider: Provider,
    private server: oauth.AuthorizationServer,
    private onExpiry: () => void,
  ) {}

  // Uses the token's lifetime rather than its expiry time, since this computer's clock may be wrong.
  take(answer: oauth.TokenEndpointResponse) {
    const identity = this.provider.config.token_type_authentication === 'id_token';
    const token = identity ? answer.id_token : answer.access_token;
    if (!token) throw new Error(`${this.provider.name} gave no ID token. Its scope has to include openid.`);
    const claims = identity && oauth.getValidatedIdTokenClaims(answer);
    const seconds = claims ? claims.exp - claims.iat : (answer.expires_in ?? Infinity);
    const life = (seconds - 1) * 1000; // the token's timestamps are rounded down to seconds
    this.token = token;
    this.scope ??= renewalScope(this.provider.params.scope, answer.scope);
    this.refreshToken = answer.refresh_token ?? this.refreshToken;
    this.endsAt = Date.now() + life;
    this.renewAt = this.endsAt - Math.min(mostLead, life / 2);
  }

  private async renew(refreshToken: string) {
    const { provider, server } = this;
    const client = clientOf(provider);
    this.renewAt = Date.now() + pause;
    const answer = await oauth.refreshTokenGrantRequest(server, client, oauth.None(), refreshToken, {
      ...optionsFor(provider),
      additionalParameters: { scope: this.scope!, ...provider.token_params },
    });
    this.take(await oauth.processRefreshTokenResponse(server, client, answer));
  }

  async current(): Promise<string> {
    if (!this.over && this.refreshToken && Date.now() >= Math.min(this.renewAt, this.endsAt))
      this.renewal ??= this.renew(this.refreshToken)
        .catch(() => {}) // the old token stays in use until its expiry
        .finally(() => (this.renewal = undefined));
    if (Date.now() >= this.endsAt) await this.renewal;
    if (Date.now() < this.endsAt) return this.token;
    this.over = true;
    this.onExpiry();
    throw new Expired();
  }

  expired(token: string) {
    if (token === this.token) this.endsAt = 0;
  }
}

// Redirects the browser to the provider, which unloads the page.
export const goToProvider = async (provider: Provider, address: string) => {
  if (!isSecureContext) throw new Error('Single sign-on needs this page on https, or on localhost.');
  const server: oauth.AuthorizationServer | null = await fetch(provider.well_known_discovery_uri, {
    signal: AbortSignal.timeout(patience),
  })
    .then((answer) => answer.json())
    .catch(unreachable(provider));
  const endpoint = String(server?.authorization_endpoint);
  if (!server || !(isPlain(provider) ? /^https?:/ : /^https:/).test(endpoint))
    throw new Error(`${provider.well_known_discovery_uri} names no authorization_endpoint with https.`);
  const verifier = oauth.generateRandomCodeVerifier();
  const state = oauth.generateRandomState();
  const nonce = provider.params.scope.split(' ').includes('openid') ? oauth.generateRandomNonce() : undefined;
  const url = new URL(endpoint);
  for (const [name, value] of Object.entries({
    ...provider.params,
    redirect_uri: ownAddress(),
    code_challenge: await oauth.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
    state,
    ...(nonce && { nonce }),
  }))
    url.searchParams.set(name, value);
  putAside('attempt', { provider, server, verifier, state, nonce, address, hash: location.hash } satisfies Attempt);
  location.assign(url);
};

// Returns null unless a provider has redirected the browser here. `onExpiry` is called when the token has expired and
// could not be renewed.
export const backFromProvider = async (onExpiry: () => void) => {
  const attempt = takeBack<Attempt>('attempt');
  const answer = new URLSearchParams(location.search);
  if (!answer.has('code') && !answer.has('error')) return null;
  history.replaceState(null, '', ownAddress());
  if (!attempt) throw new Error('This sign-in was not begun in this tab, or is over. Sign in again.');
  const { provider, server, verifier, state, nonce, address, hash } = attempt;
  if (hash) location.replace(hash);
  const client = clientOf(provider);
  try {
    const granted = await oauth
      .authorizationCodeGrantRequest(
        server,
        client,
        oauth.None(),
        oauth.validateAuthResponse(server, client, answer, state),
        ownAddress(),
        verifier,
        optionsFor(provider),
      )
      .catch(unreachable(provider));
    const tokens = new Tokens(provider, server, onExpiry);
    tokens.take(await oauth.processAuthorizationCodeResponse(server, client, granted, { expectedNonce: nonce }));
    return { address, tokens };
  } catch (error) {
    throw explained(provider, error);
  }
};
