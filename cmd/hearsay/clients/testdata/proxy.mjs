// Serves worker.mjs in Node.js, with the bindings of getPlatformProxy, and prints its URL.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { getPlatformProxy } from "wrangler";
import worker from "./worker.mjs";

const { env } = await getPlatformProxy();
const server = createServer(async (request, response) => {
  const answer = await worker.fetch({ json: () => json(request) }, env);
  response.end(await answer.text());
});
server.listen(0, "127.0.0.1", () => console.log(`http://127.0.0.1:${server.address().port}`));
