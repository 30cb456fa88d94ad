// The steps of check.mjs. A step returns its checks, `{ address, run }`: one for each of its servers,
// or a single one without an address. `run` returns a message, or throws `Failed`.
import { fetchSettings, needsLogin, parseSettings } from "./login.mjs";
import { unmetRequirement } from "./requirements.mjs";

const { _ } = window.raftLanguage;
const TIMEOUT = 10_000; // milliseconds

export class Failed extends Error {
  // `visitor` and `owner` say what each of them can do. `stops`: the next steps must fail, too.
  // `owner` is only in the report, and is not translated.
  constructor(text, { visitor, owner = undefined, stops = false }) {
    super(text);
    this.visitor = visitor;
    this.owner = owner;
    this.stops = stops;
  }
}

const ANOTHER_NETWORK = _("Try another network, such as a phone's hotspot.");
const FIREWALL = [_("A firewall or a virus scanner may prevent it."), ANOTHER_NETWORK].join(" ");

const LOCAL = /:\/\/(([^/:]+\.)?localhost|127\.[\d.]+|\[::1\])(:|\/|$)/;

function within(promise, otherwise) {
  const late = new Promise((_, reject) => setTimeout(() => reject(otherwise), TIMEOUT));
  return Promise.race([promise, late]);
}

