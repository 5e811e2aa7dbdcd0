"""db.readCsv refuses unsafe input. web/tests/import.test.ts compares the procedure's results with the importer's."""

import pytest
from neo4j.exceptions import ClientError

REFUSED = {
    "a row is longer than 1 MiB": ("a\n" + "," * (2 << 20), {}),
    "more than 4096 columns": ("a," * 5000, {}),
    "a quote is never closed": ('a\n"b\n', {}),
    "whole characters": ("a\nb\n", {"delimiter": "\\xc3"}),
    "is empty": ("", {}),
    "load it with lgraph_import": ('{"a": 1}', {}),
    "the option 'skipLines'": ("a\nb\n", {"skipLines": -1}),
    "there is no type 'word'": ("a\nb\n", {"types": ["word"]}),
}


@pytest.mark.parametrize("message", REFUSED)
def test_the_message_names_the_cause(online_server, message):
    text, options = REFUSED[message]
    with online_server.driver() as driver, pytest.raises(ClientError, match=message):
        driver.execute_query("CALL db.readCsv($text, $options)", text=text, options=options)
