"""What the tests of synchrodb-grpc share: its process, and Python stubs of its schema."""

import atexit
import faulthandler
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import grpc

ROOT = Path(__file__).resolve().parents[2]
SCHEMA = ROOT / "net/grpc"
for folder in ("edge", "cluster"):
    sys.path.insert(0, str(ROOT / "tests" / folder))

import edge_support  # noqa: E402
from edge_support import DEADLINE, Authority, Case, free_ports, long  # noqa: E402, F401


def make_stubs():
    """As the documentation has it: protoc, with gRPC's plugin."""
    folder = tempfile.mkdtemp(prefix="synchrodb-grpc-stubs-")
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    plugin = "/usr/bin/grpc_python_plugin"
    subprocess.run(["protoc", f"--proto_path={SCHEMA}", f"--python_out={folder}",
                    f"--grpc_python_out={folder}", f"--plugin=protoc-gen-grpc_python={plugin}",
                    "synchrodb_v1.proto"], check=True)
    return folder


sys.path.insert(0, make_stubs())
import synchrodb_v1_pb2 as v1  # noqa: E402, F401
import synchrodb_v1_pb2_grpc  # noqa: E402


class Programs:
    grpc = None


def main():
    """usage: TEST SYNCHRODB_GRPC SERVER CLI [unittest options]"""
    Programs.grpc = str(Path(sys.argv.pop(1)).resolve(strict=True))
    faulthandler.dump_traceback_later(280)  # shows where a test hangs, before ctest ends it
    edge_support.main()


class GrpcServer:
    """One synchrodb-grpc on loopback, for nodes with these RPC ports."""

    def __init__(self, case, nodes, *options, environment=None):
        self.case = case
        self.port, self.http = free_ports(2)
        self.log_file = Path(tempfile.mkstemp(dir=case.folder, suffix=".grpc.log")[1])
        self.command = [
            Programs.grpc, "--nodes", ",".join(f"127.0.0.1:{port}" for port in nodes),
            "--port", str(self.port), "--http-port", str(self.http), *map(str, options)]
        self.environment = {**os.environ, **(environment or {})}
        self.process = None
        case.addCleanup(self.end)

    def start(self):
        with open(self.log_file, "ab") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log,
                                            env=self.environment)
        return self

    def started(self):
        self.start()
        self.case.eventually(self.ready, lambda: f"synchrodb-grpc is not ready:\n{self.log()}")
        return self

    def ready(self):
        if self.process.poll() is not None:
            raise AssertionError(f"synchrodb-grpc ended ({self.process.returncode}):\n{self.log()}")
        try:
            return self.get("/readyz") == "ready\n"
        except OSError:
            return False

    get = edge_support.Server.get
    metric = edge_support.Server.metric
    resident_kib = edge_support.Server.resident_kib
    end = edge_support.Server.end

    def log(self):
        return self.log_file.read_text(errors="replace")

    def channel(self, credentials=None, **options):
        """A connection of its own; `options` as gRPC names them, with _ for dots."""
        settings = {"grpc.use_local_subchannel_pool": 1, "grpc.enable_http_proxy": 0,
                    "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1,
                    **{f"grpc.{name}": value for name, value in options.items()}}
        address = f"localhost:{self.port}" if credentials else f"127.0.0.1:{self.port}"
        channel = (grpc.secure_channel(address, credentials, list(settings.items())) if credentials
                   else grpc.insecure_channel(address, list(settings.items())))
        self.case.addCleanup(channel.close)
        return channel

    def database(self, credentials=None, **options):
        return synchrodb_v1_pb2_grpc.DatabaseStub(self.channel(credentials, **options))


class GrpcCase(Case):
    """A node and a gRPC server for each test."""

    def setUp(self):
        super().setUp()
        self.node = self.server()
        self.server = GrpcServer(self, [self.node.rpc]).started()
        self.database = self.server.database()

    def failure(self, call, request, **options):
        """(code, outcome, words) of a call that does not end well."""
        options.setdefault("timeout", DEADLINE)
        try:
            answer = call(request, **options)
            answer = list(answer) if hasattr(answer, "__iter__") else answer
        except grpc.RpcError as error:
            return error.code(), outcome_of(error), error.details()
        raise AssertionError(f"{request} was answered with {answer}")


def outcome_of(error):
    """What SynchroDB said of a write's fate; None: it is not SynchroDB that speaks."""
    return dict(error.trailing_metadata() or ()).get("synchrodb-outcome")


def wait_for(condition, what, seconds=DEADLINE):
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.02)
