"""Files as people and their programs save them give the graph of a clean file, or a message that names the cause."""

import bz2
import datetime
import decimal
import gzip
import io
import json
import lzma
import os
import subprocess
import zipfile

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from neo4j.exceptions import Neo4jError
from transfer import AUTH, BUILD, Server, load, load_online, rows, run, serving

N, R = "--nodes P=p.csv", "--nodes P=p.csv --relationships R=r.csv"
LABELLED = "--nodes P=p.csv --relationships R:P:P=r.csv"
TWO = "--nodes P=p.csv,q.csv"
PEOPLE = "id,name,age\n1,Ada,36\n2,Bob,41\n3,Cy,29\n"
HEAD, TAIL = "id,name,age\n1,Ada,36\n", "2,Bob,41\n3,Cy,29\n"
OBJECTS = [{"id": 1, "name": "Ada", "age": 36}, {"id": 2, "name": "Bob", "age": 41}, {"id": 3, "name": "Cy", "age": 29}]


def parquet(compression="snappy", **columns):
    out = pa.BufferOutputStream()
    pq.write_table(pa.table(columns), out, compression=compression)
    return out.getvalue().to_pybytes()


def zipped(files, method=zipfile.ZIP_DEFLATED):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", method) as archive:
        for name, text in files.items():
            archive.writestr(name, text)
    return out.getvalue()


def files_of(p=PEOPLE, **others):
    return {f"{name}.csv": text for name, text in dict(p=p, **others).items()}


def ends(text, clean, said="", arguments=R):
    return arguments, files_of(r=text), R, files_of(r=clean), said


def nodes(text, clean=PEOPLE, said="", arguments=N, **others):
    return arguments, files_of(text, **others), N, files_of(clean), said


def rated(text, labels="User:Film"):
    """User 2 has rated film 1."""
    files = {"u.csv": "userId,name\n1,u1\n2,u2\n", "f.csv": "id,name\n1,f1\n2,f2\n"}
    arguments = f"--nodes User=u.csv --nodes Film=f.csv --relationships R:{labels}=r.csv"
    return arguments, {**files, "r.csv": text}, arguments, {**files, "r.csv": "from,to\n2,1\n"}, ""


def with_id(header):
    """The second column is the id, and the first one finds no end."""
    files = files_of(header + "\n3,1\n4,2\n", r="from,to\n1,2\n")
    return R, files, R, files, header.split(",")[1] + ":ID(P)"


