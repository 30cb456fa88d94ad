// What the scripts of a page rely on, beyond TypeScript's own declarations of the DOM.

/** One of a page's languages. Only an app's page has more than the tag and the direction. */
interface PageLanguage {
  tag: string;
  direction: string;
  name?: string;
  title?: string;
  catalogue?: string;
  integrity?: string;
}

interface Window {
  /** See language.js. */
  raftLanguage: {
    all: PageLanguage[];
    preferred: PageLanguage[];
    current?: PageLanguage;
    use(language: PageLanguage): void;
    remember(tag: string): void;
    _(message: string, values?: Record<string, unknown>): string;
  };
  lastViewShown?: Promise<void>;
  wasActiveAtStart?: boolean;
}

interface WindowEventMap {
  "raft-web-error": CustomEvent<{ kind: string; text: string }>;
}

/** What a selector such as "input, link[rel]" finds. Ours never match SVG or MathML elements. */
type Selected<Selector> = Selector extends `${infer First}, ${infer Rest}`
  ? Selected<First> | Selected<Rest>
  : Selector extends `${infer Tag}[${string}]`
    ? Selected<Tag>
    : Selector extends keyof HTMLElementTagNameMap
      ? HTMLElementTagNameMap[Selector]
      : HTMLElement;

interface ParentNode {
  querySelector<Selector extends string>(selector: Selector): Selected<Selector> | null;
  querySelectorAll<Selector extends string>(selector: Selector): NodeListOf<Selected<Selector>>;
}