// Like `introducer_urls` in wraft/web/_shell/page/urls.py.
function serverUrls(addresses) {
  const scheme = location.protocol === "https:" ? "wss" : "ws";
  const urls = [addresses].flat().map((address) => {
    const path = address.replace(/^\.\//, () => new URL("..", location.href).pathname);
    if (path.startsWith("/")) return `${scheme}://${location.host}${path}`;
    return address.replaceAll("{hostname}", location.hostname);
  });
  return [...new Set(urls)];
}

// Returns the address without a password and parameters, to show it. Like `public_address` in
// wraft/transport/common/introducer_addresses.py.
export const publicAddress = (url) => url.replace(/\/\/[^/?]*@/, "//").replace(/\?.*/, "");

// Like `_token` in wraft/web/_shell/hosts/tab.py.
async function getToken(url) {
  if (!url) return "";
  const response = await fetch(url, { cache: "no-store", credentials: "include" });
  return response.ok ? (await response.text()).trim() : "";
}

// --- an MQTT broker instead of an introducer; members use wraft/transport/webrtc/_mqtt ------------

function iceServer(scheme, server) {
  const name = server.replace(new RegExp(`^${scheme}:`), ""); // it may be a whole URL
  const [, username, credential, host] = /^(?:(.*?):(.*)@)?(.*)$/.exec(name);
  return { urls: `${scheme}:${host}`, username, credential };
}

// Like `parse_broker_address` in wraft/transport/common/introducer_addresses.py.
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

const isBroker = (address) => address.startsWith("mqtt");

// The URL of the WebSocket that an address stands for.
const socketUrl = (address) => parseAddress(address).url;

// Resolves if the broker opens a WebSocket.
function openSocket(address) {
  const socket = new WebSocket(socketUrl(address), "mqtt");
  return new Promise((resolve, reject) => {
    socket.onopen = resolve;
    socket.onerror = reject;
  }).finally(() => socket.close());
}

// Enters a room like `enterRoom`. Fails with an `Error` of MQTT.js.
async function enterBroker(address, room, member, receive) {
  const { default: mqtt } = await import("mqtt");
  const { url, username, password, iceServers, prefix } = parseAddress(address);
  /** @type {import("mqtt").IClientOptions} */
  const options = { username, password, protocolVersion: 5, reconnectPeriod: 0 };
  const client = await mqtt.connectAsync(url, options, false);
  client.on("message", (_topic, body) => receive(JSON.parse(body.toString())));
  const topic = (name) => `${prefix}${room}/${name}`;
  await client.subscribeAsync(topic(member));
  const send = ({ to, body }) => client.publish(topic(to), JSON.stringify(body));
  return { member, iceServers, send, close: () => client.end(true) };
}

// --- the steps -----------------------------------------------------------------------------------

function checkBrowser() {
  const [text, visitor] = unmetRequirement() ?? [];
  if (text) throw new Failed(text, { visitor, owner: visitor, stops: true });
  return _("It can run this site.");
}

async function reachSite(way) {
  const url = new URL("../site.json", location.href);
  const offline = new Failed(_("This site does not answer."), {
    visitor: _("Check the internet connection of this device."),
    owner: "Start the web server. It must serve the whole folder that `wraft web build` made.",
    stops: true,
  });
  const settings = await within(fetchSettings(), offline).catch(() => Promise.reject(offline));
  if (needsLogin(settings)) {
    throw new Failed(_("This site asks you to log in again."), {
      visitor: _("Press “Check again” to log in."),
      owner: "The web server redirects or refuses the request for site.json.",
      stops: true,
    });
  }
  let site;
  try {
    // The service worker answers other requests without a network.
    const { ok } = await within(fetch(url, { method: "HEAD", cache: "no-store" }), offline);
    if (!ok) throw offline;
    site = await parseSettings(settings);
    way.urls = serverUrls(site.introducer);
    way.keepers = serverUrls(site.keepers ?? []);
    way.token = await getToken(site.token_url);
  } catch (error) {
    if (site || !(error instanceof SyntaxError)) throw offline;
    throw new Failed(error.message, {
      visitor: _("Tell the owner of the site."),
      owner: "Correct site.json.",
      stops: true,
    });
  }
  return _("This device has a network, and this site answers.");
}

async function reachServer(way) {
  if (!window.RTCPeerConnection) {
    const text = _("This browser cannot connect to other devices directly (it has no WebRTC).");
    throw new Failed(text, {
      visitor: _("Use another browser."),
      owner: "A keeper relays for it.",
      stops: true,
    });
  }
  const shown = publicAddress(way.url);
  const address = shown.replace(/^ws/, "http");
  const failed = new Failed(_("The meeting server, which connects the devices, does not answer."), {
    visitor: ANOTHER_NETWORK,
    owner:
      `The name, the port or the certificate of ${shown} is wrong, or nothing runs there. ` +
      `\`wraft doctor --introducer ${shown}\` says which.` +
      (isBroker(way.url) ? "" : ` So does a browser at ${address}.`),
    stops: true,
  });
  // An https:// page may open insecure connections only to this machine.
  if (location.protocol === "https:" && /^(ws|mqtt):/.test(way.url) && !LOCAL.test(shown)) {
    const scheme = isBroker(way.url) ? "mqtts" : "wss";
    failed.owner =
      `This site has https://, so the address in site.json must begin with ${scheme}://, not ${shown}. ` +
      "For that, a web server with TLS must be in front.";
    throw failed;
  }
  try {
    // Not every MQTT broker answers plain HTTP requests.
    const answer = isBroker(way.url)
      ? openSocket(way.url)
      : fetch(address, { mode: "no-cors", cache: "no-store" });
    await within(answer, failed);
  } catch {
    throw failed;
  }
  return _("Its name, its port and its certificate are right.");
}

async function enterRoomAtBroker(way, receive) {
  const failed = new Failed(_("The meeting server answers, but does not let this device in."), {
    visitor: FIREWALL,
    stops: true,
  });
  try {
    const entered = await within(enterBroker(way.url, way.room, hex(8), receive), failed);
    way.sockets.push(entered);
    return entered;
  } catch (error) {
    failed.owner = `The MQTT broker must accept MQTT 5 over WebSockets at ${socketUrl(way.url)}. ${error.message}`;
    throw failed;
  }
}

// Enters the room as one more member. `receive` gets the signals of the others.
function enterRoom(way, receive) {
  if (isBroker(way.url)) return enterRoomAtBroker(way, receive);
  const url = new URL(way.url);
  // A load balancer sends the same value to the same introducer. Members take a hash of the room.
  url.searchParams.set("room", way.room.slice(0, 16));
  if (way.token) url.searchParams.set("token", way.token);
  const socket = new WebSocket(url);
  way.sockets.push(socket);
  const member = hex(8);
  const send = (frame) => socket.readyState === 1 && socket.send(JSON.stringify(frame));
  const blocked = new Failed(_("The meeting server answers, but no lasting connection opens."), {
    visitor: FIREWALL,
    owner:
      "The web server must pass WebSockets on to the introducer, and the introducer's --origin " +
      `must admit ${location.origin}. The address of an MQTT broker begins with mqtts:// in site.json.`,
    stops: true,
  });
  const entered = new Promise((resolve, reject) => {
    socket.onopen = () => send({ type: "join", protocol: 1, room: way.room, member });
    socket.onclose = () => reject(blocked);
    socket.onmessage = ({ data }) => {
      const frame = JSON.parse(data);
      if (frame.type === "signal") receive(frame.body);
      if (frame.type === "welcome") resolve({ member, iceServers: frame.ice_servers, send });
      if (frame.type === "refused") {
        const text = _("The meeting server refuses this device. {reason}", {
          reason: frame.message,
        });
        const owner =
          frame.code === "bad_token"
            ? "`token_url` in site.json must lead to a token that is signed with the introducer's secret."
            : "Raise the limits of the introducer, or update it.";
        reject(new Failed(text, { visitor: _("Try again later."), owner, stops: true }));
      }
    };
  });
  return within(entered, blocked);
}

const hex = (bytes) =>
  [...crypto.getRandomValues(new Uint8Array(bytes))]
    .map((byte) => byte.toString(16).padStart(2, "0"))
    .join("");

async function useRoom(way) {
  way.room = hex(32);
  way.sockets = [];
  way.first = await enterRoom(way, (signal) => way.receive(signal));
  const urls = way.first.iceServers.flatMap((server) =>
    [server.urls].flat().map((url) => ({ ...server, urls: url })),
  );
  way.stun = urls.filter(({ urls: url }) => url.startsWith("stun"));
  way.turn = urls.filter(({ urls: url }) => url.startsWith("turn"));
  return _("It lets this device in.");
}

// Returns the browser's error if it rejects the server's address or password.
function rejectionOf(server) {
  try {
    new RTCPeerConnection({ iceServers: [server] }).close();
  } catch (error) {
    return error;
  }
}

// Returns a check for each STUN or TURN server, which runs `use` if the browser accepts it.
function checkEach(servers, use) {
  return servers.map((server) => ({
    address: server.urls,
    run: () => {
      const error = rejectionOf(server);
      if (!error) return use(server);
      throw new Failed(_("This browser rejects the server's address or password."), {
        visitor: _("Try another browser."),
        owner: `Correct or remove ${server.urls}. ${error.message}`,
      });
    },
  }));
}

// Resolves when the server has reported this device's public address.
function askStun(server) {
  const connection = new RTCPeerConnection({ iceServers: [server] });
  const silent = new Failed(
    _("This network blocks the server for direct connections, or it is down."),
    {
      visitor: ANOTHER_NETWORK,
      owner:
        `${server.urls} does not answer. If it answers elsewhere, the visitor's network blocks UDP. ` +
        "Then it needs a keeper, or a TURN server that uses TCP, best with TLS on port 443.",
    },
  );
  let errors = 0;
  /** @type {Promise<void>} */
  const told = new Promise((resolve, reject) => {
    connection.onicecandidateerror = () => (errors += 1);
    connection.onicecandidate = ({ candidate }) => {
      if (candidate?.type === "srflx") resolve();
      // Without an error, the public address is one that this device knew already.
      if (!candidate) errors ? reject(silent) : resolve();
    };
  });
  connection.createDataChannel("check");
  connection.setLocalDescription();
  return within(told, silent).finally(() => connection.close());
}

function useStun({ stun, reach }) {
  return checkEach(stun, async (server) => {
    await askStun(server);
    reach.add("stun");
    return _("This network lets devices in other networks connect directly.");
  });
}

// One of two connections in this page. `send` delivers a signal to the other one.
class End {
  constructor(config, send) {
    this.connection = new RTCPeerConnection(config);
    this.connection.onicecandidate = ({ candidate }) => {
      if (candidate?.type === "relay") this.hasRelay = true;
      send({ candidate });
    };
    this.connection.onicecandidateerror = ({ errorCode }) => (this.error = errorCode);
    this.send = send;
    /** @type {Promise<void>} */
    this.described = new Promise((resolve) => (this.onDescribed = resolve));
  }

  async describe() {
    await this.connection.setLocalDescription();
    this.send({ description: this.connection.localDescription });
  }

  async receive({ description, candidate }) {
    if (!description) {
      await this.described;
      return this.connection.addIceCandidate(candidate);
    }
    await this.connection.setRemoteDescription(description);
    this.onDescribed();
    if (description.type === "offer") await this.describe();
  }
}

// Resolves when a data channel opens between two ends.
async function openChannel(one, other, failed) {
  const channel = one.connection.createDataChannel("check");
  const opened = new Promise((resolve) => (channel.onopen = resolve));
  one.describe();
  try {
    await within(opened, failed);
  } finally {
    one.connection.close();
    other.connection.close();
  }
}

const UNREACHABLE = 701; // WebRTC's own code; the others are the server's
const TURN_ADVICE = {
  401: "the TURN server refuses the password. It and the introducer need one secret and one time.",
  [UNREACHABLE]:
    "the TURN server does not answer. If it answers elsewhere, the visitor's network blocks it: " +
    "let it use TLS on port 443, too.",
  undefined: "the TURN server answers, but relays nothing. Open its relay ports (UDP).",
};

const TLS_ADVICE =
  "no TLS connection opens. Check that the TURN server can read its certificate, that the " +
  "certificate is valid for this name, and that the port is open. Port 443 passes most firewalls.";

async function useRelay(server) {
  const config = { iceServers: [server], iceTransportPolicy: "relay" };
  const one = new End(config, (signal) => other.receive(signal));
  const other = new End(config, (signal) => one.receive(signal));
  const failed = new Failed(_("The relay does not answer."), { visitor: ANOTHER_NETWORK });
  try {
    await openChannel(one, other, failed);
  } catch (error) {
    // A browser may still be waiting for a silent server, and have reported no error.
    const code = one.error ?? other.error ?? (one.hasRelay ? undefined : UNREACHABLE);
    const isTls = server.urls.startsWith("turns:");
    const advice = code === UNREACHABLE && isTls ? TLS_ADVICE : TURN_ADVICE[code];
    failed.owner = `${server.urls}: ${advice ?? `error ${code}. See its log.`}`;
    if (code !== UNREACHABLE) {
      failed.message = _("The relay does not work.");
      failed.visitor = _("Only the owner of this site can repair it.");
    }
    throw error;
  }
}

function useTurn({ turn, reach }) {
  return checkEach(turn, async (server) => {
    await useRelay(server);
    reach.add("turn");
    return _("It connects devices that have no direct way.");
  });
}

async function connectTwo(way) {
  const { first } = way;
  const second = await enterRoom(way, (signal) => other.receive(signal));
  const config = {
    iceServers: [...way.stun, ...way.turn].filter((server) => !rejectionOf(server)),
  };
  const to =
    (from, { member }) =>
    (body) =>
      from.send({ type: "signal", to: member, body });
  const one = new End(config, to(first, second));
  const other = new End(config, to(second, first));
  way.receive = (signal) => one.receive(signal);
  await openChannel(
    one,
    other,
    new Failed(_("This browser opens no connection, even to itself."), {
      visitor: _("A setting, an extension or a firewall may block WebRTC. Try another browser."),
      owner: "The server works.",
    }),
  );
  way.reach.add("local");
  return _("Two connections from here have met through the meeting server.");
}

// Encodes a short array of small integers, strings and short buffers in MessagePack.
function pack(...items) {
  const encode = (item) => {
    if (typeof item === "number") return [item];
    if (typeof item !== "string") return [0xc4, item.byteLength, ...new Uint8Array(item)];
    const text = new TextEncoder().encode(item);
    const size = text.length;
    return [
      ...(size < 32 ? [0xa0 + size] : size < 256 ? [0xd9, size] : [0xda, size >> 8, size]),
      ...text,
    ];
  };
  return Uint8Array.of(0x90 + items.length, ...items.flatMap(encode));
}

// Enters an empty room, because a keeper checks the host name and the token only then. The frames
// are those of wraft/transport/keeper/frames.py.
async function enterKeeper(address, { token, sockets }) {
  const [HELLO, COPY] = [2, 3];
  const failed = new Failed(
    _("The server that relays between networks does not let this device in."),
    {
      visitor: ANOTHER_NETWORK,
      owner:
        `A keeper must run at ${publicAddress(address)}, with that host as its --keep-host, and accept the ` +
        "site's token if it requires one. A member started with `wraft run --keeper` logs the reason.",
    },
  );
  const keys = await crypto.subtle.generateKey("Ed25519", false, ["sign", "verify"]);
  const url = new URL(address);
  url.pathname = url.pathname.replace(/\/+$/, "") || "/keeper/v1";
  const host = `${url.hostname.replace(/[[\]]/g, "")}:${url.port || (url.protocol === "wss:" ? 443 : 80)}`;
  const socket = Object.assign(new WebSocket(url), { binaryType: "arraybuffer" });
  sockets.push(socket);
  const receive = () =>
    within(
      new Promise((resolve, reject) => {
        socket.onmessage = ({ data }) => resolve(new Uint8Array(data));
        socket.onclose = () => reject(failed);
      }),
      failed,
    );
  const signed = pack("wraft keeper hello 1", (await receive()).slice(4, 36), "check", host);
  const signature = await crypto.subtle.sign("Ed25519", keys.privateKey, signed);
  socket.send(
    pack(
      HELLO,
      await crypto.subtle.exportKey("raw", keys.publicKey),
      signature,
      "check",
      token,
      host,
    ),
  );
  if ((await receive())[1] !== COPY) throw failed;
}

function useKeeper(way) {
  way.sockets = [];
  return way.keepers.map((url) => ({
    address: publicAddress(url),
    run: async () => {
      await enterKeeper(url, way);
      way.reach.add("keeper");
      return _("It connects devices in any network.");
    },
  }));
}

const single = (check) => (way) => [{ run: () => check(way) }];

// The second one sets `way.urls`, the addresses of all meeting servers.
export const FIRST_STEPS = [
  [_("This browser"), single(checkBrowser)],
  [_("This site"), single(reachSite)],
  [_("Relay (keeper)"), useKeeper],
];

// Through one meeting server: `way.url` is its address.
export const SERVER_STEPS = [
  [_("Meeting server"), single(reachServer)],
  [_("Connection to it"), single(useRoom)],
  [_("Direct way (STUN)"), useStun],
  [_("Relay (TURN)"), useTurn],
  [_("Test connection"), single(connectTwo)],
];