SAME = {  # each case has arguments and files, the same for a clean import, and the expected output
    "own id first": ends(
        "id,start,end\n1,2,3\n2,3,1\n", "from,to,id\n2,3,1\n3,1,2\n", "start:START_ID(P.id), end:END_ID(P.id)"
    ),
    "gremlin": ends("~id,~from,~to\n1,2,3\n", "from,to,~id\n2,3,1\n"),
    "weight first": ends("weight,Source Id,Target Id\n1,2,3\n", "from,to,weight\n2,3,1\n"),
    "end first": ends("toP,fromP\n3,2\n", "from,to\n2,3\n"),
    "glued names": ends("n,tonodeid,fromnodeid\n1,3,2\n", "from,to,n\n2,3,1\n"),
    "arango": ends('{"_key": 3, "_from": 1, "_to": 2}\n', "from,to,_key\n1,2,3\n"),
    "first two": ends("follower,followed,since\n1,2,3\n", "from,to,since\n1,2,3\n", "follower:START_ID"),
    "a span of time": ends("a,b,start,end\n1,2,1990,1995\n", ":START_ID,:END_ID,start:int,end:int\n1,2,1990,1995\n"),
    "years": ends("a_id,b_id,from,to\n1,2,1990,1995\n", ":START_ID,:END_ID,from:int,to:int\n1,2,1990,1995\n"),
    "only later ids": ends("x,y,start,end\nu,v,2,3\n", "from,to,x,y\n2,3,u,v\n", arguments=R + " --ends start,end"),
    "id is the start": ends(
        "id,friend,since\n1,2,1990\n", "from,to,since\n1,2,1990\n", arguments=R + " --ends id,friend"
    ),
    "named ends": ends("id,a_id,b_id\n1,2,3\n", "from,to,id\n3,2,1\n", arguments=R + " --ends b_id,a_id"),
    "ends named after labels": rated("filmId,userId\n1,2\n"),
    "dotted ends": rated("Film.id,User.userId\n1,2\n"),
    "a measure": ends("a,b,stars\n1,2,3\n", "from,to,stars\n1,2,3\n"),
    "a pair of names": ends("user1,user2,x\n1,2,3\n", "from,to,x\n1,2,3\n"),
    "later ends of one label": ends("x,P.id,P.id\n3,1,2\n", "from,to,x\n1,2,3\n"),
    "own id after another": with_id("team_id,pId"),
    "id after an index": with_id("index,p_id"),
    "float ends": ends("from,to\n1,2.0\n2,3.0\n", "from,to\n1,2\n2,3\n"),
    "padded type": ends(":START_ID,:END_ID,:TYPE\n1,2,A \n2, 1, A\n", ":START_ID,:END_ID,:TYPE\n1,2,A\n2,1,A\n"),
    "capitals in a part": nodes(HEAD, arguments=TWO, q="\ufeffID,Name,Age\n" + TAIL),
    "typed header file": nodes("id:int,name,age:int\n", arguments=TWO, q=PEOPLE),
    "joined, skipped": nodes(HEAD + "\ufeffid,name,age\n" + TAIL, said="1 bad row", arguments=N + " -i"),
    "years as names": nodes("id,2023,2024\n1,5,6\n", "id,2023:int,2024:int\n1,5,6\n"),
    "years without id": nodes("land,2023\nNO,5\n", "land,2023:int\nNO,5\n"),
    "trusted": nodes("k,n\na,old\nb,3\n", "k,n:string\na,old\nb,3\n", arguments=N + " --trust-header"),
    "row names": nodes('"","people"\n"Oslo",709000\n', "id,people\nOslo,709000\n"),
    "row names beside id": nodes(",id\nada,1\n", "index,id\nada,1\n"),
    "row numbers": nodes(",id\n0,1\n1,2\n", "id\n1\n2\n"),
    "comma in a name": nodes("a;b, net\nA1;1,50\n", 'a,"b, net"\nA1,"1,50"\n', "delimiter ';'"),
    "tab before comma": nodes("id\tName,first\n1\tL,Ada\n", 'id,"Name,first"\n1,"L,Ada"\n'),
    "tab by name": nodes(PEOPLE.replace(",", "\t"), arguments=N + " --delimiter tab"),
    "code point": nodes(PEOPLE.replace(",", "§"), arguments=N + " --delimiter U+00A7"),
    "CR with LF inside": nodes('id,note\r1,"a\nb"\r2,c\n', 'id,note\n1,"a\nb"\n2,c\n'),
    "no quotes": nodes('id\tt\n1\t"H" (live)\n', 'id,t\n1,"""H"" (live)"\n', arguments=N + " --no-quotes"),
    "JSON by content": nodes("\n".join(map(json.dumps, OBJECTS))),
    "JSON array": nodes(json.dumps(OBJECTS)),
    "indented array": nodes(json.dumps(OBJECTS, indent=2)),
    "indented objects": nodes("\n".join(json.dumps(one, indent=2) for one in OBJECTS)),
    "a list inside an object": nodes(
        json.dumps({"count": 3, "people": OBJECTS, "next": None}), arguments=N + " --rows people"
    ),
    "an indented list inside an object": nodes(json.dumps({"nodes": OBJECTS}, indent=2)),
    "a long list inside an object": nodes(
        json.dumps({"rows": [{"id": i} for i in range(20_000)]}), "id\n" + "\n".join(map(str, range(20_000)))
    ),
    "a skipped list": nodes('{"id": 1, "tags": [{"a": 1}]}', "id\n1\n", arguments=N + " --skip-column tags"),
    "Parquet by content": nodes(parquet(id=[1]), "id\n1\n"),
    "ZIP": nodes(zipped({"a/": "", "a/p.csv": PEOPLE, "__MACOSX/._p.csv": "x"})),
    "stored ZIP": nodes(zipped({"p.csv": PEOPLE}, zipfile.ZIP_STORED)),
    "long decimal": nodes(
        "x\n12345678901234567.89\n", "x:string\n12345678901234567.89\n", arguments=N + " --decimals text"
    ),
    "phone": nodes("x\n+1.4155550100\n", "x:string\n+1.4155550100\n"),
    "floats": nodes(*(x + "\n14.00\n0.30000000000000004\n1.000000000000000056e-01\n" for x in ("x", "x:double"))),
    "null word": nodes("id,age\n1,36\n2,NA\n", "id,age\n1,36\n2,\n", arguments=N + " --null NA"),
    "rdfs:label": nodes("id,rdfs:label\n1,Ada\n", "id,rdfs:label:string\n1,Ada\n"),
    "JSON colons": nodes(
        '{"x:label": "A", "og:type": "b", "x:id": "c"}', "x:label:string,og:type:string,x:id:string\nA,b,c"
    ),
    "words of other formats": nodes("graph,match\n1,2\n", "graph:int,match:int\n1,2\n"),
    "dc:date": nodes("dc:date\nspring\n", "dc:date:string\nspring\n"),
    "blanks in names": nodes("id :ID,age : int\n1,36\n", "id:ID,age:int\n1,36\n"),
    "APOC's point": nodes('p:point\n"{""crs"":""cartesian"",""x"":2,""y"":4,""z"":null}"', 'p:point\n"{x:2,y:4}"'),
    "longitude": nodes('p:point\n"{latitude:1,longitude:200}"', 'p:point\n"{latitude:1,longitude:-160}"'),
    "durations": nodes(
        parquet(
            **{unit: pa.array([datetime.timedelta(minutes=90)], pa.duration(unit)) for unit in ("s", "ms", "us", "ns")},
            back=pa.array([[-1500]], pa.list_(pa.duration("ms"))),
            n=[7],
        ),
        "s:duration,ms:duration,us:duration,ns:duration,back:duration[],n\n" + "PT90M," * 4 + "PT-1.5S,7\n",
    ),
    "APOC's bulkImport": nodes(
        '":ID","note","tags","v",":LABEL"\n"1","","[""a"",""b""]","[1.5,2.0]","D"\n"2","x","[]","","D"\n',
        ":ID,note,tags:string[],v:float[],:LABEL\n" + '1,,a;b,1.5;2,D\n2,x,"",,D\n',
    ),
    "JSON in declared lists": nodes('s:string[],n:int[]\n"[""a"",""b""]","[1,2]"\n', "s:string[],n:int[]\na;b,1;2\n"),
    "Python's lists": nodes(
        'id,s,n,b\n1,"[\'a\', ""it\'s"", \'\\xe9\']","[1, 2]",[True]\n2,[],[0.5],[]\n',
        'id,s:string[],n:float[],b:boolean[]\n1,a;it\'s;é,1;2,true\n2,"",0.5,""\n',
    ),
    "NumPy's lists": nodes("id,v,s\n1,[1.  2.5],['a' 'b']\n", "id,v:float[],s:string[]\n1,1;2.5,a;b\n"),
    "PostgreSQL's lists": nodes(
        'id,s,n\n1,"{a,""b c""}","{1,2}"\n2,{d},{}\n', 'id,s:string[],n:int[]\n1,a;b c,1;2\n2,d,""\n'
    ),
    "declared list": nodes('id,s:list\n1,"[a b, c]"\n', "id,s:string[]\n1,a b;c\n"),
    "no lists": nodes(
        *(x + '\n[deleted],{},"{""a"": 1}","{x:1,y:2}"\n' for x in ("a,b,c,d", "a:string,b:string,c:string,d:string"))
    ),
    "MySQL's null": nodes("id,alias,n\n1,\\N,\\N\n2,x,5\n", "id,alias,n\n1,,\n2,x,5\n"),
    "versions": nodes("id,v\n1,3.10\n2,3.1\n", "id,v:string\n1,3.10\n2,3.1\n", "'3.10' keeps its zero"),
    "prices": nodes("id,v\n1,3.10\n2,3.25\n", "id,v:float\n1,3.1\n2,3.25\n"),
    "float ids": nodes("id,name\n1.0,a\n2.0,b\n", "id,name\n1,a\n2,b\n"),
    "time zones": nodes(
        parquet(
            named=pa.array([1719891000], pa.timestamp("s", "America/New_York")),
            offset=pa.array([[1719891000]], pa.list_(pa.timestamp("s", "+05:30"))),
        ),
        "named:datetime,offset:datetime[]\n2024-07-01T23:30[America/New_York],2024-07-02T09:00+05:30\n",
    ),
    "partitions": (
        "--nodes P=all",
        {
            "all/land=C%C3%B4te/year=2023/0.parquet": parquet(id=[1]),
            "all/land=__HIVE_DEFAULT_PARTITION__/year=2024/0.parquet": parquet(id=[2]),
            "all/_SUCCESS": "",
        },
        N,
        files_of("id,land,year\n1,Côte,2023\n2,,2024\n"),
        "",
    ),
}


