// Some programming languages, who designed them, and which influenced which. Loading it twice changes nothing.

UNWIND [
  ['Fortran',   1957, ['John Backus'],                                  []],
  ['Lisp',      1958, ['John McCarthy'],                                []],
  ['ALGOL 60',  1960, ['John Backus', 'John McCarthy', 'Peter Naur'],   ['Fortran']],
  ['Simula',    1967, ['Ole-Johan Dahl', 'Kristen Nygaard'],            ['ALGOL 60']],
  ['BCPL',      1967, ['Martin Richards'],                              ['ALGOL 60']],
  ['B',         1969, ['Ken Thompson'],                                 ['BCPL']],
  ['Pascal',    1970, ['Niklaus Wirth'],                                ['ALGOL 60']],
  ['C',         1972, ['Dennis Ritchie'],                               ['B']],
  ['Smalltalk', 1972, ['Alan Kay', 'Dan Ingalls', 'Adele Goldberg'],    ['Lisp', 'Simula']],
  ['ML',        1973, ['Robin Milner'],                                 ['Lisp']],
  ['Modula-2',  1978, ['Niklaus Wirth'],                                ['Pascal']],
  ['C++',       1985, ['Bjarne Stroustrup'],                            ['C', 'Simula']],
  ['Python',    1991, ['Guido van Rossum'],                             ['C', 'Lisp']],
  ['Java',      1995, ['James Gosling'],                                ['C++', 'Smalltalk']],
  ['OCaml',     1996, ['Xavier Leroy'],                                 ['ML']],
  ['Go',        2009, ['Robert Griesemer', 'Rob Pike', 'Ken Thompson'], ['C', 'Modula-2']],
  ['Rust',      2015, ['Graydon Hoare'],                                ['C++', 'OCaml']]
] AS row
MERGE (language:Language {name: row[0]})
SET language.year = row[1]
FOREACH (name IN row[2] | MERGE (designer:Designer {name: name}) MERGE (designer)-[:DESIGNED]->(language))
FOREACH (name IN row[3] | MERGE (earlier:Language {name: name}) MERGE (earlier)-[:INFLUENCED]->(language));
