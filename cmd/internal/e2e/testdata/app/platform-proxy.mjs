// Runs the routes in Node.js with the bindings of getPlatformProxy, as the development servers of frameworks do.
import { createServer } from "node:http";
import { getPlatformProxy } from "wrangler";
import { routes } from "./routes.js";

const { env, ctx } = await getPlatformProxy();
const server = createServer(async (request, response) => {
  response.end(await (await routes(new Request(`http://app${request.url}`), env, ctx)).text());
});
server.listen(0, "127.0.0.1", () => console.log(`Listening on http://127.0.0.1:${server.address().port}`));
