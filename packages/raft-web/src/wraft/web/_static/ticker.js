// Wakes the page after the requested delay, in milliseconds. Only the last request counts.
let timer;
self.onmessage = ({ data }) => {
  clearTimeout(timer);
  timer = setTimeout(postMessage, data, 0);
};
postMessage(0); // it works
