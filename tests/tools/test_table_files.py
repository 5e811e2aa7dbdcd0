"""Files from a relational database give the right joins or an error, although every table numbers its rows from 1."""

import re

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from transfer import load, load_online, rows

FILES = {
    "readers": "id,name,pay,boss\n1,Ann,90,\n2,Bo,40,1\n",
    "loans": "id,borrower_id,name\n1,2,Atlas\n2,2,Poems\n",
    "letters": "id,from,to,name\n1,1,2,Hi\n2,2,1,Bye\n",
    "shelves": "name,shelf_id\nMaps,1\nVerse,2\n",
    "books": "book_id,name,shelf_id\n2,Atlas,1\n",
    "vans": "id,name\n1,Red\n2,Blue\n",
    "parcels": "parcel_id,reader_id,sent_with,name\n2,1,2,Box\n",
    "cards": "id,reader_id,name\n1,2,Gold\n",
}
FILES["copy"] = FILES["loans"]
NODES = "--nodes Reader=readers Loan=loans Letter=letters Shelf=shelves Book=books Van=vans Parcel=parcels Card=cards"
PARCELS = "FOR:Parcel:Reader=parcels --relationships IN:Parcel:Van=parcels"


def links(server):
    return sorted(text for (text,) in rows(server, "MATCH (a)-[r]->(b) RETURN a.name + ' ' + type(r) + ' ' + b.name"))


@pytest.mark.parametrize(
    "arguments, expected",
    [
        ("TOOK:Reader:Loan=./loans --ends borrower_id,id", ["Bo TOOK Atlas", "Bo TOOK Poems"]),
        ("BY:Loan:Reader=loans --ends id,borrower_id", ["Atlas BY Bo", "Poems BY Bo"]),
        ("TO:Letter:Reader=letters --ends id,to", ["Bye TO Ann", "Hi TO Bo"]),
        ("ON:Book:Shelf=books", ["Atlas ON Maps"]),
        ("UNDER:Reader:Reader=readers --ends id,boss", ["Bo UNDER Ann"]),
        (
            PARCELS + " --ends parcel_id,sent_with --relationships LEADS:Reader:Reader=readers --ends boss,id",
            ["Ann LEADS Bo", "Box FOR Ann", "Box IN Blue"],
        ),
    ],
)
def test_a_foreign_key(online_server, tmp_path, arguments, expected):
    load_online(online_server, tmp_path, f"{NODES} --relationships {arguments}", FILES)
    assert links(online_server) == expected


@pytest.mark.parametrize(
    "arguments, message",
    [
        ("R:Letter:Reader=letters", "--ends id,from  (finds 2 of 2 starts, and 2 of 2 ends)"),
        (PARCELS, "IN:Parcel.parcel_id:Van.id=parcels --ends parcel_id,sent_with"),
        (PARCELS + " --ends parcel_id,sent_with", "its own --ends"),
        ("A:Letter:Reader=letters B:Letter:Reader=letters --ends id,to", "its own --ends"),
        ("TOOK:Reader:Loan=loans --ends id,borrower_id", "give --ends borrower_id,id"),
        ("TOOK:Reader:Loan=copy", "nothing says which columns"),
        ("R:Card:Van=cards", "nothing says which columns"),
        (PARCELS + " --ends a,b --ends c,d", "its own --relationships"),
    ],
)
def test_two_readings_stop_the_import(tmp_path, arguments, message):
    assert message in load(tmp_path, f"--to data {NODES} --relationships {arguments}", FILES, code=1)


def test_copies_of_the_nodes_properties(online_server, tmp_path):
    for option, properties in (("--keys-only false", {"name": "Bo", "pay": 40}), ("", {})):
        load_online(
            online_server, tmp_path, f"--nodes R=readers --relationships B=readers --ends id,boss {option}", FILES
        )
        assert rows(online_server, "MATCH (a)-[r]->() RETURN a.pay, properties(r)") == [(40, properties)]


def test_a_folder_is_mapped_by_its_names(online_server, tmp_path):
    files = {
        "shop/shelves.csv": "name;ShelfID;parent_id\nMaps;1;2.0\nAll;2;\n",
        "shop/people.jsonl": '{"id": 1, "name": "Ann", "boss": 2}\n{"id": 2, "name": "Bo", "best_book_id": "1"}\n',
        "shop/likes.tsv": "person_id\tbook_id\tstars\n1\t2\t5\n",
        "shop/README.md": "A shop",
    }
    (tmp_path / "shop/books").mkdir(parents=True)
    for i, name in enumerate(["Atlas", "Poems"], 1):
        pq.write_table(pa.table({"id": [i], "name": [name], "shelf_id": [1]}), tmp_path / f"shop/books/{i}.parquet")
    output = load_online(online_server, tmp_path, "--from shop --link shelves.parent_id=shelves.ShelfID", files)
    assert links(online_server) == ["Ann LIKES Poems", "Atlas SHELF Maps", "Maps PARENT All", "Poems SHELF Maps"]
    assert rows(online_server, "MATCH ()-[r:LIKES]->() RETURN properties(r)") == [({"stars": 5},)]
    for text in ("--link people.boss=people.id", "--link people.best_book_id=books.id", "README.md"):
        assert text in output


