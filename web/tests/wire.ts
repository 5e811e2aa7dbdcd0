// A tap on the page's WebSockets and timers. It lists the statements that the page sends, tells when all of them have
// their answers, and can make the member fall silent.
import type { Page } from 'playwright-core';

export interface Wire {
  writes: string[]; // the statements that were sent with write access
  onWrite?: () => void;
  silence: 'none' | 'at the next write' | 'now';
  isFrozen: boolean; // while it is set, no timer of 100 ms or more runs out
  rest: () => Promise<void>; // resolves once the page has all its answers, and has drawn them
  hurry: () => void; // lets the time of all timers run out
  revive: () => void; // ends the silence, and the connections that it has spoilt
}
declare global {
  const wire: Wire;
}

const install = () => {
  const [begin, run, commit, rollback, reset, goodbye, record] = [0x11, 0x10, 0x12, 0x13, 0x0f, 0x02, 0x71];
  const { setTimeout: later, clearTimeout: cancel } = window;
  const requestFrame = (work: (time: number) => void) => later(() => work(performance.now())); // spares the wait for one
  const timers = new Map<number, () => void>();
  const sockets = new Set<Tapped>();
  let traffic = 0;

  // Takes the complete messages of Bolt from the front of the bytes.
  const takeMessages = (bytes: number[]): number[][] => {
    const messages = [];
    for (let at = 0, message: number[] = []; at + 2 <= bytes.length;) {
      const size = bytes[at] * 256 + bytes[at + 1];
      message = message.concat(bytes.slice(at + 2, (at += 2 + size)));
      if (size) continue;
      if (message.length) messages.push(message);
      bytes.splice(0, at);
      [at, message] = [0, []];
    }
    return messages;
  };

  class Tapped extends WebSocket {
    unanswered = 0;
    isSpoilt = false;
    private hasGreeted = false; // the handshake consists of no messages
    private transaction?: 'read' | 'write';
    private readonly received: number[] = [];

    constructor(address: string | URL, protocols?: string | string[]) {
      super(address, protocols);
      sockets.add(this);
      this.addEventListener('close', () => sockets.delete(this));
      this.addEventListener('message', ({ data }) => {
        traffic++;
        if (!this.hasGreeted) return void (this.unanswered = 0);
        for (const byte of new Uint8Array(data)) this.received.push(byte);
        this.unanswered -= takeMessages(this.received).filter(([, tag]) => tag !== record).length;
      });
    }

    send(data: ArrayBuffer) {
      traffic++;
      const bytes = [...new Uint8Array(data)];
      this.hasGreeted ||= bytes[2] === 0xb1 && bytes[3] === 0x01;
      if (!this.hasGreeted) this.unanswered = Number(bytes[0] === 0x60);
      else for (const message of takeMessages(bytes)) this.note(message[1], String.fromCharCode(...message));
      this.isSpoilt ||= tap.silence === 'now';
      if (!this.isSpoilt) super.send(data);
    }

    private note(tag: number, text: string) {
      const access = text.includes('\x84mode\x81r') ? 'read' : 'write';
      const writes = (this.transaction ?? access) === 'write';
      if (tag !== goodbye) this.unanswered++;
      if (tag === run && writes) {
        tap.writes.push(text.replace(/[^ -~]+/g, ' '));
        tap.onWrite?.();
      }
      const commits = tag === commit || (tag === run && !this.transaction);
      if (commits && writes && tap.silence === 'at the next write') tap.silence = 'now';
      if (tag === begin) this.transaction = access;
      else if (tag === commit || tag === rollback || tag === reset) this.transaction = undefined;
    }
  }

  const isBusy = (socket: Tapped) =>
    socket.readyState === WebSocket.CONNECTING ||
    (socket.readyState === WebSocket.OPEN && !socket.isSpoilt && socket.unanswered > 0);
  const tap: Wire = {
    writes: [],
    silence: 'none',
    isFrozen: false,
    rest: async () => {
      for (let before = -1; before !== traffic || [...sockets].some(isBusy);) {
        before = traffic;
        // Preact runs effects in a timer after the next frame.
        await new Promise((resolve) => requestFrame(() => later(resolve, 2)));
      }
    },
    hurry: () => [...timers.values()].forEach((fire) => fire()),
    revive: () => {
      tap.silence = 'none';
      for (const socket of sockets) if (socket.isSpoilt) socket.dispatchEvent(new Event('error'));
    },
  };
  const clearTimeout = (id: number) => {
    timers.delete(id);
    cancel(id);
  };
  const setTimeout = (work: () => void, ms = 0) => {
    const fire = () => {
      if (!timers.has(id)) return;
      clearTimeout(id);
      work();
    };
    const due = (): unknown => (tap.isFrozen && ms >= 100 ? later(due, 100) : fire());
    const id = later(due, ms) as unknown as number;
    timers.set(id, fire);
    return id;
  };
  Object.assign(window, { requestAnimationFrame: requestFrame, cancelAnimationFrame: cancel });
  Object.assign(window, { wire: tap, WebSocket: Tapped, setTimeout, clearTimeout, open: () => null });
};

// Takes effect with the next load of the page.
export const tapWire = async (page: Page): Promise<void> => void (await page.addInitScript(install));
