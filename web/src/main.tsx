import { render } from 'preact';
import './styles/tokens.css';
import './styles/base.css';
import './styles/controls.css';
import './styles/overlay.css';
import './styles/frame.css';
import './styles/page.css';
import './styles/login.css';
import './styles/query.css';
import './styles/explore.css';
import './styles/lookup.css';
import './styles/cluster.css';
import './styles/monitoring.css';
import './styles/database.css';
import './styles/history.css';
import './styles/performance.css';
import './styles/access.css';
import './styles/import.css';
import './styles/narrow.css';
import { Frame } from './app/frame';
import './app/keys';
import { LoginPage } from './app/login';
import { session } from './app/session';
import './app/theme';
import { openSocketsUnderOwnPath } from './bolt/discovery';
import { ignoreStrayPresses } from './ui/act';
import { Overlays } from './ui/overlay';

const skip = (event: Event) => {
  event.preventDefault();
  const main = document.getElementById('main');
  main?.setAttribute('tabindex', '-1');
  main?.focus();
};

const App = () => (
  <>
    <a class="skip" href="#main" onClick={skip}>
      Skip to content
    </a>
    {session.value ? <Frame /> : <LoginPage />}
    <Overlays />
  </>
);

// These parts are not needed for the first screen, but the member that has them may be dead at their first use.
void Promise.allSettled([import('./graph/renderer'), import('./import/dialog')]);

openSocketsUnderOwnPath();
ignoreStrayPresses();
render(<App />, document.getElementById('app')!);