def test_a_folder_with_an_unclear_key_is_not_linked(tmp_path):
    files = {"f/vans.csv": "id,van_id\n1,2\n2,1\n", "f/trips.csv": "id,van_id\n1,1\n"}
    output = load(tmp_path, "--to data --from f", files)
    assert "--link trips.van_id=vans." in output and "and 0 relationships" in output


@pytest.mark.parametrize(
    "files, proposals",
    [
        ({"makers": "code\n1\n2\n", "goods": "code\n2\n1\n"}, []),
        ({"loans": "cust_no\n1\n2\n", "cards": "cust_no\n1\n3\n", "calls": "n,cust_no\n1,1\n2,1\n"}, []),
        (
            {"campuses": "id\n1\n2\n", "fees": "campus\n1\n2\n", "degrees": "year,campus\n7,1\n7,1\n"},
            ["degrees.campus=campuses.id", "fees.campus=campuses.id"],
        ),
    ],
)
def test_fellow_children_are_not_proposed_as_parents(tmp_path, files, proposals):
    output = load(tmp_path, "--from f --write-mapping m.json", {f"f/{name}.csv": text for name, text in files.items()})
    assert re.findall(r"--link (\S+)  \(finds", output) == proposals


def test_a_given_key_with_a_repeated_value_is_refused(tmp_path):
    files = {"f/vans.csv": "id\n1\n1\n", "m.json": '{"nodes": [{"table": "vans", "label": "V", "key": ["id"]}]}'}
    output = load(tmp_path, "--to data --from f --mapping m.json", files, code=1)
    assert "vans.csv:3: another node" in output and 'change or empty "key"' in output


@pytest.mark.parametrize(
    "table, ids, message, linked",
    [
        ("prize_drivers", "1", "", 0),
        ("prize_drivers", "1 2 2", "", 0),
        ("drivers", "1 2 2", "drivers.driver_id is not the table's key", 1),
        ("drivers", "7", "dangling", 0),
        ("drivers", "1", "dangling", 1),
    ],
)
def test_a_convention_that_the_data_contradicts_loses_no_row(online_server, tmp_path, table, ids, message, linked):
    files = {
        f"f/{table}.csv": "driver_id,name\n" + "".join(f"{key},x\n" for key in ids.split()),
        "f/vans.csv": "id,name\n1,Red\n",
        "f/trips.csv": "driver_id,van_id,km\n1,1,5\n2,1,6\n",
    }
    if message:
        assert "--skip-dangling" in load(tmp_path, "--to data --from f", files, code=1)
    assert message in load_online(online_server, tmp_path, "--from f" + " --skip-dangling" * bool(message), files)
    counts = f"RETURN COUNT {{ (:trips)-->(:vans) }}, COUNT {{ (:{table}) }}, COUNT {{ ()-[:DRIVER]->() }}"
    assert rows(online_server, counts) == [(2, len(ids.split()), linked)]


@pytest.mark.parametrize(
    "headers, expected",
    [
        ({"auth_user": "id,n", "shop_order": "id,user_id"}, "--link shop_order.user_id=auth_user.id"),
        ({"auth_group": "id,n", "auth_user_groups": "id,group_id", "log": "id,group_id"}, "--link log.group_id="),
        (
            {"DimProduct": "ProductKey,n", "FactSales": "ProductKey,n"},
            "--link FactSales.ProductKey=DimProduct.ProductKey",
        ),
        ({"blog_tags": "id,n", "tags": "id,n", "goods": "id,tag_id"}, "(:goods)-[:TAG]->(:tags)"),
    ],
)
def test_a_table_with_a_prefix_is_only_proposed(tmp_path, headers, expected):
    files = {f"f/{table}.csv": f"{header}\n1,1\n" for table, header in headers.items()}
    assert expected in load(tmp_path, "--from f --write-mapping m.json", files)


@pytest.mark.parametrize("noun, table", [("person", "people"), ("shelf", "shelves"), ("address", "addresses")])
def test_folders_and_single_files_know_the_same_plurals(online_server, tmp_path, noun, table):
    files = {f"f/{table}.csv": "id,name\n1,a\n2,b\n", "f/sales.csv": f"id,name,shop_id,{noun}_id\n1,sale,1,2\n"}
    single = f"--nodes {table}=f/{table}.csv sales=f/sales.csv --relationships R:sales:{table}=f/sales.csv"
    for arguments in ("--from f", single):
        load_online(online_server, tmp_path, arguments, files)
        assert rows(online_server, "MATCH (:sales)-->(x) RETURN x.name") == [("b",)]
