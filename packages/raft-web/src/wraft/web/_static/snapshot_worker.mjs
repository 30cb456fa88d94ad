// Makes the snapshot from which later visits start.
import { storeSnapshot } from "./python.mjs";

self.onmessage = async ({ data }) => {
  try {
    await storeSnapshot(data);
  } catch (error) {
    console.warn("Later visits start without a snapshot.", error);
  }
  postMessage("done");
};
