// The page's connections to one member. No request waits for ever: a member that falls silent is given up, which fails
// all requests that wait for it.
import type { Driver } from 'neo4j-driver-lite';
import { isLostConnection, NoAnswer } from './errors';

const pause = 2000; // ms that requests may wait before the member has to show that it lives
const patience = 5000; // ms for that sign of life
const mostMisses = 2; // in a row. One miss may be the fault of a busy page.

export const within = <T>(ms: number, work: Promise<T>): Promise<T> => {
  const late = Promise.withResolvers<never>();
  const timer = setTimeout(() => late.reject(new NoAnswer()), ms);
  return Promise.race([work, late.promise]).finally(() => clearTimeout(timer));
};

export class Link {
  isGivenUp = false;
  private readonly waiting = new Set<(reason: Error) => void>();
  private isWatching = false;

  constructor(readonly driver: Driver) {}

  // Settles as `request` does, unless the member is given up before.
  wait<T>(request: PromiseLike<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    request.then(resolve, reject);
    if (this.isGivenUp) reject(new NoAnswer());
    this.waiting.add(reject);
    if (!this.isWatching) void this.watch();
    return promise.finally(() => this.waiting.delete(reject));
  }

  giveUp(): void {
    this.isGivenUp = true;
    for (const fail of this.waiting) fail(new NoAnswer());
    this.driver.close().catch(() => {}); // not awaited, because a silent member never confirms it
  }

  private async watch(): Promise<void> {
    this.isWatching = true;
    for (let misses = 0; this.waiting.size && !this.isGivenUp;) {
      await new Promise((resolve) => setTimeout(resolve, pause));
      misses = !this.waiting.size || (await this.answers()) ? 0 : misses + 1;
      if (misses === mostMisses) this.giveUp();
    }
    this.isWatching = false;
  }

  // A refusal is an answer too.
  private answers(): Promise<boolean> {
    return within(patience, this.driver.getServerInfo()).then(
      () => true,
      (error) => !isLostConnection(error),
    );
  }
}
