const numbers = new Intl.NumberFormat('en-US');

export const number = (value: number | bigint) => numbers.format(value);
export const plural = (count: number, word: string) => `${number(count)} ${word}${count === 1 ? '' : 's'}`;

// 4 ms, 1.8 s, 74 s, 2 min 5 s
export const duration = (ms: number): string => {
  if (ms < 1000) return `${Math.max(1, Math.round(ms))} ms`;
  if (ms < 10_000) return `${(ms / 1000).toFixed(1)} s`;
  const seconds = Math.floor(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min${seconds % 60 ? ` ${seconds % 60} s` : ''}`;
  return `${Math.floor(seconds / 3600)} h${seconds % 3600 >= 60 ? ` ${Math.floor((seconds % 3600) / 60)} min` : ''}`;
};

export const size = (bytes: number) =>
  bytes < 2 ** 20 ? `${number(Math.ceil(bytes / 1024))} KiB` : `${number(Math.ceil(bytes / 2 ** 20))} MiB`;

export const clock = (at: number, seconds = false) =>
  new Date(at).toLocaleTimeString('en-GB', {
    hour: '2-digit',
    minute: '2-digit',
    ...(seconds && { second: '2-digit' }),
  });

export const list = (words: (string | number)[], last = 'and') =>
  words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} ${last} ${words.at(-1)}`;

// The server's phrases begin in lower case and have no full stop.
export const capital = (phrase: string) => phrase.charAt(0).toUpperCase() + phrase.slice(1);
export const sentence = (phrase = '') => phrase && `${capital(phrase)}.`;

// The server's reports on the cluster call a member a node. On the page, a node is always a part of the graph.
export const aboutMembers = (report: unknown) =>
  String(report ?? '').replace(/(?<=^|[\s(])([Nn])ode(?=s? \d)|(?<=\b[Tt]his )node\b/g, (_, initial) =>
    initial === 'N' ? 'Member' : 'member',
  );

export const day = (at: number) => new Date(at).toLocaleDateString('en-GB', { day: 'numeric', month: 'short' });
