"""One request to etcd's JSON gateway at a time, and the readiness of a server of ours."""

import base64
import http.client
import json

from support.resp import ReplyError


def _base64(text):
    return base64.b64encode(text.encode()).decode()


def etcd_put_body(key, value):
    return json.dumps({"key": _base64(key), "value": _base64(value)}).encode()


def etcd_call(port, path, body=b"{}", timeout=2):
    """POST to the JSON gateway of 127.0.0.1; returns the decoded answer."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
    try:
        connection.request("POST", path, body)
        response = connection.getresponse()
        text = response.read()
        if response.status != 200:
            raise ReplyError(text.decode(errors="replace"))
        return json.loads(text)
    except http.client.HTTPException as error:
        raise ConnectionError(repr(error)) from error
    finally:
        connection.close()


def is_ready(port):
    """Whether a server of ours says so, at its port of metrics and health."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=2)
    try:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == 200
    except OSError:
        return False
    finally:
        connection.close()
