// The builder copies Preact next to view.mjs.
export * from "preact";
