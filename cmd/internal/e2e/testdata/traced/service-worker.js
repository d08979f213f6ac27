import handler from "./handler.js";

addEventListener("fetch", (event) => event.respondWith(handler.fetch(event.request, globalThis, event)));