@pytest.mark.parametrize("case", SAME)
def test_the_graph_is_that_of_a_clean_file(tmp_path, case):
    arguments, files, clean_arguments, clean_files, said = SAME[case]
    assert said in load(tmp_path / "a", "--to data " + arguments, files)
    load(tmp_path / "b", "--to data " + clean_arguments, clean_files)
    assert (tmp_path / "a/data/seed").read_text() == (tmp_path / "b/data/seed").read_text()


WARNED = [
    ("id,age\n1,36\n2,NA\n3,41\n", "p.csv:3: column 'age' is read as strings because of 'NA'. If that means no value"),
    ("id,day\n1,NULL\n2,1996-07-16\n", "p.csv:2: column 'day' is read as strings because of 'NULL'"),
    ("id,pay\n1,10\n2,20\nTotal,30\n", "p.csv:4: column 'id' is read as strings because of 'Total'"),
    ("id;price\n1;1,5\n2;2,25\n", "'1,5'. For numbers"),
    ('id,price\n1,"$1,200.50"\n', "For numbers"),
    ("id,born\n1,31.01.1990\n", "'31.01.1990'. For dates"),
    ("id,born\n1,1990-01-31\n2,3 Feb 1991\n", "'3 Feb 1991'. For dates"),
    ("id,alias\n1,x\n2,NULL\n", "'NULL' in column 'alias' is kept as text. If that means no value"),
    ("id,v\n1,3.9\n2,3.10\n", "'3.10' in column 'v' is read as a number"),
    ('id,s\n1,"[a, b]"\n', "because of '[a, b]'. For lists"),
    ('id,s\n1,"[1, null]"\n', "because of '[1, null]'. For lists"),
    ('id:ID,s\n1,"[""a""]"\n', "column 's' has no type, and is read as strings"),
]


