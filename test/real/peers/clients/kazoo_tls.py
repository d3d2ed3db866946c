"""Reads, writes and watches a znode over TLS with the kazoo client.

The arguments are HOST:PORT, the file with the CA certificate, and the file with the client's
certificate and key. The program exits with code 1 if it cannot connect.
"""
import logging
import sys
import threading

from kazoo.client import KazooClient
from kazoo.handlers.threading import KazooTimeoutError

address, authority, own = sys.argv[1:]
logging.basicConfig(level=logging.WARNING)
client = KazooClient(
    hosts=address,
    use_ssl=True,
    ca=authority,
    certfile=own,
    keyfile=own,
    check_hostname=True,
    connection_retry={"max_tries": 1},
)
try:
    client.start(timeout=60)
except KazooTimeoutError as error:
    sys.exit(f"no connection: {error}")

changed = threading.Event()
client.create("/kazoo", b"first")
print("read", client.get("/kazoo", watch=lambda event: changed.set())[0].decode())
client.set("/kazoo", b"second")
if not changed.wait(60):
    sys.exit("the watch did not fire")
print("watched", client.get("/kazoo")[0].decode())
client.stop()
