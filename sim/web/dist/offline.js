// The service worker of the static site. It tries the network before its cache, so a visitor is never stuck on an old version.

const files = ["./", "page.js", "page.css", "worker.js", "lessons.json", "engine.wasm.gz"];

// A new version has the same file names, so the browser must ask the server before it uses its HTTP cache.
const fresh = (request) => new Request(request, { cache: "no-cache" });

// addAll stores either all files or none, so the offline copy never mixes two versions.
const store = async () => (await caches.open(registration.scope)).addAll(files.map(fresh));

addEventListener("install", (event) => event.waitUntil(store()));

const own = [...files, "index.html"].map((name) => new URL(name, location).pathname);

addEventListener("fetch", (event) => {
  // Other sites may lie below this one's directory.
  if (!own.includes(new URL(event.request.url).pathname)) return;
  const visit = event.request.mode === "navigate";
  event.respondWith(fetch(fresh(event.request)).catch(async () => (await caches.match(visit ? "./" : event.request)) ?? Response.error()));
  if (visit) event.waitUntil(store().catch(() => {})); // when offline, keep the previous copy
});
