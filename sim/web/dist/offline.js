// The service worker of the static site. It tries the network before its cache, so a visitor is never stuck on an old version.

const files = ["./", "page.js", "page.css", "worker.js", "lessons.json", "engine.wasm.gz"];

// addAll stores either all files or none, so the offline copy never mixes two versions.
const store = async () => (await caches.open(registration.scope)).addAll(files);

addEventListener("install", (event) => event.waitUntil(store()));

addEventListener("fetch", (event) => {
  const visit = event.request.mode === "navigate";
  event.respondWith(fetch(event.request).catch(async () => (await caches.match(visit ? "./" : event.request)) ?? Response.error()));
  if (visit) event.waitUntil(store().catch(() => {})); // when offline, keep the previous copy
});
