// The connections of one signed-in user: a driver for each member that the page has to talk to. Passwords live here
// only.
import neo4j, { type AuthTokenManager, type Record as Row, type ResultSummary, type Session } from 'neo4j-driver-lite';
import { withoutMode } from '../cypher/script';
import { decode } from './decode';
import { isLostConnection, leaderIn, MovedError, NoAnswer, UnansweredWrite } from './errors';
import { Link, within } from './link';

export interface TokenSource {
  current: () => Promise<string>;
  expired: (token: string) => void; // a member says so
}
export type Login = { address: string } & ({ user: string; password: string } | { tokens: TokenSource });
export type Mode = 'READ' | 'WRITE';
export type Parameters = Record<string, unknown>;

interface TransactionConfig {
  metadata?: Parameters;
  timeout?: number; // ms after which the server ends the statement
  limit?: number; // ms after which the page stops waiting for it
}

export interface Receiver {
  keys?: (keys: string[]) => void;
  row: (values: unknown[]) => void;
}

export interface Stream {
  done: Promise<ResultSummary>;
  stop: () => void; // ends the statement on the server too
}

export interface Statement {
  text: string;
  parameters?: Parameters;
}

// Holds no graph, and answers every user about users, databases and the cluster, whatever state other databases are in.
export const system = 'system';

// Keeps the page's own reads out of the statistics of statements.
export const internal = { 'graft.internal': true };

// How far `explain` moves the positions in a statement.
export const explainPrefix = 'EXPLAIN ';

export const passwordChange = 'CALL dbms.security.changePassword($current, $next)';

const pollTime = 10_000; // ms
const stopTime = 5000; // ms for the answer to a stop

const failWrite = (error: unknown): never => {
  throw isLostConnection(error) ? new UnansweredWrite() : error;
};

// The driver asks before each use of a connection, and logs in again if the token is a new one.
const bearerOf = (tokens: TokenSource): AuthTokenManager => ({
  getToken: async () => neo4j.auth.bearer(await tokens.current()),
  handleSecurityException: ({ credentials }, code) => {
    if (code.endsWith('TokenExpired')) tokens.expired(credentials);
    return false;
  },
});

export class Connections {
  private links = new Map<string, Link>();
  private bookmarks: string[] = []; // of the last write: later reads, on any member, see at least that
  private login: Login;
  private tokenUser = '';
  private isClosed = false;
  private passwordChange: Promise<unknown> = Promise.resolve();

  constructor(login: Login) {
    this.login = login;
  }

  get home(): string {
    return this.login.address;
  }
  get user(): string {
    return 'user' in this.login ? this.login.user : this.tokenUser;
  }
  get byToken(): boolean {
    return 'tokens' in this.login;
  }
  // The server makes the user's name of the token's claims.
  async learnUser() {
    this.tokenUser = String((await this.ask(system, 'SHOW CURRENT USER YIELD user'))[0].user);
  }
  // Whether the server refuses a new login with these credentials. An open connection gets vaguer errors.
  async isRefused(): Promise<boolean> {
    await this.passwordChange; // meanwhile the server may refuse both the old and the new password
    const fresh = new Connections(this.login);
    return fresh
      .ask(system, 'CALL db.ping()')
      .then(
        () => false,
        ({ code }: { code?: string }) => /Unauthorized|CredentialsExpired/.test(code ?? ''),
      )
      .finally(() => fresh.close());
  }
  moveTo(address: string) {
    this.login = { ...this.login, address };
  }
  changePassword(current: string, next: string): Promise<void> {
    const change = this.replacePassword(current, next);
    this.passwordChange = change.catch(() => {});
    return change;
  }
  private async replacePassword(current: string, next: string) {
    await this.write(system, passwordChange, { current, next });
    this.login = { address: this.home, user: this.user, password: next };
    this.disconnect();
    // A follower may not have applied it yet; it delays each refusal.
    const ping = () => this.ask(system, 'CALL db.ping()');
    await ping().catch(ping).catch(ping);
  }

  private link(address: string): Link {
    if (this.isClosed) throw new NoAnswer();
    let link = this.links.get(address);
    if (!link || link.isGivenUp) {
      const { login } = this;
      const auth = 'tokens' in login ? bearerOf(login.tokens) : neo4j.auth.basic(login.user, login.password);
      const driver = neo4j.driver(`bolt://${address}`, auth, {
        userAgent: 'graft-browser/0.11.0',
        useBigInt: true,
        fetchSize: 10_000, // rows per request: a million rows take a hundred requests
        connectionTimeout: 2500,
        connectionAcquisitionTimeout: 10_000,
        maxConnectionPoolSize: 32, // more than the page's requests, so that a link's probe finds a connection
        telemetryDisabled: true,
      });
      link = new Link(driver);
      this.links.set(address, link);
    }
    return link;
  }

