// Reads a QR code with the camera.
const FORMATS = { formats: ["qr_code"] };
const INTERVAL = 100; // milliseconds between two looks

// Firefox never requests a module again that it could not load, until the page is reloaded. A fetch
// can be repeated, and leaves the files in the browser's cache. The first one imports the other.
async function importDecoder() {
  for (const file of ["./qr/decode.js", "./qr/index.js"]) {
    const response = await fetch(new URL(file, import.meta.url));
    if (!response.ok) throw new Error(`${file}: HTTP status ${response.status}`);
    await response.arrayBuffer();
  }
  return import("./qr/decode.js");
}

async function makeDetector() {
  const own = globalThis.BarcodeDetector;
  if ((await own?.getSupportedFormats())?.includes("qr_code")) return new own(FORMATS);
  const { BarcodeDetector } = await importDecoder();
  return new BarcodeDetector(FORMATS);
}

// Resolves with the code's text, or with "" if `stop` is called before.
export async function scan(video) {
  const detector = await makeDetector();
  const wanted = { facingMode: "environment", width: { ideal: 1280 }, height: { ideal: 720 } };
  const stream = await navigator.mediaDevices.getUserMedia({ video: wanted });
  video.srcObject = stream;
  try {
    await video.play();
    while (stream.active) {
      const [found] = await detector.detect(video);
      if (found) return found.rawValue;
      await new Promise((resolve) => setTimeout(resolve, INTERVAL));
    }
    return "";
  } finally {
    stop(video);
  }
}

export function stop(video) {
  for (const track of video.srcObject?.getTracks() ?? []) track.stop();
  video.srcObject = null;
}
