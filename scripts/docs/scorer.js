// Ranks search results: a matching heading comes first, and the pages for contributors come after the users' pages.
globalThis.Scorer = {
  // These weights are Sphinx's defaults.
  title: 15,
  partialTitle: 7,
  term: 5,
  partialTerm: 2,
  score([page, , anchor, , score]) {
    const isForUsers = page.startsWith('docs/') && !page.startsWith('docs/internals/');
    return (score + (anchor ? 10 : 0)) * (isForUsers ? 1 : 0.3);
  },
};
