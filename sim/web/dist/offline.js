// The service worker of the static site. The network comes first, so a visitor never stays on an old version.

const files = ["./", "page.js", "page.css", "worker.js", "lessons.json", "engine.wasm"];

// addAll stores all files or none, so the copy is of one version.
const store = async () => (await caches.open(registration.scope)).addAll(files);

addEventListener("install", (event) => event.waitUntil(store()));

addEventListener("fetch", (event) => {
  const visit = event.request.mode === "navigate";
  event.respondWith(fetch(event.request).catch(async () => (await caches.match(visit ? "./" : event.request)) ?? Response.error()));
  if (visit) event.waitUntil(store().catch(() => {})); // offline, the last copy stays
});
