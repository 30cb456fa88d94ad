// The limit of the browser: only the messages and storage calls of a replicated write.
//
// Three of these pages are a leader and two followers. For a write the leader stores a record and sends
// a message to the followers; a follower stores it and sends an answer. Two stored copies complete
// the write. Sizes are those of the bench app, measured before. There is no Raft: no terms, no
// elections, no checks. Keys are used again, so the storage does not fill up.

const KEYS = 256;
const BATCH_DELAY = 25; // milliseconds that messages to one follower wait, as in our pages
const PROPOSE = 1,
  APPEND = 2,
  ANSWER = 3,
  DONE = 4; // the first byte; a number of 4 bytes follows

const peers = []; // { channel, connection }, in the order of the windows without this one
const latin1 = new TextDecoder("latin1");
let onDone = () => {}; // a proposing follower's
let stored = 0; // records of this run

const key = (number) => `limit:${String(number % KEYS).padStart(10, "0")}`;

const result = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
const opening = indexedDB.open("limit");
opening.onupgradeneeded = () => opening.result.createObjectStore("records");
const database = await result(opening);
const records = (mode) =>
  database.transaction("records", mode, { durability: "strict" }).objectStore("records");

// By the durability. `store` takes bytes, and calls `done` when they are stored.
const STORAGES = {
  browser: {
    store(bytes, done) {
      localStorage.setItem(key(++stored), latin1.decode(bytes));
      done();
    },
    last: () => localStorage.getItem(key(stored)),
    clear: () => localStorage.clear(),
  },
  disk: {
    store(bytes, done) {
      const { transaction } = records("readwrite").put(bytes, key(++stored));
      transaction.oncomplete = done;
      transaction.commit();
    },
    last: () => result(records("readonly").get(key(stored))),
    clear: () => result(records("readwrite").clear()),
  },
};
let storage;

function frame(kind, size) {
  const bytes = new Uint8Array(size).fill(0x78);
  bytes[0] = kind;
  const view = new DataView(bytes.buffer);
  return (number) => {
    view.setUint32(1, number);
    return bytes; // send copies it
  };
}

// ---------------------------------------------------------------------------------- the connections

function connect(position) {
  const connection = new RTCPeerConnection({ iceServers: [] });
  const channel = connection.createDataChannel("raft", { negotiated: true, id: 0, ordered: true });
  channel.binaryType = "arraybuffer";
  const peer = { connection, channel };
  peers[position] = peer;
  channel.onmessage = ({ data }) => receive(peer, data);
  return peer;
}

const gathered = async (connection) => {
  while (connection.iceGatheringState !== "complete") {
    await new Promise((done) => (connection.onicegatheringstatechange = done));
  }
  return connection.localDescription.sdp;
};

async function offer(position) {
  const { connection } = connect(position);
  await connection.setLocalDescription();
  return gathered(connection);
}

async function answer(position, sdp) {
  const { connection } = connect(position);
  await connection.setRemoteDescription({ type: "offer", sdp });
  await connection.setLocalDescription();
  return gathered(connection);
}

async function accept(position, sdp) {
  const { connection, channel } = peers[position];
  const opened = new Promise((done) => (channel.onopen = done));
  await connection.setRemoteDescription({ type: "answer", sdp });
  await opened;
}

// ------------------------------------------------------------------------------------------ messages

let proposeFrame, messageFrame, answerFrame, doneFrame;

// Sets the sizes in bytes and the writes per message, on all three pages before each run.
async function prepare({ message, answer, batch, durability }) {
  storage = STORAGES[durability];
  proposeFrame = frame(PROPOSE, message * batch);
  messageFrame = frame(APPEND, message * batch);
  answerFrame = frame(ANSWER, answer);
  doneFrame = frame(DONE, answer);
  stored = 0;
  await storage.clear();
}

// The number of records that this page has stored in the run, and the length of the last one.
const written = async () => ({ records: stored, last: (await storage.last())?.length ?? 0 });

function receive(peer, data) {
  const view = new DataView(data);
  const number = view.getUint32(1);
  switch (view.getUint8(0)) {
    case APPEND:
      storage.store(new Uint8Array(data), () => peer.channel.send(answerFrame(number)));
      break;
    case ANSWER:
      onStored(number);
      break;
    case PROPOSE:
      replicate(number, () => peer.channel.send(doneFrame(number)));
      break;
    case DONE:
      onDone(number);
  }
}

// ------------------------------------------------------------------------------------------ the leader

let lastNumber = 0;
const waiting = new Map();

function onStored(number) {
  const write = waiting.get(number);
  if (write && ++write.copies === 2) {
    waiting.delete(number);
    write.done();
  }
}

function replicate(_, done) {
  lastNumber = (lastNumber + 1) >>> 0;
  const number = lastNumber;
  waiting.set(number, { copies: 0, done });
  const message = messageFrame(number);
  peers[0].channel.send(message);
  later(message);
  storage.store(message, () => onStored(number));
}

let held = []; // messages to the other follower, sent as one
function later(message) {
  if (held.push(message.slice()) === 1) setTimeout(sendHeld, BATCH_DELAY);
  else if (held.length * message.length > 2 ** 16) sendHeld(); // a channel's maximum message size
}
function sendHeld() {
  if (held.length === 0) return;
  const all = new Uint8Array(held.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of held) {
    all.set(part, offset);
    offset += part.length;
  }
  held = [];
  peers[1].channel.send(all);
}

// ---------------------------------------------------------------------------------------- the load

// Runs a closed loop of `depth` batches for some seconds. `from` is the role of this page. The leader
// of a follower is its first peer.
function run({ seconds, depth, batch, from }) {
  const open = new Map();
  onDone = (number) => {
    const done = open.get(number);
    open.delete(number);
    done();
  };
  const write =
    from === "leader"
      ? replicate
      : (number, done) => {
          open.set(number, done);
          peers[0].channel.send(proposeFrame(number));
        };
  return new Promise((resolve) => {
    const latencies = [];
    const since = performance.now();
    const until = since + seconds * 1000;
    let number = 0;
    let outstanding = 0;
    let ended = since;
    const start = () => {
      const started = performance.now();
      outstanding++;
      write(++number, () => {
        const now = performance.now();
        ended = now;
        latencies.push(now - started);
        outstanding--;
        if (now < until) start();
        else if (outstanding === 0) resolve(summary(latencies, ended - since, batch));
      });
    };
    for (let each = 0; each < depth; each++) start();
  });
}

function summary(latencies, wall, batch) {
  latencies.sort((a, b) => a - b);
  const count = latencies.length;
  const at = (share) => latencies[Math.min(Math.floor(count * share), count - 1)] / 1000;
  return {
    operations: count * batch,
    seconds: wall / 1000,
    p50: at(0.5),
    p99: at(0.99),
    longest: at(1),
  };
}

globalThis.limit = { offer, answer, accept, prepare, run, written };