def test_ip_addresses_are_no_misspelt_numbers(tmp_path):
    text = "id,ip,sum\n1,196.29.42.107,1.000.000.000\n2,192.168.100.200,2.500.300.100\n"
    said = load(tmp_path, "--to data " + N, files_of(text))
    assert "column 'ip'" not in said and "column 'sum'" in said


def test_an_online_import_advises_the_constraint_that_an_offline_import_creates(tmp_path, online_server):
    said = load_online(online_server, tmp_path, "--nodes Person=p.csv", {"p.csv": "id,name\n1,Ada\n"})
    (advice,) = (line.partition("run: ")[2] for line in said.splitlines() if "has no index" in line)
    online_server.write(advice)
    assert online_server.query("SHOW CONSTRAINTS YIELD properties") == [{"properties": ["id"]}]
    again = f"--online --uri {online_server.bolt_uri} --nodes Person=p.csv"
    assert "has no index" not in load(tmp_path, again, {"p.csv": "id,name\n2,Ben\n"})


@pytest.mark.parametrize("text, warning", WARNED, ids=[warning for _, warning in WARNED])
def test_a_warning_names_the_value(tmp_path, text, warning):
    assert warning in load(tmp_path, "--to data " + N, files_of(text))


def test_a_clean_file_brings_no_warning(tmp_path):
    text = "id,name,zip,score,street\n1,Ada,01234,1.234,1 Main St\n2,NA,00501,2.5,2 Elm St\n"
    assert "Warning" not in load(tmp_path, "--to data " + N, files_of(text))