  // Fails all requests that wait for this member.
  giveUp(address: string) {
    this.links.get(address)?.giveUp();
  }

  private session({ driver }: Link, mode: Mode, database: string): Session {
    return driver.session({ database, defaultAccessMode: mode, bookmarks: this.bookmarks });
  }

  // Runs a statement and streams its rows. The database '' is the user's home database.
  stream(
    database: string,
    address: string,
    mode: Mode,
    text: string,
    parameters: Parameters,
    to: Receiver,
    config?: TransactionConfig,
  ): Stream {
    const link = this.link(address);
    const session = this.session(link, mode, database);
    let close: Promise<void> | undefined;
    const end = () => void (close ??= session.close().catch(() => {}));
    const { promise: answered, resolve, reject } = Promise.withResolvers<ResultSummary>();
    // The driver may never settle a result whose session is closed while its rows arrive.
    const stop = () => {
      end();
      setTimeout(() => reject(new NoAnswer()), stopTime);
    };
    session.run(text, parameters, { metadata: config?.metadata, timeout: config?.timeout }).subscribe({
      onKeys: (keys) => to.keys?.(keys),
      onNext: (row: Row) => link.isGivenUp || to.row([...row.values()].map(decode)),
      onCompleted: resolve,
      onError: reject,
    });
    const done = link
      .wait(config?.limit ? within(config.limit, answered) : answered)
      .catch((error) => (mode === 'WRITE' ? failWrite(error) : Promise.reject(error)))
      .finally(() => {
        if (mode === 'WRITE') this.bookmarks = session.lastBookmarks();
        end();
      });
    return { done, stop };
  }

  // All rows at once, for the page's own small queries.
  async answer(
    database: string,
    text: string,
    parameters: Parameters = {},
    address = this.home,
    mode: Mode = 'READ',
    config?: TransactionConfig,
  ) {
    const rows: Parameters[] = [];
    let names: string[] = [];
    const row = (values: unknown[]) => rows.push(Object.fromEntries(names.map((name, i) => [name, values[i]])));
    const receiver: Receiver = { keys: (keys) => (names = keys), row };
    const marked = mode === 'READ' ? { ...config, metadata: internal } : config;
    const summary = await this.stream(database, address, mode, text, parameters, receiver, marked).done;
    return { rows, summary };
  }

  async ask(database: string, text: string, parameters: Parameters = {}, address = this.home): Promise<Parameters[]> {
    return (await this.answer(database, text, parameters, address)).rows;
  }

  // For a question that the page repeats. It has a time limit, so that a view never stands still without saying so.
  async poll(database: string, text: string, parameters: Parameters = {}, limit = pollTime): Promise<Parameters[]> {
    return (await this.answer(database, text, parameters, this.home, 'READ', { limit })).rows;
  }

  private onLeader<T>(work: (address: string) => Promise<T>): Promise<T> {
    return work(this.home).catch((error) => {
      const leader = leaderIn(error);
      if (!leader) throw error;
      return work(leader);
    });
  }

  // The history shows the metadata with the commit.
  async write(
    database: string,
    text: string,
    parameters: Parameters = {},
    metadata?: Parameters,
  ): Promise<Parameters[]> {
    return (await this.onLeader((address) => this.answer(database, text, parameters, address, 'WRITE', { metadata })))
      .rows;
  }

  // All of them take effect, or none.
  writeTogether(database: string, statements: Statement[]): Promise<void> {
    return this.onLeader(async (address) => {
      const link = this.link(address);
      const session = this.session(link, 'WRITE', database);
      try {
        const transaction = await link.wait(session.beginTransaction());
        for (const { text, parameters } of statements) await link.wait(transaction.run(text, parameters));
        await link.wait(transaction.commit()).catch(failWrite);
        this.bookmarks = session.lastBookmarks();
      } finally {
        session.close().catch(() => {});
      }
    });
  }

  // The plan and the kind of a statement; nothing is run. Positions, in errors too, are those of `text`.
  async explain(database: string, text: string, parameters: Parameters = {}): Promise<ResultSummary> {
    const explained = explainPrefix + withoutMode(text);
    try {
      return await this.stream(database, this.home, 'READ', explained, parameters, { row: () => {} }).done;
    } catch (error) {
      throw new MovedError(error, explainPrefix.length);
    }
  }

  // Requests that are under way must not log in again as this user.
  close() {
    this.isClosed = true;
    this.disconnect();
  }

  private disconnect() {
    for (const link of this.links.values()) link.giveUp();
    this.links.clear();
  }
}
