// The tests reach the Worker through these clients. Each returns the body, or the status of an error.
if (!process.env.WORKER_URLS) throw new Error("run these tests with: hearsay worker test");

export const [virginia, dublin, tokyo] = process.env.WORKER_URLS.split(",").map((url) => async (method, path, body, headers) => {
  const response = await fetch(url + path, { method, headers, body: typeof body === "object" ? JSON.stringify(body) : body });
  const text = await response.text();
  if (!response.ok) return response.status;
  return response.headers.get("Content-Type")?.includes("json") ? JSON.parse(text) : text;
});

// aMinutePasses makes all regions show all earlier writes, without the wait.
export async function aMinutePasses() {
  const status = await virginia("POST", "/cdn-cgi/hearsay/settle");
  if (status) throw new Error(`the regions did not settle: status ${status}`);
}
