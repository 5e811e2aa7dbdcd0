import { useEffect, useState } from 'preact/hooks';
import { discover, type Provider } from '../bolt/discovery';
import { isLostConnection, readFailure } from '../bolt/errors';
import { Mark } from '../cluster/sign';
import { act } from '../ui/act';
import { Button } from '../ui/controls';
import { endedBefore, signInEnded } from './expiry';
import { backFromProvider, goToProvider } from './oidc';
import { NewPassword } from './password';
import { authDisabled, session } from './session';
import { signIn } from './sign-in';

// The raft floats on the log: every row is a copy of the same entries, each a little behind the one above.
const Sea = () => (
  <svg class="sea" viewBox="0 0 720 720" preserveAspectRatio="xMidYMid slice" aria-hidden="true">
    {Array.from({ length: 17 }, (_, i) => (
      <path
        key={i}
        class="entries"
        d={`M-400 ${452 + i * 17}H1200`}
        stroke-dasharray="64 10 18 10 34 10 90 10 26 10 12 10"
        stroke-dashoffset={20 + Math.round(Math.sin(i / 2.1) * 26 + i * 9)}
        stroke-opacity={(1 - i / 18).toFixed(2)}
      />
    ))}
    <g class="boat">
      <path class="sail" d="M300 150 500 350H300z" />
      <path class="spar" d="M300 150V420M300 150 500 350M300 350H500" />
      <path class="hull" d="M190 426H590" />
      <circle class="ink" cx="300" cy="350" r="15" />
      <circle class="ink" cx="500" cy="350" r="15" />
      <circle class="lead" cx="300" cy="150" r="24" />
    </g>
  </svg>
);

const reasonOf = (error: unknown, address: string): string => {
  const failure = readFailure(error);
  if (/RateLimit/.test(failure.code)) return 'Too many wrong passwords. Wait some seconds, then try again.';
  if (failure.message.startsWith('The public password')) return failure.message;
  if (/Unauthorized/.test(failure.code)) return 'User or password is wrong. Capital letters count.';
  if (/ServiceUnavailable|SessionExpired/.test(failure.code))
    return location.protocol === 'https:'
      ? `Nobody answers with TLS at ${address}. After HTTPS, the browser demands TLS with a trusted certificate for Bolt too. Give the server such a certificate, or let the proxy pass WebSockets to the Bolt port. Then reload.`
      : `Nobody answers at ${address}. Is the Bolt port open to this computer? If it is mapped to another number, set advertised_bolt_address on the server. Then reload.`;
  return failure.message;
};

// Gives the reason if it fails.
const finishSingleSignOn = async (): Promise<string | undefined> => {
  let address = '';
  try {
    const login = await backFromProvider(() => {
      // A request may find its token expired after the user has signed out.
      if (session.peek()?.connections.byToken) signInEnded.value = 'Your sign-in has expired. Sign in again to go on.';
    });
    address = login?.address ?? '';
    if (login) await signIn(login);
  } catch (error) {
    const { code, message } = readFailure(error);
    return /\.Security\./.test(code)
      ? `Graft does not accept the provider’s token. ${message}`
      : reasonOf(error, address);
  }
};

export const LoginPage = () => {
  const [address, setAddress] = useState('');
  const [problem, setProblem] = useState('');
  const [busy, setBusy] = useState(false);
  const [expired, setExpired] = useState(false);
  useEffect(() => document.querySelector<HTMLInputElement>('[name=next]')?.focus(), [expired]);
  const [shown, setShown] = useState(false);
  const [providers, setProviders] = useState<Provider[]>([]);
  const [notice, setNotice] = useState(endedBefore.value?.reason ?? '');
  const [isTyped, setTyped] = useState(false); // the address
  useEffect(() => {
    void discover().then(async (found) => {
      authDisabled.value = found.authDisabled;
      if (found.authDisabled)
        await signIn({ address: found.address, user: 'admin', password: '' }).catch((error) =>
          setProblem(reasonOf(error, found.address)),
        );
      const refusal = await finishSingleSignOn();
      if (refusal) setNotice(refusal);
      setProviders(found.providers);
      setAddress(found.address);
      setShown(true);
    });
  }, []);
  // The member that was found for the form may have died since. An address that the user has typed is the only one tried.
  const enter = async (user: string, password: string, next?: string) => {
    try {
      await signIn({ address, user, password }, next);
    } catch (error) {
      const other = !isTyped && isLostConnection(error) && (await discover()).address;
      if (!other || other === address) throw error;
      setAddress(other);
      await signIn({ address: other, user, password }, next);
    }
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const field = (name: string) => String(new FormData(form).get(name) ?? '');
    void act('sign in', async (release) => {
      setBusy(true);
      setProblem('');
      try {
        await enter(field('user'), field('password'), expired ? field('next') : undefined);
      } catch (error) {
        setBusy(false);
        if (/CredentialsExpired/.test(readFailure(error).code)) return setExpired(true);
        setProblem(reasonOf(error, address));
        (form.elements.namedItem('password') as HTMLInputElement).select();
      } finally {
        release(); // signing in again does no harm
      }
    });
  };
  const leaveFor = (provider: Provider) => {
    setNotice('');
    goToProvider(provider, address).catch((error) => setNotice(readFailure(error).message));
  };
  if (!shown) return null;
  return (
    <main class="login" id="main">
      <div class="login-in">
        <Mark />
        <form onSubmit={submit}>
          <h1>Sign in to Graft</h1>
          {notice && (
            <p class="form-error" role="alert">
              {notice}
            </p>
          )}
          {providers.map((provider) => (
            <Button key={provider.id} class="primary wide" onClick={() => leaveFor(provider)}>
              Continue with {provider.name}
            </Button>
          ))}
          {providers.length > 0 && <p class="or">or as a user of the database</p>}
          <label class="field">
            User
            <input
              name="user"
              required
              defaultValue={providers.length ? 'admin' : (endedBefore.value?.user ?? 'admin')}
              autocomplete="username"
              onInput={() => setExpired(false)}
            />
          </label>
          <label class="field">
            Password
            <input
              type="password"
              name="password"
              autocomplete="current-password"
              autofocus
              aria-describedby="problem"
            />
          </label>
          {expired && (
            <>
              <p role="alert">This password has expired. Choose a new one.</p>
              <NewPassword />
            </>
          )}
          <p class="form-error" id="problem" role="alert" hidden={!problem}>
            {problem}
          </p>
          <button type="submit" class={`btn wide ${providers.length ? '' : 'primary'}`} disabled={busy || !address}>
            {busy ? 'Signing in' : expired ? 'Change it and sign in' : 'Sign in'}
          </button>
          <details>
            <summary>Another address</summary>
            <label class="field">
              Host and Bolt port
              <input
                name="address"
                value={address}
                onInput={(e) => {
                  setAddress(e.currentTarget.value.trim());
                  setTyped(true);
                }}
              />
            </label>
          </details>
        </form>
      </div>
      <Sea />
    </main>
  );
};