REFUSED = [
    (N, files_of("id;people\n1;1.234\n2;980\n"), "1.234 in 'people'"),
    (N, files_of('{"x": 12345678901234567.89}'), "the digits of 12345678901234567.89 in 'x'"),
    (N, files_of(parquet(x=[decimal.Decimal("-12345678901234567.89")])), "-12345678901234567.89 in 'x'"),
    (R, files_of(r="id,person_id,friend_id\n1,2,3\n2,3,1\n"), "--ends START,END"),
    (LABELLED, files_of(r="knows_id,person_id,friend_id\n1,2,3\n2,3,1\n"), "--ends START,END"),
    (LABELLED, files_of(r="employee_id,level,manager_id\n1,3,2\n"), "since 'manager_id' has ids"),
    (R, files_of(r="h,r,t\n1,3,2\n"), "since 't' has ids"),
    (R, files_of("rank,member_id\n2,1\n1,2\n", r="from,to\n1,2\n"), "R:P.member_id:P.member_id=r.csv"),
    (R, files_of(r="a,b,start,end\n1,2,2,3\n"), "--ends START,END"),
    (LABELLED, files_of("id\nada\nbob\ncy\n", r="ada,bob\nbob,cy\n"), "may be nodes: give --no-header"),
    (N, files_of("# Staff\nAda\n"), "comment: give --skip-lines"),
    (N, files_of("ada,36\nbob,41\n"), "'36' in the first row looks like a value"),
    (N, files_of("Staff list, March 2024\nid,age\n1,36\n"), "looks like a title"),
    (N, files_of("Staff list, March 2024\nwho,age\nAda,36\n"), "give --skip-lines"),
    (N + " --no-header", files_of(), "leave out --no-header"),
    (TWO, files_of(HEAD, q="id,age,full_name\n2,41,Bob\n"), "q.csv has another header"),
    (TWO, files_of(HEAD, q="nr,wer,alter\n" + TAIL), "q.csv:1: the row looks like a header"),
    (N, files_of(HEAD + "id,name,age\n" + TAIL), "p.csv:3: the row repeats the header"),
    (N + " --delimiter ;", files_of(), "gives one column, but the rows have ','"),
    (N, files_of(PEOPLE.replace(",", "^")), "the rows have '^'"),
    (N, files_of("a,b;c\n1,2;3\n"), "choose one with --delimiter"),
    (N, files_of("id\n1\r2\r"), "line ends are mixed"),
    (N, files_of('id\tt\n1\t"H" (live)\n'), "--no-quotes"),
    (N, files_of("_id,_labels,name,_start,_end,_type\n0,:User,Ada,,,\n,,,0,0,KNOWS\n"), "APOC's one table"),
    (N, files_of('"_id:id","_labels:label","n","_start:id","_end:id","_type:label"\n'), "give it with --from"),
    (N, files_of('Creator "x"\ngraph\n[\n  node [\n    id 0\n  ]\n]\n'), "in GML: convert it"),
    (N, files_of("// by hand\nstrict digraph G {\n  a -> b\n}\n"), "Graphviz's DOT"),
    (N, files_of('*Vertices 2\n1 "a"\n2 "b"\n*Edges\n1 2\n'), "Pajek"),
    (N, files_of("@prefix ex: <urn:x:> .\nex:a ex:b ex:c .\n"), "RDF in Turtle"),
    (N, files_of("<urn:a> <urn:b> <urn:c> .\n"), "N-Triples"),
    (N, files_of("<?xml version='1.0'?>\n<gexf/>\n"), "GEXF"),
    (N, files_of("CREATE (:Town);\nCREATE (:Town);\n"), "a Cypher script"),
    (N, files_of('{"nodes": [{"id": 1}], "links": []}'), "a whole graph in JSON"),
    (N, files_of('{"id": {"0": 1, "1": 2}}'), "orient='records'"),
    (N, files_of('{"a": [{"id": 1}], "b": [{"id": 2}]}'), "give --rows 'a'"),
    (N + " --rows a", files_of('{"n": 2,\n"a": [\n{"id": 1},\n{"id": 1}]}'), "p.csv:4: another node has the id 1"),
    (N, files_of(b"DZV1\x28\xb5\x2f\xfd\x04X"), "dump or backup of Neo4j"),
    (N, files_of(pa.compress(b"./neostore.nodestore.db".ljust(512, b"\0"), "zstd", asbytes=True)), "only Neo4j reads"),
    (N, files_of(parquet("brotli", id=[1])), "compressed with Brotli: write it again"),
    (N, files_of('{"x": NaN,}\n'), "p.csv:1: not valid JSON at column 11"),
    (N, files_of(b'{"x": 1}\n{"x": "Zo\xeb"}\n'), "p.csv:2: the row is not UTF-8"),
    (N, files_of('[{"x": 1},\n{"x": 2}'), "is cut off"),
    (N, files_of('[{"id": 1},\n{"id": 2}, {"id": 2}]'), "p.csv:2: another node has the id 2"),
    (N, files_of(lzma.compress(PEOPLE.encode())), "compressed with xz"),
    (N, files_of(bz2.compress(PEOPLE.encode())), "compressed with bzip2"),
    (N, files_of(zipped({"a.csv": PEOPLE, "b.csv": PEOPLE})), "of 2 files"),
    (N, files_of(zipped({"[Content_Types].xml": ""})), "is a workbook"),
    (N, files_of(zipped({"p": PEOPLE}, zipfile.ZIP_STORED).replace(b"Ada", b"Eve")), "checksum"),
    (N, files_of("<?xml version='1.0'?>\n<graphml/>\n"), "is XML"),
    (N, files_of("id:ID,n:int\n1,十二\n"), "'十二' is not of type long"),
    (N, files_of('at:point\n"{latitude: 120, longitude: 45}"\n'), "the latitude 120"),
    (N, files_of('id,\x1b[1mn\n"\x1b\n\x9b",a\n"\x1b\n\x9b",b\n'), r"\u001B[1mn:string"),
    ("-c c.json", {"c.json": '{\n  "schema": [],\n  "files": [],\n}\n'}, "line 4, column 1"),
    ("-c c.json", {"c.json": "{}".encode("utf-16")}, "UTF-16"),
]


