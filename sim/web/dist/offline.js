// The service worker of the static site. It tries the network before its cache, so a visitor is never stuck on an old version.

const files = ["./", "page.js", "page.css", "worker.js", "lessons.json", "engine.wasm.gz"];

// A new version has the same file names, so the browser must ask the server before it uses its HTTP cache.
const fresh = (request) => new Request(request, { cache: "no-cache" });

// addAll stores either all files or none, so the offline copy never mixes two versions.
const store = async () => (await caches.open(registration.scope)).addAll(files.map(fresh));

addEventListener("install", (event) => event.waitUntil(store()));

const own = [...files, "index.html"].map((name) => new URL(name, location).pathname);

/** How many ms the server has for the start of its response, if there is a copy to use instead. */
const patience = 4000;

/** The pages that came from the copy. So do their files, which then neither wait again nor belong to another version. */
const copiedPages = new Set();

async function respond({ request, clientId, resultingClientId }) {
  const visit = request.mode === "navigate";
  const copy = await caches.match(visit ? "./" : request);
  if (!copy) return fetch(fresh(request));
  if (!visit && copiedPages.has(clientId)) return copy;
  const late = new Promise((resolve) => setTimeout(resolve, patience));
  const response = await Promise.race([fetch(fresh(request)).catch(() => {}), late]);
  if (response && response.status < 500) return response;
  if (visit && resultingClientId) copiedPages.add(resultingClientId);
  return copy;
}

addEventListener("fetch", (event) => {
  // Other sites may lie below this one's directory.
  if (!own.includes(new URL(event.request.url).pathname)) return;
  event.respondWith(respond(event));
  if (event.request.mode === "navigate") event.waitUntil(store().catch(() => {})); // when offline, keep the previous copy
});
