// The tests reach the Worker through these clients. Each returns the body, or the status of an error.
import { exports } from "cloudflare:workers";

// Without hearsay, the header has no effect.
const clientIn = (region) => async (method, path, body, headers) => {
  const response = await exports.default.fetch(`http://example${path}`, {
    method,
    headers: { ...headers, "Hearsay-Region": region },
    body: typeof body === "object" ? JSON.stringify(body) : body,
  });
  const text = await response.text();
  if (!response.ok) return response.status;
  return response.headers.get("Content-Type")?.includes("json") ? JSON.parse(text) : text;
};

export const [virginia, dublin, tokyo] = ["us-east", "eu-west", "ap-northeast"].map(clientIn);

// aMinutePasses makes all regions show all earlier writes, without the wait.
export const aMinutePasses = () => globalThis.hearsay?.settle();