@pytest.mark.parametrize("arguments, files, message", REFUSED, ids=[case[2] for case in REFUSED])
def test_the_message_names_the_cause(tmp_path, arguments, files, message):
    output = load(tmp_path, f"--to data {arguments}", files, code=1)
    assert message in output and output.replace("\n", "").isprintable()
    assert not list(tmp_path.glob("data/*"))


def test_a_path_with_a_tilde_is_refused(tmp_path):
    assert "only a shell expands ~" in load(tmp_path, "--to ~/data " + N, files_of(), code=1)
    assert "only a shell expands ~" in run("lgraph_export", tmp_path, "--to ~/out", code=1)
    assert not (tmp_path / "~").exists()


def test_a_data_directory_in_a_folder_called_tilde_stays_usable(tmp_path):
    (tmp_path / "~").mkdir()
    (tmp_path / "c.json").write_text('{"directory": "~/graft"}')
    assert "valid" in run("lgraph_server", tmp_path, "--check -c c.json")


@pytest.mark.parametrize(
    "text, message",
    [
        (b'{"directory": "~/graft"}', "'directory' is \"~/graft\", but only a shell expands ~"),
        (b'{"log_dir": "$HOME/log"}', "only a shell expands $HOME"),
        ("{}".encode("utf-16"), "UTF-16"),
        (b'{"\\u001b[1m": 1}', r"\u001B[1m"),
        (b'{"port": ' + b"[" * 100_000 + b"]" * 100_000 + b"}", "nested"),
        (b'{"bolt_raft_init_peers": "' + b"[" * 100_000 + b"]" * 100_000 + b'"}', "give an object"),
    ],
    ids=["tilde", "variable", "UTF-16", "control", "deep", "deep in text"],
)
def test_a_configuration_is_refused_in_a_few_words(tmp_path, text, message):
    (tmp_path / "c.json").write_bytes(text)
    output = run("lgraph_server", tmp_path, "--check -c c.json", code=1)
    assert message in output and len(output) < 500


