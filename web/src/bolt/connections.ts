// The connections of one signed-in user: a driver for each member that the page has to talk to. Passwords live here
// only.
import { signal } from '@preact/signals';
import neo4j, { type Driver, type Record as Row, type ResultSummary, type Session } from 'neo4j-driver-lite';
import { leaderIn, MovedError } from './errors';

export interface Login {
  address: string;
  user: string;
  password: string;
}
export type Mode = 'READ' | 'WRITE';
export type Parameters = Record<string, unknown>;

export interface Receiver {
  keys?: (keys: string[]) => void;
  row: (values: unknown[]) => void;
}

export interface Stream {
  done: Promise<ResultSummary>;
  stop: () => Promise<void>; // ends the statement on the server too
}

export class Connections {
  private drivers = new Map<string, Driver>();
  private bookmarks: string[] = []; // of the last write: later reads, on any member, see at least that
  private login: Login;
  readonly database = signal('default'); // of the user's statements

  constructor(login: Login) {
    this.login = login;
  }

  get home(): string {
    return this.login.address;
  }
  get user(): string {
    return this.login.user;
  }
  moveTo(address: string) {
    this.login = { ...this.login, address };
  }
  async changePassword(current: string, next: string) {
    await this.write('CALL dbms.security.changePassword($current, $next)', { current, next });
    this.login = { ...this.login, password: next };
    await this.close();
    // A follower may not have applied it yet; it delays each refusal.
    const ping = () => this.ask('CALL db.ping()');
    await ping().catch(ping).catch(ping);
  }

  private driver(address: string): Driver {
    let driver = this.drivers.get(address);
    if (!driver) {
      driver = neo4j.driver(`bolt://${address}`, neo4j.auth.basic(this.login.user, this.login.password), {
        userAgent: 'graft-browser/0.1',
        useBigInt: true,
        fetchSize: 10_000, // rows per request: a million rows take a hundred requests
        connectionTimeout: 2500,
        connectionAcquisitionTimeout: 10_000,
        maxConnectionPoolSize: 8,
        telemetryDisabled: true,
      });
      this.drivers.set(address, driver);
    }
    return driver;
  }

  private session(address: string, mode: Mode, database: string): Session {
    return this.driver(address).session({ database, defaultAccessMode: mode, bookmarks: this.bookmarks });
  }

  // Changes the database, if the server has one of that name.
  async use(database: string) {
    const session = this.session(this.home, 'READ', database);
    try {
      await (await session.beginTransaction()).rollback();
    } finally {
      await session.close();
    }
    this.database.value = database;
  }

  // Runs a statement and streams its rows.
  stream(
    address: string,
    mode: Mode,
    text: string,
    parameters: Parameters,
    to: Receiver,
    database = this.database.peek(),
  ): Stream {
    const session = this.session(address, mode, database);
    let close: Promise<void> | undefined;
    const stop = () => (close ??= session.close());
    const done = new Promise<ResultSummary>((resolve, reject) => {
      session.run(text, parameters).subscribe({
        onKeys: (keys) => to.keys?.(keys),
        onNext: (row: Row) => to.row([...row.values()]),
        onCompleted: resolve,
        onError: reject,
      });
    }).finally(() => {
      if (mode === 'WRITE') this.bookmarks = session.lastBookmarks();
      void stop();
    });
    return { done, stop };
  }

  // All rows at once, for the page's own small queries.
  async ask(
    text: string,
    parameters: Parameters = {},
    address = this.home,
    mode: Mode = 'READ',
  ): Promise<Parameters[]> {
    const rows: Parameters[] = [];
    let names: string[] = [];
    const row = (values: unknown[]) => rows.push(Object.fromEntries(names.map((name, i) => [name, values[i]])));
    const chosen = this.database.peek();
    const database = chosen.toLowerCase() === 'system' ? 'default' : chosen; // system holds no graph
    await this.stream(address, mode, text, parameters, { keys: (keys) => (names = keys), row }, database).done;
    return rows;
  }

  async write(text: string, parameters: Parameters = {}): Promise<Parameters[]> {
    return this.ask(text, parameters, this.home, 'WRITE').catch((error) => {
      const leader = leaderIn(error);
      if (!leader) throw error;
      return this.ask(text, parameters, leader, 'WRITE');
    });
  }

  // The plan and the kind of a statement; nothing is run. Positions, in errors too, are those of `text`.
  async explain(text: string, parameters: Parameters = {}): Promise<ResultSummary> {
    const written = /^\s*(EXPLAIN|PROFILE)\s+/i.exec(text)?.[0] ?? '';
    const by = 'EXPLAIN '.length - written.length;
    try {
      return await this.stream(this.home, 'READ', `EXPLAIN ${text.slice(written.length)}`, parameters, {
        row: () => {},
      }).done;
    } catch (error) {
      throw new MovedError(error, by);
    }
  }

  async close(): Promise<void> {
    const drivers = [...this.drivers.values()];
    this.drivers.clear();
    await Promise.allSettled(drivers.map((driver) => driver.close()));
  }
}
