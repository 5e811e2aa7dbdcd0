// Searches the manual's sections. conf.py writes them as a script, because a browser cannot fetch file:// addresses.
const { MiniSearch, manualSections } = globalThis;
const mostResults = 30;
const excerptLength = 220;

// The words of a question that say nothing about its subject. WHERE and IS do, because they are words of Cypher.
const fillers = new Set(
  'a an are can do does how i it me my of should the there to what which why'.split(' '),
);
const shortestPrefix = 3; // letters. A shorter word begins too many others.

const search = (question) => {
  const words = question.split(/\s+/).filter((word) => word && !fillers.has(word.toLowerCase()));
  const query = words.join(' ') || question;
  const index = new MiniSearch({ fields: ['title', 'page', 'text'], tokenize: (text) => text.split(/[^\p{L}\p{N}]+/u) });
  index.addAll(manualSections.map((section, id) => ({ ...section, id })));
  const options = {
    prefix: (term) => term.length >= shortestPrefix,
    boost: { title: 3 },
    // Pages for contributors, generated lists and rare cases come after the pages that explain a subject to users.
    boostDocument: (id) => (/^(project|internals|reference\/(procedures|details))\//.test(manualSections[id].url) ? 0.3 : 1),
  };
  const withAllWords = index.search(query, { ...options, combineWith: 'AND' });
  return withAllWords.length ? withAllWords : index.search(query, { ...options, fuzzy: 0.2 });
};

const element = (tag, ...children) => {
  const made = document.createElement(tag);
  made.append(...children);
  return made;
};

// The terms consist of letters and digits, so they need no escaping.
const excerpt = (text, terms) => {
  const found = new RegExp(`(?<![\\p{L}\\p{N}])(${terms.join('|')})(?![\\p{L}\\p{N}])`, 'iu');
  const start = text.lastIndexOf(' ', text.search(found) - excerptLength / 4) + 1;
  const end = text.indexOf(' ', start + excerptLength);
  const shown = (start ? '… ' : '') + (end < 0 ? text.slice(start) : `${text.slice(start, end)} …`);
  return shown.split(found).map((part, i) => (i % 2 ? element('mark', part) : part));
};

const query = new URLSearchParams(location.search).get('q') ?? '';
const results = search(query).slice(0, mostResults);
document.querySelector('input[name=q]').value = query;
document.getElementById('search-status').textContent = results.length
  ? `The best matches for “${query}”:`
  : `Nothing matches “${query}”.`;
for (const { id, terms } of results) {
  const { url, page, title, text } = manualSections[id];
  const link = Object.assign(element('a', page === title ? page : `${page} › ${title}`), { href: url });
  document.getElementById('search-results').append(element('dt', link), element('dd', ...excerpt(text, terms)));
}