def peak_bytes(directory, text):
    """Returns the peak memory of an import."""
    directory.mkdir()
    (directory / "p.csv").write_text(text)
    child = subprocess.Popen([BUILD / "bin/lgraph_import", "--to", "data", *N.split()], cwd=directory)
    _, status, usage = os.wait4(child.pid, 0)
    child.returncode = os.waitstatus_to_exitcode(status)
    assert child.returncode == 0
    return usage.ru_maxrss * 1024


def test_memory_follows_the_values_and_not_rows_times_keys(tmp_path):
    few, many = ("".join(f'{{"id": {i}, "tag_{i % keys}": 1}}\n' for i in range(20_000)) for keys in (2, 10_000))
    assert peak_bytes(tmp_path / "many", many) < peak_bytes(tmp_path / "few", few) + 400e6


# ---- with a server ----


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    directory = tmp_path_factory.mktemp("server")
    (directory / "in").mkdir()
    with Server.standalone(directory, import_directory=str(directory / "in")) as one:
        one.imports = directory / "in"
        yield one.wait_serving(60)


def test_rare_keys_load_online(server, tmp_path):
    objects = [{"id": i, f"tag_{i}": i} for i in range(5)]
    links = [{"from": 0, "to": i, f"w_{i}": i} for i in range(3)]
    online = f"--online --uri {server.bolt_uri} --nodes Rare=p.json --relationships R=r.json"
    load(tmp_path, online, {"p.json": json.dumps(objects), "r.json": json.dumps(links)})
    assert rows(server, "MATCH (n:Rare) RETURN n ORDER BY n.id") == [(one,) for one in objects]
    found = rows(server, "MATCH (:Rare)-[r]->(b) RETURN properties(r) ORDER BY b.id")
    assert found == [({f"w_{i}": i},) for i in range(3)]


def load_csv(server, content, clause=""):
    (server.imports / "a").write_bytes(content)
    return [row for (row,) in rows(server, f"LOAD CSV WITH HEADERS FROM 'file:///a' AS r {clause} RETURN r")]


def test_load_csv_reads_packed_files_and_any_terminator(server):
    text, expected = "id,name\n1,Zoë\n".encode(), [{"id": "1", "name": "Zoë"}]
    for packed in (gzip.compress(text), zipped({"a.csv": text}), pa.compress(text, "zstd", asbytes=True)):
        assert load_csv(server, packed) == expected
    assert load_csv(server, text.replace(b",", "§".encode()), "FIELDTERMINATOR '§'") == expected
    assert load_csv(server, b"a,a\nx,y\n", "WITH [r.a, keys(r)] AS r") == [["y", ["a"]]]


@pytest.mark.parametrize("header, advice", [("id;name", [";"]), ("id\tname", ["\\t"]), ("id,a;b", []), ('"a;b"', [])])
def test_load_csv_names_a_likely_terminator(server, header, advice):
    (server.imports / "a").write_text(f"{header}\n1\n")
    with server.driver() as driver, driver.session() as session:
        summary = session.run("LOAD CSV WITH HEADERS FROM 'file:///a' AS r RETURN r").consume()
    texts = [status.status_description for status in summary.gql_status_objects]
    assert [text.split("'")[-2] for text in texts if "FIELDTERMINATOR" in text] == advice


