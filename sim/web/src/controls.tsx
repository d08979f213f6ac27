// Small controls that several views share.

import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";

interface CardProps {
  title: string;
  /** A short description to show under the title. */
  about?: string;
  id?: string;
  class?: string;
  children?: ComponentChildren;
}

export function Card({ title, about, id, class: more = "", children }: CardProps) {
  const heading = useId();
  return (
    <section id={id} class={`card ${more}`} aria-labelledby={heading}>
      <h2 id={heading}>{title}</h2>
      {about && <p class="about">{about}</p>}
      {children}
    </section>
  );
}

interface Field<T> {
  label: string;
  value: T;
  set: (value: T) => void;
}

export function Select<T>({
  label,
  value,
  set,
  options,
  name = String,
}: Field<T> & { options: readonly T[]; name?: (option: T) => string }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select
        id={id}
        value={String(options.indexOf(value))}
        onChange={(e) => set(options[e.currentTarget.selectedIndex])}
      >
        {options.map((option, i) => (
          <option value={String(i)}>{name(option)}</option>
        ))}
      </select>
    </div>
  );
}

/** A line of text. `max` shortens what is pasted, so leave it out where a user's own data goes. */
export function Input({ label, value, set, max, required }: Field<string> & { max?: number; required?: boolean }) {
  return (
    <label class="field">
      {label}
      <input
        value={value}
        onInput={(e) => set(e.currentTarget.value)}
        maxLength={max}
        required={required}
        autocomplete="off"
        spellcheck={false}
      />
    </label>
  );
}

export function Form({ submit, children }: { submit: () => void; children: ComponentChildren }) {
  function onSubmit(event: Event) {
    event.preventDefault();
    submit();
  }
  return (
    <form class="row" onSubmit={onSubmit}>
      {children}
    </form>
  );
}

/** Lets wide content scroll sideways, and shows a hint when it does, because phones have no scroll bars. */
export function Scroll({ children }: { children: ComponentChildren }) {
  const frame = useRef<HTMLDivElement>(null);
  const [wide, setWide] = useState(false);
  useLayoutEffect(() => {
    const box = frame.current!;
    const observer = new ResizeObserver(() => setWide(box.scrollWidth > box.clientWidth));
    for (const e of [box, ...box.children]) observer.observe(e);
    return () => observer.disconnect();
  }, []);
  return (
    <>
      {wide && <p class="note sideways">Scroll sideways for more →</p>}
      <div ref={frame} class="scroll" tabIndex={wide ? 0 : undefined}>
        {children}
      </div>
    </>
  );
}

export const Problem = ({ text }: { text?: string }) =>
  text ? (
    <p class="problem" role="alert">
      {text}
    </p>
  ) : null;

/** A button that copies text. It is hidden where the browser offers no clipboard, as on plain HTTP. */
export function CopyButton({ label = "Copy", text }: { label?: string; text: string }) {
  const [copied, setCopied] = useState("");
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(text));
  return navigator.clipboard ? (
    <button class="small" onClick={copy}>
      {copied === text ? "Copied" : label}
    </button>
  ) : null;
}

/** Shows text with a button that copies it. Clicking the text selects it, which works without a clipboard. */
export function Copy({ label, text }: { label: string; text: string }) {
  return (
    <div class="copy" role="group" aria-label={label}>
      <code tabIndex={0}>{text}</code>
      <CopyButton text={text} />
    </div>
  );
}
