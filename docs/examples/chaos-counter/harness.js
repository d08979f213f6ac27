// What both versions of the counter share: a small KV client, and a test that counts visits in every region.
import { setTimeout as sleep } from "node:timers/promises";

const env = process.env;
if (!env.HEARSAY_URLS) {
  console.error("Run this with: hearsay chaos run scenario.yaml -- node FILE");
  process.exit(2);
}

/** Returns a client for a node of the region. It repeats a request until it gets a response. */
function connect(region, session) {
  const [node] = env[`HEARSAY_URLS_${region.toUpperCase().replace(/[^A-Z0-9]/g, "_")}`].split(",");
  const headers = { "X-KV-Namespace": env.HEARSAY_NAMESPACE_ID, "Hearsay-Session": session };
  if (env.HEARSAY_TOKEN) headers.Authorization = `Bearer ${env.HEARSAY_TOKEN}`;

  async function send(method, key, body) {
    for (; ; await sleep(50)) {
      let response, text;
      try {
        response = await fetch(`${node}/${encodeURIComponent(key)}`, { method, headers, body, signal: AbortSignal.timeout(5000) });
        text = await response.text();
      } catch {
        continue; // a timeout or a broken connection
      }
      if (response.ok) return text;
      if (response.status === 404) return null;
      if (response.status < 500) throw new Error(`${method} ${key}: ${response.status} ${text}`);
    }
  }
  return { get: (key) => send("GET", key), put: (key, value) => send("PUT", key, String(value)) };
}

/**
 * Runs a server in each region until the scenario ends, and then compares the total with the number of visits.
 * newServer(kv, region) returns a function that counts one visit, and total(kv, regions) reads the count.
 */
export async function test({ newServer, total }) {
  const regions = env.HEARSAY_REGION_NAMES.split(",");
  const end = Date.now() + 1000 * Number(env.HEARSAY_RUN_SECONDS);
  let visits = 0;
  await Promise.all(regions.map(async (region) => {
    const visit = newServer(connect(region, `server in ${region}`), region);
    for (; Date.now() < end; await sleep(50)) {
      await visit();
      visits++;
    }
  }));

  // The faults are over, but the last writes may still be on their way.
  const auditor = connect(regions[0], "auditor");
  const deadline = Date.now() + 1000 * Number(env.PATIENCE_SECONDS ?? 10);
  let counted;
  while ((counted = await total(auditor, regions)) !== visits && Date.now() < deadline) await sleep(200);
  console.log(`counted ${counted} of ${visits} visits`);
  process.exitCode = counted === visits ? 0 : 1;
}
