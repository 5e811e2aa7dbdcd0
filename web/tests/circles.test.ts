// No files of the page import each other in a circle, not even for their types.
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../src', import.meta.url));

it('has no circle of imports', () => {
  const imports = new Map<string, string[]>();
  for (const file of fs.globSync('**/*.{ts,tsx}', { cwd: root })) {
    const found = fs.readFileSync(path.join(root, file), 'utf8').matchAll(/(?:from |import\(?\s?)'(\.[^']*)'/g);
    imports.set(
      file.replace(/\.tsx?$/, ''),
      [...found].map(([, name]) => path.join(path.dirname(file), name)),
    );
  }
  const circles: string[] = [];
  const done = new Set<string>();
  const visit = (file: string, way: string[]) => {
    if (way.includes(file)) circles.push([...way.slice(way.indexOf(file)), file].join(' → '));
    else if (!done.has(file)) for (const next of imports.get(file) ?? []) visit(next, [...way, file]);
    done.add(file);
  };
  for (const file of imports.keys()) visit(file, []);
  expect(imports.get('main')).toContain('app/frame');
  expect(circles).toEqual([]);
});
