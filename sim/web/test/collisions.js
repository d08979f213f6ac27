// Finds labels that cannot be read. It knows nothing about how they were placed, and measures only what the browser has drawn.

/**
 * Returns a sentence for each text, card or pin within root that overlaps another, is cut off, or sticks out of its box.
 * What can be scrolled into view is not cut off. The function runs in the page, so it must not refer to anything outside itself.
 */
export function collisions(root) {
  const tolerance = 1; // px
  const leading = 0.18; // the part of a line's height that is empty, above and again below its letters
  const ignored = ".unseen, select, .diagram-curtain"; // the curtain repeats the labels that it covers
  const isShown = (element) => element.checkVisibility({ visibilityProperty: true, opacityProperty: true }) && !element.closest(ignored);

  const labels = [...root.querySelectorAll(".map li, .map > svg circle")].filter(isShown).map((element) => ({
    element,
    name: element.ariaLabel ? `the card of ${element.ariaLabel}` : "a pin",
    pin: !element.ariaLabel,
    box: element.getBoundingClientRect(),
  }));
  const found = new Set();
  const texts = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const { data, parentElement } = texts.currentNode;
    const element = parentElement.closest(":not(x-text)"); // an element without a box never counts as shown
    if (!data.trim() || !isShown(element)) continue;
    const name = `"${data.trim()}"`;
    if (/[\p{L}\p{N}]…/u.test(data)) found.add(`${name} is shortened`);
    const range = new Range();
    range.selectNodeContents(texts.currentNode);
    for (const { left, right, top, bottom, width, height } of range.getClientRects()) {
      const empty = leading * Math.min(height, 2 * width); // a line may be rotated
      if (width > 0) labels.push({ element, name, text: true, box: { left, right, top: top + empty, bottom: bottom - empty } });
    }
  }

  const intersection = (a, b) => ({
    left: Math.max(a.left, b.left),
    right: Math.min(a.right, b.right),
    top: Math.max(a.top, b.top),
    bottom: Math.min(a.bottom, b.bottom),
  });
  const excess = (a, b) => Math.max(b.left - a.left, a.right - b.right, b.top - a.top, a.bottom - b.bottom);
  for (const label of labels) {
    label.inView = label.box;
    for (let outer = label.element; root.contains(outer) && !label.scroller; outer = outer.parentElement) {
      const { overflow, overflowX, overflowY, backgroundColor, display } = getComputedStyle(outer);
      const frame = outer.getBoundingClientRect();
      const sideways = overflowX === "auto" && outer.scrollWidth > outer.clientWidth;
      if (sideways || (overflowY === "auto" && outer.scrollHeight > outer.clientHeight)) {
        label.scroller = outer;
        label.inView = intersection(label.box, frame);
      } else if (display !== "contents" && excess(label.box, frame) > tolerance) {
        if (overflow !== "visible") found.add(`${label.name} is cut off`);
        else if (backgroundColor !== "rgba(0, 0, 0, 0)") found.add(`${label.name} sticks out of its box`);
      }
    }
  }
  for (const [i, a] of labels.entries()) {
    for (const b of labels.slice(i + 1)) {
      if ((a.pin && b.pin) || (!a.text && a.element.contains(b.element))) continue;
      const { left, right, top, bottom } = a.scroller === b.scroller ? intersection(a.box, b.box) : intersection(a.inView, b.inView);
      if (right - left > tolerance && bottom - top > tolerance) found.add(`${a.name} overlaps ${b.name}`);
    }
  }
  return [...found];
}

/** Returns a sentence for each label of a diagram that lies on the head of an arrow. It runs in the page too. */
export function hiddenHeads(diagram) {
  // The path of an arrow ends with its head, whose third point is the tip. Faint arrows have an opacity.
  const heads = [...diagram.querySelectorAll(":is(.write, .news, .request, .response):not([opacity]) path[d$=z]")].map((path) => {
    const numbers = path.getAttribute("d").match(/-?[\d.]+/g).map(Number);
    return { x: (numbers[2] + numbers[4]) / 2, y: (numbers[3] + numbers[5]) / 2 };
  });
  if (heads.length === 0) return ["the diagram has no arrow"];
  return [...diagram.querySelectorAll(".diagram-front text")].flatMap((text) => {
    const plate = text.parentElement.matches(".carried, .stamp") && text.parentElement.querySelector("rect");
    const { x, y, width, height } = (plate || text).getBBox();
    const empty = plate ? 0 : 0.18 * height;
    const covers = (p) => x < p.x && p.x < x + width && y + empty < p.y && p.y < y + height - empty;
    return heads.some(covers) ? `"${text.textContent}" hides the head of an arrow` : [];
  });
}
