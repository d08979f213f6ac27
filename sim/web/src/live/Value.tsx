// Shows the values of a live cluster: a few characters in a colour, which lead to the whole value.

import { createContext } from "preact";
import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Card } from "../controls";
import { count, plural } from "../format";
import { Value as Chip } from "../map/WorldMap";
import type { Excerpt } from "./api";
import { isBinary, knownBytes, label } from "./excerpt";

/** As much as the page knows of a value. */
export interface Known extends Excerpt {
  /** All of its bytes, if the page has read them. */
  whole?: Uint8Array<ArrayBuffer>;
}

/** Opens the dialog with a whole value. */
export const Inspect = createContext<(value: Known) => void>(() => {});

interface Props {
  value: Known;
  /** The values from which the reader must be able to tell this one. */
  others?: Excerpt[];
  colour: string;
  /** Is set within another button, which leads to the value itself. */
  inert?: boolean;
}

export function Value({ value, others, colour, inert }: Props) {
  const inspect = useContext(Inspect);
  const chip = <Chip text={label(value, others)} colour={colour} />;
  if (inert) return chip;
  return (
    <button class="inspect" title="Show the whole value" onClick={() => inspect(value)}>
      {chip}
    </button>
  );
}

/** Stands where a key has no value. */
export const NoValue = ({ text }: { text: string }) => <Chip text={text} />;

/** The number of bytes of a binary value that its preview shows. */
const maxHex = 256;

const hex = (bytes: Uint8Array) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

function Download({ bytes, name }: { bytes: Uint8Array<ArrayBuffer>; name: string }) {
  const [url, setURL] = useState<string>();
  useEffect(() => {
    // With this type, a browser never runs the value as a page of this origin.
    const created = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
    setURL(created);
    return () => URL.revokeObjectURL(created);
  }, [bytes]);
  return (
    <a href={url} download={name}>
      Download
    </a>
  );
}

/** Shows the size of a value, a preview and a download. `name` is that of the file. */
export function WholeValue({ value, name }: { value: Known; name: string }) {
  const { bytes, begins, whole } = value;
  const binary = isBinary(value);
  const shown = binary ? Math.min(whole?.length ?? 0, maxHex) : knownBytes(value);
  return (
    <div class="preview full">
      {shown > 0 && <pre tabIndex={0}>{binary ? hex(whole!.subarray(0, shown)) : begins}</pre>}
      <p class="note">
        The value has {plural(bytes, "byte")}
        {binary && " of binary data"}.{shown > 0 && shown < bytes && ` These are the first ${count(shown)}.`}{" "}
        {whole && <Download bytes={whole} name={name} />}
        {!whole && shown < bytes && "While a node has it, a read there or Keys gives you all of it."}
      </p>
    </div>
  );
}

export function ValueDialog({ value, close }: { value: Known; close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current!.showModal(), []);
  return (
    <dialog ref={dialog} class="sheet" onClose={close}>
      <Card title="The whole value">
        <button class="small close" onClick={() => dialog.current!.close()}>
          Close
        </button>
        <WholeValue value={value} name="value" />
      </Card>
    </dialog>
  );
}
