// Serves the built page as a member does: the discovery document at /, every file with the Content-Security-Policy.
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const types = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
};
const folder = process.env.GRAFT_WEB ?? fileURLToPath(new URL('../dist/', import.meta.url));

export const policy =
  "default-src 'self'; connect-src 'self' ws: wss:; " +
  "object-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

export const discovery = (bolt) => ({
  bolt_direct: `bolt://${bolt}`,
  bolt_routing: `neo4j://${bolt}`,
  neo4j_version: '5.26.0',
  neo4j_edition: 'community',
});

// members: the Bolt addresses of the members, the page's own first.
export const servePages = (port, members, host = '127.0.0.1') =>
  new Promise((resolve, reject) => {
    const server = http.createServer((request, response) => {
      const asked = new URL(request.url, 'http://x').pathname;
      if (asked === '/' && request.headers.accept?.startsWith('application/json')) {
        response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(discovery(members[0])));
        return;
      }
      const file = path.join(folder, asked === '/' ? 'index.html' : path.normalize(asked));
      if (!file.startsWith(folder) || !fs.existsSync(file) || fs.statSync(file).isDirectory()) {
        response.writeHead(404).end();
        return;
      }
      response.writeHead(200, {
        'Content-Type': types[path.extname(file)] ?? 'application/octet-stream',
        'Content-Security-Policy': policy,
        'X-Content-Type-Options': 'nosniff',
        'Cache-Control': asked === '/' ? 'no-cache' : 'public, max-age=31536000, immutable',
      });
      fs.createReadStream(file).pipe(response);
    });
    server.on('error', reject);
    server.listen(port, host, () => resolve(server));
  });
