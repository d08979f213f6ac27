// Records the card "Watch a write spread" as an SVG file. It moves by CSS, which works where Markdown is shown without scripts.
// Without animations, or under reduced motion, the file shows the card's still picture.

const frameCount = 50;
/** The last frame stays for this many more. */
const rest = 12;
const frameLength = 0.2; // seconds

/** Returns the card's map and what changes in it. It runs in the page. */
function capture(card) {
  const svg = card.querySelector(".maps svg");
  const markup = (selector) => [...svg.querySelectorAll(selector)].map((e) => e.outerHTML.replace(/<title>.*<.title>/, ""));
  const [progress, faults] = [...card.querySelectorAll("figcaption > span")].map((e) => e.textContent);
  const colour = (name) => [name, getComputedStyle(card).getPropertyValue(`--${name}`)];
  return {
    width: svg.viewBox.baseVal.width,
    height: svg.viewBox.baseVal.height,
    colours: Object.fromEntries(["ok", "unknown", "card", "ink", "sea", "land"].map(colour)),
    below: markup("path, .lacks").join(""),
    filled: markup(".has"),
    above: markup(".writer, text").join(""),
    elapsed: card.querySelector("input").ariaValueText,
    progress,
    faults,
    tone: getComputedStyle(card.querySelector("figcaption > :last-child")).color,
  };
}

export async function animate(card) {
  const slider = card.getByRole("slider");
  const stride = Number(await slider.getAttribute("max")) / frameCount;
  const still = Math.round(Number(await slider.inputValue()) / stride);
  const frames = [];
  for (let i = 0; i <= frameCount; i++) {
    await slider.fill(String(i * stride));
    frames.push(await card.evaluate(capture));
  }

  const total = frames.length + rest;
  const keyframes = [];
  /** Returns a group that is visible from one frame until before another. */
  function during(from, to, content) {
    const name = `f${keyframes.length}`;
    keyframes.push(`@keyframes ${name} { 0%, ${(100 * to) / total}%, 100% { opacity: 0 } ${(100 * from) / total}% { opacity: 1 } }`);
    return `<g class="frame" opacity="${from <= still && still < to ? 1 : 0}" style="--name: ${name}">${content}</g>`;
  }
  const { width, height, colours, below, above } = frames[0];
  const dots = frames.map(({ filled }, i) => during(i, total, filled.filter((dot) => !frames[i - 1]?.filled.includes(dot)).join("")));
  const captions = frames.map(({ elapsed, progress, faults, tone }, i) => {
    const lines = `<text x="14" y="26" font-weight="600">${elapsed}</text>
      <text x="14" y="${height + 66}">${progress}</text><text fill="${tone}" x="14" y="${height + 90}">${faults}</text>`;
    return during(i, i === frameCount ? total : i + 1, lines);
  });
  const legend = (x, look, text) => `<circle class="${look}" cx="${x}" cy="21" r="5"/><text x="${x + 12}" y="26">${text}</text>`;
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height + 104}" viewBox="0 0 ${width} ${height + 104}">
<style>
svg { font: 16px system-ui, sans-serif; fill: ${colours.ink}; stroke-width: 1.3 }
path { fill: ${colours.land} }
.has { fill: ${colours.ok}; stroke: ${colours.ok}; stroke-width: 1.8 }
.lacks { fill: ${colours.card}; stroke: ${colours.unknown} }
.writer { fill: none; stroke: ${colours.ink} }
.map text { text-anchor: middle; dominant-baseline: central; stroke: ${colours.sea}; stroke-width: 3; paint-order: stroke }
@media (prefers-reduced-motion: no-preference) { .frame { animation: var(--name) ${total * frameLength}s step-end infinite } }
${keyframes.join("\n")}
</style>
<rect width="100%" height="100%" rx="8" fill="${colours.card}"/>
<svg class="map" y="40" width="${width}" height="${height}">
<rect width="100%" height="100%" fill="${colours.sea}"/>${below}${dots.join("\n")}${above}
</svg>
${legend(width - 400, "has", "a node that has the write")}${legend(width - 160, "lacks", "one that lacks it")}
${captions.join("\n")}
</svg>
`;
  return svg.replace(/(\.\d{3})\d+/g, "$1");
}
