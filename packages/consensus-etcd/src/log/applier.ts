/**
 * Applies the entries of a group's log in order, whether they come from the watch, an append response or a
 * read. It reassembles split commands. Its state is a function of the log, so the state and the indexes that
 * it assigns to commands are the same on every replica (ET-4).
 */
import type { LogApplication } from "@khonsu/cluster";
import { encode } from "@khonsu/cluster/wire";
import { invariant } from "../errors.ts";
import { Remainder } from "./gen/log.ts";
import { decodeEntry, decodeWith, type LogEntry } from "./log-entry.ts";

/** An entry that was applied: its number, and the etcd revision that created it. */
export interface Position {
  readonly number: number;
  readonly revision: bigint;
}

/** The outcome of each command in an entry. */
export type EntryOutcome =
  | { readonly kind: "applied"; readonly result: unknown }
  /** The command continues in the writer's next entry. */
  | { readonly kind: "cut" }
  /** The pieces before this one were dropped, so the command is not applied. */
  | { readonly kind: "dropped" };

/** Work that yields a promise whenever it has to wait. */
export type Pausing<T> = Generator<Promise<void>, T, void>;

/**
 * Pieces are dropped if the next one does not arrive within this many entries. Their writer has stopped, and
 * checkpoints would otherwise carry them forever.
 */
export const PIECES_KEPT_ENTRIES = 1000;

export class Applier {
  readonly #application: LogApplication;
  readonly #onEntry: (entry: LogEntry, outcomes: readonly EntryOutcome[]) => void;
  #position: Position;
  #applied = 0;
  /** Keyed by writer. A writer has at most one incomplete split command. */
  #unfinished = new Map<
    string,
    { readonly number: number; readonly at: number; readonly pieces: Uint8Array[] }
  >();

  /** @param start entry 0, which bootstrapped the log */
  constructor(
    application: LogApplication,
    start: Position,
    onEntry: (entry: LogEntry, outcomes: readonly EntryOutcome[]) => void,
  ) {
    this.#application = application;
    this.#position = start;
    this.#onEntry = onEntry;
  }

  get position(): Position {
    return this.#position;
  }

  /** The index of the last command that was applied. */
  get applied(): number {
    return this.#applied;
  }

  /**
   * Applies an entry if it is the next one, and ignores one that was already applied. It yields the promises
   * of `LogApplication.prepare`, which the caller awaits before it continues or passes another entry.
   *
   * @returns false if entries before it are missing
   */
  *learning(number: number, revision: bigint, value: Uint8Array): Pausing<boolean> {
    if (number <= this.#position.number) return true;
    if (number > this.#position.number + 1) return false;
    const entry = decodeEntry(value);
    const outcomes: EntryOutcome[] = [];
    for (const command of this.#reassemble(number, entry)) {
      if (!(command instanceof Uint8Array)) {
        outcomes.push(command);
        continue;
      }
      const preparing = this.#application.prepare?.(command);
      if (preparing !== undefined) yield preparing;
      outcomes.push({ kind: "applied", result: this.#application.apply(++this.#applied, command) });
    }
    this.#position = { number, revision };
    this.#onEntry(entry, outcomes);
    return true;
  }

  /** The state that a checkpoint needs in addition to the application's data. */
  save(): Uint8Array {
    const all = [...this.#unfinished].map(([writer, { at, number, pieces }]) => ({
      writer,
      number,
      at,
      bytes: Buffer.concat(pieces),
    }));
    return encode(Remainder, { unfinished: all });
  }

  /**
   * Resumes from a checkpoint, after the application has restored its data.
   *
   * @param saved what `save` returned
   */
  jump(position: Position, applied: number, saved: Uint8Array): void {
    const { unfinished: all } = decodeWith("checkpoint", Remainder, saved);
    this.#unfinished = new Map(
      all.map(({ at, bytes: piece, number, writer }) => [writer, { number, at, pieces: [piece] }]),
    );
    this.#applied = applied;
    this.#position = position;
  }

  /** For each command of the entry, its whole bytes, or why it is not applied. */
  #reassemble(
    at: number,
    { commands, isContinued, isCut, number, writer }: LogEntry,
  ): (EntryOutcome | Uint8Array)[] {
    for (const [other, { at: last }] of this.#unfinished) {
      if (at - last > PIECES_KEPT_ENTRIES) this.#unfinished.delete(other);
    }
    const before = this.#unfinished.get(writer);
    this.#unfinished.delete(writer);
    return commands.map((command, position) => {
      const continues = isContinued && position === 0;
      if (continues && before === undefined) return { kind: "dropped" };
      if (continues)
        invariant(number === before!.number + 1, "ET-5", `a piece of ${writer} is missing before ${number}`);
      const pieces = continues ? [...before!.pieces, command] : [command];
      if (isCut && position === commands.length - 1) {
        this.#unfinished.set(writer, { number, at, pieces });
        return { kind: "cut" };
      }
      return pieces.length === 1 ? command : Buffer.concat(pieces);
    });
  }
}
