"""Carries out the Dockerfile without Docker. The programs come from build/bin instead of being compiled again."""

import json

from containers import Container, run
from harness import ROOT

ONLINE = {name: name for name in ("/etc/resolv.conf", "/etc/hosts")}  # mounts that let apt find its mirror
PROGRAMS = ["lgraph_server", "lgraph_cli", "lgraph_backup", "lgraph_import", "lgraph_export"]
# debian:bookworm-slim has dpkg leave out these files, also of the packages that are installed later.
SLIM = """path-exclude /usr/share/doc/*
path-exclude /usr/share/locale/*
path-exclude /usr/share/man/*
path-include /usr/share/doc/*/copyright
"""


def instructions(stage):
    return [line.split(" ", 1) for line in stage.splitlines()[1:] if line and not line.startswith("#")]


class Image:
    def __init__(self, debian, folder):
        build, final = map(instructions, (ROOT / "Dockerfile").read_text().replace("\\\n", "").split("\nFROM ")[1:])
        run("sh", "-c", build[-1][1].replace("/stage", f"{folder}/stage"), cwd=ROOT)
        self.layers, self.env, self.settings = [folder / "layer", debian], {}, {}
        with Container([debian], changes=folder / "layer", mounts=ONLINE) as container:
            container.path("/etc/dpkg/dpkg.cfg.d/slim").write_text(SLIM)
            for name, text in final:
                if name == "RUN":
                    container.exec(text)
                elif name == "COPY":
                    source, target = text.removeprefix("--from=build ").split()
                    run("cp", "-aT", f"{folder}{source}", container.path(target))
                elif name == "ENV":
                    self.env.update([text.split("=", 1)])
                else:
                    assert name in ("VOLUME", "EXPOSE", "HEALTHCHECK", "ENTRYPOINT", "CMD"), f"{name} is not imitated"
                    self.settings[name] = text
        self.health_check = self.settings["HEALTHCHECK"].split(" CMD ")[1]

    def run(self, command=None, env=None, **options):
        """`docker run`"""
        command = json.loads(self.settings["ENTRYPOINT"]) + (command or json.loads(self.settings["CMD"]))
        return Container(self.layers, command, env=self.env | (env or {}), **options)
