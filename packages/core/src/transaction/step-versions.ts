/**
 * Gives versions to the writes of a transaction that consists of steps, such as the migrations of a
 * deployment (AP-11). Each step was written as a transaction of its own, so for `version`, `ifVersion` and
 * `ifAbsent` the earlier steps count as commits. The writes of the current step do not count.
 */
import { type PendingRow, RowBuffer } from "../engine/row-buffer.ts";
import { type CommitTimestamp, TIMESTAMP_MAX } from "../isolation/timestamp.ts";
import { versionMismatch, type WriteListener, type WriteSet } from "../isolation/write-set.ts";
import { tableOfKey } from "../partition-key.ts";
import { type AnyEntry, lastStepOf } from "./write-watch.ts";

type Writes = Pick<WriteSet<never>, "onRollback" | "savepoints" | "watches">;

/** A deletion of rows neither creates a key nor removes it. */
type Presence = "present" | "absent" | "as before";

/** The versions of steps are above those of all commits, so that a later commit never repeats one. */
const FIRST_VERSION = TIMESTAMP_MAX - 2 ** 24;

/** The version that `tx.version` reports for a committed one. Undefined means an absent key. @internal */
export function versionAfterSteps(
  writes: Writes,
  key: string,
  committed: CommitTimestamp | undefined,
): CommitTimestamp | undefined {
  const steps = StepVersions.of(writes);
  return steps === undefined ? committed : steps.versionOf(key, committed);
}

/** @internal */
export class StepVersions implements WriteListener {
  readonly #writes: Writes;
  /** The last of the ended steps that has written each key. */
  readonly #earlier = new Map<string, { readonly version: CommitTimestamp; readonly presence: Presence }>();
  readonly #current = new Map<string, Presence>();
  #version = FIRST_VERSION;
  readonly #mismatches: Error[] = [];

  /** Undefined for a transaction without steps. */
  static of({ watches }: Writes): StepVersions | undefined {
    return watches?.find((each) => each instanceof StepVersions);
  }

  constructor(writes: Writes) {
    this.#writes = writes;
    writes.watches = [...(writes.watches ?? []), this];
  }

  endStep(): void {
    if (this.#mismatches.length > 0) throw this.#mismatches[0];
    const version = ++this.#version as CommitTimestamp;
    for (const [key, own] of this.#current) {
      const presence = own === "as before" ? (this.#earlier.get(key)?.presence ?? own) : own;
      this.#earlier.set(key, { version, presence });
    }
    this.#current.clear();
  }

  /** Whether an earlier step has written the key. */
  has(key: string): boolean {
    return this.#earlier.has(key);
  }

  versionOf(key: string, committed: CommitTimestamp | undefined): CommitTimestamp | undefined {
    const written = this.#earlier.get(key);
    if (written === undefined) return committed;
    const { presence, version } = written;
    return presence === "present" || (presence === "as before" && committed !== undefined)
      ? version
      : undefined;
  }

  /**
   * Checks the condition of a write without a read. If it does not hold, the end of the step fails, as its
   * commit would.
   *
   * @param expected undefined for an absent key
   * @returns false if the condition depends on the committed version, so that the commit has to check it
   */
  decides(key: string, expected: CommitTimestamp | undefined): boolean {
    const written = this.#earlier.get(key);
    if (written === undefined || (written.presence === "as before" && expected === undefined)) return false;
    const found = written.presence === "absent" ? undefined : written.version;
    if (found === expected) return true;
    this.#mismatches.push(versionMismatch(key, expected, found));
    if (this.#writes.savepoints > 0) this.#writes.onRollback(() => this.#mismatches.pop());
    return true;
  }

  noteEntry(entry: AnyEntry, former: AnyEntry | undefined): void {
    const operation = (entry.operation ?? entry.intent) as { readonly kind: string };
    if (operation.kind === "ensure" || operation === (former?.operation ?? former?.intent)) return;
    const step = lastStepOf(entry);
    if (!(step instanceof RowBuffer))
      this.#note(entry.key, operation.kind === "delete" ? "absent" : "present");
    else if (step !== (former && lastStepOf(former))) for (const row of step.rows) this.noteRow(step, row);
  }

  noteRow({ table }: RowBuffer, { cells }: PendingRow): void {
    this.#note(table.name, cells === undefined ? "as before" : "present");
  }

  /** `#note` has registered how each write is undone. */
  noteUndone(): void {}

  /** Only its marker shows whether a partitioned table exists. */
  #note(stored: string, own: Presence): void {
    const key = tableOfKey(stored);
    const former = this.#current.get(key);
    const presence = key === stored && own !== "as before" ? own : (former ?? "as before");
    if (presence === former) return;
    this.#current.set(key, presence);
    if (this.#writes.savepoints === 0) return;
    this.#writes.onRollback(() =>
      former === undefined ? this.#current.delete(key) : this.#current.set(key, former),
    );
  }
}
