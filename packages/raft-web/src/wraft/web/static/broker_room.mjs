// A room at an MQTT broker, for the check of a connection. Members use wraft/transport/webrtc/mqtt.

function iceServer(scheme, server) {
  const name = server.replace(new RegExp(`^${scheme}:`), ""); // it may be a whole URL
  const [, username, credential, host] = /^(?:(.*?):(.*)@)?(.*)$/.exec(name);
  return { urls: `${scheme}:${host}`, username, credential };
}

// Like `parse_broker_address` in wraft/transport/webrtc/signalling/broker_address.py.
function parseAddress(address) {
  const url = new URL(address.replace(/^mqtt/, "ws"));
  const hasPath = /^\w+:\/\/[^/?]+\//.test(address);
  return {
    url: `${url.protocol}//${url.host}${hasPath ? url.pathname : "/mqtt"}`,
    username: decodeURIComponent(url.username) || undefined,
    password: decodeURIComponent(url.password) || undefined,
    iceServers: ["stun", "turn", "turns"].flatMap((scheme) =>
      url.searchParams.getAll(scheme).map((server) => iceServer(scheme, server)),
    ),
    prefix: url.searchParams.get("prefix") ?? "",
  };
}

export const isBroker = (address) => address.startsWith("mqtt");

// The URL of the WebSocket that an address stands for.
export const socketUrl = (address) => parseAddress(address).url;

// Resolves if the broker opens a WebSocket.
export function openSocket(address) {
  const socket = new WebSocket(socketUrl(address), "mqtt");
  return new Promise((resolve, reject) => {
    socket.onopen = resolve;
    socket.onerror = reject;
  }).finally(() => socket.close());
}

// Enters a room like `enterRoom` in connection_steps.mjs. Fails with an `Error` of MQTT.js.
export async function enterBroker(address, room, member, receive) {
  const { default: mqtt } = await import("mqtt");
  const { url, username, password, iceServers, prefix } = parseAddress(address);
  const options = { username, password, reconnectPeriod: 0 };
  const client = await mqtt.connectAsync(url, options, false);
  client.on("message", (_topic, body) => receive(JSON.parse(body)));
  const topic = (name) => `${prefix}${room}/${name}`;
  await client.subscribeAsync(topic(member));
  const send = ({ to, body }) => client.publish(topic(to), JSON.stringify(body));
  return { member, iceServers, send, close: () => client.end(true) };
}
