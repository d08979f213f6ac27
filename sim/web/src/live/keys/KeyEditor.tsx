// Shows and edits the value, the metadata and the TTL of one key at one node.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Form, Input, Problem } from "../../controls";
import { useLoad } from "../../hooks";
import { brief, type Entry } from "../api";
import { excerptOf } from "../excerpt";
import { describeEntry, fetchReplica } from "../Replicas";
import { WholeValue } from "../Value";
import { deleteValue, readValue, writeValue, type Receipt, type Stored } from "../values";
import { fieldsOf, minTTL, putOf, storedBy, whyNotText, type Edits } from "./draft";
import type { Replica } from "./KeyList";
import { currentState, goTo, hasEdits, update, useAttempt, written, type State } from "./state";

const unixTime = () => Date.now() / 1000;

interface Props {
  replica: Replica;
  /** The name of the key, or "" for a new one. */
  opened: string;
  edits: Edits;
  /** Is called after the user has written or deleted a key. */
  changed: (key: string, exists: boolean) => void;
  readOnly: boolean;
}

export function KeyEditor({ replica: { node, id, path, reloads }, opened, edits, changed, readOnly }: Props) {
  const { value: fetched, error } = useLoad(
    async () => ({ opened, at: unixTime(), read: opened ? await readValue(path, opened) : undefined }),
    [opened, reloads],
  );
  // After a write, the form must not return to the old value until the next reload, because an edit would build on it.
  const [own, setOwn] = useState<typeof fetched>();
  const loaded = own && own.at > (fetched?.at ?? 0) ? own : fetched;
  const [attempt, problem, isPending] = useAttempt();
  const [done, setDone] = useState<{ key: string; version?: string; text: string }>();
  const section = useRef<HTMLElement>(null);
  const isLoaded = loaded?.opened === opened;
  useLayoutEffect(() => section.current!.scrollIntoView({ block: "nearest" }), [isLoaded, problem]);
  // The rest of the list is between a key and its editor, which would take many presses of Tab.
  useLayoutEffect(() => {
    if (document.activeElement?.closest(".keys")) section.current!.focus({ preventScroll: true });
  }, [opened]);

  const read = isLoaded ? loaded.read : undefined;
  const stored = read?.stored;
  const fields = { ...fieldsOf(opened, stored, loaded?.at ?? 0), ...edits };
  // The first change notes which write it is based on, because a later reload must not excuse overwriting another.
  const edit = (change: Edits) => update({ edits: { version: read?.version, ...currentState().edits, ...change } });

  const upload = (file?: File) =>
    file && attempt(async () => edit({ upload: new Uint8Array(await file.arrayBuffer()) }));
  const fixed = edits.upload ?? (fields.value === undefined ? stored!.bytes : undefined);

  /** Returns the node's entry for a key, and whether it is the one that the editor has shown. */
  async function current(key: string) {
    const { holds } = await fetchReplica(node, { namespace: id, key });
    return { holds, isSeen: key === opened && holds?.write.version === (edits.version ?? read?.version) };
  }
  const unseen = (key: string, holds: Entry) =>
    `“${brief(key)}” ${key === opened ? "has changed" : "already exists"} at ${node.name}, and has the value ${describeEntry(holds)}.`;

  /** Asks before a write replaces a value that the user has not seen. */
  async function mayReplace(key: string) {
    const { holds, isSeen } = await current(key);
    if (isSeen) return true;
    if (holds?.state !== "live")
      return key !== opened || !stored || confirm(`“${brief(key)}” no longer exists at ${node.name}. Create it again?`);
    return confirm(`${unseen(key, holds)} Replace that value, its metadata and its TTL?`);
  }
  /** Shows the result of a write that began in the state `before`. A deletion has no `result`. */
  function finish(before: State, key: string, { version }: Receipt, result: Stored | undefined, text: string) {
    if (currentState().visit === before.visit)
      setOwn({ opened: key, at: unixTime(), read: { stored: result, version, staleness: 0, hidden: false } });
    written(before, key, version);
    setDone({ key, version, text });
    changed(key, result !== undefined);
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
    const receipt = await writeValue(path, key, put);
    finish(before, key, receipt, storedBy(put, unixTime()), sentences.join(" "));
  }
  async function remove() {
    const before = currentState();
    const { holds, isSeen } = await current(opened);
    const question =
      holds?.state === "live" && !isSeen
        ? `${unseen(opened, holds)} Delete that value in every region?`
        : `Delete “${brief(opened)}” in every region?`;
    if (!confirm(question)) return;
    finish(before, opened, await deleteValue(path, opened), undefined, `Deleted “${brief(opened)}” at ${node.name}.`);
  }
  function close() {
    const listed = section.current!.parentElement!.querySelector<HTMLElement>(".keys [aria-pressed=true]");
    goTo({ key: undefined });
    if (currentState().key === undefined) listed?.focus();
  }

  function status() {
    if (isPending) return `Waiting for ${node.name} …`;
    if (read?.hidden) return `${node.name} has a newer write, which the profile hides from reads.`;
    if (done?.key === opened && done.version === read?.version && !hasEdits()) return done.text;
    if (read && !stored) return `${node.name} does not have this key.`;
    // The error of a write is gone if its node has crashed, or the sheet was closed.
    if (hasEdits()) return "You have changes that are not written.";
    return stored?.expiration ? `The key expires on ${new Date(1000 * stored.expiration).toLocaleString()}.` : "";
  }
  return (
    <section ref={section} class="stack editor" aria-label="Key" tabIndex={-1}>
      {isLoaded && (
        <Form submit={() => readOnly || attempt(write)}>
          <Input label="Name" value={fields.key} set={(key) => edit({ key })} required />
          <Input label="TTL in seconds" value={fields.ttl} set={(ttl) => edit({ ttl })} />
          {fixed ? (
            <WholeValue value={excerptOf(fixed)} name={opened} />
          ) : (
            <Text label="Content" rows={4} value={fields.value!} set={(value) => edit({ value })} readOnly={readOnly} />
          )}
          {fixed && !readOnly && (
            <label class="field full">
              {edits.upload ? "This file is not written yet." : whyNotText(fixed)} Replace it with a file
              <input
                key={`${opened} ${read?.version}`}
                type="file"
                onChange={(e) => upload(e.currentTarget.files?.[0])}
              />
            </label>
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
          <button type="button" onClick={close}>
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