def test_load_csv_names_what_it_cannot_read(server):
    for content, message in [
        ("name\nZoë\n".encode("cp1252"), r"line 2: 'Zo\\xEB' is not UTF-8"),
        ("name\n张三\n".encode("gbk"), "line 2: .* is not UTF-8"),
        ("name\n".encode("utf-16-le"), "UTF-16"),
        (gzip.compress(b"name\nAda\n")[:-5], "cut off"),
        (lzma.compress(b"name\n"), "xz"),
    ]:
        with pytest.raises(Neo4jError, match=message):
            load_csv(server, content)


def shell(server, script, *arguments):
    """Returns the exit code, the output and the messages."""
    done = subprocess.run(
        [BUILD / "bin/lgraph_cli", "--uri", server.bolt_uri, *arguments],
        input=script,
        check=False,
        capture_output=True,
        timeout=50,
        env={**os.environ, "GRAFT_PASSWORD": AUTH[1]},
    )
    return done.returncode, done.stdout.decode(), done.stderr.decode()


@pytest.mark.parametrize(
    "script, code, output, message",
    [
        (b"// note\rRETURN 1;\r", 0, "1\n", ""),
        (b"\xef\xbb\xbf:begin\r\nRETURN 1;\r\n:commit\r\n", 0, "1\n", ""),
        (b":param {\n  a: 1, // one\n  b: 2\n};\nRETURN $a + $b;\n", 0, "3\n", ""),
        ("RETURN 1;".encode("utf-16"), 1, "", "UTF-16"),
        (b"RETURN 1;\nRETURN 'Zo\xeb';\n", 1, "1\n", "line 2 is not UTF-8"),
        (b"RETURN 1;\r\n\r\n// why\r\nRETURN 3 / 0;\r\n", 1, "1\n", "at line 4 of the script"),
        (b"\nMATCH (n)\nRETURN m;", 1, "", "at line 3 of the script"),
        (rb"CREATE (n:$('a\u001b\nb')) SET n['k\u001b'] = 1 RETURN n", 0, "(:`a\\u001B\\nb` {`k\\u001B`: 1})\n", ""),
        (rb"RETURN date('\u001b[31mx')", 1, "", r"\u001B[31mx"),
    ],
)
def test_scripts(server, script, code, output, message):
    done = shell(server, script)
    assert done[:2] == (code, output) and message in done[2] and "\x1b" not in done[2]


def test_the_shell_warns_of_formulas_or_escapes_them(server):
    statement = b"RETURN '=1+1' AS a, -1 AS b"
    code, output, message = shell(server, statement, "--format", "csv")
    assert (code, output) == (0, "a,b\n=1+1,-1\n") and "=1+1; for one, use --spreadsheet" in message
    assert shell(server, statement, "--spreadsheet") == (0, "\ufeffa,b\n'=1+1,-1\n", "")


def test_an_export_warns_of_formulas_or_escapes_them(server, tmp_path):
    server.write("CREATE (:Cell {a: '=1+1', b: -1.5})")
    assert "1 formula such as '=1+1'" in run("lgraph_export", tmp_path, f"--uri {server.bolt_uri} --to exact")
    assert "Warning" not in run("lgraph_export", tmp_path, f"--uri {server.bolt_uri} --to sheet --spreadsheet")
    assert (tmp_path / "exact/nodes-Cell.csv").read_text().endswith(",Cell,=1+1,-1.5\n")
    sheet = (tmp_path / "sheet/nodes-Cell.csv").read_text()
    assert sheet.startswith("\ufeff") and sheet.endswith(",Cell,'=1+1,-1.5\n")
    assert not (tmp_path / "sheet/export.json").exists()


def test_an_exported_script_gives_the_same_names(server, tmp_path):
    server.write(r"CREATE (n:Lines) SET n['a\r\nb\rc\u001b'] = 'd\r\n'")
    run("lgraph_export", tmp_path, f"--uri {server.bolt_uri} --to out --format cypher")
    with serving(tmp_path) as copy:
        assert shell(copy, (tmp_path / "out/graph.cypher").read_bytes())[0] == 0
        assert rows(copy, "MATCH (n:Lines) RETURN n") == [({"a\r\nb\rc\x1b": "d\r\n"},)]
