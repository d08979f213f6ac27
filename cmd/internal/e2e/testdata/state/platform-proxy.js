import { createServer } from "node:http";
import { getPlatformProxy } from "wrangler";
import worker from "./index.js";

const { env } = await getPlatformProxy({ persist: { path: "own/v3" } });
const server = createServer(async (request, response) => {
  response.end(await (await worker.fetch(new Request(`http://app${request.url}`), env)).text());
});
server.listen(0, "127.0.0.1", () => console.log(`Listening on http://127.0.0.1:${server.address().port}`));
