type Feature = "lessons" | "offline" | "live" | "cluster" | "chaos";

/** Reports whether the host of the page offers a feature. page.go writes the list. */
export const has = (feature: Feature) => document.body.dataset.features!.split(" ").includes(feature);

export const reducedMotion = () => matchMedia("(prefers-reduced-motion: reduce)").matches;
