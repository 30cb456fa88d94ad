"""MQTT in a browser window: MQTT.js, and AES-GCM of the browser.

The page names the URL of MQTT.js, `dist/mqtt.esm.js` of npm's package `mqtt`, in its import map:

    <script type="importmap">{"imports": {"mqtt": "./mqtt.esm.js"}}</script>

`wraft web build` does that. The browser loads it only when an MQTT broker is used.
"""

from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from typing import Any

import js
from pyodide.code import run_js
from pyodide.ffi import JsException, create_proxy, to_js

from wraft.transport.common.browser import BrowserCipher
from wraft.transport.common.introducer_addresses import BrokerAddress
from wraft.transport.webrtc._mqtt.broker_socket import (
    MAX_PACKET_BYTES,
    BrokerRejected,
    BrokerSocket,
    connection_refused,
)
from wraft.transport.webrtc._mqtt.room import Publish
from wraft.transport.webrtc._signalling.frames import SocketOwner

_KEEP_ALIVE = 20
"""Seconds between two pings. After one and a half of them the broker publishes the last will."""

_load_client: Callable[[], Any] = run_js("""(() => {
  let [module, failures] = ["mqtt", 0];
  return async () => {
    try {
      return await import(module);
    } catch (error) {
      // Some browsers remember for a URL that it failed, and never request it again:
      // https://github.com/whatwg/html/issues/6768. With another fragment it is another URL.
      const map = document.querySelector('script[type="importmap"]');
      const path = map && JSON.parse(map.text).imports?.mqtt;
      if (path) module = new URL(`${path}#${++failures}`, document.baseURI).href;
      throw error;
    }
  };
})()""")

_open: Callable[..., Any] = run_js("""(mqtt, address, keepalive, maxBytes, topic, receive) => {
  const will = { topic, payload: "", qos: 0 };
  const { url, user, password } = address;
  const login = user ? { username: user, password } : {};
  const version = { protocolVersion: 5, properties: { maximumPacketSize: maxBytes } };
  const client = mqtt.connect(url, { ...login, ...version, keepalive, will, reconnectPeriod: 0 });
  const opened = new Promise((resolve, reject) => {
    client.on("connect", resolve);
    client.on("error", reject);
    client.on("close", () => reject(new Error("closed")));
  });
  // Pyodide does not know the class of the payload, which MQTT.js has derived from Uint8Array.
  client.on("message", (name, data) => data.length < 1e6 && receive(name, new Uint8Array(data)));
  client.on("close", () => receive());
  return {
    opened,
    subscribe: (topics) => client.subscribeAsync(topics, { qos: 0, rh: 2 }), // no retained messages
    publish: (name, payload) => client.publish(name, payload),
    close() {
      receive = () => {};
      client.end(true);
    },
  };
}""")


def open_broker_socket(address: str, cluster_key: str, owner: SocketOwner) -> BrokerSocket:
    """Open a connection to an MQTT broker."""
    return BrokerSocket(address, cluster_key, owner, _Platform(), on_closing=lambda _: None)


class _BrokerConnection:
    def __init__(self, client: Any) -> None:
        self._client = client

    async def subscribe(self, topics: Sequence[str]) -> None:
        try:
            await self._client.subscribe(to_js(topics))
        except JsException as error:
            raise BrokerRejected(
                "The MQTT broker does not allow this user to subscribe to topics."
            ) from error

    async def publish(self, message: Publish) -> None:
        self._client.publish(message.topic, to_js(message.payload))


class _Platform:
    """The MQTT `Platform` for this environment."""

    def make_cipher(self, key: bytes) -> BrowserCipher:
        if not getattr(js.crypto, "subtle", None):
            raise BrokerRejected(
                "This browser supports encryption only on https:// pages and localhost, so it"
                " cannot use an MQTT broker here."
            )
        return BrowserCipher(key)

    @asynccontextmanager
    async def connect(
        self,
        address: BrokerAddress,
        last_will: Publish,
        receive: Callable[[Publish | None], None],
    ) -> AsyncIterator[_BrokerConnection]:
        def on_message(*message: Any) -> None:
            if message:
                topic, payload = message
                receive(Publish(topic, payload.to_bytes()))
            else:
                receive(None)

        handler = create_proxy(on_message)
        login = {"url": address.url, "user": address.user, "password": address.password}
        try:
            mqtt = await _load_client()
            client = _open(
                mqtt,
                to_js(login, dict_converter=js.Object.fromEntries),
                _KEEP_ALIVE,
                MAX_PACKET_BYTES,
                last_will.topic,
                handler,
            )
            try:
                await client.opened
                yield _BrokerConnection(client)
            finally:
                client.close()
        except JsException as error:
            raise _explain(error) from error
        finally:
            handler.destroy()


def _explain(error: JsException) -> Exception:
    text = str(error)
    if "specifier" in text or "Module name" in text:
        return BrokerRejected("The import map of this page does not name MQTT.js.")
    if "Connection refused" in text:
        return connection_refused(text)
    return ConnectionError(text)
