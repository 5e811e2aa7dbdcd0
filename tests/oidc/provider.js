// node provider.js SETTINGS: an OpenID provider on loopback, which ends with its standard input.
// SETTINGS is a JSON file with `port` and the private `keys`. Each request's path is printed.
//
// The client `tests` gets access tokens by its credentials. Further fields of that request choose what a provider's
// administrator would: `claims` (JSON), `seconds` of validity, and the `alg` and `kid` of the signature.
import { readFileSync } from 'node:fs';
import { Provider } from 'oidc-provider';

const { port, keys } = JSON.parse(readFileSync(process.argv[2], 'utf8'));

const provider = new Provider(`http://127.0.0.1:${port}`, {
  jwks: { keys },
  clients: [
    {
      client_id: 'tests',
      client_secret: 'secret',
      grant_types: ['client_credentials'],
      redirect_uris: [],
      response_types: [],
    },
  ],
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      defaultResource: () => 'urn:graft',
      getResourceServerInfo: ({ oidc: { body } }) => ({
        scope: '',
        audience: 'graft',
        accessTokenFormat: 'jwt',
        jwt: { sign: { alg: body.alg, kid: body.kid } },
      }),
    },
  },
  ttl: { ClientCredentials: (context) => Number(context.oidc.body.seconds) },
  formats: {
    customizers: { jwt: (context, _, jwt) => Object.assign(jwt.payload, JSON.parse(context.oidc.body.claims)) },
  },
});

provider.use((context, next) => {
  console.log(context.path);
  return next();
});
provider.on('server_error', (_, error) => console.error(error));
provider.listen(port, '127.0.0.1');
process.stdin.on('end', () => process.exit()).resume();
