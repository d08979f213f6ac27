// The page lets the frame of a report navigate to a blob: URL, for downloads. This checks what a document there can reach.

/** Tells the page which of the two it has reached. It runs in that document. */
async function reach(cluster) {
  const reached = [];
  try {
    reached.push(`the page ${parent.document.title}`);
  } catch {
    // The sandbox has refused it.
  }
  await fetch(`${cluster}/v1/cluster`, { mode: "no-cors" }).then(
    () => reached.push("the cluster"),
    () => {},
  );
  parent.postMessage(reached, "*");
}

/** Returns a script for the frame, which replaces the report by such a document. */
export function escapeScript(cluster) {
  const html = `<script>(${reach})(${JSON.stringify(cluster)})</script>`;
  return `void (location = URL.createObjectURL(new Blob([${JSON.stringify(html)}], { type: "text/html" })))`;
}
