"""A slow or absent name server: tests/net/name_server.cc, which $NAME_SERVER_LIBRARY names."""

import os


class NameServer:
    def __init__(self, folder):
        self.file = folder / "name-server"
        self.environment = {"LD_PRELOAD": os.environ["NAME_SERVER_LIBRARY"],
                            "NAME_SERVER": str(self.file)}
        self.answer("127.0.0.1")

    def answer(self, address, after_ms=0):
        draft = self.file.with_suffix(".new")
        draft.write_text(f"{after_ms} {address}")
        draft.replace(self.file)
