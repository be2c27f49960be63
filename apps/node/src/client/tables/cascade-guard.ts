/** Keeps a load from deleting or detaching the rows that refer to its table, unless `--cascade` allows it. */
import type { TransactionContext } from "@khonsu/core";
import { type CascadeCount, internalsOf, verifyReferences } from "@khonsu/core/tables";
import { printable } from "@khonsu/files/printable";
import { counted } from "../../counted.ts";
import { CommandError } from "../../failure.ts";

export class CascadeGuard {
  readonly #isAllowed: boolean;
  readonly #committed = new Map<string, CascadeCount>();

  constructor(isAllowed: boolean) {
    this.#isAllowed = isAllowed;
  }

  /**
   * Makes the writes of a transaction, whose cascades are counted as they happen.
   *
   * @param reason a sentence on why rows of the table are lost, if the user may not expect that
   * @throws CommandError `KHONSU_CASCADE_REFUSED`, which has to end the transaction
   */
  async run<T>(tx: TransactionContext, write: () => Promise<T>, reason?: string): Promise<T> {
    const cascaded = await internalsOf(tx).withRules((rules) => rules.countCascades());
    const result = await write();
    // This waits for the writes. It also reports a broken reference first, for which the flag is no help.
    await verifyReferences(tx);
    const counts = cascaded();
    if (counts.length === 0) return result;
    if (!this.#isAllowed) {
      const what = `The rows that the input replaces are referred to, so it would ${effectsOf(counts, "delete")}`;
      throw new CommandError([what, reason ?? [], "Pass --cascade to allow that"].flat().join(". "), {
        code: "KHONSU_CASCADE_REFUSED",
      });
    }
    tx.onCommit(() => {
      for (const count of counts) this.#add(count);
    });
    return result;
  }

  /** Prints what the committed transactions have cascaded to, if anything. */
  report(): void {
    const counts = [...this.#committed.values()];
    if (counts.length > 0)
      process.stderr.write(`${printable(`--cascade ${effectsOf(counts, "deleted")}`)}\n`);
  }

  #add({ table, deleted, setToNull }: CascadeCount): void {
    const before = this.#committed.get(table) ?? { deleted: 0, setToNull: 0 };
    this.#committed.set(table, {
      table,
      deleted: before.deleted + deleted,
      setToNull: before.setToNull + setToNull,
    });
  }
}

function effectsOf(counts: readonly CascadeCount[], verb: "delete" | "deleted"): string {
  const and = new Intl.ListFormat("en");
  const rows = (kind: "deleted" | "setToNull"): string =>
    and.format(
      counts
        .filter((count) => count[kind] > 0)
        .map((count) => `${counted(count[kind], "row")} of ${JSON.stringify(count.table)}`),
    );
  const [deleted, setToNull] = [rows("deleted"), rows("setToNull")];
  return [deleted && `${verb} ${deleted}`, setToNull && `set the reference to null in ${setToNull}`]
    .filter((part) => part !== "")
    .join(", and ");
}
