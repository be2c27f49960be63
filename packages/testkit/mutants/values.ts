// Mutants that reintroduce bugs which only real values reveal (TX-38, TX-40 to TX-42 of
// docs/internals/spec/transactions.md). `pnpm test:long mutants/values` shows that the simulation of a
// cluster notices each one.

import type { Mutant, MutantSuite } from "../src/mutants/mutant.ts";

const cluster = (file: string): string => `packages/cluster/src/${file}`;
const core = (file: string): string => `packages/core/src/${file}`;

const mutants: readonly Mutant[] = [
  {
    name: "tx-40-decision-overflows",
    description:
      "Prepared rows are applied with the feature version of earlier releases, and can overflow a dictionary.",
    file: cluster("shard/state-machine.ts"),
    search: "this.versions.change(key, timestamp, changes, { version: this.#featureVersion }, isFinal);",
    replace: "this.versions.change(key, timestamp, changes, { version: 2, isVote: true }, isFinal);",
  },
  {
    name: "tx-40-dictionary-refuses",
    description: "A dictionary keeps replaced values and rejects rows at its limit, as in earlier releases.",
    file: core("engine/rows/row-store.ts"),
    search: 'gatherColumns(fields, sources, ranges, "used",',
    replace: 'gatherColumns(fields, sources, ranges, "keep",',
    also: [
      {
        file: core("arrow/gather.ts"),
        search: "  const gathered = { fields, columns:",
        replace: `  if (dictionaries === "keep" && reducesSome(plans) && ordered === undefined && columns[0]!.length > 2) {
    throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", "Cannot combine dictionaries");
  }
  const gathered = { fields, columns:`,
      },
    ],
  },
  {
    name: "tx-41-reads-keep-values",
    description: "The ordered dictionaries of a table have the values that its chunks happen to hold.",
    file: core("engine/rows/row-store.ts"),
    search: 'gatherColumns(fields, sources, ranges, "used", ordered?.dictionaries)',
    replace: 'gatherColumns(fields, sources, ranges, "used", ordered && undefined)',
  },
  {
    name: "tx-42-chunks-sent-whole",
    description: "A key migration sends each chunk in one entry, whatever its size.",
    file: cluster("migration/copy-keys.ts"),
    search: "const pieces = isLarge ?",
    replace: "if (isLarge) return [{ versions }];\n    const pieces = isLarge ?",
    profile: "amid-shifts",
  },
  {
    name: "tx-42-fragments-not-in-checkpoint",
    description: "A checkpoint leaves out the fragments of a chunk that have arrived.",
    file: cluster("shard/state-machine.ts"),
    search: "new Fragments(checkpoint?.fragments)",
    replace: "new Fragments()",
    profile: "amid-shifts",
  },
  {
    name: "tx-38-version-not-inherited",
    description: "The target of a key migration keeps its own feature version.",
    file: cluster("migration/copy-keys.ts"),
    search: "      await this.#passOnVersion();\n",
    replace: "",
    profile: "amid-shifts",
  },
];

export const valuesMutants: MutantSuite = {
  packages: ["app", "cluster", "2pc", "core", "hash-ring", "paxos", "testkit"],
  trial: { kind: "simulator", target: "cluster", profile: "lists", seedsMax: 200, minutesMax: 3 },
  mutants,
};
