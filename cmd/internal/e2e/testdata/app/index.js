// The Worker of the tests of 'hearsay worker'. A path is /ROUTE/KEY/VALUE.
import { DurableObject } from "cloudflare:workers";
import { routes } from "./routes.js";

export class Room extends DurableObject {
  fetch(request) {
    return routes(request, this.env, this.ctx);
  }
  get(key) {
    return this.env.KV.get(key);
  }
  get local() {
    return this.get("local");
  }
}

export default { fetch: routes };
