"""Certificates for the tests of TLS."""

import ssl
import subprocess
import time


class Authority:
    """Makes certificates with openssl."""

    def __init__(self, folder, name="authority"):
        self.folder = folder
        self.name = name
        self.certificate = folder / f"{name}.crt"
        self.key = folder / f"{name}.key"
        self.openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                     "-nodes", "-days", "2", "-subj", f"/CN={name}", "-keyout", self.key, "-out",
                     self.certificate, "-addext", "keyUsage=keyCertSign")

    @staticmethod
    def openssl(*words):
        subprocess.run(["openssl", *map(str, words)], check=True, capture_output=True)

    def expire(self):
        """Its certificate as it would be had it been made long ago."""
        request = self.folder / f"{self.name}.csr"
        self.openssl("req", "-new", "-key", self.key, "-subj", f"/CN={self.name}", "-out", request)
        self.openssl("x509", "-req", "-in", request, "-signkey", self.key, "-days", "0", "-out",
                     self.certificate)
        time.sleep(1)  # it is good until this second has ended

    def issue(self, name, *names, expired=False, usage=None):
        """(certificate, key) of `name`, good for the DNS names; `usage`: its extended key usage."""
        certificate, key = self.folder / f"{name}.crt", self.folder / f"{name}.key"
        request = self.folder / f"{name}.csr"
        purpose = ("-addext", f"extendedKeyUsage={usage}") if usage else ()
        self.openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                     "-subj", f"/CN={name}", *purpose, "-addext",
                     "subjectAltName=" + ",".join(f"DNS:{one}" for one in names or (name,)),
                     "-keyout", key, "-out", request)
        self.openssl("x509", "-req", "-in", request, "-CA", self.certificate, "-CAkey", self.key,
                     "-CAcreateserial", "-copy_extensions", "copy", "-days",
                     "0" if expired else "2", "-out", certificate)
        if expired:
            time.sleep(1)
        return certificate, key

    def context(self, pair=None):
        """A client's, with a certificate of its own or none."""
        context = ssl.create_default_context(cafile=str(self.certificate))
        if pair is not None:
            context.load_cert_chain(*map(str, pair))
        return context
