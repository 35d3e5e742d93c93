#!/usr/bin/python3
"""Dockerfile and compose.yaml, as far as they can be judged without a container engine.

usage: container_test.py BINARIES_FOLDER
"""

import os
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import yaml

from support.processes import free_port
from support.wait import wait_until

ROOT = Path(__file__).resolve().parents[2]
# The C and C++ runtime, which every image of Debian has, and what comes with Python.
RUNTIME = r"^lib(c|m|dl|gcc_s|stdc\+\+|ssl|crypto|z)\.so\."


def instructions():
    """Each instruction of the Dockerfile: its word and the rest."""
    text = re.sub(r"^#.*\n", "", (ROOT / "Dockerfile").read_text(), flags=re.M)
    text = text.replace("\\\n", " ")
    return [line.split(maxsplit=1) for line in text.splitlines() if line.strip()]


def compose():
    return yaml.safe_load((ROOT / "compose.yaml").read_text())


class Container(unittest.TestCase):
    binaries = None

    def manual(self, program):
        return subprocess.run([self.binaries / program, "--help"], capture_output=True, text=True,
                              timeout=60).stdout

    def environment(self):
        """Every SYNCHRODB_… that is set for a server."""
        names = {name for word, rest in instructions() if word == "ENV"
                 for name in re.findall(r"(\w+)=", rest)}
        for service in compose()["services"].values():
            names |= set(service["environment"])
        return names

    def test_what_is_copied_exists_and_is_not_ignored(self):
        kept = {line[1:] for line in (ROOT / ".dockerignore").read_text().split() if line[0] == "!"}
        checked = 0
        for word, rest in instructions():
            if word != "COPY" or rest.startswith("--from") or rest == ". .":
                continue
            for source in [word for word in rest.split() if not word.startswith("--")][:-1]:
                self.assertTrue((ROOT / source).exists(), source)
                self.assertIn(source.split("/")[0], kept)
                checked += 1
        self.assertGreater(checked, 0)

    def test_the_build_has_every_folder_that_it_reads(self):
        kept = {line[1:] for line in (ROOT / ".dockerignore").read_text().split() if line[0] == "!"}
        listed = (ROOT / "CMakeLists.txt").read_text()
        folders = set(re.findall(r"add_subdirectory\((\w+)[)/]", listed))
        for switch, folder in [("TESTS", "tests"), ("PYTHON", "bindings")]:
            if f"-DSYNCHRODB_{switch}=OFF" in (ROOT / "Dockerfile").read_text():
                folders.remove(folder)
        self.assertGreater(len(folders), 3)
        self.assertLessEqual(folders | {"CMakeLists.txt", "CMakePresets.json"}, kept)

    def test_setup_finds_the_scripts_that_it_runs(self):
        copied = [rest for word, rest in instructions() if word == "COPY" and ".ci/setup" in rest]
        for script in re.findall(r"\.ci/\w+", (ROOT / ".ci/setup").read_text()):
            self.assertIn(script, copied[0].split() + [".ci/setup"], script)

    def test_every_shared_library_is_in_the_wheel_that_the_image_installs(self):
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["cmake", "--install", self.binaries.parent, "--component", "wheel",
                            "--prefix", folder], check=True, capture_output=True)
            files = [*Path(folder).glob("*.so"), *Path(folder, "bin").iterdir()]
            self.assertGreater(len(files), 3)
            for file in files:
                linked = subprocess.run(["ldd", file], capture_output=True, text=True, check=True)
                self.assertNotIn("not found", linked.stdout, file.name)
                for library in re.findall(r"=> (/\S+)", linked.stdout):
                    if folder in library:
                        continue
                    self.assertRegex(Path(library).name, RUNTIME, f"{file.name} needs {library}")

    def test_does_not_run_as_root(self):
        last = [rest for word, rest in instructions() if word == "USER"][-1]
        self.assertNotIn(last, ("root", "0"))

    def test_only_options_of_the_servers_are_set(self):
        for program, prefix in [("synchrodb-grpc", "SYNCHRODB_GRPC_"), ("synchrodb-server", "SYNCHRODB_")]:
            manual = self.manual(program)
            names = {name for name in self.environment() if name.startswith(prefix)
                     and (prefix == "SYNCHRODB_GRPC_") == name.startswith("SYNCHRODB_GRPC_")}
            self.assertGreater(len(names), 2)
            for name in names:
                option = name.removeprefix(prefix).lower().replace("_", "-")
                self.assertRegex(manual, rf"--{option}\b", name)

    def test_one_service_builds_the_image_that_all_use(self):
        services = compose()["services"].values()
        self.assertEqual(sum("build" in service for service in services), 1)
        self.assertEqual({(service["image"], service["pull_policy"]) for service in services},
                         {("synchrodb", "never")})

    def test_the_image_keeps_protected_mode(self):
        settings = dict(word.split("=") for name, rest in instructions() if name == "ENV"
                        for word in rest.split())
        printed = subprocess.check_output(
            [self.binaries / "synchrodb-server", "--config", os.devnull, "--print-config"],
            env=settings, text=True)
        self.assertIn('\ndir = "/data"\n', printed)
        self.assertIn("\nprotected-mode = true\n", printed)

    def start(self, *flags, **variables):
        """A server as the child of a shell, with its folder as the current one."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        Path(folder, "node.toml").write_text(f"[network]\nhttp-port = {free_port()}\n")
        shell = subprocess.Popen(
            ["/bin/sh", "-c", '"$@"; exit', "sh", self.binaries / "synchrodb-server", *flags],
            env={"SYNCHRODB_PORT": str(free_port()), "SYNCHRODB_RPC_PORT": str(free_port()),
                 **variables}, cwd=folder, start_new_session=True)
        self.addCleanup(shell.wait)
        self.addCleanup(os.killpg, shell.pid, signal.SIGKILL)
        return shell

    def health(self, process):
        return subprocess.run([ROOT / "packaging/container_health.py", str(process.pid)],
                              capture_output=True, text=True, timeout=60)

    def test_the_health_check_finds_the_ports_wherever_they_are_set(self):
        for server in (self.start("--http-port", str(free_port()), "--requirepass", "unknown"),
                       self.start("--config", "node.toml"),
                       self.start(SYNCHRODB_CONFIG="node.toml"),
                       self.start(SYNCHRODB_HTTP_PORT=str(free_port())),
                       self.start(SYNCHRODB_HTTP_PORT="0", SYNCHRODB_CLUSTER_SECRET="s" * 16)):
            wait_until(lambda: self.health(server).returncode == 0, lambda: self.health(server))

    def test_a_node_without_a_leader_is_not_healthy(self):
        own, absent = free_port(), free_port()
        server = self.start("--config", "node.toml", "--rpc-port", str(own),
                            "--initial-cluster", f"1=127.0.0.1:{own},2=127.0.0.1:{absent}")
        wait_until(lambda: self.health(server).stdout, lambda: self.health(server))
        self.assertEqual(self.health(server).returncode, 1)

    def test_three_nodes_know_each_other(self):
        services = compose()["services"]
        clients = services.pop("grpc")
        self.assertEqual(set(clients["environment"]["SYNCHRODB_GRPC_NODES"].split(",")),
                         {f"{name}:17379" for name in services})
        founders = {f"{service['environment']['SYNCHRODB_NODE_ID']}={name}:17379"
                    for name, service in services.items()}
        self.assertEqual(len(founders), 3)
        published = [port for service in services.values() for port in service["ports"]]
        self.assertEqual(len(published), len(set(published)))
        for service in services.values():
            listed = set(service["environment"]["SYNCHRODB_INITIAL_CLUSTER"].split(","))
            self.assertEqual(listed, founders)
            self.assertTrue(all(port.startswith("127.0.0.1:") for port in service["ports"]))
            volume, folder = service["volumes"][0].split(":")
            self.assertIn(volume, compose()["volumes"])
            self.assertEqual(folder, "/data")


if __name__ == "__main__":
    Container.binaries = Path(sys.argv.pop(1)).resolve(strict=True)
    unittest.main()
