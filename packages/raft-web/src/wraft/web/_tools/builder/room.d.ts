/** Somebody who has the page open. */
export interface Person {
  /** `context.sender` of their commands, the same on all of their devices. */
  readonly id: string;
  readonly name: string;
  /** Whether they chose `name`. */
  readonly hasName: boolean;
  readonly colour: string;
  /** What their window last passed to `setActivity`. */
  readonly activity: string;
}

/** A pending command of this window. With `keeps_refused`, `error` says why it was refused. */
export type Change = {
  [Name in keyof Commands]: {
    readonly id: number;
    readonly command: Name;
    readonly args: Required<NonNullable<Parameters<Commands[Name]>[0]>>;
    readonly error: string | null;
  };
}[keyof Commands];

/** A `Refused` exception: `type` is the name of its class, and `details` has its attributes. */
export type Refusal = {
  [Type in keyof Refusals]: Error & {
    readonly name: "Refused";
    readonly type: Type;
    readonly details: Refusals[Type];
  };
}[keyof Refusals];

/** What a view shows. Values that have not changed keep their identity. */
export interface Snapshot {
  /** The state, with this window's pending changes applied. */
  readonly state: State;
  /** Runs a `@query` on the newest snapshot's `state`. You can call it during a render. */
  readonly query: Queries;
  readonly changes: readonly Change[];
  readonly me: Person;
  /** The other people who are here. */
  readonly people: readonly Person[];
  readonly route: string;
  /** False with a view-only link. */
  readonly canWrite: boolean;
  readonly isOwner: boolean;
  /** What the status bar says, for an app that replaces it. */
  readonly saving: {
    readonly level: "safe" | "fragile" | "halted";
    readonly message: string;
    readonly advice: string;
  };
  nameOf(person: string, fallback?: string): string;
  /** Counts down to a `context.now` time, with a new snapshot each second. */
  secondsUntil(when: number): number;
}

export interface Room {
  get(): Snapshot;
  subscribe(listener: () => void): () => void;
  /** Proposes a command. If that is refused, the promise rejects with a `Refusal`. */
  readonly do: Commands;
  isRefusal(error: unknown): error is Refusal;
  discard(change: Change): void;
  /** Returns the `href` of a route. */
  link(route: string): string;
  navigate(route: string, options?: { replace?: boolean }): void;
  invite(): void;
  openMenu(): void;
  setTitle(title: string): void;
  setActivity(activity: string): void;
  askName(): Promise<boolean>;
  confirm(question: string, yes?: string): Promise<boolean>;
}
