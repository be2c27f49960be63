/**
 * Random commits over a few keys for property tests, with every kind of mutation and several mutations in a
 * commit.
 */
import type { CommitRecord, Mutation } from "@khonsu/core";
import type { Random } from "../values/random.ts";
import { append, commit, put, remove } from "./commits.ts";
import { labelled, numbered } from "./sample-batches.ts";

const KEYS = ["a", "a\u0000", "b", "ba", "\u{1f319}"];

interface Step {
  readonly key: string;
  readonly kind: Mutation["kind"];
  readonly rows: number;
  readonly text: boolean;
}

const KINDS = ["put", "append", "append", "delete"] as const;

/** Groups of commits in commit order. Each group is one call of `write`, and timestamps have gaps. */
export function randomGroups(
  random: Random,
  max: { readonly groups: number; readonly commits: number },
): CommitRecord[][] {
  const schemas = new Map<string, boolean>();
  let timestamp = 0;
  const step = (): Step => ({
    key: random.pick(KEYS),
    kind: random.pick(KINDS),
    rows: random.below(6),
    text: random.chance(),
  });
  const nextCommit = () => {
    const steps = Array.from({ length: random.below(5) }, step);
    timestamp += 1 + (steps.length % 3);
    return commit(timestamp, ...mutations(steps, timestamp, schemas));
  };
  return Array.from({ length: random.below(max.groups + 1) }, () =>
    Array.from({ length: 1 + random.below(max.commits) }, nextCommit),
  );
}

/** At most one mutation for each key. An append uses only an existing key and its schema. */
function mutations(steps: readonly Step[], timestamp: number, schemas: Map<string, boolean>): Mutation[] {
  const distinct = new Map(steps.map((chosen) => [chosen.key, chosen]));
  return [...distinct.values()].map(({ key, kind, rows, text }) => {
    if (kind === "delete") {
      schemas.delete(key);
      return remove(key);
    }
    const present = schemas.get(key);
    const isAppend = kind === "append" && present !== undefined;
    const isText = isAppend ? present : text;
    schemas.set(key, isText);
    const chunk = isText
      ? labelled(...Array.from({ length: rows }, (_, row) => `${timestamp}.${row}`))
      : numbered(timestamp, rows);
    return isAppend ? append(key, chunk) : put(key, chunk);
  });
}
