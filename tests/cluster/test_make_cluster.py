"""The script behind `make cluster`, in a directory and on ports of its own."""

import importlib.util
from unittest import mock

from harness import ROOT, free_ports


def test_the_second_run_keeps_the_data(tmp_path, monkeypatch, capsys):
    spec = importlib.util.spec_from_file_location("make_cluster", ROOT / "scripts/cluster.py")
    script = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(script)
    script.HOME, script.PORTS = tmp_path, free_ports("127.0.0.1", 3)
    script.signal = mock.Mock()  # the script ends by ignoring SIGTERM, which the programs of later tests would inherit
    monkeypatch.setattr("sys.argv", ["cluster.py", "--once"])
    outputs = []
    for _ in range(2):
        assert script.main() == 0
        outputs.append(capsys.readouterr().out)
    assert all("lgraph_cli" in output for output in outputs)
    assert ["The data of the last run" in output for output in outputs] == [False, True]
