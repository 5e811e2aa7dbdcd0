// Bolt over WebSocket in its smallest form, for members that exist only in tests.
import { WebSocketServer, type WebSocket } from 'ws';

export class Structure {
  constructor(
    readonly tag: number,
    readonly fields: unknown[],
  ) {}
}
export type Fields = Record<string, unknown>;
export interface Answer {
  fields?: string[];
  rows?: Iterable<unknown[]>;
  summary?: Fields;
  failure?: { code: string; message: string; diagnostic_record?: { _detail: string } };
  never?: boolean;
}
export type Answers = (statement: string, parameters: Fields) => Answer;

const u8 = (...bytes: number[]) => Buffer.from(bytes);
const head = (size: number, tiny: number, small: number) => {
  if (size < 16) return u8(tiny + size);
  return size < 256 ? u8(small, size) : u8(small + 1, size >> 8, size & 255);
};

const number = (value: number | bigint): Buffer => {
  const buffer = Buffer.alloc(9);
  if (typeof value === 'number' && !Number.isInteger(value)) {
    buffer[0] = 0xc1;
    buffer.writeDoubleBE(value, 1);
  } else {
    buffer[0] = 0xcb;
    buffer.writeBigInt64BE(BigInt(value), 1);
  }
  return buffer;
};

export const pack = (value: unknown): Buffer => {
  if (value === null || value === undefined) return u8(0xc0);
  if (typeof value === 'boolean') return u8(value ? 0xc3 : 0xc2);
  if (typeof value === 'number' || typeof value === 'bigint') return number(value);
  if (typeof value === 'string') {
    const bytes = Buffer.from(value);
    return Buffer.concat([head(bytes.length, 0x80, 0xd0), bytes]);
  }
  if (Array.isArray(value)) return Buffer.concat([head(value.length, 0x90, 0xd4), ...value.map(pack)]);
  if (value instanceof Structure)
    return Buffer.concat([u8(0xb0 + value.fields.length, value.tag), ...value.fields.map(pack)]);
  const entries = Object.entries(value as Fields);
  return Buffer.concat([
    head(entries.length, 0xa0, 0xd8),
    ...entries.flatMap(([key, inner]) => [pack(key), pack(inner)]),
  ]);
};

class Reader {
  at = 0;
  constructor(private bytes: Buffer) {}
  private size(bits: number) {
    const size = this.bytes.readUIntBE(this.at, bits);
    this.at += bits;
    return size;
  }
  private text(size: number) {
    return this.bytes.toString('utf8', this.at, (this.at += size));
  }
  private list(size: number) {
    return Array.from({ length: size }, () => this.value());
  }
  private map(size: number) {
    return Object.fromEntries(Array.from({ length: size }, () => [this.value() as string, this.value()]));
  }
  value(): unknown {
    const mark = this.bytes[this.at++];
    if (mark < 0x80) return mark;
    if (mark >= 0xf0) return mark - 256;
    if (mark < 0x90) return this.text(mark & 15);
    if (mark < 0xa0) return this.list(mark & 15);
    if (mark < 0xb0) return this.map(mark & 15);
    if (mark < 0xc0) return new Structure(this.bytes[this.at++], this.list(mark & 15));
    if (mark === 0xc0) return null;
    if (mark === 0xc1) return this.bytes.readDoubleBE((this.at += 8) - 8);
    if (mark === 0xc2 || mark === 0xc3) return mark === 0xc3;
    if (mark >= 0xc8 && mark <= 0xcb) {
      const width = 1 << (mark - 0xc8);
      this.at += width;
      return width === 8
        ? Number(this.bytes.readBigInt64BE(this.at - 8))
        : this.bytes.readIntBE(this.at - width, width);
    }
    const width = 1 << (mark & 3); // 0xd0, 0xd4 and 0xd8 have one byte for the size
    if (mark <= 0xd2) return this.text(this.size(width));
    if (mark <= 0xd6) return this.list(this.size(width));
    return this.map(this.size(width));
  }
}

