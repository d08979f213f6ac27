// Shows and edits the value, the metadata and the TTL of one key at one node.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Form, Input, Problem } from "../../controls";
import { useLoad } from "../../hooks";
import { brief } from "../api";
import { excerptOf } from "../excerpt";
import { describeEntry, fetchReplica } from "../Replicas";
import { WholeValue } from "../Value";
import { deleteValue, readValue, writeValue } from "../values";
import { fieldsOf, minTTL, putOf, type Edits } from "./draft";
import type { Replica } from "./KeyList";
import { currentState, goTo, keepBookmark, update, useAttempt, written, type State } from "./state";

const unixTime = () => Date.now() / 1000;

interface Props {
  replica: Replica;
  /** The name of the key, or "" for a new one. */
  opened: string;
  edits: Edits;
  changed: () => void;
  readOnly: boolean;
}

export function KeyEditor({
  replica: { node, id, path, bookmark, reloads },
  opened,
  edits,
  changed,
  readOnly,
}: Props) {
  const load = async (key: string, seen?: string) => ({
    opened: key,
    at: unixTime(),
    read: key ? await readValue(path, key, seen) : undefined,
  });
  const { value: fetched, error } = useLoad(() => load(opened, bookmark), [opened, reloads]);
  // After a write, the form must not return to the old value until the next reload, because an edit would build on it.
  const [readBack, setReadBack] = useState<typeof fetched>();
  const loaded = readBack && readBack.at > (fetched?.at ?? 0) ? readBack : fetched;
  const [attempt, problem, isPending] = useAttempt();
  const [done, setDone] = useState<{ key: string; version?: string; text: string }>();
  const section = useRef<HTMLElement>(null);
  const isLoaded = loaded?.opened === opened;
  useLayoutEffect(() => section.current!.scrollIntoView({ block: "nearest" }), [isLoaded, problem]);

  const read = isLoaded ? loaded.read : undefined;
  const stored = read?.stored;
  const fields = { ...fieldsOf(opened, stored, loaded?.at ?? 0), ...edits };
  // The first change notes which write it is based on, because a later reload must not excuse overwriting another.
  const edit = (change: Edits) => update({ edits: { version: read?.version, ...edits, ...change } });

  /** Asks before a write replaces a value that the user has not seen. */
  async function mayReplace(key: string) {
    const { holds } = await fetchReplica(node, { namespace: id, key });
    const isSeen = key === opened && holds?.write.version === (edits.version ?? read?.version);
    if (isSeen) return true;
    if (holds?.state !== "live")
      return key !== opened || !stored || confirm(`“${brief(key)}” no longer exists at ${node.name}. Create it again?`);
    const other = `“${brief(key)}” ${key === opened ? "has changed" : "already exists"} at ${node.name}`;
    return confirm(
      `${other}, and has the value ${describeEntry(holds)}. Replace that value, its metadata and its TTL?`,
    );
  }
  /** Shows the result of a write that began in the state `before`, and has returned the bookmark `seen`. */
  async function finish(before: State, key: string, seen: string | undefined, text: string) {
    keepBookmark(node.name, seen);
    const after = await load(key, seen).catch(() => undefined); // the reload reports an error
    if (currentState().visit === before.visit) setReadBack(after);
    written(before, key, after?.read?.version);
    setDone({ key, version: after?.read?.version, text });
    changed();
  }
  async function write() {
    const { key } = fields;
    const before = currentState();
    const put = putOf(stored, edits, unixTime());
    if (!(await mayReplace(key))) return;
    const sentences = [`Wrote “${brief(key)}” at ${node.name}.`];
    if (stored && key !== opened) sentences.push(`“${brief(opened)}” still exists.`);
    if (edits.ttl === undefined && put.expiry && "expiration_ttl" in put.expiry)
      sentences.push(`It now expires in ${minTTL} s, because a write needs at least that TTL.`);
    await finish(before, key, await writeValue(path, key, put), sentences.join(" "));
  }
  async function remove() {
    if (confirm(`Delete “${brief(opened)}” in every region?`))
      await finish(currentState(), opened, await deleteValue(path, opened), `Deleted “${brief(opened)}” at ${node.name}.`);
  }

  function status() {
    if (isPending) return `Waiting for ${node.name} …`;
    if (done?.key === opened && done.version === read?.version && Object.keys(edits).length === 0) return done.text;
    if (read?.hidden) return `${node.name} has a newer write, which the profile hides from reads.`;
    if (read && !stored) return `${node.name} does not have this key.`;
    return stored?.expiration ? `The key expires on ${new Date(1000 * stored.expiration).toLocaleString()}.` : "";
  }
  return (
    <section ref={section} class="stack editor" aria-label="Key">
      {isLoaded && (
        <Form submit={() => readOnly || attempt(write)}>
          <Input label="Name" value={fields.key} set={(key) => edit({ key })} required />
          <Input label="TTL in seconds" value={fields.ttl} set={(ttl) => edit({ ttl })} />
          {fields.value === undefined ? (
            <WholeValue value={{ ...excerptOf(stored!.bytes), whole: stored!.bytes }} name={opened} />
          ) : (
            <Text label="Content" rows={4} value={fields.value} set={(value) => edit({ value })} readOnly={readOnly} />
          )}
          <Text
            label="Metadata as JSON"
            rows={1}
            value={fields.metadata}
            set={(metadata) => edit({ metadata })}
            readOnly={readOnly}
          />
          {!readOnly && <button class="primary">Write key</button>}
          {!readOnly && stored && (
            <button type="button" onClick={() => attempt(remove)}>
              Delete key
            </button>
          )}
          <button type="button" onClick={() => goTo({ key: undefined })}>
            Close the key
          </button>
        </Form>
      )}
      <Problem text={problem ?? error} />
      <p class="note" role="status">
        {status()}
      </p>
    </section>
  );
}

interface TextProps {
  label: string;
  rows: number;
  value: string;
  set: (value: string) => void;
  readOnly: boolean;
}

const Text = ({ label, set, ...attributes }: TextProps) => (
  <label class="field full">
    {label}
    <textarea {...attributes} aria-label={label} spellcheck={false} onInput={(e) => set(e.currentTarget.value)} />
  </label>
);
