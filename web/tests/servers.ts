// Real members: processes of lgraph_server on loopback addresses of their own, each with its page.
import { type ChildProcess, spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Site } from './pages';

const build = process.env.GRAFT_BUILD ?? fileURLToPath(new URL('../../build', import.meta.url));
export const program = path.join(build, 'bin', 'lgraph_server');
const ports = { bolt: 7687, raft: 7688, http: 7070 };

export const until = async <T>(what: string, ask: () => Promise<T>, seconds = 60): Promise<NonNullable<T>> => {
  const end = Date.now() + seconds * 1000;
  let last: unknown;
  while (Date.now() < end) {
    try {
      last = await ask();
      if (last) return last as NonNullable<T>;
    } catch (error) {
      last = error;
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error(`Not within ${seconds} s: ${what} (last: ${last})`);
};

export class Servers {
  private processes: ChildProcess[] = [];
  private readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), 'graft-web-'));
  private readonly network = `127.0.${1 + (process.pid % 250)}`;
  constructor(
    private count: number,
    private settings: object = {},
  ) {}

  host(id: number) {
    return `${this.network}.${id}`;
  }
  private ids(count: number) {
    return Array.from({ length: count }, (_, i) => i + 1);
  }

  // own: further settings of single members, by id.
  async start(own: Record<number, object> = {}): Promise<this> {
    this.ids(this.count).forEach((id) => this.launch(id, own[id]));
    for (const id of this.ids(this.count))
      await until(`node ${id} is ready`, async () => (await fetch(`${this.site(id).url}health/ready`)).ok);
    return this;
  }

  site(id: number): Site {
    return { url: `http://${this.host(id)}:${ports.http}/`, close: () => {} };
  }

  async leader(): Promise<number> {
    const leads = async (id: number) => ((await fetch(`${this.site(id).url}health/leader`)).ok ? id : Promise.reject());
    return until('a leader', () => Promise.any(this.ids(this.count).map(leads)));
  }

  // A statement of the administrator, over the Query API. Gives the answer's text.
  async query(id: number, statement: string, database = 'default', login = 'admin:73@TuGraph'): Promise<string> {
    const answer = await fetch(`${this.site(id).url}db/${database}/query/v2`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Authorization: `Basic ${btoa(login)}` },
      body: JSON.stringify({ statement }),
    });
    return answer.text();
  }

  launch(id: number, own: object = {}) {
    const folder = path.join(this.folder, String(id));
    fs.mkdirSync(folder, { recursive: true });
    const peers = this.ids(Math.max(this.count, id)).map((peer) => ({
      bolt_raft_node_id: peer,
      ip: this.host(peer),
      bolt_raft_port: ports.raft,
      bolt_port: ports.bolt,
    }));
    const file = path.join(folder, 'lgraph.json');
    const config = {
      directory: path.join(folder, 'data'),
      log_dir: path.join(folder, 'log'),
      host: this.host(id),
      port: ports.http,
      bolt_port: ports.bolt,
      bolt_raft_port: ports.raft,
      bolt_raft_node_id: id,
      bolt_raft_init_peers: this.count > 1 ? peers : [],
      bolt_raft_election_tick: 100, // so that a pause of a busy machine causes no election
      ...this.settings,
      ...own,
    };
    fs.writeFileSync(file, JSON.stringify(config));
    this.processes[id] = spawn(program, ['-c', file, '-d', 'run'], { stdio: 'ignore' });
  }

  async restart(id: number) {
    await new Promise((resolve) => this.processes[id].once('exit', resolve).kill('SIGTERM'));
    this.launch(id);
  }

  kill(id: number) {
    this.processes[id]?.kill('SIGKILL');
  }

  // The member keeps its connections open, and answers nothing.
  freeze(id: number) {
    this.processes[id].kill('SIGSTOP');
  }

  stop() {
    this.processes.forEach((process) => process.kill('SIGKILL'));
    fs.rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