const frame = (tag: number, ...fields: unknown[]): Buffer => {
  const message = pack(new Structure(tag, fields));
  const parts: Buffer[] = [];
  for (let at = 0; at < message.length; at += 65535) {
    const chunk = message.subarray(at, at + 65535);
    parts.push(u8(chunk.length >> 8, chunk.length & 255), chunk);
  }
  return Buffer.concat([...parts, u8(0, 0)]);
};
const success = (fields: Fields = {}) => frame(0x70, fields);

class Connection {
  private bytes = Buffer.alloc(0);
  private greeted = false;
  private failed = false;
  private rows: Iterator<unknown[]> = [][Symbol.iterator]();
  private answer: Answer = {};
  constructor(
    private socket: WebSocket,
    private answers: Answers,
  ) {}

  take(data: Buffer) {
    this.bytes = Buffer.concat([this.bytes, data]);
    if (!this.greeted) {
      if (this.bytes.length < 20) return;
      this.greeted = true;
      this.bytes = this.bytes.subarray(20);
      this.socket.send(u8(0, 0, 4, 5)); // Bolt 5.4
    }
    for (let message = this.next(); message; message = this.next()) this.handle(message);
  }

  private next(): Structure | null {
    const parts: Buffer[] = [];
    let at = 0;
    for (;;) {
      if (this.bytes.length < at + 2) return null;
      const size = this.bytes.readUInt16BE(at);
      at += 2;
      if (size === 0 && parts.length) break;
      if (this.bytes.length < at + size) return null;
      if (size) parts.push(this.bytes.subarray(at, (at += size)));
    }
    this.bytes = this.bytes.subarray(at);
    return new Reader(Buffer.concat(parts)).value() as Structure;
  }

  private handle({ tag, fields }: Structure) {
    if (tag === 0x0f) this.failed = false;
    else if (tag === 0x02) return this.socket.close();
    else if (this.failed) return this.socket.send(frame(0x7e));
    if (tag === 0x01) this.socket.send(success({ server: 'Neo4j/5.26.0', connection_id: 'bolt-1' }));
    else if (tag === 0x6a && (fields[0] as Fields).credentials === 'wrong')
      this.fail({ code: 'Neo.ClientError.Security.Unauthorized', message: 'The client is unauthorized.' });
    else if (tag === 0x10) this.run(fields[0] as string, fields[1] as Fields);
    else if (tag === 0x3f) this.pull(Number((fields[0] as Fields).n));
    else this.socket.send(success());
  }

  private fail(failure: { code: string; message: string }) {
    this.failed = true;
    this.socket.send(frame(0x7f, failure));
  }

  private run(statement: string, parameters: Fields) {
    this.answer = this.answers(statement, parameters);
    if (this.answer.never) return;
    if (this.answer.failure) return this.fail(this.answer.failure);
    this.rows = (this.answer.rows ?? [])[Symbol.iterator]();
    this.socket.send(success({ fields: this.answer.fields ?? [], t_first: 1 }));
  }

  private pull(most: number) {
    if (this.answer.never) return;
    const out: Buffer[] = [];
    for (let n = 0; most < 0 || n < most; n++) {
      const { done, value } = this.rows.next();
      if (done) {
        out.push(success({ t_last: 1, type: 'r', db: 'default', bookmark: 'b:1', ...this.answer.summary }));
        return this.socket.send(Buffer.concat(out));
      }
      out.push(frame(0x71, value));
    }
    out.push(success({ has_more: true }));
    return this.socket.send(Buffer.concat(out));
  }
}

export const serveBolt = (port: number, answers: Answers): Promise<WebSocketServer> =>
  new Promise((resolve, reject) => {
    const server: WebSocketServer = new WebSocketServer({ host: '127.0.0.1', port }, () => resolve(server));
    server.on('error', reject);
    server.on('connection', (socket: WebSocket) => {
      const connection = new Connection(socket, answers);
      socket.on('message', (data: Buffer) => connection.take(data));
    });
  });
