// Shows the values of a live cluster: a few characters in a colour, which lead to the whole value.

import { createContext, type ComponentChildren } from "preact";
import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Card } from "../controls";
import { count, plural } from "../format";
import { Value as Chip } from "../map/WorldMap";
import { hex, isBinary, knownBytes, label, type Known } from "./excerpt";

/** `isPast` is set for a value that the nodes may no longer have. */
type Inspected = Known & { isPast?: boolean };

const Inspect = createContext<(value: Inspected) => void>(() => {});

/**
 * Has the dialog that the values within it open. A sheet needs its own, because a dialog from
 * outside would close it.
 */
export function Inspector({ children }: { children: ComponentChildren }) {
  const [inspected, inspect] = useState<Inspected>();
  return (
    <Inspect.Provider value={inspect}>
      {children}
      {inspected && <ValueDialog value={inspected} close={() => inspect(undefined)} />}
    </Inspect.Provider>
  );
}

interface Props {
  value: Inspected;
  /** The values from which the reader must be able to tell this one. */
  others?: Known[];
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
const maxHex = 1024;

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
export function WholeValue({ value, name }: { value: Inspected; name: string }) {
  const { bytes, begins, raw, offset = 0, isPast } = value;
  const binary = isBinary(value);
  const shown = binary ? Math.min(raw?.length ?? 0, maxHex) : knownBytes(value);
  const place = offset > 0 ? `${count(shown)} that follow the first ${count(offset)}` : `first ${count(shown)}`;
  function rest() {
    if (raw?.length === bytes) return <Download bytes={raw} name={name} />;
    if (shown >= bytes) return "";
    return isPast
      ? "A conflict shows only this part of it."
      : "While a node has it, a read there or Keys gives you all of it.";
  }
  return (
    <div class="preview full">
      {shown > 0 && <pre tabIndex={0}>{binary ? hex(raw!.subarray(0, shown)) : begins}</pre>}
      <p class="note">
        The value has {plural(bytes, "byte")}
        {binary && " of binary data"}.{shown > 0 && shown < bytes && ` These are the ${place}.`} {rest()}
      </p>
    </div>
  );
}

function ValueDialog({ value, close }: { value: Inspected; close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current!.showModal(), []);
  return (
    <dialog ref={dialog} class="sheet" onClose={close}>
      <Card title="The value">
        <button class="small close" onClick={() => dialog.current!.close()}>
          Close
        </button>
        <WholeValue value={value} name="value" />
      </Card>
    </dialog>
  );
}
