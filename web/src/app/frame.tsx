// The frame around every page: navigation and commands above, cluster status below.
import { AccessPage } from '../access/page';
import { shortVerdict } from '../cluster/facts';
import { ClusterPage } from '../cluster/page';
import { Mark, Sign } from '../cluster/sign';
import { cluster, lost } from '../cluster/state';
import { Banner } from '../database/banner';
import { ChooserButton } from '../database/chooser';
import { HistoryPage } from '../history/page';
import { DropZone } from '../import/open';
import { PerformancePage } from '../performance/page';
import { QueryPage } from '../query/page';
import { SchemaPage } from '../schema/page';
import { Icon } from '../ui/icons';
import { IconButton, Keys, modifier } from '../ui/controls';
import { openMenu } from '../ui/overlay';
import { number } from '../ui/text';
import { openPalette } from './palette';
import { openManual } from './manual';
import { openPassword } from './password';
import { pages, route, type Page } from './routes';
import { authDisabled, hasPassword, session, signOut } from './session';
import { openShortcuts } from './shortcuts';
import { switchTheme } from './theme';

const titles: Record<Page, string> = {
  query: 'Query',
  schema: 'Schema',
  history: 'History',
  performance: 'Performance',
  access: 'Access',
  cluster: 'Cluster',
};
const bodies = {
  query: QueryPage,
  schema: SchemaPage,
  history: HistoryPage,
  performance: PerformancePage,
  access: AccessPage,
  cluster: ClusterPage,
};

const Navigation = () => {
  const tone = lost.value ? 'bad' : cluster.value ? shortVerdict(cluster.value).tone : 'ok';
  return (
    <nav aria-label="Pages">
      {pages.map((page) => (
        <a key={page} href={`#/${page}`} aria-current={page === route.value.page ? 'page' : undefined}>
          <Icon name={page} />
          <span>{titles[page]}</span>
          {page === 'cluster' && tone !== 'ok' && (
            <i class={`dot ${tone}`} title="Needs a look">
              <span class="sr">, needs a look</span>
            </i>
          )}
        </a>
      ))}
    </nav>
  );
};

const openAccount = (event: Event) => {
  const shortcuts = { text: 'Keyboard shortcuts', note: '?', run: openShortcuts };
  const manual = { text: 'Manual', run: openManual };
  if (authDisabled.value) return openMenu(event, [shortcuts, manual]);
  openMenu(event, [
    hasPassword() && { text: 'Change password…', run: openPassword },
    shortcuts,
    manual,
    '-',
    { text: 'Sign out', run: signOut },
  ]);
};

const Top = () => {
  const { user, usesFirstPassword } = session.value!;
  return (
    <header class="top">
      <a class="brand" href="#/query" aria-label="Graft">
        <Mark state={cluster.value} />
        <span>Graft</span>
      </a>
      <ChooserButton />
      <Navigation />
      <div class="top-end">
        {usesFirstPassword && (
          <button type="button" class="btn quiet warn first-password" onClick={openPassword}>
            Change the first password
          </button>
        )}
        <button type="button" class="find" onClick={openPalette}>
          <Icon name="search" />
          <span>Commands</span>
          <Keys>{`${modifier} K`}</Keys>
        </button>
        <IconButton icon="book" class="quiet" label="Manual" onClick={openManual} />
        <IconButton icon="theme" class="quiet" label="Light or dark" onClick={switchTheme} />
        <button
          type="button"
          class="btn quiet who-am-i"
          title="Your account"
          aria-haspopup="menu"
          onClick={openAccount}
        >
          <Icon name="user" />
          <span>{user}</span>
        </button>
      </div>
    </header>
  );
};

const Strip = () => {
  const state = cluster.value;
  if (!state)
    return (
      <footer class="strip">
        <span>{lost.value || 'Asking the cluster'}</span>
      </footer>
    );
  const verdict = lost.value ? { tone: 'bad', text: lost.value } : shortVerdict(state);
  return (
    <footer class="strip">
      <a href="#/cluster" class={verdict.tone}>
        <span class="signs">
          {state.members.map((member) => (
            <Sign key={member.id} member={member} leads={state.leader === member.id} />
          ))}
        </span>
        <span>{verdict.text}</span>
      </a>
      <span class="log">
        Log <b>{number(state.commit)}</b>
      </span>
      <span class="end">Connected to member {state.here}</span>
    </footer>
  );
};

export const Frame = () => {
  const Body = bodies[route.value.page];
  return (
    <div class="frame">
      <Top />
      <Banner lost={lost.value} />
      <Body />
      <Strip />
      <DropZone />
    </div>
  );
};
