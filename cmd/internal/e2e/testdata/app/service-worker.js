import { routes } from "./routes.js";

addEventListener("fetch", (event) => event.respondWith(routes(event.request, { KV }, event)));
